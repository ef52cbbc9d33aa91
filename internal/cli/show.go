package cli

import (
	"context"
	"errors"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/checkout"
	"github.com/assize-iac/assize/internal/report/page"
	reportshow "github.com/assize-iac/assize/internal/report/show"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/runner/disk"
	"github.com/assize-iac/assize/internal/runner/planstore"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/support/problem"
)

const showHelp = `Summarise a plan's changes and their reasons, with sensitive values masked.

With STACK, or in a stack's directory, shows the plan or preview that assize plan saved.
With --environment, shows those of each stack in the environment.
FILE is a plan that was saved with --out, by assize plan or by the tool. PLAN.json is the
output of "tofu show -json" or "terraform show -json", or - for standard input.

Every changed value is printed. Unchanged values are counted; --full prints them.

--format markdown prints the review that a pull request's comment has, for any CI system.
Outside a stack's directory and without arguments, it covers the last assize plan.`

func newShowCmd(g *globals) *cobra.Command {
	var planFiles []string
	var full, raw bool
	var format, ownFile string
	c := stackSelection{dir: ".", parallel: 1}
	cmd := &cobra.Command{
		Use:   "show [STACK | FILE [STACK] | PLAN.json]",
		Short: "Print a readable summary of a plan",
		Long:  showHelp,
		Example: `  assize show infra/network:prod
  assize show review.tfplan
  assize show plan.json
  assize show --format markdown > review.md`,
		RunE: func(cmd *cobra.Command, args []string) error {
			o, err := g.resolveShowOptions(format, full, raw)
			if err != nil {
				return err
			}
			args = slices.Concat(args, c.flagged)
			if ownFile != "" {
				c.args = args
				args = slices.Concat([]string{c.locatePlanFile(ownFile)}, args)
			}
			if len(c.environments) > 0 {
				c.args = args
				return g.showEnvironments(cmd.Context(), c, o)
			}
			at, file, isOwn := findOwnPlan(args)
			isOwn = isOwn && len(planFiles) == 0
			switch {
			case isOwn && file == "":
				return g.showSaved(cmd.Context(), at, o)
			case raw:
				return problem.New(api.Invalid, "--raw needs the name of a stack with a saved plan").WithHint("for a plan file, run: tofu show FILE")
			case isOwn:
				return g.showFile(cmd.Context(), at, file, o)
			case len(args)+len(planFiles) == 0 && o.markdown:
				return g.showLastPlan(cmd.Context())
			case len(args)+len(planFiles) == 0:
				return problem.New(api.Invalid, "no plan was named, and the working directory is not a stack").
					WithHint("name a stack or a plan file, as in assize show STACK; assize status lists the stacks of the last rollout")
			case len(args) == 1 && len(planFiles) == 0 && isZipFile(args[0]):
				args, planFiles = nil, args
			}

			in, err := g.onePlan(cmd.Context(), cmd, args, planFiles)
			if err != nil {
				return err
			}
			if o.markdown {
				m := newMarkdownReview()
				m.addPlan(slices.Concat(args, planFiles)[0], nil, in.Plan, nil)
				return m.write(g.Out)
			}
			if len(planFiles) == 1 {
				o.ToolCommand = "tofu show" + quoteAll(planFiles[0]) + " (or terraform show)"
			}
			return reportshow.Plan(g.Out, in.Plan, o.Options)
		},
	}
	cmd.Flags().StringArrayVar(&planFiles, "show", nil, "read the saved plan `PLANFILE` by running the tool's show -json")
	cmd.Flags().BoolVar(&full, "full", false, "also print unchanged values")
	cmd.Flags().BoolVar(&raw, "raw", false, "print the tool's own text of a stack's saved plan")
	cmd.Flags().StringVar(&format, "format", "text", "output format: text or markdown")
	cmd.MarkFlagsMutuallyExclusive("full", "raw")
	c.addStackFlag(cmd)
	cmd.Flags().Var(onceFlag{&ownFile}, "plan-file", "show the plan that assize plan --out saved in `FILE`")
	c.addEnvironmentFlag(cmd)
	cmd.MarkFlagsMutuallyExclusive("environment", "plan-file")
	cmd.MarkFlagsMutuallyExclusive("environment", "show")
	g.addToolFlags(cmd, "var", "var-file")
	g.addExchangeFlag(cmd)
	return cmd
}

// showOptions say how assize show prints a plan.
type showOptions struct {
	reportshow.Options
	raw      bool
	markdown bool
}

func (g *globals) resolveShowOptions(format string, full, raw bool) (showOptions, error) {
	o := showOptions{raw: raw, markdown: format == "markdown"}
	o.Options = reportshow.Options{Options: g.PageOptions(), Full: full, FullCommand: "add --full"}
	if format != "text" && !o.markdown {
		return o, problem.New(api.Invalid, "invalid --format %s", format).WithHint("use text or markdown")
	}
	if o.markdown && (full || raw) {
		return o, problem.New(api.Invalid, "--full and --raw require --format text").WithHint("a review has only the changed values")
	}
	return o, nil
}

// findOwnPlan resolves arguments that name a plan of assize plan. file is "" for the stack's default plan.
func findOwnPlan(args []string) (at stackRef, file string, found bool) {
	at, file = savedPlan(".", args)
	switch {
	case len(args) == 0:
		return at, "", holdsConfiguration(".")
	case len(args) > 1:
		return at, file, fileOf(".", args)
	case at.key != "":
		return at, "", true
	}

	file, err := filepath.Abs(file)
	if err != nil {
		return at, "", false
	}
	dir, _, isDefault := strings.Cut(file, filepath.FromSlash("/.assize/"))
	isDefault = isDefault && filepath.Base(file) == planstore.PlanName
	if !isDefault {
		dir = filepath.Dir(file)
	}
	if holdsConfiguration(dir) {
		at.dir = dir
	}
	_, err = os.Stat(file + ".warrant.json")
	return at, file, (isDefault || err == nil) && holdsConfiguration(at.dir)
}

// isZipFile reports whether a file has the form of the tools' plan files. It does not read from a pipe.
func isZipFile(name string) bool {
	f, err := disk.OpenRegular(name)
	if err != nil {
		return false
	}
	defer f.Close()
	const signature = "PK\x03\x04"
	// Ignore the error here, because reading the plan reports it later.
	start, _ := io.ReadAll(io.LimitReader(f, int64(len(signature))))
	return string(start) == signature
}

// showFile prints a plan that assize plan has saved in file. Its stack supplies the tool and the secrets to mask.
func (g *globals) showFile(ctx context.Context, at stackRef, file string, o showOptions) error {
	j, err := at.openJob(g, settings.Plan)
	if err != nil && at.key == "" {
		return problem.New(problem.Code(err), "%w", err).WithHint("name the plan's stack after the file: assize show FILE STACK")
	}
	if err != nil {
		return err
	}

	ctx, _, stop := g.attachJob(ctx, j, true)
	p, err := j.ReadSavedPlan(ctx, file)
	stop()
	if err != nil {
		return renderReplan(quoteAll(j.Key.String()), err)
	}
	if o.markdown {
		m := newMarkdownReview()
		m.addPlan(j.Key.String(), j, p, nil)
		return m.write(g.Out)
	}
	o.ToolCommand = "assize exec" + quoteAll(j.Key.String()) + " -- show" + quoteAll(file)
	return reportshow.Plan(g.Out, p, o.Options)
}

func (g *globals) showSaved(ctx context.Context, at stackRef, o showOptions) error {
	j, err := at.openJob(g, settings.Plan)
	if err != nil {
		return err
	}
	if o.markdown {
		return g.showMarkdown(ctx, j)
	}
	return g.showJob(ctx, j, o)
}

// showJob prints the plan or preview that assize plan has saved for a stack.
func (g *globals) showJob(ctx context.Context, j *checkout.Job, o showOptions) error {
	ctx, _, stop := g.attachJob(ctx, j, true)
	p, preview, err := j.SavedPlan(ctx)
	var text []byte
	if err == nil && o.raw {
		text, err = j.SavedPlanText(ctx, preview, o.Color)
	} else if err == nil {
		o.CodeDiffs = j.DiffSavedCode(ctx, p)
	}
	stop()
	if err != nil {
		return explainUnshown(j, err)
	}
	if o.raw {
		_, err = g.Out.Write(page.Disarm(text))
		return err
	}
	if !preview {
		o.ToolCommand = g.addOwnerFlag("assize show --raw") + quoteAll(j.Key.String())
	}
	return reportshow.Plan(g.Out, p, o.Options)
}

// explainUnshown words the error of a saved plan that cannot be shown.
func explainUnshown(j *checkout.Job, err error) error {
	if refused, ok := errors.AsType[*run.RefusedError](err); ok {
		var reasons []string
		for _, r := range refused.Refusals {
			reasons = append(reasons, r.Message)
		}
		err = problem.New(api.Stale, "the saved plan is out of date: %s", strings.Join(reasons, "; ")).WithHintOf(err)
		err = run.RefuseAs(err, refused.Refusals)
	}
	return renderReplan(quoteAll(j.Key.String()), err)
}
