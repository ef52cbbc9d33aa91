package cli

import (
	"context"
	"fmt"
	"runtime"
	"sync"
	"time"

	"github.com/spf13/cobra"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/cli/command"
	"github.com/assize-iac/assize/internal/cli/servercmd"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/policy"
	"github.com/assize-iac/assize/internal/policy/except"
	"github.com/assize-iac/assize/internal/policy/set"
	"github.com/assize-iac/assize/internal/policy/suite"
	"github.com/assize-iac/assize/internal/repo"
	"github.com/assize-iac/assize/internal/report/page"
	"github.com/assize-iac/assize/internal/report/testreport"
	"github.com/assize-iac/assize/internal/support/problem"
)

const replayHelp = `Evaluate stored plans with candidate policies and with the current ones, and show
the differences.

PLANS are JSON plan files, directories or quoted globs. Without --policy, the
current policies come from assize.yaml. The candidates replace all of them and
get the same exceptions.

With --server, the candidate is a published SET[@VERSION]. The server compares it
with that set's results in recent remote runs.

Exit codes: 0 no plan is newly denied, 1 a plan is newly denied, 2 a plan could
not be read or evaluated.`

type replayOptions struct {
	policies  command.PolicyFlags // the current policies, Rego options and exceptions
	from      provenanceFlags
	candidate []string
	dir       string
	format    string
	server    servercmd.Replay
}

func newPolicyReplayCmd(g *globals) *cobra.Command {
	o := replayOptions{server: servercmd.NewReplay(g.Globals)}
	cmd := &cobra.Command{
		Use:   "replay PLANS... --candidate POLICY",
		Short: "Show what a candidate policy would change for stored plans",
		Long:  replayHelp,
		Example: `  assize policy replay plans/ --candidate policy/rules-new.json
  assize policy replay 'plans/**/*.json' --candidate new/ --policy old/
  assize policy replay --server --candidate baseline@4`,
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := runReplay(cmd, g, o, args); err != nil {
				return withDefaultCode(err)
			}
			return nil
		},
	}
	unknownFlags(cmd)
	o.policies.AddRegoFlags(cmd)
	o.policies.AddExceptionFlags(cmd)
	o.from.addFlags(cmd)
	o.server.AddFlags(cmd)
	flags := cmd.Flags()
	flags.StringArrayVar(&o.candidate, "candidate", nil, "candidate policy file or directory (repeatable)")
	flags.StringArrayVar(&o.policies.Any, "policy", nil, "current policy to compare with, instead of those in assize.yaml (repeatable)")
	flags.StringVarP(&o.dir, "chdir", "C", ".", "resolve plans, policies and assize.yaml in `DIR`")
	flags.StringVar(&o.format, "format", "text", "output format: text, json")
	return cmd
}

// withDefaultCode gives an error that has no exit code the code for failed evaluation.
func withDefaultCode(err error) error {
	if exit, ok := err.(*command.Exit); ok {
		return exit
	}
	return &command.Exit{Code: command.ExitUnknown, Err: err}
}

func runReplay(cmd *cobra.Command, g *globals, o replayOptions, args []string) error {
	if o.format != "text" && o.format != "json" {
		return problem.New(api.Invalid, "invalid --format %s", o.format).WithHint("use one of text, json")
	}
	err := servercmd.CheckReplayFlags(cmd)
	if err != nil {
		return err
	}
	var out api.Replay
	if cmd.Flags().Changed("server") {
		out, err = o.server.Run(cmd, o.candidate, args)
	} else {
		out, err = replayFiles(g, o, args)
	}
	if err != nil {
		return err
	}
	if o.format == "json" {
		err = page.JSON(g.Out, out)
	} else {
		err = testreport.Replay(g.Out, out, g.PageOptions())
	}
	if err != nil {
		return problem.New(api.Internal, "the result could not be written: %w", err)
	}
	return checkExit(out.Outcome)
}

func replayFiles(g *globals, o replayOptions, args []string) (out api.Replay, err error) {
	if len(args) == 0 {
		return out, problem.New(api.Invalid, "no plan was named").WithHint("assize policy replay plans/ --candidate policy/rules.json")
	}
	present, candidate, err := o.readSides(g)
	if err != nil {
		return out, err
	}
	paths, err := repo.StoredPlans(o.dir, args)
	if err != nil {
		return out, err
	}
	out = suite.Sum(g.replayPlans(o.dir, paths, present, candidate))
	out.Present, out.Candidate = replayedPolicies(present), replayedPolicies(candidate)
	return out, nil
}

// A side is one of the two policy sets that a replay compares. Its policies are evaluated together, each with its
// exceptions.
type side []replayPolicy

// A replayPolicy is one policy in either of the two policy sets that a replay compares.
type replayPolicy struct {
	src        policy.Source
	exceptions []policy.ExceptionMatcher
}

// readSides reads the policies of both sides, and rejects any that cannot evaluate at all, since every
// plan would be reported as changed. A candidate replaces the current policies and uses the same
// exceptions and provenance (docs/reference/testing.md#run-metadata-and-exceptions).
func (o *replayOptions) readSides(g *globals) (present, candidate side, err error) {
	next := o.policies
	next.Any = o.candidate
	if len(o.candidate) == 0 {
		return present, candidate, problem.New(api.Invalid, "no candidate was named").WithHint("name the policy to try out: --candidate policy/rules.json")
	}
	run, err := o.from.resolveRun(o.dir)
	if err != nil {
		return present, candidate, err
	}
	now := g.Now()
	if candidate, _, err = readSide(g.Engines, &next, o.dir, run, now); err != nil {
		return nil, nil, err
	}
	present, exceptions, err := readSide(g.Engines, &o.policies, o.dir, run, now)
	if err != nil {
		return nil, nil, err
	}
	if len(present) == 0 {
		return nil, nil, problem.New(api.Invalid, "there is no current policy to compare with").
			WithHint("name it with --policy, or list policies in assize.yaml")
	}
	for i := range candidate {
		candidate[i].exceptions = set.ExceptionMatchers(exceptions, now)
	}
	return present, candidate, nil
}

// readSide loads one of the two policy sets that a replay compares, with the exceptions of its policies.
func readSide(engines []policy.Engine, flags *command.PolicyFlags, dir string, run policy.Run, now time.Time) (s side, exceptions []except.File, err error) {
	loaded, err := repo.LoadPolicies(dir, flags.PolicyOptions)
	if err == nil {
		err = set.ValidateExceptions(loaded.Exceptions)
	}
	if err != nil {
		return nil, nil, err
	}
	loaded.Engines, run.Now = engines, now
	loaded = loaded.WithRun(run)
	for _, p := range loaded.Link(context.Background()).Policies {
		if p.Err == nil {
			p.Err = policy.Check(engines, p.Source)
		}
		if p.Err != nil {
			return nil, nil, p.Err
		}
		p.Source.Run = run
		s = append(s, replayPolicy{p.Source, set.ExceptionMatchers(p.Exceptions, now)})
	}
	return s, loaded.Exceptions, nil
}

func replayedPolicies(s side) (out []api.ReplayedPolicy) {
	for _, entry := range s {
		enforcement := entry.src.Enforcement
		if enforcement == "" {
			enforcement = api.HardMandatory
		}
		out = append(out, api.ReplayedPolicy{Path: entry.src.Path, Engine: entry.src.Language, Digest: entry.src.Digest(), Enforcement: enforcement})
	}
	return out
}

// replayPlans evaluates every plan with both of the compared policy sets, using one worker per core. Each worker
// compiles the policies once and holds one plan at a time.
func (g *globals) replayPlans(dir string, paths []string, present, candidate side) []api.ReplayedPlan {
	out := make([]api.ReplayedPlan, len(paths))
	bar := command.NewProgress(g.Err, g.Out, fmt.Sprintf("%d plans", len(paths)))
	defer bar.Stop()
	next := make(chan int)
	var wg sync.WaitGroup
	for range min(runtime.GOMAXPROCS(0), len(paths)) {
		wg.Go(func() {
			before, after := present.openSessions(g.Engines), candidate.openSessions(g.Engines)
			defer before.close()
			defer after.close()
			for i := range next {
				out[i] = replayPlan(dir, paths[i], before, after)
			}
		})
	}
	bar.StartStep("replaying")
	for i := range paths {
		bar.UpdateStep(fmt.Sprintf("replaying plan %d", i+1))
		next <- i
	}
	close(next)
	wg.Wait()
	return out
}

func replayPlan(dir, path string, before, after policySessions) api.ReplayedPlan {
	raw, err := repo.ReadStored(dir, path)
	var p *plan.Plan
	if err == nil {
		p, err = plan.Decode(raw)
	}
	if err != nil {
		return api.ReplayedPlan{
			Path: path, Difference: api.Unread, Present: api.Errored, Candidate: api.Errored,
			Added: []api.Finding{}, Removed: []api.Finding{}, Error: err.Error(), Hint: problem.Hint(err),
		}
	}
	out := suite.Replay(before.evaluatePlan(p), after.evaluatePlan(p))
	out.Path, out.Digest = path, p.Digest
	return out
}

// A policySessions holds a side's compiled policies, for evaluating plans sequentially.
type policySessions []*policy.Session

func (s side) openSessions(engines []policy.Engine) (b policySessions) {
	for _, entry := range s {
		b = append(b, policy.Open(engines, entry.src, entry.exceptions...))
	}
	return b
}

func (b policySessions) evaluatePlan(p *plan.Plan) (verdicts []api.Verdict) {
	for _, s := range b {
		verdicts = append(verdicts, s.Evaluate(p))
	}
	return verdicts
}

func (b policySessions) close() {
	for _, s := range b {
		s.Close()
	}
}
