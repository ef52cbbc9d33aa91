package identity

import (
	"cmp"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/problem"
)

// OrganisationVariable is the environment variable that selects an organisation.
const OrganisationVariable = "ASSIZE_ORGANISATION"

// OrganisationFromEnv returns the organisation that either spelling of
// [OrganisationVariable] selects, or "" if neither is set.
func OrganisationFromEnv(getenv func(string) string) (string, error) {
	const alias = "ASSIZE_ORGANIZATION"
	name, other := getenv(OrganisationVariable), getenv(alias)
	if name != "" && other != "" && name != other {
		return "", problem.New(api.Invalid, "%s=%q conflicts with %s=%q", OrganisationVariable, name, alias, other).
			WithHint("unset one of them")
	}
	return cmp.Or(name, other), nil
}
