package tfc

import (
	"cmp"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/support/problem"
)

// teamIDFromPath returns the ID of the team in the request path.
func (r *request) teamIDFromPath(*postgres.View) (string, error) {
	id := r.PathValue("team")
	if !identity.IsID(identity.TeamID, id) {
		return "", notFoundError()
	}
	return id, nil
}

func readTeamToken(r *request) (apiResponse, error)   { return r.readSingle(r.teamIDFromPath) }
func deleteTeamToken(r *request) (apiResponse, error) { return r.deleteSingle(r.teamIDFromPath) }

func createTeamToken(r *request) (apiResponse, error) {
	options, err := r.readTokenOptions()
	if err != nil {
		return apiResponse{}, err
	}
	return r.issueToken(func(v *postgres.View) (postgres.TokenRequest, error) {
		id, err := r.teamIDFromPath(v)
		requested := options.toRequest(id)
		requested.Single, requested.Description = true, ""
		return requested, err
	})
}

func createNamedTeamToken(r *request) (apiResponse, error) {
	options, err := r.readTokenOptions()
	if err != nil {
		return apiResponse{}, err
	}
	return r.issueToken(func(v *postgres.View) (postgres.TokenRequest, error) {
		id, err := r.teamIDFromPath(v)
		if err != nil {
			return postgres.TokenRequest{}, err
		}
		return options.toRequest(id), r.checkDescriptionFree(v, id, options)
	})
}

// checkDescriptionFree rejects a description that another of the team's tokens has. Clients match on the message.
func (r *request) checkDescriptionFree(v *postgres.View, team string, options tokenOptions) error {
	if options.Description == nil || *options.Description == "" {
		return nil
	}
	all, err := v.Tokens(r.Context(), r.who, team)
	if err != nil {
		return err
	}
	if slices.ContainsFunc(all, func(t identity.Credential) bool { return t.Description == *options.Description }) {
		return verbatimError{title: "invalid attributes", problem: problem.New(api.Invalid, "Validation failed: Description has already been taken")}
	}
	return nil
}

func listTokensOfTeam(r *request) (apiResponse, error) {
	return r.listTokens(func(v *postgres.View) ([]identity.Credential, error) {
		id, err := r.teamIDFromPath(v)
		if err != nil {
			return nil, err
		}
		return v.Tokens(r.Context(), r.who, id)
	})
}

func listTeamTokens(r *request) (apiResponse, error) {
	return r.listTokens(func(v *postgres.View) ([]identity.Credential, error) {
		o, err := r.organisationFromPath(v)
		if err != nil {
			return nil, err
		}
		all, err := v.TeamTokens(r.Context(), r.who, o.ID)
		if err != nil {
			return nil, err
		}
		teams, err := v.Teams(r.Context(), r.who, o.ID)
		if err != nil {
			return nil, err
		}
		names := map[string]string{}
		for _, t := range teams {
			names[t.ID] = t.Name
		}
		all = slices.DeleteFunc(all, func(t identity.Credential) bool { return !containsFold(names[t.Owner], r.URL.Query().Get("q")) })
		sortTokens(all, names, r.URL.Query().Get("sort"))
		return all, nil
	})
}

// sortTokens sorts tokens as requested. Ties stay in creation order.
func sortTokens(all []identity.Credential, teams map[string]string, by string) {
	by, down := strings.CutPrefix(by, "-")
	var compare func(a, b identity.Credential) int
	switch by {
	case "team-name":
		compare = func(a, b identity.Credential) int { return cmp.Compare(teams[a.Owner], teams[b.Owner]) }
	case "created-by":
		compare = func(a, b identity.Credential) int { return cmp.Compare(a.CreatedBy, b.CreatedBy) }
	case "expired-at":
		compare = func(a, b identity.Credential) int { return a.Expires.Compare(b.Expires) }
	case "last-used-at":
		compare = func(a, b identity.Credential) int { return a.Used.Compare(b.Used) }
	default:
		return
	}
	slices.SortStableFunc(all, func(a, b identity.Credential) int {
		if down {
			return compare(b, a)
		}
		return compare(a, b)
	})
}
