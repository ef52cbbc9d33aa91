package cli

import (
	"cmp"
	"slices"

	"github.com/spf13/cobra"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/repo"
	"github.com/assize-iac/assize/internal/report"
	"github.com/assize-iac/assize/internal/support/problem"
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

// applyConftest uses conftest.toml for the flags that were not given.
func (o *checkOptions) applyConftest(g *globals) error {
	p := &o.policies
	if p.Explicit() {
		return o.applyConftestToNamed(g)
	}
	if len(p.Added) > 0 { // ignore conftest.toml, because its namespaces and no-fail settings would weaken the added policies
		return nil
	}
	if cfg, ok, err := repo.FindConfig(o.dir); err != nil || ok && cfg.Listed() > 0 {
		return err
	}
	c, err := g.ReadConftest(o.dir, p)
	if c == nil {
		return err
	}
	p.Rego = c.Policy
	o.setDefault("combine", &p.Combine, c.Combine)
	o.setDefault("fail-on-warn", &o.failOnWarn, c.FailOnWarn)
	o.setDefault("no-fail", &o.noFail, c.NoFail)
	o.setDefault("no-color", &o.noColor, c.NoColor)
	if !o.given("format") {
		o.output = cmp.Or(o.output, c.Output)
	}
	return nil
}

// applyConftestToNamed applies conftest.toml to policies that flags name. It uses only the settings without which those
// policies could pass by mistake, and ignores no-fail.
func (o *checkOptions) applyConftestToNamed(g *globals) error {
	p := &o.policies
	if !repo.ConftestApplies(o.dir, slices.Concat(p.Any, p.Rego, p.Added)) {
		return nil
	}
	c, err := g.ReadConftest(o.dir, p)
	if c == nil {
		return err
	}
	o.setDefault("combine", &p.Combine, c.Combine)
	o.setDefault("fail-on-warn", &o.failOnWarn, c.FailOnWarn)
	if c.NoFail && !o.given("no-fail") {
		g.printWarnings(repo.ConftestName + ": no-fail does not apply to a policy that a flag names; pass --no-fail")
	}
	return nil
}

// setDefault sets a flag's field unless the flag was given.
func (o *checkOptions) setDefault(flag string, field *bool, value bool) {
	if !o.given(flag) {
		*field = value
	}
}

// reportFormat returns the format that --format or --output selects.
func (o *checkOptions) reportFormat() (report.Format, error) {
	switch {
	case o.json && o.markdown, (o.json || o.markdown) && (o.given("format") || o.given("output")):
		return report.Format{}, problem.New(api.Invalid, "more than one format was chosen").WithHint("use one of --json, --markdown, --format and --output")
	case o.json:
		return formatNamed("--format", "json", report.Formats())
	case o.markdown:
		return formatNamed("--format", "markdown", report.Formats())
	case o.output == "":
		return formatNamed("--format", o.format, report.Formats())
	case o.given("format"):
		return report.Format{}, problem.New(api.Invalid, "--format and --output cannot be used together").
			WithHint("use --output for conftest's formats, or --format for Assize's")
	}
	return formatNamed("--output", o.output, report.ConftestFormats())
}
