package selection

import (
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/state"
	"github.com/assize-iac/assize/internal/support/problem"
)

// The default provider registries.
const (
	tofuRegistry      = "registry.opentofu.org/"
	terraformRegistry = "registry.terraform.io/"
)

// State describes the tool that last wrote a state. The file itself records only a version number, and
// both tools use the same numbers.
type State struct {
	Writer    string   // the tool that wrote the state, if the server has a record of it
	Version   string   // the state file's terraform_version
	Providers []string // source addresses
	Encrypted bool
}

// Providers returns the distinct provider source addresses of a state's resources.
func Providers(resources []state.Resource) []string {
	var sources []string
	for _, r := range resources {
		_, source, _ := strings.Cut(r.Provider, `provider["`)
		source, _, _ = strings.Cut(source, `"`)
		sources = append(sources, source)
	}
	slices.Sort(sources)
	return slices.Compact(sources)
}

func (c Choice) stateTool(s State) Claim {
	uses := func(registry string) bool {
		return slices.ContainsFunc(s.Providers, func(source string) bool {
			return strings.HasPrefix(source, registry) && !slices.Contains(c.Qualified, source)
		})
	}
	switch {
	case s.Writer != "":
		return Claim{s.Writer, "the run that wrote the state"}
	case s.Encrypted:
		return Claim{Tofu, "the encrypted state"}
	case uses(tofuRegistry):
		return Claim{Tofu, "the state's provider registry"}
	case uses(terraformRegistry):
		return Claim{Terraform, "the state's provider registry"}
	case IsExact(s.Version) && satisfiesConstraint(s.Version, "< "+firstTofuRelease):
		return Claim{Terraform, "the state's version"}
	}
	return Claim{}
}

// CheckState refuses to run a tool on a state that the other tool wrote, unless a setting selects the tool.
// The check is for a state in a backend, which cannot be read until a tool has been selected.
func (c Choice) CheckState(tool string, s State) error {
	writer := c.stateTool(s).Value
	if c.Explicit || len(c.Candidates) == 0 || writer == "" || writer == tool {
		return nil
	}
	return problem.New(api.Conflict, "the state was written by %s, and %s would rewrite it", Product(writer), Product(tool)).
		WithHint("%s; to migrate, name %s instead", c.HowToSet(writer), tool)
}

// StateWarning returns a warning if tool is only a guess for an existing state in a backend, or "". The
// state's version does not show its writer, because the tools print a pulled state with their own version.
func (c Choice) StateWarning(tool string, s State) string {
	if len(c.Candidates) < 2 || c.stateTool(s).Value != "" {
		return ""
	}
	return "nothing shows whether OpenTofu or Terraform wrote the state, so " + Product(tool) + " is used; " + c.HowToSet("tofu|terraform")
}
