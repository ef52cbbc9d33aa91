package cli

import (
	"cmp"
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/checkout"
	"github.com/assize-iac/assize/internal/ci"
	"github.com/assize-iac/assize/internal/ci/login"
	"github.com/assize-iac/assize/internal/ci/shown"
	"github.com/assize-iac/assize/internal/cli/command"
	"github.com/assize-iac/assize/internal/plan/secret"
	"github.com/assize-iac/assize/internal/repo"
	"github.com/assize-iac/assize/internal/repo/rootmodule"
	"github.com/assize-iac/assize/internal/report"
	"github.com/assize-iac/assize/internal/rollout"
	"github.com/assize-iac/assize/internal/support/machine"
	"github.com/assize-iac/assize/internal/support/problem"
)

const ciHelp = `GitHub Actions, GitLab CI, Gitea Actions, Azure Pipelines, Bitbucket Pipelines
and Jenkins are detected. Elsewhere, flags name the branch.
With $` + ci.TokenVariable + `, the job comments on the pull request.
$` + ci.KeyVariable + ` encrypts the plans between the jobs.`

const rerunHint = "run the whole pipeline again, which makes a new plan"

// A ciCommand is one job of a pipeline.
type ciCommand struct {
	g      *globals
	choice stackSelection
	job    ci.Job
	out    string // the directory for the job's output files
	plans  ci.PlanFile
	folder string // the working directory, relative to assize.yaml
	stacks string // the value of the pipeline input "stacks" in a manual run
	holds  ci.HoldOptions
	report ci.Report
	silent bool // write no pull request comment, because another job owns the comment

	mayBePublic  bool   // see [ci.Job.MayBePublic]
	applyCommand string // the command that applies the plans of this job
	nextStep     string // the advice after a failure that neither a fix nor another pipeline would resolve

	environments map[string]string // with --environment: the environment of each stack, by key

	variables ci.Variables
	withheld  secret.Catalog // values that the comment and the reports must omit
}

func newCICmd(g *globals) *cobra.Command {
	cmd := &cobra.Command{
		Use:     "ci",
		Short:   "Plan pull requests and apply merges in a CI pipeline",
		Long:    ciHelp,
		Example: "  assize ci plan\n  assize ci apply",
		Args:    cobra.NoArgs,
		RunE:    func(cmd *cobra.Command, _ []string) error { return cmd.Help() },
	}
	cmd.AddCommand(newCILoginCmd(g), newCIPlanCmd(g), newCIApplyCmd(g), newCIReportCmd(g), newCIRecoverCmd(g), newCIRenewalCmd())
	return cmd
}

func (c *ciCommand) addRolloutFlags(cmd *cobra.Command) {
	c.addJobFlags(cmd)
	c.choice.addFilterFlags(cmd)
	flags := cmd.Flags()
	flags.BoolVar(&c.choice.changed, "affected", false, "of the named stacks, select only those that have changed")
	flags.IntVar(&c.choice.parallel, "parallel", machine.Parallelism(), "run up to `N` stacks at a time")
	flags.BoolVar(&c.choice.quiet, "quiet", false, "show tool and policy output only for failed or refused stacks")
	flags.StringVar(&c.job.URL, "job-url", "", "`URL` of the job's log")
	c.g.addToolFlags(cmd, runningFlags...)
}

func (c *ciCommand) addJobFlags(cmd *cobra.Command) {
	flags, j := cmd.Flags(), &c.job
	flags.StringVarP(&c.choice.dir, "chdir", "C", ".", "run in `DIR`; without arguments, only the stacks in and below it are selected")
	flags.StringVar(&c.out, "out", ci.OutputDir, "keep the reports and the encrypted plans in `DIR`")
	flags.StringVar(&j.Branch, "branch", "", "the `BRANCH` that is applied, if it is not the default branch")
	flags.StringVar(&j.Forge.Kind, "forge", "", "`KIND` of the forge to comment on: github, gitlab, gitea, azure or bitbucket")
	flags.StringVar(&j.Forge.API, "api-url", "", "`URL` of the forge's API")
	flags.StringVar(&j.Forge.Repository, "repository", "", "`PATH` of the repository on the forge")
}

// run does a CI job's work and reports its outcome. failed is the verdict text to report if work returns an error.
func (c *ciCommand) run(ctx context.Context, failed string, work func(context.Context) error) error {
	if err := c.choice.validate(); err != nil {
		return err
	}
	if err := c.prepare(ctx); err != nil {
		return err
	}

	err := replaceCommands(work(ctx))
	r := &c.report
	r.Commit, r.URL = cmp.Or(c.job.Head, c.job.Commit), c.job.URL
	if err != nil {
		r.Stage = ci.Failed
		r.Verdict, r.NextStep = failed, cmp.Or(c.nextStep, "Follow the hints, push a fix, or run the whole pipeline again.")
		if slices.ContainsFunc(r.Stacks, func(s v1.RolloutStack) bool { return s.Status == api.StackRefused }) {
			r.Verdict = "Denied"
			r.NextStep = "Fix the findings. The policies and exceptions of " + report.Code(c.job.Branch+c.job.Target) + " apply, so merge any change to them first."
		}
		if err.Error() != "" {
			r.Blockers = append(r.Blockers, api.Refusal{What: "job", Message: err.Error(), Hint: report.Prose(problem.Hint(err))})
		}
	}

	c.noteSubject()
	r.MaskMessages(c.withheld.ForMessage())
	if !c.silent {
		if unrecorded := c.comment(ctx); err == nil {
			err = unrecorded
		} else if unrecorded != nil {
			c.g.printError(unrecorded)
		}
	}
	return cmp.Or(err, c.job.WriteReports(c.out, c.report))
}

// refuseMacros checks the inputs that a job sets without a login.
func refuseMacros() error {
	for _, entry := range os.Environ() {
		name, value, _ := strings.Cut(entry, "=")
		if strings.HasPrefix(name, rootmodule.EnvPrefix) {
			if err := login.RefuseMacro(os.Getenv, name, value); err != nil {
				return err
			}
		}
	}
	return nil
}

func (c *ciCommand) prepare(ctx context.Context) error {
	if err := c.job.Detect(os.Getenv); err != nil {
		return err
	}
	if err := refuseMacros(); err != nil {
		return err
	}
	c.job.Manual = c.g.ManualSite()
	c.variables = ci.ReadVariables(os.Environ())
	c.withheld = c.variables.PossibleSecrets()
	c.plans = ci.PlanFile{Path: filepath.Join(c.out, ci.PlansName), Key: strings.TrimSpace(os.Getenv(ci.KeyVariable))}
	// Remove the plan key and the forge token from the environment, which providers and hooks would inherit.
	if err := errors.Join(os.Unsetenv(ci.KeyVariable), os.Unsetenv(ci.TokenVariable), os.MkdirAll(c.out, 0o755)); err != nil {
		return err
	}
	if c.out == ci.OutputDir {
		if err := os.WriteFile(filepath.Join(c.out, ".gitignore"), []byte("*\n"), 0o644); err != nil {
			return err
		}
	}

	c.job.Dir, c.folder = repo.PathInCheckout(c.choice.dir), "."
	if cfg, err := repo.Settings(c.choice.dir); err == nil { // invalid settings are reported later, when the rollout starts
		c.job.Dir = repo.PathInCheckout(cfg.Root)
		if c.folder, err = cfg.RelativeDir(c.choice.dir); err != nil {
			return err
		}
	}
	c.job.Selection = c.describeSelection()
	if err := c.job.Fetch(ctx, c.choice.dir); err != nil {
		return err
	}
	var unknown error
	if c.mayBePublic, unknown = c.job.MayBePublic(ctx); unknown != nil {
		c.g.printWarnings("cannot tell whether the repository is private, so plan_output defaults to summary: " + unknown.Error())
	}
	if named := splitList(c.stacks); len(named) > 0 && c.job.Branch != "" { // such a run has comments of its own
		c.job.Selection += formatFlag("--stacks", rollout.ShortDigest(named))
		c.report.Audience.NamesStacks = true
	}
	return nil
}

func (c *ciCommand) requireBranch() error {
	if c.job.Branch == "" {
		return problem.New(api.Refused, "only a pipeline of the branch %s applies", c.job.Target).
			WithRefusal("wrong_branch").
			WithHint("merge the change first")
	}
	return nil
}

func (c *ciCommand) unsavedStates(h *ci.History) ci.UnsavedStates {
	return ci.UnsavedStates{Job: &c.job, History: h, Key: c.plans.Key, Dir: c.out}
}

// withRollout calls do with a rollout that reports to the job, and whose hints work in a new job.
func (c *ciCommand) withRollout(ctx context.Context, do func(context.Context, *rolloutCommand) error) error {
	return c.g.withRollout(ctx, c.choice, false, func(ctx context.Context, r *rolloutCommand) error {
		r.publish, r.explain = c.addResults, explainInPipeline
		c.withheld = c.variables.ExceptPlain(c.withheld, ci.RootModules(r.Repository))
		c.withheld = ci.ExceptStackNames(c.withheld, keyNames(r.Repository.Keys()))
		r.overview.withheld = c.withheld
		r.secrets = c.variables.StoredSecrets(c.withheld)
		r.Driver.InPipeline, r.Driver.MayBePublic = true, c.mayBePublic
		r.Driver.OpenLog = r.Driver.OpenLog || c.job.HasPublicLog()
		r.stateKey = c.plans.Key
		r.overview.inPipeline = true
		return do(ctx, r)
	})
}

func explainInPipeline(j *checkout.Job, result *api.StackResult, err error) error {
	switch {
	// A pipeline has no policy overrides, so replace any hint that advises one, including a preview's hint about a
	// later override.
	case result.NeedsOverride || isDenial(err) && result.Hint != "":
		result.Hint = "a pipeline has no overrides; to accept a finding, merge an exception for it first"
	case j.Stack.LockWasHeld() && err != nil:
		return adviseRepeat(err)
	}
	return replaceCommands(err)
}

// replaceCommands replaces a hint that suggests commands with advice to rerun the pipeline, because the commands would
// work only in the CI job's clone.
func replaceCommands(err error) error {
	if len(problem.Actions(err)) > 0 {
		return adviseRerun(err)
	}
	return err
}

func replaceHint(err error, hint string) error {
	return problem.New(problem.Code(err), "%w", err).WithHint("%s", hint)
}

func (c *ciCommand) addNote(text string) {
	c.g.printWarnings(text)
	c.report.Warnings = append(c.report.Warnings, text)
}

func (c *ciCommand) addRisks(texts ...string) {
	c.g.printWarnings(texts...)
	c.report.Risks = append(c.report.Risks, texts...)
}

// addResults puts the outcome of a plan or an apply into the report. An apply keeps the plan's changes.
func (c *ciCommand) addResults(results []api.StackResult, o *overview) {
	r, recorded := &c.report, o.recordedRollout(results, true)
	if r.Stacks == nil {
		r.Diffs, r.Cost = recorded.Diffs, recorded.Cost
	}

	r.HidesOutput = r.HidesOutput || o.hidesOutput
	r.Verdicts, r.Shown = map[string][]api.Verdict{}, map[string][]shown.Change{}
	r.Variables = shown.NewVariables(c.variables.Names(), o.listVariables(results))
	for i, result := range results {
		s, seen := &recorded.Stacks[i], cmp.Or(o.stacks[result.Stack], &overviewStack{})
		s.Wave, s.OutputChanges, r.Verdicts[s.Key] = result.Wave, result.OutputChanges, seen.verdicts
		if result.Summary != nil {
			r.Shown[s.Key] = seen.outline
		}
		// Leave the stack's error out of the report if it only repeats the tool's diagnostics or the policy denials.
		if len(s.Diagnostics) == 0 && (result.Denied == 0 || result.Exit != command.ExitPolicy) {
			s.Error = result.Error
		}
		if result.Via != "" {
			s.Error = "it waits for " + result.Via
		} else if result.Hint != "" {
			s.Error = problem.Join(s.Error, result.Hint)
		}
		// In a report, the status "refused" means that a policy has denied the plan.
		if s.Status == api.StackRefused && result.Exit != command.ExitPolicy {
			s.Status, s.GateRefused = api.StackFailed, true
		}
		if len(result.MayMoveTo) > 0 && c.job.Branch == "" {
			r.NextStep = "Declare the move as the warning says, and push. Merge only to destroy the objects and create new ones."
		}
		if result.Behind != nil {
			r.Risks = append(r.Risks, s.Key+" lacks newer commits of "+result.Behind.Base+", so this is not the plan that the merge will apply")
			r.NextStep = "Update the branch, and review the new plans."
		}
		if s.Status == api.StackDeferred {
			r.Warnings = append(r.Warnings, s.Key+" is neither planned nor checked yet; run the pipeline again once its dependencies are applied")
		}
		for _, warning := range result.Warnings {
			if text := s.Key + ": " + warning; !slices.Contains(r.Warnings, text) {
				r.Warnings = append(r.Warnings, text)
			}
		}
		if planned := slices.IndexFunc(r.Stacks, func(p v1.RolloutStack) bool { return p.Key == s.Key }); planned >= 0 {
			s.Review = r.Stacks[planned].Review
			s.Environment = r.Stacks[planned].Environment
			s.EnvironmentOrder = r.Stacks[planned].EnvironmentOrder
			s.PromotedFrom = r.Stacks[planned].PromotedFrom
			r.Stacks[planned] = *s
		} else {
			r.Stacks = append(r.Stacks, *s)
		}
	}
}

// adviseRerun replaces the hint of err with advice to rerun the pipeline. It keeps any part of the old hint that says
// what to change first.
func adviseRerun(err error) error {
	if advice := problem.Advice(err); advice != "" {
		return replaceHint(err, advice+"; then "+rerunHint)
	}
	return replaceHint(err, rerunHint)
}
