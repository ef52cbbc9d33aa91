package repo

import (
	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/stack"
)

// ListProtections returns the requirements, mandatory policies and mandatory checks that the settings declare for a
// directory. They declare none for a directory in stacks.exclude.
func (c Config) ListProtections(dir string) ([]settings.Written, error) {
	if matchesAny(c.Settings.Stacks.Exclude, dir) {
		return nil, nil
	}
	declared, err := c.Declared(stack.Key{Path: dir})
	if err != nil {
		return nil, err
	}
	all := c.Settings.ListWritten(declared)
	for _, p := range c.Settings.Policies {
		if p.Enforcement != api.Advisory && p.Binds(dir) {
			all = append(all, settings.Written{Key: "the policy " + p.Path, At: p.At.String()})
		}
	}
	for _, check := range c.Settings.Checks {
		if check.Enforcement != api.Advisory && check.Binds(dir) {
			all = append(all, settings.Written{Key: "the check " + check.Name, At: check.At.String()})
		}
	}
	return all, nil
}
