package cli

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/checkout"
	"github.com/assize-iac/assize/internal/cli/command"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/plan/planfile"
	"github.com/assize-iac/assize/internal/policy"
	"github.com/assize-iac/assize/internal/policy/set"
	"github.com/assize-iac/assize/internal/report"
	"github.com/assize-iac/assize/internal/runner/workdir"
	"github.com/assize-iac/assize/internal/spec"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/tofu"
)

const checkHelp = `Check plans against policies and report the findings, with sensitive values masked.

PLAN.json is the output of "tofu show -json" or "terraform show -json", a folder
of such files, or - for standard input. Without a policy flag, the policies that
assize.yaml lists for the current directory apply, or else those of conftest.toml.

Exit codes: 0 passed, 1 denied, 2 could not be evaluated.`

type checkOptions struct {
	policies       command.PolicyFlags
	from           provenanceFlags
	dir            string
	show           []string
	format         string
	failOnWarn     bool
	json, markdown bool

	output          string
	noColor, noFail bool
	given           func(flag string) bool
}

func newPolicyCheckCmd(g *globals) *cobra.Command {
	var o checkOptions
	cmd := &cobra.Command{
		Use:   "check PLAN.json...",
		Short: "Check plans against policies",
		Long:  checkHelp,
		Example: `  assize policy check plan.json --rules rules.json
  assize policy check --show plan.out --rego policy/ --cue limits.cue
  assize policy check plans/ -p policy -d data -o json`,
		RunE: func(cmd *cobra.Command, args []string) error {
			return runCheck(cmd.Context(), g, o, args)
		},
	}
	unknownFlags(cmd)
	o.policies.AddFlags(cmd)
	o.from.addFlags(cmd)
	o.registerConftest(cmd)
	g.addExchangeFlag(cmd)
	cmd.Flags().StringVarP(&o.dir, "chdir", "C", ".", "resolve policies and assize.yaml in `DIR`")
	cmd.Flags().StringArrayVar(&o.show, "show", nil, "check the binary `PLANFILE` by running the tool's show -json (repeatable)")
	cmd.Flags().StringVar(&o.format, "format", "text", "output format: "+formatNames(report.Formats()))
	cmd.Flags().BoolVar(&o.json, "json", false, "same as --format json")
	cmd.Flags().BoolVar(&o.markdown, "markdown", false, "same as --format markdown")
	cmd.Flags().BoolVar(&o.failOnWarn, "fail-on-warn", false, "exit 1 when there are warnings")
	return cmd
}

func runCheck(ctx context.Context, g *globals, o checkOptions, args []string) error {
	if err := o.applyConftest(g); err != nil {
		return &command.Exit{Code: command.ExitUnknown, Err: err}
	}
	format, err := o.reportFormat()
	if err != nil {
		return &command.Exit{Code: command.ExitUnknown, Err: err}
	}
	policies, err := g.loadPolicies(o.dir, o.policies)
	if err != nil {
		return &command.Exit{Code: command.ExitUnknown, Err: err}
	}
	run, err := o.from.resolveRun(o.dir)
	if err != nil {
		return &command.Exit{Code: command.ExitUnknown, Err: err}
	}
	if args, err = expandPlanFolders(args); err != nil {
		return &command.Exit{Code: command.ExitUnknown, Err: err}
	}
	inputs, err := g.planInputs(ctx, args, o.show)
	if err == nil && o.policies.Combine {
		inputs, err = policies.Combine(inputs)
	}
	if err != nil {
		return &command.Exit{Code: command.ExitUnknown, Err: err}
	}
	check := policy.Collect(g.scopePolicies(policies, run).Evaluate(ctx, inputs))
	if o.failOnWarn {
		check = policy.FailOnWarn(check)
	}
	// With no policies, the text format would only repeat that none was evaluated.
	if len(policies.Policies) > 0 || format.Name != "text" {
		options := g.ReportOptions()
		options.Color = options.Color && !o.noColor
		options.Exceptions = g.scopeExceptions(o, policies, run.From.Subject.Metadata["environment"])
		if err := format.Write(g.Out, check, options); err != nil {
			return &command.Exit{Code: command.ExitUnknown, Err: problem.New(api.Internal, "the result could not be written: %w", err)}
		}
	}
	if len(policies.Policies) == 0 {
		return &command.Exit{Code: command.ExitUnknown, Err: problem.New(api.Invalid, "%s: nothing was evaluated", policies.EmptyReason).
			WithHint("name one with --rules, --rego or --cue, or list one in assize.yaml whose stacks match")}
	}
	if o.noFail && check.Outcome == api.Failed {
		return nil
	}
	return checkExit(check.Outcome)
}

func formatNamed(flag, name string, formats []report.Format) (report.Format, error) {
	for _, f := range formats {
		if f.Name == name {
			return f, nil
		}
	}
	return report.Format{}, problem.New(api.Invalid, "invalid %s %s", flag, name).WithHint("use one of %s", formatNames(formats))
}

func formatNames(formats []report.Format) string {
	var names []string
	for _, f := range formats {
		names = append(names, f.Name)
	}
	return strings.Join(names, ", ")
}

func checkExit(outcome api.Outcome) error {
	switch outcome {
	case api.Passed:
		return nil
	case api.Failed:
		return &command.Exit{Code: command.ExitError}
	default:
		return &command.Exit{Code: command.ExitUnknown}
	}
}

// planInputs reads every plan that the command line names. A plan that cannot be read is part of
// the result; only naming no plan is a usage error.
func (g *globals) planInputs(ctx context.Context, paths, planFiles []string) ([]set.Input, error) {
	if len(paths)+len(planFiles) == 0 {
		return nil, problem.New(api.Invalid, "no plan was named").
			WithHint("tofu plan -out=plan.out && assize policy check --show plan.out")
	}
	var inputs []set.Input
	for _, path := range paths {
		raw, err := g.readPlan(path)
		inputs = append(inputs, decodeInput(path, raw, err))
	}
	for _, path := range planFiles {
		if g.servesOneStack() {
			inputs = append(inputs, g.readServedPlan(ctx, path))
			continue
		}
		raw, err := g.showPlan(ctx, path)
		in := decodeInput(path, raw, err)
		if in.Err == nil {
			in.Plan.Flags.Specification = spec.In(".")
		}
		inputs = append(inputs, in)
	}
	return inputs, nil
}

func decodeInput(path string, raw []byte, err error) set.Input {
	in := set.Input{Path: path, Err: err}
	if err == nil {
		in.Plan, in.Err = plan.Decode(raw)
	}
	return in
}

func (g *globals) readPlan(path string) ([]byte, error) {
	if path == "-" {
		return planfile.Read("standard input", g.In)
	}
	// Read pipes like files, to support the shell's <(...).
	info, err := os.Stat(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, problem.New(api.NotFound, "%s does not exist", path).
			WithHint("tofu show -json plan.out > plan.json, or name the saved plan: --show plan.out")
	}
	if err == nil && info.IsDir() {
		return nil, problem.New(api.Invalid, "%s is a directory, not a plan", path).
			WithHint("name the file that `tofu show -json plan.out` printed, or the saved plan: --show%s", quoteAll(filepath.Join(path, "plan.out")))
	}
	f, err := os.Open(path)
	if err != nil {
		return nil, problem.New(api.Invalid, "%s cannot be read: %w", path, errors.Unwrap(err)).WithHint("check the file's permissions")
	}
	defer f.Close()
	raw, err := planfile.Read(path, f)
	if err != nil && problem.Code(err) != api.TooLarge {
		return nil, problem.New(api.Invalid, "%s cannot be read: %w", path, err)
	}
	return raw, err
}

func (g *globals) showPlan(ctx context.Context, planFile string) ([]byte, error) {
	if info, err := os.Stat(planFile); err == nil { // the tool reports a missing file
		if err := planfile.CheckSize(planFile, info.Size()); err != nil {
			return nil, err
		}
	}
	s, err := checkout.OpenDirectory(os.Environ())
	if err != nil {
		return nil, err
	}
	s.Console.Err = g.Err
	if err := s.Tool.Find(ctx); err != nil {
		return nil, err
	}
	dir := workdir.Of(".")
	if abs, err := filepath.Abs(planFile); err == nil && dir != "." {
		planFile = abs
	}
	return s.Work.Tool().Show(ctx, dir, planFile, g.Err, !command.UsesColor(g.Err), g.tool.Of(tofu.Variables)...)
}
