package unitrun

import (
	"path"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/repo/terragrunt"
	"github.com/assize-iac/assize/internal/support/problem"
)

// sourceVariables replace the source of a unit, in falling precedence.
var sourceVariables = []string{"TG_SOURCE", "TERRAGRUNT_SOURCE"}

// overrideSource gives TG_SOURCE the meaning that it has for terragrunt run --all: a clone in which each unit has its
// own module. Terragrunt is started for one unit, and would take the clone's root for that module.
func (r *Run) overrideSource() error {
	var name, clone string
	for _, variable := range slices.Backward(sourceVariables) {
		if value := r.session.Tool().Getenv(variable); value != "" {
			name, clone = variable, value
		}
	}
	if clone == "" {
		return nil
	}
	u, err := r.unit.reload()
	if err != nil {
		return err
	}
	source, err := locateInClone(name, clone, u.Unit)
	r.env = slices.DeleteFunc(r.env, func(entry string) bool {
		variable, _, _ := strings.Cut(entry, "=")
		return slices.Contains(sourceVariables, variable)
	})
	if source != "" {
		r.env = append(r.env, sourceVariables[0]+"="+source)
	}
	return err
}

// locateInClone returns a unit's source in the clone that a variable names, or "" for a unit without a source.
func locateInClone(variable, clone string, u *terragrunt.Unit) (string, error) {
	if u.Source.Text == "" && u.Incomplete == "" {
		return "", nil
	}
	address, _, _ := strings.Cut(u.Source.Text, "?")
	repository, module := cutSubdirectory(address)
	ownRepository := module == ""
	if ownRepository {
		module, _, _ = strings.Cut(path.Base(repository), ".")
	}
	const hint = "unset %s, or use TG_SOURCE_MAP"
	if module == "" || strings.Contains(module, "*") || (ownRepository && strings.HasSuffix(repository, "*")) {
		return "", problem.New(api.Invalid, "%s is set, but Assize cannot tell which module %s has in that directory", variable, u.Dir).WithHint(hint, variable)
	}

	root, named := cutSubdirectory(clone)
	if named != "" && path.Clean(named) != path.Clean(module) {
		return "", problem.New(api.Invalid, "%s names the module %s, but %s has the module %s", variable, named, u.Dir, module).
			WithHint("set %s to the clone's root, without // and the module", variable)
	}
	return strings.TrimRight(root, "/") + "//" + module, nil
}

// cutSubdirectory splits a source at the // that is not part of its scheme.
func cutSubdirectory(source string) (root, below string) {
	start := 0
	if i := strings.Index(source, "://"); i >= 0 {
		start = i + len("://")
	}
	rest, below, _ := strings.Cut(source[start:], "//")
	return source[:start] + rest, strings.Trim(below, "/")
}
