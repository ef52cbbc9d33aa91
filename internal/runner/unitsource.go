package runner

import (
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/assize-iac/assize/internal/lazy"
	"github.com/assize-iac/assize/internal/repo/terragrunt"
)

var (
	gitSource = lazy.Regexp(`^(git::|git@|github\.com/|gitlab\.com/|bitbucket\.org/)|\.git(//|\?|$)`)
	pinnedRef = lazy.Regexp(`^[0-9a-f]{7,64}$|\d+\.\d+|^v\d+$|\*`) // a commit, a version, or unknown
)

// followsBranch reports whether a module address seems to name a Git branch.
func followsBranch(address string) bool {
	base, query, _ := strings.Cut(address, "?")
	values, _ := url.ParseQuery(query) // Terragrunt reports an invalid one
	endIsUnknown := query == "" && strings.HasSuffix(base, "*")
	return gitSource().MatchString(address) && !pinnedRef().MatchString(values.Get("ref")) && !endIsUnknown
}

// sourceWarnings warns that a checkout may plan older code than a remote run, which has no cache.
func (s *Stack) sourceWarnings() []UnitWarning {
	updates, _ := strconv.ParseBool(s.Session.Tool.Getenv("TG_SOURCE_UPDATE"))
	usesCachedCopy := s.unit.hadCache && !updates && s.Remote.Reserved == nil
	if !usesCachedCopy || !slices.ContainsFunc(s.unit.scanned.Source.Addresses, followsBranch) {
		return nil
	}
	return []UnitWarning{{"The unit's source seems to follow a Git branch, and Terragrunt does not update its cached copy",
		"To plan the newest commit, remove the unit's " + terragrunt.CacheDir + ", or set ref to a version or a commit."}}
}

// explainUnplanned returns the remedy for arguments that only command gets. Those of a destroy
// must not reach every plan.
func explainUnplanned(command string) string {
	if command == "destroy" {
		return "give assize destroy the same arguments, such as --target or --var"
	}
	return `add "plan" to the block's commands`
}
