package postgres

import (
	"context"
	"errors"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/support/problem"
)

// This file produces principals. Its Store methods serve callers that are not authenticated yet.
// Handlers hold no Store, so they reach these only through the sign-in code.

// administratorName is the name of a new database's first user.
const administratorName = "admin"

const sqlAdministrator = `
	SELECT u.id, u.name FROM installation i JOIN users u ON u.id = i.administrator`

const sqlInstall = `
	INSERT INTO installation (administrator, created_at) VALUES (@administrator, @at)`

// Administrator returns the operator's user, a site administrator with an initial organisation. created reports
// whether this call created it.
func (s *Store) Administrator(ctx context.Context, organisation string) (who identity.Principal, created bool, err error) {
	who, err = s.readAdministrator(ctx)
	if problem.Code(err) != api.NotFound {
		return who, false, err
	}
	who, err = s.createAdministrator(ctx, organisation)
	if problem.Code(err) != api.Conflict {
		return who, err == nil, err
	}
	who, err = s.readAdministrator(ctx) // another process created the administrator first
	return who, false, err
}

// Installed returns the ID of the database's first user, which ties other storage to this database.
// It does not exist until a server has run on the database.
func (s *Store) Installed(ctx context.Context) (string, error) {
	who, err := s.readAdministrator(ctx)
	return who.ID, err
}

func (s *Store) readAdministrator(ctx context.Context) (identity.Principal, error) {
	who := identity.Principal{Kind: identity.Person}
	err := s.View(ctx, func(v *View) error { return v.tx.QueryRow(ctx, sqlAdministrator).Scan(&who.ID, &who.Name) })
	return who, err
}

// createAdministrator creates the administrator of a new database.
func (s *Store) createAdministrator(ctx context.Context, organisation string) (who identity.Principal, err error) {
	err = s.Update(ctx, func(u *Update) error {
		who = NewUser(administratorName)
		if err := u.Register(ctx, who); err != nil {
			return err
		}
		if err := u.SetSiteAdmin(ctx, Server(), who.ID, true); err != nil {
			return err
		}
		if _, err := u.tx.Exec(ctx, sqlInstall, pgx.NamedArgs{"administrator": who.ID, "at": u.at}); err != nil {
			return err
		}
		_, err := u.CreateOrganisation(ctx, who, organisation)
		return err
	})
	return who, err
}

// ExternalIdentity holds an identity provider's claims about a user who signed in.
type ExternalIdentity struct {
	Issuer   string
	Subject  string // the issuer's permanent id for the user
	Email    string
	Verified bool // the issuer has verified the address
	IsAlias  bool // the address only names the account at the issuer, so it is not stored as the user's

	HostedDomain string // the Google Workspace domain that manages the account
	Groups       []string
	GroupsErr    error // why the groups are unknown
}

const sqlSignedIn = `
	SELECT u.id, u.name FROM sign_ins s JOIN users u ON u.id = s.user_id WHERE s.issuer = @issuer AND s.subject = @subject`

// SignIn returns the user that a provider identified, and updates their teams from their groups. A new user needs a
// verified address, and also an invitation, a mapped group or an address that the function open accepts
// (docs/operations/identity.md#single-sign-on).
func (s *Store) SignIn(ctx context.Context, v ExternalIdentity, open func(email string) bool) (who identity.Principal, err error) {
	err = s.Update(ctx, func(u *Update) error {
		who = identity.Principal{Kind: identity.Person}
		teams, err := u.mappedTeams(ctx, v)
		if err != nil {
			return err
		}
		err = u.tx.QueryRow(ctx, sqlSignedIn, pgx.NamedArgs{"issuer": v.Issuer, "subject": v.Subject}).Scan(&who.ID, &who.Name)
		if errors.Is(err, pgx.ErrNoRows) {
			who, err = u.signUpUser(ctx, v, len(teams) > 0 || open(v.Email))
		}
		if err == nil {
			err = u.refuseDisabled(ctx, who.ID)
		}
		if err == nil && v.IsAlias {
			err = u.acceptInvitations(ctx, who, v.Email)
		} else if err == nil && v.Verified {
			err = u.reconfirmEmail(ctx, who, v.Email)
		}
		if err != nil {
			return err
		}
		return u.syncTeams(ctx, who.ID, teams)
	})
	if err != nil {
		return identity.Principal{}, err
	}
	return who, nil
}

const sqlInvited = `
	SELECT EXISTS (SELECT FROM memberships WHERE lower(email) = lower(@email) AND user_id IS NULL)`

const sqlInsertSignIn = `
	INSERT INTO sign_ins (issuer, subject, user_id, created_at) VALUES (@issuer, @subject, @user, @at)`

// signUpUser creates a user on first sign-in, if they are admitted.
func (u *Update) signUpUser(ctx context.Context, v ExternalIdentity, admitted bool) (identity.Principal, error) {
	if !v.Verified || v.Email == "" {
		return identity.Principal{}, problem.New(api.Forbidden, "your identity provider has not verified your email address").
			WithHint("verify the address with the provider, then sign in again; Entra ID must send the optional claims email and xms_edov")
	}
	var invited bool
	if err := u.tx.QueryRow(ctx, sqlInvited, pgx.NamedArgs{"email": v.Email}).Scan(&invited); err != nil {
		return identity.Principal{}, err
	}
	if !invited && v.IsAlias {
		return identity.Principal{}, problem.New(api.Forbidden, "this account has not been invited").
			WithHint("ask an owner of your organisation to run: assize member invite %s", v.Email)
	}
	if !invited && !admitted {
		return identity.Principal{}, problem.New(api.Forbidden, "this email address has not been invited").
			WithHint("ask an owner of your organisation to invite it")
	}
	who := NewUser(strings.ToLower(v.Email))
	if err := u.Register(ctx, who); err != nil {
		return identity.Principal{}, err
	}
	c := call{who: who, action: "user:link", object: who.ID, detail: map[string]string{"issuer": v.Issuer, "subject": v.Subject}}
	return who, u.guardOwn(ctx, c, who.ID, func() error {
		_, err := u.tx.Exec(ctx, sqlInsertSignIn, pgx.NamedArgs{"issuer": v.Issuer, "subject": v.Subject, "user": who.ID, "at": u.at})
		return err
	})
}

// reconfirmEmail accepts the invitations sent to an address since its owner last signed in. Usually
// there are none, and it writes nothing.
func (u *Update) reconfirmEmail(ctx context.Context, who identity.Principal, email string) error {
	known, err := u.User(ctx, who)
	if err != nil {
		return err
	}
	var invited bool
	if err := u.tx.QueryRow(ctx, sqlInvited, pgx.NamedArgs{"email": email}).Scan(&invited); err != nil {
		return err
	}
	if !invited && strings.EqualFold(known.Email, email) {
		return nil
	}
	return u.ConfirmEmail(ctx, who, email)
}

// A LoginCode is the authorisation code that the browser passes to the CLI
// (docs/operations/server.md#browser-login).
type LoginCode struct {
	Digest    string // artifact.Digest of the code
	Client    string
	Redirect  string // the client's redirect URI
	Challenge string // base64url digest of a secret that only the CLI knows
	Expires   time.Time
}

const sqlInsertLoginCode = `
	INSERT INTO login_codes (digest, user_id, client, redirect, challenge, expires_at)
	VALUES (@digest, @user, @client, @redirect, @challenge, @expires)`

const sqlDeleteOldLoginCodes = `
	DELETE FROM login_codes WHERE expires_at <= @at`

// PutLoginCode stores a code that can be exchanged for a user token, and removes expired codes.
func (u *Update) PutLoginCode(ctx context.Context, who identity.Principal, c LoginCode) error {
	login := call{who: who, action: "login:allow", object: who.ID, detail: map[string]string{"client": c.Client}}
	return u.guardOwn(ctx, login, who.ID, func() error {
		if _, err := u.tx.Exec(ctx, sqlDeleteOldLoginCodes, pgx.NamedArgs{"at": u.at}); err != nil {
			return err
		}
		_, err := u.tx.Exec(ctx, sqlInsertLoginCode, pgx.NamedArgs{"digest": c.Digest, "user": who.ID, "client": c.Client,
			"redirect": c.Redirect, "challenge": c.Challenge, "expires": c.Expires})
		return err
	})
}

const sqlTakeLoginCode = `
	DELETE FROM login_codes l USING users u WHERE l.digest = @digest AND u.id = l.user_id
	RETURNING u.id, u.name, l.client, l.redirect, l.challenge, l.expires_at`

// TakeLoginCode returns the code with this digest and its user. It consumes the code, whatever the
// caller does next.
func (s *Store) TakeLoginCode(ctx context.Context, digest string) (who identity.Principal, code LoginCode, err error) {
	err = s.Update(ctx, func(u *Update) error {
		who, code = identity.Principal{Kind: identity.Person}, LoginCode{Digest: digest}
		row := u.tx.QueryRow(ctx, sqlTakeLoginCode, pgx.NamedArgs{"digest": digest})
		return row.Scan(&who.ID, &who.Name, &code.Client, &code.Redirect, &code.Challenge, &code.Expires)
	})
	if err != nil {
		return identity.Principal{}, LoginCode{}, err
	}
	return who, code, nil
}
