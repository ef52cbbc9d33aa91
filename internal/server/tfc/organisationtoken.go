package tfc

import (
	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/support/problem"
)

// ownOrganisation returns the ID of the organisation in the path. There is only one type of
// organisation token; substituting it for another requested type could grant too much.
func (r *request) ownOrganisation(v *postgres.View) (string, error) {
	if kind := r.URL.Query().Get("token"); kind != "" && kind != "organization" {
		return "", problem.New(api.Invalid, "unsupported organisation token type").WithHint("omit the token parameter")
	}
	o, err := r.organisationFromPath(v)
	return o.ID, err
}

func readOrganisationToken(r *request) (apiResponse, error) { return r.readSingle(r.ownOrganisation) }
func deleteOrganisationToken(r *request) (apiResponse, error) {
	return r.deleteSingle(r.ownOrganisation)
}

func createOrganisationToken(r *request) (apiResponse, error) {
	options, err := r.readTokenOptions()
	if err != nil {
		return apiResponse{}, err
	}
	return r.issueToken(func(v *postgres.View) (postgres.TokenRequest, error) {
		id, err := r.ownOrganisation(v)
		requested := options.toRequest(id)
		requested.Single, requested.Description, requested.Role = true, "", identity.Owner
		return requested, err
	})
}
