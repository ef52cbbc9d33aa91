// Package kinds registers the forges (docs/extending.md#add-a-forge).
package kinds

import (
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/forge/gitea"
	"github.com/assize-iac/assize/internal/forge/github"
	"github.com/assize-iac/assize/internal/forge/gitlab"
	"github.com/assize-iac/assize/internal/support/problem"
)

// All returns every kind of forge.
func All() []forge.Kind { return []forge.Kind{gitea.Kind(), github.Kind(), gitlab.Kind()} }

// Names returns the names of [All].
func Names() (names []string) {
	for _, k := range All() {
		names = append(names, k.Name)
	}
	return names
}

// Find returns the kind with a name.
func Find(name string) (forge.Kind, error) {
	for _, k := range All() {
		if k.Name == name {
			return k, nil
		}
	}
	return forge.Kind{}, problem.New(api.Invalid, "invalid forge kind %.40q: must be one of %s", name, strings.Join(Names(), ", "))
}
