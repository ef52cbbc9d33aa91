package postgres

import (
	"context"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/jackc/pgx/v5"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/support/problem"
)

// NewUser returns a principal for an unregistered person. [Update.Register] creates the user.
func NewUser(name string) identity.Principal {
	return identity.Principal{Kind: identity.Person, ID: newID(identity.UserID), Name: name}
}

const sqlInsertUser = `
	INSERT INTO users (id, name, created_at) VALUES (@id, @name, @at)`

// Register creates a user with no permissions. The sign-in code decides who is admitted. A
// principal can register only itself.
func (u *Update) Register(ctx context.Context, who identity.Principal) error {
	c := call{who: who, action: "user:register", object: who.ID, detail: map[string]string{"name": who.Name}}
	if who.Kind != identity.Person || !identity.IsID(identity.UserID, who.ID) {
		return u.refuseCall(c, false)
	}
	if err := checkUserName(who.Name); err != nil {
		return err
	}
	return u.recordChange(ctx, c, func() error {
		_, err := u.tx.Exec(ctx, sqlInsertUser, pgx.NamedArgs{"id": who.ID, "name": who.Name, "at": u.at})
		return err
	})
}

// checkUserName rejects invalid names, and names that could be confused with another user's name or
// with an ID (docs/operations/identity.md#invitations).
func checkUserName(name string) error {
	if name == "" || len(name) > 255 || !utf8.ValidString(name) || strings.ContainsFunc(name, unicode.IsControl) {
		return problem.New(api.Invalid, "invalid user name: empty, too long or not printable text").WithHint("use a single line of at most 255 bytes")
	}
	if strings.TrimSpace(name) != name || strings.Contains(name, "  ") || strings.ContainsFunc(name, isUnprintable) {
		return problem.New(api.Invalid, "invalid user name: must not contain invisible characters or leading, trailing or repeated spaces").
			WithHint("separate words with single spaces")
	}
	taken := func(prefix string) bool { return identity.IsID(prefix, name) }
	if slices.ContainsFunc([]string{identity.UserID, identity.MembershipID, identity.TeamID, identity.OrganisationID}, taken) {
		return problem.New(api.Invalid, "invalid user name: must not look like an ID").WithHint("choose another name")
	}
	return nil
}

func isUnprintable(r rune) bool { return !unicode.IsPrint(r) }

// checkRename rejects a name that a user may not choose. A name that looks like an email address is
// reserved for its verified owner, who gets it at first sign-in and must not be blocked or
// impersonated (docs/operations/identity.md#invitations).
func (u *Update) checkRename(ctx context.Context, who identity.Principal, name string) error {
	if err := checkUserName(name); err != nil {
		return err
	}
	is, err := u.User(ctx, who)
	if err != nil {
		return err
	}
	if strings.Contains(name, "@") && name != is.Name && !strings.EqualFold(name, is.Email) {
		return problem.New(api.Invalid, "invalid user name: a name with @ must be your verified email address").
			WithHint("choose a name without @")
	}
	return nil
}

// A User is a person's account.
type User struct {
	ID          string
	Name        string
	Email       string // verified address; "" if none
	Unconfirmed string // self-declared address; has no effect
	SiteAdmin   bool
	Disabled    bool
}

const sqlUser = `
	SELECT id, name, coalesce(email, ''), coalesce(unconfirmed_email, ''), site_admin FROM users WHERE id = @id`

// User returns the principal's user record.
func (v *View) User(ctx context.Context, who identity.Principal) (User, error) {
	if err := v.permitOwn(ctx, call{who: who, action: "user:read", object: who.ID}, who.ID); err != nil {
		return User{}, err
	}
	var u User
	err := v.tx.QueryRow(ctx, sqlUser, pgx.NamedArgs{"id": who.ID}).Scan(&u.ID, &u.Name, &u.Email, &u.Unconfirmed, &u.SiteAdmin)
	return u, err
}

const sqlChangeUser = `
	UPDATE users SET name = @name, unconfirmed_email = @email WHERE id = @id`

const sqlSetEmail = `
	UPDATE users SET email = @email, unconfirmed_email = NULL WHERE id = @id`

// ChangeUser sets the principal's name and email address. The address has no effect until it is
// confirmed.
func (u *Update) ChangeUser(ctx context.Context, who identity.Principal, name, email string) error {
	c := call{who: who, action: "user:change", object: who.ID, detail: map[string]string{"name": name}}
	return u.guardOwn(ctx, c, who.ID, func() error {
		if err := u.checkRename(ctx, who, name); err != nil {
			return err
		}
		if email != "" {
			var err error
			if email, err = normalizeEmail(email); err != nil {
				return err
			}
		}
		_, err := u.tx.Exec(ctx, sqlChangeUser, pgx.NamedArgs{"id": who.ID, "name": name, "email": nullIfEmpty(email)})
		return err
	})
}
