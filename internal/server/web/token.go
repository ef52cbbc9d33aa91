package web

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/server/control"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/support/problem"
)

const tokenDaysMax = 3650

func (s *server) tokenRoutes() []route {
	return []route{
		getRoute(orgRoute+"/tokens", s.listTokens),
		postRoute(orgRoute+"/tokens", s.createToken, s.listTokens),
		postRoute(orgRoute+"/tokens/{token}/revoke", s.revokeToken, s.listTokens),
	}
}

func (s *server) listTokens(r *request) (err error) {
	var d struct {
		listing[identity.Credential]
		Teams   []postgres.Team
		Grants  []postgres.HeldRole
		Members []postgres.Membership
	}
	var own, ofTeams, ofOrganisation []identity.Credential
	if r.who.Kind == identity.Person {
		if own, err = control.Read(r.ctx, s.control, r.who, (*postgres.View).Tokens, r.who.ID); err != nil {
			return err
		}
	}
	if r.can(identity.TokenAdmin, r.orgScope()) {
		if ofTeams, err = control.Read(r.ctx, s.control, r.who, (*postgres.View).TeamTokens, r.org.ID); err != nil {
			return err
		}
		if ofOrganisation, err = control.Read(r.ctx, s.control, r.who, (*postgres.View).Tokens, r.org.ID); err != nil {
			return err
		}
		if d.Grants, err = control.Read(r.ctx, s.control, r.who, (*postgres.View).Grants, r.orgScope()); err != nil {
			return err
		}
		d.Grants = slices.DeleteFunc(d.Grants, func(g postgres.HeldRole) bool { return holderKind(g.Holder) != "token" })
		if d.Members, err = s.readMembers(r); err != nil {
			return err
		}
		if d.Teams, err = s.readTeams(r); err != nil {
			return err
		}
	}
	d.listing = searchRows(r, slices.Concat(own, ofTeams, ofOrganisation), func(c identity.Credential) string { return c.Description + " " + c.ID })
	return r.renderPage("tokens", adminPage("Tokens", d))
}

// tokenExpiry returns the expiry that the form chooses, or zero for the default.
func (r *request) tokenExpiry() (time.Time, error) {
	if r.formField("days") == "" {
		return time.Time{}, nil
	}
	days, err := strconv.Atoi(r.formField("days"))
	if err != nil || days < 1 || days > tokenDaysMax {
		return time.Time{}, problem.New(api.Invalid, "invalid token lifetime: must be 1 to %d days", tokenDaysMax)
	}
	return time.Now().Add(time.Duration(days) * 24 * time.Hour).Truncate(time.Second), nil
}

func (s *server) createToken(r *request) error {
	expires, err := r.tokenExpiry()
	if err != nil {
		return err
	}
	owner, role, _ := strings.Cut(r.formField("owner"), ":") // only an organisation's token has its own role
	role = r.addPermissions(role)
	if strings.HasPrefix(role, "+") {
		return problem.New(api.Invalid, "only an organisation token can have further permissions").WithHint("clear them, or grant them to the user or team")
	}
	token, created, err := s.control.CreateToken(r.ctx, r.who, postgres.TokenRequest{Owner: owner, Role: identity.Role(role), Description: r.formField("description"), Expires: expires})
	if err != nil {
		return err
	}
	return s.revealToken(r, "Token created", newToken{Token: token, Name: r.formField("description"), Role: role, Expires: created.Expires, Back: "/tokens"})
}

// A newToken is the data of the page that shows a token once.
type newToken struct {
	Token      identity.Token
	Name, Role string
	Expires    time.Time
	Back       string // path within the organisation
	Server     string
}

// revealToken does not redirect, so that the token is never in a URL or cookie.
func (s *server) revealToken(r *request, title string, t newToken) error {
	t.Server = s.URL
	return r.renderPage("token", adminPage(title, t))
}

func (s *server) revokeToken(r *request) error {
	return r.finishForm(control.Delete(r.ctx, s.control, r.who, (*postgres.Update).RevokeToken, r.PathValue("token")), "/tokens", "Token revoked.")
}
