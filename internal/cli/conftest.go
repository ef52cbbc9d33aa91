package cli

import (
	"cmp"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/problem"
	"github.com/assize-iac/assize/internal/repo"
	"github.com/assize-iac/assize/internal/report"
)

// registerConftest adds the flags that `policy check` shares with `conftest test`.
func (o *checkOptions) registerConftest(cmd *cobra.Command) {
	flags := cmd.Flags()
	flags.StringVarP(&o.output, "output", "o", "", "output in conftest's `FORMAT`: "+formatNames(report.ConftestFormats()))
	flags.BoolVar(&o.noColor, "no-color", false, "disable colour")
	flags.BoolVar(&o.noFail, "no-fail", false, "exit 0 when a policy denies; errors still exit 2")
	flags.BoolVar(&o.policies.Combine, "combine", false, "evaluate Rego once, with all plans as a list of {path, contents}")
	o.given = flags.Changed
}

// conftestShorthand returns letter for the commands that replace conftest's test and verify.
func conftestShorthand(cmd *cobra.Command, letter string) string {
	if cmd.Name() == "check" || cmd.Name() == "test" {
		return letter
	}
	return ""
}

// applyConftest uses conftest.toml for the flags that were not given.
func (o *checkOptions) applyConftest(g *Globals) error {
	p := &o.policies
	if p.Explicit() {
		return g.applyConftestRego(o.dir, p, slices.Concat(p.Any, p.Rego))
	}
	if cfg, ok, err := repo.FindConfig(o.dir); err != nil || ok && cfg.Listed() > 0 {
		return err
	}
	c, err := g.readConftest(o.dir, p)
	if c == nil {
		return err
	}
	p.Rego = c.Policy
	setDefault := func(flag string, field *bool, value bool) {
		if !o.given(flag) {
			*field = value
		}
	}
	setDefault("combine", &p.Combine, c.Combine)
	setDefault("fail-on-warn", &o.failOnWarn, c.FailOnWarn)
	setDefault("no-fail", &o.noFail, c.NoFail)
	setDefault("no-color", &o.noColor, c.NoColor)
	if !o.given("format") {
		o.output = cmp.Or(o.output, c.Output)
	}
	return nil
}

// applyConftestRego takes data and namespaces from conftest.toml for the named
// policies. It does so only for Rego sources inside dir: a checkout must not be
// able to weaken a policy that comes from elsewhere.
func (g *Globals) applyConftestRego(dir string, p *policyFlags, paths []string) error {
	if !repo.ConftestApplies(dir, paths) {
		return nil
	}
	_, err := g.readConftest(dir, p)
	return err
}

// readConftest reads conftest.toml, if there is one, and applies its data and namespaces.
func (g *Globals) readConftest(dir string, p *policyFlags) (*repo.Conftest, error) {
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

// reportFormat returns the format that --format or --output selects.
func (o *checkOptions) reportFormat() (report.Format, error) {
	switch {
	case o.output == "":
		return formatNamed("--format", o.format, report.Formats())
	case o.given("format"):
		return report.Format{}, problem.New(api.Invalid, "--format and --output cannot be used together").
			WithHint("use --output for conftest's formats, or --format for Assize's")
	}
	return formatNamed("--output", o.output, report.ConftestFormats())
}
