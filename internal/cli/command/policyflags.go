package command

import (
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"

	"github.com/assize-iac/assize/internal/repo"
	"github.com/assize-iac/assize/internal/report"
)

// PolicyFlags select policies by language and configure Rego evaluation.
type PolicyFlags struct{ repo.PolicyOptions }

// AddFlags adds all policy flags.
func (f *PolicyFlags) AddFlags(cmd *cobra.Command) {
	flags := cmd.Flags()
	flags.StringArrayVarP(&f.Any, "policy", conftestShorthand(cmd, "p"), nil, "policy `FILE`, directory or bundle in any of the three languages (repeatable)")
	flags.StringArrayVar(&f.Rules, "rules", nil, "rules, JSON or YAML: `FILE` or directory (repeatable)")
	flags.StringArrayVar(&f.Rego, "rego", nil, "Rego, by conftest's convention or the decision contract: `FILE` or directory (repeatable)")
	flags.StringArrayVar(&f.CUE, "cue", nil, "CUE: `FILE` or directory (repeatable)")
	flags.StringArrayVar(&f.Added, "add-policy", nil, "policy `FILE`, directory or bundle to evaluate in addition to those of assize.yaml (repeatable)")
	f.AddRegoFlags(cmd)
	f.AddExceptionFlags(cmd)
}

// AddExceptionFlags adds --exceptions.
func (f *PolicyFlags) AddExceptionFlags(cmd *cobra.Command) {
	cmd.Flags().StringArrayVar(&f.Exceptions, "exceptions", nil, "`FILE` of policy exceptions, in JSON or YAML (repeatable)")
}

// AddRegoFlags adds the flags that configure the evaluation of Rego.
func (f *PolicyFlags) AddRegoFlags(cmd *cobra.Command) {
	flags := cmd.Flags()
	flags.StringArrayVarP(&f.Namespaces, "namespace", conftestShorthand(cmd, "n"), nil, "Rego package to evaluate, default main (repeatable)")
	flags.BoolVar(&f.AllNamespaces, "all-namespaces", false, "evaluate every Rego package that has rules")
	flags.StringArrayVarP(&f.Data, "data", conftestShorthand(cmd, "d"), nil, "JSON or YAML `FILE` or directory to load as Rego data (repeatable)")
	flags.StringVar(&f.InputShape, "input-shape", "auto", "where Rego finds the plan in its input: auto, root, plan, tfplan or terraform")
	flags.StringArrayVar(&f.Facts, "facts", nil, "JSON or YAML `FILE` whose keys, such as tfrun, are added to Rego's input (repeatable)")
	flags.StringVar(&f.BuiltinErrors, "builtin-errors", "", "`MODE` for a failing Rego built-in: error blocks (default), warn reports it and continues")
}

// conftestShorthand returns letter, a shorthand flag of conftest, for the commands that only handle policies. It
// returns "" for a plan or an apply, where the shorthand could be mistaken for an option of the tool.
func conftestShorthand(cmd *cobra.Command, letter string) string {
	switch cmd.Name() {
	case "check", "test", "build", "publish", "replay":
		return letter
	}
	return ""
}

// ApplyConftestRego takes data and namespaces from conftest.toml for the named
// policies. It does so only for Rego sources inside dir: a checkout must not be
// able to weaken a policy that comes from elsewhere.
func (g *Globals) ApplyConftestRego(dir string, p *PolicyFlags, paths []string) error {
	if !repo.ConftestApplies(dir, paths) {
		return nil
	}
	_, err := g.ReadConftest(dir, p)
	return err
}

// ReadConftest reads conftest.toml, if there is one, and applies its data and namespaces.
func (g *Globals) ReadConftest(dir string, p *PolicyFlags) (*repo.Conftest, error) {
	c, err := repo.ReadConftest(dir)
	if c == nil {
		return nil, err
	}
	report.Problem(g.Err, "note", "using "+filepath.Join(dir, repo.ConftestName))
	if len(c.Unsupported) > 0 {
		report.Problem(g.Err, "warning", repo.ConftestName+": ignoring unsupported settings: "+strings.Join(c.Unsupported, ", "))
	}
	if len(p.Data) == 0 {
		p.Data = c.Data
	}
	if len(p.Namespaces) == 0 && !p.AllNamespaces {
		p.Namespaces, p.AllNamespaces = c.Namespaces, c.AllNamespaces
	}
	return c, nil
}
