package postgres

import (
	"context"
	"errors"
	"net/mail"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/jackc/pgx/v5"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/support/problem"
)

// A Membership links a user to an organisation. Permissions come only from roles and teams.
type Membership struct {
	ID           string
	Organisation string // id
	User         string // id; "" until the invitation is accepted
	Name         string // of the user
	Email        string // the user's or the invited address; "" if unknown
	Teams        []string
	Created      time.Time

	TokenExpires time.Time // of the initial token; set only by [Update.CreateMember]
}

// Invited reports whether the membership is a pending invitation.
func (m Membership) Invited() bool { return m.User == "" }

func (m Membership) inTeam(team string) bool { return slices.Contains(m.Teams, team) }

// membershipCall describes an action on a membership, for the permission check and the audit log.
func membershipCall(who identity.Principal, action string, needs identity.Permission, m Membership) call {
	return call{who: who, action: action, needs: needs, at: identity.Scope{Organisation: m.Organisation}, object: m.ID,
		detail: map[string]string{"user": m.User, "email": m.Email}}
}

// normalizeEmail normalises an email address to lower case. It must be ASCII: some other letters, such as
// the Kelvin sign, lower-case to ASCII and could capture another user's invitation.
func normalizeEmail(text string) (string, error) {
	foreign := func(r rune) bool { return r >= utf8.RuneSelf }
	parsed, err := mail.ParseAddress(text)
	if err != nil || parsed.Address != text || len(text) > 254 || strings.ContainsFunc(text, foreign) {
		return "", problem.New(api.Invalid, "invalid email address").WithHint("use the form ann@example.com")
	}
	return strings.ToLower(text), nil
}

const sqlInvite = `
	INSERT INTO memberships (id, organisation, email, created_at) VALUES (@id, @organisation, @email, @at)`

// Invite creates a membership, in the given teams, for the user who proves ownership of an address.
// The result does not reveal whether that address is already registered
// (docs/operations/identity.md#invitations).
func (u *Update) Invite(ctx context.Context, who identity.Principal, organisation, email string, teams []string) (Membership, error) {
	m := Membership{ID: newID(identity.MembershipID), Organisation: organisation, Email: email, Created: u.at}
	err := u.guardChange(ctx, membershipCall(who, "membership:invite", identity.MemberAdmin, m), func() (err error) {
		if m.Email, err = normalizeEmail(email); err != nil {
			return err
		}
		if err := u.checkNotInvited(ctx, m); err != nil {
			return err
		}
		_, err = u.tx.Exec(ctx, sqlInvite, pgx.NamedArgs{"id": m.ID, "organisation": organisation, "email": m.Email, "at": u.at})
		return err
	})
	if err != nil {
		return Membership{}, err
	}
	for _, team := range teams {
		if err := u.AddMemberships(ctx, who, team, []string{m.ID}); err != nil {
			return Membership{}, err
		}
	}
	return u.readMembership(ctx, m.ID)
}

const sqlIsInvited = `
	SELECT EXISTS (SELECT FROM memberships WHERE organisation = @organisation AND lower(email) = @email AND user_id IS NULL)`

// checkNotInvited refuses a second invitation to an address.
func (u *Update) checkNotInvited(ctx context.Context, m Membership) error {
	var invited bool
	err := u.tx.QueryRow(ctx, sqlIsInvited, pgx.NamedArgs{"organisation": m.Organisation, "email": m.Email}).Scan(&invited)
	if err == nil && invited {
		return problem.New(api.Conflict, "this email address is already invited").WithHint("change the teams of that membership, or remove it first")
	}
	return err
}

// A NewMember describes a user to create without an identity provider.
type NewMember struct {
	Name    string
	Teams   []string  // ids
	Expires time.Time // of the token; zero means the default
}

// firstToken is the name of a [NewMember]'s initial token.
const firstToken = "initial token"

// CreateMember creates a user as a member of an organisation, with an initial token that is shown
// only once. Without an identity provider this is the only way to add users. The creator sees the
// token, so the caller must be a site administrator, whom all organisations trust. That role grants
// nothing in an organisation, so the caller must also be its owner
// (docs/operations/identity.md#members).
func (u *Update) CreateMember(ctx context.Context, who identity.Principal, organisation string, n NewMember) (Membership, identity.Token, error) {
	user := NewUser(n.Name)
	m := Membership{Organisation: organisation, User: user.ID}
	c := membershipCall(who, "membership:create", identity.OrganisationAdmin, m)
	c.object, c.detail = user.ID, map[string]string{"name": n.Name}
	var token identity.Token
	var expires time.Time
	err := u.guardChange(ctx, c, func() (err error) {
		if err := u.permitSite(ctx, c); err != nil {
			return err
		}
		if err := checkNewName(n.Name); err != nil {
			return err
		}
		if _, err := u.tx.Exec(ctx, sqlInsertUser, pgx.NamedArgs{"id": user.ID, "name": n.Name, "at": u.at}); err != nil {
			return err
		}
		if m.ID, err = u.putMember(ctx, organisation, user.ID); err != nil {
			return err
		}
		if expires, err = u.chooseExpiry(ctx, identity.UserToken, n.Expires); err != nil {
			return err
		}
		token, err = u.putFirstToken(ctx, who, user, expires)
		return err
	})
	if err != nil {
		return Membership{}, identity.Token{}, err
	}
	for _, team := range n.Teams {
		if err := u.AddMemberships(ctx, who, team, []string{m.ID}); err != nil {
			return Membership{}, identity.Token{}, err
		}
	}
	m, err = u.readMembership(ctx, m.ID)
	m.TokenExpires = expires
	return m, token, err
}

// checkNewName rejects a user name that looks like an email address. Such names are reserved for
// the address's verified owner (docs/operations/identity.md#invitations).
func checkNewName(name string) error {
	if err := checkUserName(name); err != nil {
		return err
	}
	if strings.Contains(name, "@") {
		return problem.New(api.Invalid, "invalid user name: @ is reserved for verified email addresses").
			WithHint("choose a name without @, or invite the email address")
	}
	return nil
}

// putFirstToken stores a new user's initial token.
func (u *Update) putFirstToken(ctx context.Context, who, user identity.Principal, expires time.Time) (identity.Token, error) {
	token, created := u.generateToken(TokenRequest{Description: firstToken}, identity.Credential{Kind: identity.UserToken, Owner: user.ID})
	created.CreatedBy, created.Expires = who.ID, expires
	return token, u.putToken(ctx, who, created, identity.Grant{})
}

const sqlDeleteMembership = `
	DELETE FROM memberships WHERE id = @id`

// sqlBarLeaver closes the ways back in: a mapped group, and an invitation that the member had not accepted yet.
const sqlBarLeaver = `
	WITH invitations AS (DELETE FROM memberships WHERE organisation = @organisation AND user_id IS NULL AND lower(email) IN (lower(@email), lower(@name)))
	INSERT INTO removed_members (user_id, organisation) VALUES (@id, @organisation) ON CONFLICT DO NOTHING`

const sqlRevokeLeaverTokens = `
	WITH leaver AS (SELECT id FROM users WHERE id = @id AND NOT site_admin AND NOT EXISTS (SELECT FROM memberships WHERE user_id = @id)),
		sessions AS (DELETE FROM browser_sessions WHERE user_id IN (SELECT id FROM leaver)),
		codes AS (DELETE FROM login_codes WHERE user_id IN (SELECT id FROM leaver)),
		api AS (DELETE FROM tokens WHERE user_id = (SELECT id FROM leaver) OR organisation = @organisation AND @id IN (created_by, first_creator) RETURNING *),
		agent AS (DELETE FROM agent_tokens WHERE organisation = @organisation AND @id IN (created_by, first_creator) RETURNING *)
	SELECT id, kind, coalesce(user_id, team_id, organisation), coalesce(organisation, ''), description,
		created_at, expires_at, last_used_at, created_by, single, digest FROM api
	UNION ALL SELECT id, 'agent', pool, organisation, description, created_at, expires_at, NULL, created_by, false, digest FROM agent`

// RemoveMembership ends a membership, including the user's roles and team memberships in the organisation. It revokes
// the organisation's shared tokens that the user has created, and so has seen. A user with no organisation left also
// loses their sessions and their own tokens.
func (u *Update) RemoveMembership(ctx context.Context, who identity.Principal, id string) error {
	m, err := u.readMembership(ctx, id)
	if err != nil {
		return err
	}
	c := membershipCall(who, "membership:remove", identity.MemberAdmin, m)
	return u.guardChange(ctx, c, func() error {
		if err := u.permitDelegate(ctx, c, append(m.Teams, m.User)...); err != nil {
			return err
		}
		if _, err := u.tx.Exec(ctx, sqlDeleteMembership, pgx.NamedArgs{"id": id}); err != nil {
			return err
		}
		if m.User != "" { // an invitation has no user
			if _, err := u.tx.Exec(ctx, sqlBarLeaver, pgx.NamedArgs{"id": m.User, "organisation": m.Organisation, "email": m.Email, "name": m.Name}); err != nil {
				return err
			}
			if _, err := u.revokeTokens(ctx, who, sqlRevokeLeaverTokens, pgx.NamedArgs{"id": m.User, "organisation": m.Organisation}); err != nil {
				return err
			}
		}
		return u.checkHasOwner(ctx, m.Organisation)
	})
}

const sqlPutMember = `
	INSERT INTO memberships (id, organisation, user_id, created_at) VALUES (@id, @organisation, @user, @at)
	ON CONFLICT ON CONSTRAINT memberships_once DO NOTHING`

// putMember returns a user's membership ID, creating the membership if necessary.
func (u *Update) putMember(ctx context.Context, organisation, user string) (string, error) {
	args := pgx.NamedArgs{"id": newID(identity.MembershipID), "organisation": organisation, "user": user, "at": u.at}
	if _, err := u.tx.Exec(ctx, sqlPutMember, args); err != nil {
		return "", err
	}
	return u.memberOf(ctx, organisation, user)
}

const sqlMemberOf = `
	SELECT id FROM memberships WHERE organisation = @organisation AND user_id = @user`

// memberOf returns the ID of a user's membership, or "".
func (v *View) memberOf(ctx context.Context, organisation, user string) (string, error) {
	var id string
	err := v.tx.QueryRow(ctx, sqlMemberOf, pgx.NamedArgs{"organisation": organisation, "user": user}).Scan(&id)
	if errors.Is(err, pgx.ErrNoRows) {
		return "", nil
	}
	return id, err
}

const sqlMemberships = `
	SELECT m.id, m.organisation, coalesce(m.user_id, ''), coalesce(u.name, ''), coalesce(u.email, m.email, ''), m.created_at,
		ARRAY(SELECT t.team_id FROM team_memberships t WHERE t.membership = m.id ORDER BY t.team_id)
	FROM memberships m LEFT JOIN users u ON u.id = m.user_id
	WHERE m.organisation = @organisation AND (@id = '' OR m.id = @id)
	ORDER BY m.created_at, m.id`

// listMemberships returns an organisation's memberships, or only the one with this ID.
func (v *View) listMemberships(ctx context.Context, organisation, id string) ([]Membership, error) {
	rows, err := v.tx.Query(ctx, sqlMemberships, pgx.NamedArgs{"organisation": organisation, "id": id})
	if err != nil {
		return nil, err
	}
	return pgx.CollectRows(rows, func(row pgx.CollectableRow) (Membership, error) {
		var m Membership
		err := row.Scan(&m.ID, &m.Organisation, &m.User, &m.Name, &m.Email, &m.Created, &m.Teams)
		m.Created = m.Created.UTC()
		return m, err
	})
}

const sqlMembershipScope = `
	SELECT organisation FROM memberships WHERE id = @id`

// readMembership loads a membership by ID, without a permission check.
func (v *View) readMembership(ctx context.Context, id string) (Membership, error) {
	var organisation string
	if err := v.tx.QueryRow(ctx, sqlMembershipScope, pgx.NamedArgs{"id": id}).Scan(&organisation); err != nil {
		return Membership{}, err
	}
	found, err := v.listMemberships(ctx, organisation, id)
	if err != nil {
		return Membership{}, err
	}
	return found[0], nil
}

// Membership returns the membership with this ID.
func (v *View) Membership(ctx context.Context, who identity.Principal, id string) (Membership, error) {
	m, err := v.readMembership(ctx, id)
	if err != nil {
		return Membership{}, err
	}
	if err := v.permitCall(ctx, membershipCall(who, "membership:read", identity.OrganisationRead, m)); err != nil {
		return Membership{}, err
	}
	return m, nil
}

// Memberships returns an organisation's memberships, oldest first.
func (v *View) Memberships(ctx context.Context, who identity.Principal, organisation string) ([]Membership, error) {
	c := call{who: who, action: "membership:read", needs: identity.OrganisationRead, at: identity.Scope{Organisation: organisation}, object: organisation}
	if err := v.permitCall(ctx, c); err != nil {
		return nil, err
	}
	return v.listMemberships(ctx, organisation, "")
}

const sqlInvitations = `
	SELECT id, organisation FROM memberships WHERE lower(email) = @email AND user_id IS NULL`

const sqlTakeOver = `
	UPDATE memberships SET user_id = @user WHERE id = @id`

const sqlMoveTeams = `
	INSERT INTO team_memberships (organisation, team_id, membership)
	SELECT organisation, team_id, @to FROM team_memberships WHERE membership = @from
	ON CONFLICT DO NOTHING`

// ConfirmEmail stores a user's verified address and accepts the invitations sent to it. Only the
// sign-in code may call it, after an identity provider has verified the address; never pass a
// self-declared address (docs/operations/identity.md#invitations).
func (u *Update) ConfirmEmail(ctx context.Context, who identity.Principal, email string) error {
	c := call{who: who, action: "user:confirm_email", object: who.ID, detail: map[string]string{"email": email}}
	return u.guardOwn(ctx, c, who.ID, func() error {
		email, err := normalizeEmail(email)
		if err != nil {
			return err
		}
		if _, err := u.tx.Exec(ctx, sqlSetEmail, pgx.NamedArgs{"id": who.ID, "email": email}); err != nil {
			return err
		}
		return u.acceptInvitations(ctx, who, email)
	})
}

// acceptInvitations gives a user the invitations to a lower-case address that they have proved to be theirs.
func (u *Update) acceptInvitations(ctx context.Context, who identity.Principal, email string) error {
	rows, err := u.tx.Query(ctx, sqlInvitations, pgx.NamedArgs{"email": email})
	if err != nil {
		return err
	}
	invitations, err := pgx.CollectRows(rows, pgx.RowToStructByPos[struct{ ID, Organisation string }])
	if err != nil {
		return err
	}
	for _, i := range invitations {
		if err := u.takeOver(ctx, who, Membership{ID: i.ID, Organisation: i.Organisation}); err != nil {
			return err
		}
	}
	return nil
}

// takeOver turns an invitation into a user's membership. If the user is already a member, they are added to the
// invitation's teams.
func (u *Update) takeOver(ctx context.Context, who identity.Principal, invitation Membership) error {
	c := membershipCall(who, "membership:take_over", "", invitation)
	if err := u.lockOrganisation(ctx, invitation.Organisation); err != nil {
		return err
	}
	return u.recordChange(ctx, c, func() error {
		had, err := u.memberOf(ctx, invitation.Organisation, who.ID)
		if err != nil {
			return err
		}
		if had == "" {
			_, err := u.tx.Exec(ctx, sqlTakeOver, pgx.NamedArgs{"id": invitation.ID, "user": who.ID})
			return err
		}
		if _, err := u.tx.Exec(ctx, sqlMoveTeams, pgx.NamedArgs{"from": invitation.ID, "to": had}); err != nil {
			return err
		}
		_, err = u.tx.Exec(ctx, sqlDeleteMembership, pgx.NamedArgs{"id": invitation.ID})
		return err
	})
}
