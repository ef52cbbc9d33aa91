// Package checkout drives runs and rollouts in one checkout. It stores their state in
// .assize directories, executes phases with package runner, and leaves decisions to
// run, rollout and gate. It prints nothing: callers get events and typed errors.
package checkout

import (
	"bytes"
	"cmp"
	"context"
	"crypto/rand"
	"encoding/hex"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/plan/cause"
	"github.com/assize-iac/assize/internal/policy"
	"github.com/assize-iac/assize/internal/policy/set"
	"github.com/assize-iac/assize/internal/repo"
	"github.com/assize-iac/assize/internal/repo/outputindex"
	"github.com/assize-iac/assize/internal/rollout"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/runner"
	"github.com/assize-iac/assize/internal/runner/binding"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/tofu"
	"github.com/assize-iac/assize/internal/tofu/diagnostic"
)

// A Driver holds the dependencies that all stacks of one command share.
type Driver struct {
	Engines  []policy.Engine
	Now      func() time.Time
	Environ  []string
	Options  tofu.Options    // the tool's options from the command line
	Destroy  bool            // the command is destroy
	ExitCode func(error) int // maps an error to the exit code in [api.StackResult.Exit]
	Tools    tofu.Digests
	// FindToken returns the token that the tool has for a server, or "". It may be nil.
	FindToken func(host string, getenv func(string) string) string
	// ReportPlan receives the warrant of each plan or preview that a job has saved, or has read for display.
	// It is called concurrently, and may be nil.
	ReportPlan func(api.Warrant) error

	// Request says who asks for the command's applies.
	Request rollout.ApplyRequest
	// Record is a pipeline's record as its plan job has found it. It is zero elsewhere.
	Record rollout.PipelineRecord
	// AskServer asks the user's server about the repository. It may be nil.
	AskServer func(context.Context, repo.Config) ServerView

	// The following fields are inputs of the rollout check.
	Named            []stack.Key // the stacks that the command line names by their keys
	OneStack         bool        // the command selects a single stack, by key or by directory
	IgnoreDependents bool
	LossesReviewed   bool // the caller has compared the destroys with the reviews of pull requests

	// InPipeline is set in a job of assize ci. Its hints then name steps that need no command in this checkout.
	InPipeline bool
	// MayBePublic is set in a CI job whose repository is not known to be private.
	MayBePublic bool
	// OpenLog is set in a CI job whose log everyone can read.
	OpenLog bool

	// Histories says which stacks are behind the base branch, if a pipeline's record tells.
	Histories map[stack.Key]cause.History

	change     lazyChange
	graph      lazyGraph
	moves      lazyMoves
	formerCode lazyFormerCode
	turns      instanceTurns
	firstApply binding.FirstApply
}

// A Job is one stack, opened for planning, applying or drift detection.
type Job struct {
	Config   repo.Config
	Key      stack.Key
	Stack    *runner.Stack // the caller sets its output streams
	Warnings []string      // warnings about the stack's settings, and warnings found while the job runs

	PublicLog bool // in a rollout, the job's output is published, for example to a pull request, so no secret may stay in it

	// Emit receives the job's events. An error stops the job.
	Emit func(Event) error

	driver     *Driver
	settings   settings.Effective
	record     *record // nil outside a rollout
	standalone bool
	shared     []string        // warnings that the rollout reports once for all its stacks
	snapshot   *policySnapshot // nil to load policies when they are needed
	freshness  repo.Freshness
	formerDir  string       // the stack's directory at the base commit, if the stack has been renamed
	output     bytes.Buffer // in a rollout, everything printed about the stack
	report     diagnostic.Report

	outputs       *outputindex.Index // the outputs of its dependencies
	formerOutputs *outputindex.Index // the same before the change; see [Job.indexFormerOutputs]

	expectsLaterState bool         // another CI job may have applied the stack since its plan
	laterState        *api.Binding // the inputs as they were observed after such an apply, or nil

	appliedMoves   []api.StateMove
	appliedChanges bool // an apply has changed a resource or an output
}

// Open resolves a stack's settings. It runs nothing and writes nothing.
func (d *Driver) Open(cfg repo.Config, key stack.Key, mode settings.Mode) (*Job, error) {
	return d.openWith(cfg, key, mode, d.Options)
}

func (d *Driver) openWith(cfg repo.Config, key stack.Key, mode settings.Mode, options tofu.Options) (*Job, error) {
	effective, warnings, err := cfg.Effective(key)
	if err != nil {
		return nil, err
	}
	s, err := runner.Open(runner.Setup{Root: cfg.Root, Settings: effective, Mode: mode, Environ: d.Environ, Options: options, Destroy: d.Destroy, Digests: &d.Tools,
		PlanOwner: cfg.PlanOwner, CheckSecrets: cfg.CheckSecrets(), HostProviders: true})
	if err != nil {
		return nil, err
	}
	s.Record()
	s.Console.Stopwatch = diagnostic.NewStopwatch(d.Now)
	key.Instance = effective.Instance
	j := &Job{Config: cfg, Key: key, Stack: s, Warnings: warnings, Emit: func(Event) error { return nil }, driver: d, settings: effective}
	s.Inputs.Upstreams.Settings = func(in stack.Input) (settings.Effective, error) { return cfg.InputSource(key, in) }
	s.Secrets.Declare = j.declareOutputs
	s.Secrets.ListDependencies = j.listDependencies
	s.Secrets.FormerCode = j.readFormerCode
	s.Binder.Written = func() []string { return d.graph.get(cfg).Written() }
	s.Binder.FirstApply = &d.firstApply
	s.EndCloudRun = j.endCloudRun
	s.FindToken = j.findCloudToken
	return j, nil
}

func (d *Driver) timestamp() string { return d.Now().UTC().Format(time.RFC3339) }

func (d *Driver) concludeStack(r api.StackResult, err error) api.StackResult {
	return rollout.Conclude(r, err, d.ExitCode(err))
}

// newID returns prefix and 32 random hexadecimal digits.
func newID(prefix string) string {
	var id [16]byte
	_, _ = rand.Read(id[:]) // rand.Read never fails
	return prefix + hex.EncodeToString(id[:])
}

// MaskOutput masks the text that a finished job has printed, with all the secrets that the job has learnt.
func (j *Job) MaskOutput(text string) string {
	if j.PublicLog {
		return j.Stack.Secrets.MaskLog(text)
	}
	return j.Stack.Secrets.MaskOutput(text)
}

// notify emits an event whose loss must not stop the job.
func (j *Job) notify(e Event) { _ = j.Emit(e) }

// warn adds a warning to the job. In a rollout, the stack's result carries the warnings. Outside a rollout,
// warn also emits the warning as an event.
func (j *Job) warn(text string) {
	if text == "" || slices.Contains(j.Warnings, text) {
		return
	}
	j.Warnings = append(j.Warnings, text)
	if j.standalone {
		j.notify(Warning(text))
	}
}

// runAlone runs a single-stack command.
func (j *Job) runAlone(ctx context.Context, work func() error) error {
	j.standalone, j.freshness = true, j.Config.Freshness(ctx, findBaseRef(j.Config, j.Key))
	warnings, err := j.Stack.HidePrivate()
	for _, warning := range warnings {
		j.warn(warning)
	}
	if err == nil {
		_, err = j.runLogged(work)
	}
	return err
}

// runLogged runs work with an output log, and returns the log's path relative to the repository's root. If
// work fails, the returned error quotes the tool's first error.
func (j *Job) runLogged(work func() error) (string, error) {
	log := j.Stack.OpenLog()
	err := work()
	j.Stack.Wrapper.Stop()
	file, failed := log.Close(err)
	j.report = j.publishedReport()
	if err == nil { // a successful job can still have error diagnostics, for example from a deferred preview
		j.report = j.report.WithoutErrors()
	} else if quote := j.report.Quote(); quote != "" && !errors.Is(err, tofu.ErrInterrupted) {
		err = fmt.Errorf("%w: %s", err, quote)
	}
	j.addUnlockHint(err)
	if e, ok := errors.AsType[*problem.Error](err); ok && problem.Advice(err) == "" {
		e.Advice = j.Stack.AdviseOnFailure()
		appendHint(err, e.Advice)
	}
	if failed != nil {
		j.warn("cannot write the output log: " + failed.Error())
	}
	return j.pathFromRoot(file), err
}

func (j *Job) pathFromRoot(file string) string {
	return filepath.ToSlash(strings.TrimPrefix(file, j.Config.Root+string(filepath.Separator)))
}

// SummaryOnly reports whether what is published about the stack must leave out the values of its plan.
func (j *Job) SummaryOnly() bool {
	effective, _, err := j.Config.Effective(j.Key)
	return err != nil || effective.SummaryOnly(!j.driver.MayBePublic)
}

// HidesOutput reports whether the tool's output, which has the plan's values, must stay out of the CI job's log.
func (j *Job) HidesOutput() bool { return j.PublicLog && j.driver.OpenLog && j.SummaryOnly() }

// publishedReport returns the tool's diagnostics so far, without their values if the settings forbid publishing them.
func (j *Job) publishedReport() diagnostic.Report {
	// In GitHub Actions, the diagnostics are published as annotations and in the job summary.
	if j.HidesOutput() || slices.Contains(j.driver.Environ, "GITHUB_ACTIONS=true") && j.SummaryOnly() {
		return j.Stack.Report().WithoutValues()
	}
	return j.Stack.Report()
}

// addUnlockHint adds the command that releases the state lock to the error of an instance's lock conflict. The
// tool's own force-unlock, run in the stack's directory, would not find an instance's backend.
func (j *Job) addUnlockHint(err error) {
	i := slices.IndexFunc(j.report.Diagnostics, diagnostic.IsLockConflict)
	if i < 0 || j.Key.Instance == "" && !j.driver.InPipeline {
		return
	}
	id := diagnostic.LockID(j.report.Diagnostics[i])
	if e, ok := errors.AsType[*problem.Error](err); ok && j.driver.InPipeline {
		e.Advice = "wait for the lock's holder; if it has ended, start a manual run with stacks set to " + j.Key.String() +
			", recover set to the choice that unlocks its environment, and accept set to " + cmp.Or(id, "LOCK_ID") + "; or in a clone, run assize exec" +
			shellWords([]string{j.Key.String()}) + " -- force-unlock " + cmp.Or(id, "LOCK_ID")
	} else if unlock := j.Stack.Work.UnlockCommand(id); unlock != "" {
		appendHint(err, "if the lock's holder has ended, release it with: "+unlock)
	}
}

// appendHint adds a step, which may be "", to the hint of err.
func appendHint(err error, step string) {
	e, ok := errors.AsType[*problem.Error](err)
	if !ok || step == "" {
		return
	}
	if e.Hint != "" {
		e.AppendHint("; ")
	}
	e.AppendHint(step)
}

// A policySnapshot is the result of [repo.LoadPolicies].
type policySnapshot struct {
	policies set.Set
	err      error
}

// loadPolicies returns the job's compiled policy set.
func (j *Job) loadPolicies(ctx context.Context, o repo.PolicyOptions) (set.Set, error) {
	defer j.Stack.Console.Stopwatch.Start(diagnostic.Policy)()
	var s policySnapshot
	if j.snapshot != nil {
		s = *j.snapshot
	} else {
		s.policies, s.err = repo.LoadPolicies(j.Stack.Dir(), o)
		for _, warning := range s.policies.Warnings {
			if !slices.Contains(j.shared, warning) {
				j.notify(Warning(warning))
			}
		}
	}
	s.policies.Engines, s.policies.Now = j.driver.Engines, j.driver.Now
	if s.err == nil {
		s.err = s.policies.Validate(ctx)
	}
	if s.err != nil {
		return s.policies, &run.PolicyError{Err: s.err}
	}
	return s.policies.WithInstance(j.Key.Instance), nil
}

// withRun returns the policies for a run of the job's stack. If the policies come from a trusted branch and that branch
// sets the stack's environment, the environment comes from that branch too: a change must not choose its own policies.
func (j *Job) withRun(policies set.Set, source policy.Run, trusted *repo.Config) set.Set {
	source.Stack = policy.Stack{Key: j.Key.String(), Instance: j.Key.Instance, Environment: j.settings.Environment}
	if trusted != nil {
		if declared, _, err := trusted.Effective(stack.Key{Path: policies.StackPath, Instance: j.Key.Instance}); err == nil && declared.EnvironmentConfigured {
			source.Stack.Environment = declared.Environment
		}
	}
	return policies.WithRun(source)
}

// ScopePolicies returns the policies as a plan of the job's stack would evaluate them.
func (j *Job) ScopePolicies(policies set.Set, source policy.Run) set.Set {
	return j.withRun(policies.WithInstance(j.Key.Instance), source, nil)
}

func (j *Job) evaluatePolicies(ctx context.Context, policies set.Set, p *plan.Plan) []api.Verdict {
	defer j.Stack.Console.Stopwatch.Start(diagnostic.Policy)()
	if step := j.Stack.Step; step != nil {
		step("checking policies")
		defer step("")
	}
	verdicts := policies.EvaluatePlan(ctx, policies.WithCost(p))
	return policy.MaskGiven(verdicts, p, j.Stack.Secrets.Given())
}

// SavedRun returns the run of the plan saved in file, or in the default location if
// file is "". It verifies that the plan file matches the warrant.
func (j *Job) SavedRun(file string) (run.Run, error) {
	saved, err := j.Stack.Take(file)
	if err != nil {
		return run.Run{}, err
	}
	defer saved.Close()
	return resumeRun(saved)
}

func resumeRun(saved *runner.Saved) (run.Run, error) {
	r, err := run.Resume(saved.Warrant)
	if err == nil && r.Warrant.Binding.Plan != saved.Digest {
		err = problem.New(api.Stale, "the plan file does not match its warrant").
			WithRefusal("plan").
			WithAction(problem.Plan.Action())
	}
	return r, err
}
