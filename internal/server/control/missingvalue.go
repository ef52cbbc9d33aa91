package control

import (
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/support/problem"
)

const missingNamesMax = 10

// checkValuesPresent refuses a run that would get a variable whose value a migration could
// not copy. An empty or default value in its place could replace a password without an error.
func checkValuesPresent(variables []postgres.Variable) error {
	var keys []string
	for _, v := range variables {
		switch {
		case v.Missing && v.Category == "env":
			keys = append(keys, v.Key+" (env)")
		case v.Missing:
			keys = append(keys, v.Key)
		}
	}
	if len(keys) == 0 {
		return nil
	}
	count := problem.Count(len(keys), "sensitive variable", "sensitive variables")
	if len(keys) > missingNamesMax {
		keys = append(keys[:missingNamesMax], "...")
	}
	return problem.New(api.Invalid, "the stack lacks the value of %s: %s", count, strings.Join(keys, ", ")).
		WithHint("fill in the template that assize migrate wrote, then run assize migrate secrets FILE")
}
