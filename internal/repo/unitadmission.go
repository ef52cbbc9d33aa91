package repo

import (
	"bytes"
	"io/fs"
	"path"
	"slices"
	"strings"

	"github.com/assize-iac/assize/internal/repo/scan"
	"github.com/assize-iac/assize/internal/repo/terragrunt"
)

// A Terragrunt unit can become a stack through a change to files that it does not read: a filter file, or the
// exclude_dependencies of another unit. Only a scan of the base commit shows which units those files used to exclude.

func isUnitConfiguration(name string) bool {
	return path.Ext(strings.TrimSuffix(name, ".json")) == ".hcl"
}

// mayHaveAdmitted reports whether the change may have ended the exclusion of a unit.
func (c *comparison) mayHaveAdmitted() bool {
	return c.Config.unitsEnabled() && (c.Scan.Units.ExcludesDependencies ||
		slices.ContainsFunc(c.changes.Paths, terragrunt.IsFilterFile) || slices.ContainsFunc(c.changes.Paths, isUnitConfiguration))
}

// addAdmittedUnits marks a unit as affected if it is a stack now, but a filter file or another unit excluded it at the
// base.
func (c *comparison) addAdmittedUnits(base fs.FS) error {
	excluded := func(name string) bool {
		if !isUnitConfiguration(name) {
			return terragrunt.IsFilterFile(name)
		}
		text, _ := scan.ReadFile(base, name) // a file that the base lacks excluded no unit
		return bytes.Contains(text, []byte("exclude_dependencies"))
	}
	if !c.Config.unitsEnabled() || !c.Scan.Units.ExcludesDependencies && !slices.ContainsFunc(c.changes.Paths, excluded) {
		return nil
	}
	leftOut, err := scan.LeftOutUnitsIn(base, c.Config.atBase())
	for dir, out := range leftOut {
		for _, key := range c.Graph.In(dir) {
			if out.By != "" {
				c.changes.Settings[key] = append(c.changes.Settings[key], out.By)
			}
		}
	}
	return err
}
