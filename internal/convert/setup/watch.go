package setup

import (
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/bmatcuk/doublestar/v4"

	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/support/lazy"
)

// codePattern matches the file globs for code and settings, such as *.tf or *.yaml, which the default stacks.ignore
// does not exclude.
var codePattern = lazy.Regexp(`\.(tf|tofu|tfvars|hcl|json|ya?ml)\*?$`)

// convertWatch converts the file patterns that trigger a project's plan to watch patterns, where the files might not
// otherwise count as affecting the stack.
func (d *draft) convertWatch(p *project) {
	if d.isUnit(p.Dir) {
		d.dropScannedPatterns(p)
	}

	for _, pattern := range p.watch {
		pattern = strings.TrimSpace(pattern)
		glob, inside := resolvePath(settings.QuoteGlob(p.Dir), strings.TrimLeft(pattern, "/"))
		switch {
		case strings.HasPrefix(pattern, "!"):
			d.unconverted.add("file pattern exclusions do not apply; narrow the watch patterns, or ignore unwatched files for all stacks with stacks.ignore", p.key)
		case !inside || !doublestar.ValidatePattern(glob):
			d.unconverted.add(fmt.Sprintf("file pattern %q is invalid or leaves the repository", pattern), p.key)
		case glob == ".":
			p.settings.Watch = append(p.settings.Watch, "/**")
		case !d.ownsPattern(p.Dir, path.Clean(pattern)) && !slices.Contains(p.settings.Watch, literal("/"+glob)):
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

// dropScannedPatterns removes a Terragrunt unit's file patterns if Assize's repository scan already follows those
// files.
func (d *draft) dropScannedPatterns(p *project) {
	var kept []string
	for _, pattern := range p.watch {
		if !d.scanCovers(p.Dir, pattern) {
			kept = append(kept, pattern)
		} else if strings.Contains(path.Clean(pattern), "/") {
			d.review.add("file patterns for Terragrunt and module code are replaced by the files that each unit reads; add any others to watch", p.Dir)
		}
	}
	p.watch = kept
}
