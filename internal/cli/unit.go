package cli

import (
	"io/fs"
	"os"
	"path"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/checkout"
	"github.com/assize-iac/assize/internal/repo"
	"github.com/assize-iac/assize/internal/repo/scan"
	"github.com/assize-iac/assize/internal/stack"
)

// hasUnitFile reports whether dir has a Terragrunt configuration.
func hasUnitFile(dir string) bool {
	entries, _ := os.ReadDir(dir) // the caller reports an unreadable directory
	return slices.ContainsFunc(entries, func(e os.DirEntry) bool {
		return strings.HasPrefix(e.Name(), "terragrunt.hcl") && scan.IsTerragrunt(e.Name())
	})
}

// isInnermostUnit reports whether dir is an enabled unit with no other below it. A terragrunt.hcl
// above others is usually their shared parent, where a command is about all of them.
func isInnermostUnit(dir string) bool {
	if !hasUnitFile(dir) {
		return false
	}
	if cfg, err := repo.Settings(dir); err != nil || !cfg.Settings.Terragrunt.Enabled.Value {
		return false
	}
	innermost := true
	_ = fs.WalkDir(os.DirFS(dir), ".", func(name string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil || name == ".":
		case entry.IsDir() && strings.HasPrefix(entry.Name(), "."):
			return fs.SkipDir
		case path.Dir(name) != "." && scan.IsTerragrunt(name):
			innermost = false
			return fs.SkipAll
		}
		return nil
	})
	return innermost
}

// selectUnits returns keys without the Terragrunt units that `terragrunt run --all` would skip, and warns about each
// removed unit. Units that the user has named stay.
func (r *rolloutCommand) selectUnits(keys []stack.Key) []stack.Key {
	keys, warnings := r.Repository.WithoutSkipped(keys)
	if r.choice.all {
		warnings = append(warnings, r.Repository.LeftOutUnits()...)
		warnings = append(warnings, r.choice.scopeWarning(r.Repository.Config, keys))
	}
	if r.Repository.Config.Destroying {
		if err := r.Repository.CheckExcludedDependents(keys); err != nil {
			warnings = append(warnings, err.Error())
		}
	}
	r.g.printWarnings(warnings...)
	return keys
}

func lastRolloutDestroys(cfg repo.Config) bool {
	last, err := checkout.LastRollout(cfg)
	return err == nil && last.Kind == api.RolloutDestroy
}
