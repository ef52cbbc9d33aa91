package daemon

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/support/atomicfile"
	"github.com/assize-iac/assize/internal/support/problem"
)

// setUpAdministrator creates the administrator, checks the artifact store and provides the admin token
// (docs/operations/server.md#data-directory). Until the token is written, every start counts as the first.
func (s *Server) setUpAdministrator(ctx context.Context) error {
	who, _, err := s.store.Administrator(ctx, s.settings.Organisation)
	if err != nil {
		return err
	}
	s.administrator = who
	if err := s.checkStore(ctx, who.ID); err != nil {
		return withCause(err)
	}
	path := filepath.Join(s.settings.Data, fileAdminToken)
	var issued string
	issue := func(u *postgres.Update) (err error) {
		issued, err = replaceToken(ctx, u, who, path)
		return err
	}
	first, err := s.store.Initialise(ctx, issue)
	if err != nil {
		return err
	}
	if !first {
		issued = "" // forget a token from a transaction attempt that was rolled back
	}
	valid, err := s.holdsToken(ctx, path, who)
	switch {
	case err != nil:
		return err
	case first, valid && !s.settings.NewAdminToken:
	case s.settings.Database != "" && !s.settings.NewAdminToken:
		return nil // another replica has the admin token
	default:
		err = s.store.Update(ctx, issue)
	}
	s.adminFile = path
	if err == nil && issued != "" {
		s.signInLink, err = s.control.CreateSignInLink(ctx, issued)
	}
	if err != nil {
		return err
	}
	return s.store.View(ctx, func(v *postgres.View) error {
		all, err := v.Tokens(ctx, who, who.ID)
		if i := slices.IndexFunc(all, isAdminToken); i >= 0 {
			s.adminExpires = all[i].Expires
		}
		return err
	})
}

func isAdminToken(t identity.Credential) bool { return t.Description == identity.AdminTokenDescription }

// holdsToken reports whether the file contains a valid token of who.
func (s *Server) holdsToken(ctx context.Context, path string, who identity.Principal) (bool, error) {
	text, err := os.ReadFile(path)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return false, problem.New(api.Invalid, "the administrator's token cannot be read: %w", err)
	}
	known, err := s.control.Authenticate(ctx, strings.TrimSpace(string(text)))
	if problem.Code(err) == api.Unauthenticated {
		return false, nil
	}
	return known == who, err
}

// replaceToken revokes earlier admin tokens and writes a new one to path. The file is
// written before the commit, so that a failure cannot leave a token that nobody has.
func replaceToken(ctx context.Context, u *postgres.Update, who identity.Principal, path string) (string, error) {
	token, _, err := issueAdminToken(ctx, u, who)
	if err != nil {
		return "", err
	}
	if err := atomicfile.Write(path, 0o600, []byte(token+"\n")); err != nil {
		return "", problem.New(api.Invalid, "cannot write the administrator's token: %w", err).WithHint("make the data directory writable, and start again")
	}
	return token, nil
}

// ReplaceAdminToken revokes the admin token of a database and returns a new one with its expiry. It writes no
// file, because it often runs as another user than the server.
func ReplaceAdminToken(ctx context.Context, databaseURL string) (token string, expires time.Time, err error) {
	if databaseURL == "" {
		return "", time.Time{}, problem.New(api.Invalid, "DATABASE_URL is not set").
			WithHint("with a private Postgres, read admin-token in the data directory, or restart with --new-admin-token")
	}
	store, err := postgres.Open(ctx, databaseURL)
	if err != nil {
		return "", time.Time{}, err
	}
	defer store.Close()
	if _, err := store.Installed(ctx); err != nil {
		return "", time.Time{}, problem.New(problem.Code(err), "cannot find the administrator: %w", err).WithHint("start assize server on this database first")
	}
	who, _, err := store.Administrator(ctx, "")
	if err != nil {
		return "", time.Time{}, err
	}
	err = store.Update(ctx, func(u *postgres.Update) (err error) {
		token, expires, err = issueAdminToken(ctx, u, who)
		return err
	})
	return token, expires, err
}

// issueAdminToken revokes earlier admin tokens and returns a new one with its expiry.
func issueAdminToken(ctx context.Context, u *postgres.Update, who identity.Principal) (string, time.Time, error) {
	all, err := u.Tokens(ctx, who, who.ID)
	if err != nil {
		return "", time.Time{}, err
	}
	for _, t := range all {
		if !isAdminToken(t) {
			continue
		}
		if err := u.RevokeToken(ctx, who, t.ID); err != nil {
			return "", time.Time{}, err
		}
	}
	token, created, err := u.CreateToken(ctx, who, postgres.TokenRequest{Owner: who.ID, Description: identity.AdminTokenDescription})
	if err != nil {
		return "", time.Time{}, err
	}
	return token.Reveal(), created.Expires, nil
}
