package login

import (
	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/lazy"
	"github.com/assize-iac/assize/internal/support/problem"
)

var macro = lazy.Regexp(`^\$\(([\w.-]+)\)$`)

// RefuseMacro refuses a variable whose whole value is a macro in a job of Azure Pipelines, which passes the macro of
// an undefined variable on as text.
func RefuseMacro(getenv func(string) string, name, value string) error {
	match := macro().FindStringSubmatch(value)
	if match == nil || getenv("TF_BUILD") == "" {
		return nil
	}
	return problem.New(api.Invalid, "%s has no value, because the pipeline has no variable %s", name, match[1]).
		WithHint("define that variable or link its variable group, or remove %s from the task", name)
}
