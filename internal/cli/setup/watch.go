package setup

import (
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/bmatcuk/doublestar/v4"

	"github.com/assize-iac/assize/internal/lazy"
)

// codePattern matches the patterns whose files stacks.ignore does not hide by default.
var codePattern = lazy.Regexp(`\.(tf|tofu|tfvars|hcl|json|ya?ml)\*?$`)

// convertAutoplan watches the when_modified patterns whose files may not affect the stack otherwise.
func (d *draft) convertAutoplan(p *project) {
	if p.listed && p.Autoplan.WhenModified == nil && !d.isUnit(p.Dir) && d.hasNestedStack(p.Dir) {
		d.review.add("Atlantis also planned it for changes to the stacks below it; to keep that, add them to watch", p.key)
	}
	for _, pattern := range p.Autoplan.WhenModified {
		pattern = strings.TrimSpace(pattern)
		glob, inside := resolvePath(escapeGlob(p.Dir), strings.TrimLeft(pattern, "/"))
		switch {
		case strings.HasPrefix(pattern, "!"):
			d.unconverted.add("when_modified exclusions do not apply; narrow the watch patterns, or ignore unwatched files for all stacks with stacks.ignore", p.key)
		case !inside || !doublestar.ValidatePattern(glob):
			d.unconverted.add(fmt.Sprintf("when_modified pattern %q is invalid or leaves the repository", pattern), p.key)
		case glob == ".":
			p.settings.Watch = append(p.settings.Watch, "/**")
		case !d.ownsPattern(p.Dir, path.Clean(pattern)):
			p.settings.Watch = append(p.settings.Watch, literal("/"+glob))
		}
	}
}

// ownsPattern reports whether every file of a pattern affects the stack in dir without a watch.
// Documents are ignored, and a file belongs only to the deepest stack that contains it.
func (d *draft) ownsPattern(dir, pattern string) bool {
	descends := strings.Contains(pattern, "/") || strings.Contains(pattern, "**")
	return !strings.HasPrefix(pattern, "..") && codePattern().MatchString(pattern) && (!descends || !d.hasNestedStack(dir))
}

func (d *draft) hasNestedStack(dir string) bool {
	isBelow := func(other string) bool { return other != dir && (dir == "." || strings.HasPrefix(other, dir+"/")) }
	return slices.ContainsFunc(d.allStackDirs(), isBelow) || slices.ContainsFunc(slices.Collect(maps.Keys(d.projects)), isBelow)
}

// dropScannedPatterns removes the when_modified patterns of a unit that the scan replaces.
func (d *draft) dropScannedPatterns(p *project) {
	var kept []string
	for _, pattern := range p.Autoplan.WhenModified {
		if !d.scanCovers(p.Dir, pattern) {
			kept = append(kept, pattern)
		} else if strings.Contains(path.Clean(pattern), "/") {
			d.review.add("its when_modified patterns for Terragrunt and module code are replaced by the files that the unit reads; add any others to watch", p.Dir)
		}
	}
	p.Autoplan.WhenModified = kept
}
