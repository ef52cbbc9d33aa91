// Package set evaluates a snapshot of policies and their exceptions against
// plans. It reads no files: package repo loads the snapshot.
package set

import (
	"context"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/policy"
	"github.com/assize-iac/assize/internal/policy/composition"
	"github.com/assize-iac/assize/internal/policy/except"
	"github.com/assize-iac/assize/internal/policy/input"
	"github.com/assize-iac/assize/internal/support/problem"
)

// A Set holds the policies that apply to one stack.
type Set struct {
	Policies   []Policy
	Checks     []Policy      // commands; they get verdicts only after [Set.WithChecks]
	Exceptions []except.File // every file that applies to at least one policy
	StackPath  string        // relative to the directory where policy paths begin

	EmptyReason string   // explains an empty Policies
	Warnings    []string // found while loading

	Engines []policy.Engine
	Now     func() time.Time // read at evaluation, because planning can take hours

	secrets input.Canaries
	results CheckResults
}

// A Policy is a policy's source, or the error from reading it, with its exceptions.
type Policy struct {
	Source     policy.Source
	Err        error
	Exceptions []except.File
	Origin     int // identifies the assize.yaml that lists it

	Covers func(instance string) bool // reports whether a check applies to an instance; nil means every instance

	separation string // why this Rego policy is not compiled together with the other Rego folders
}

// An Input is a plan to evaluate, or the error from reading it.
type Input struct {
	Path string
	Plan *plan.Plan
	Err  error
}

// WithRun returns a copy of s whose policies see the given run, and whose exceptions are matched against its environment.
func (s Set) WithRun(run policy.Run) Set {
	s = s.editExceptions(func(f *except.File) { f.Environment = run.Environment() })
	s.secrets = run.From.Secrets
	for i := range s.Policies {
		s.Policies[i].Source.Run = run
	}
	return s
}

// WithInstance returns a copy of s for one instance of the stack. The copy has only the checks that cover the instance,
// and its exception files are matched against that instance.
func (s Set) WithInstance(instance string) Set {
	s = s.editExceptions(func(f *except.File) { f.Instance = instance })
	s.Checks = slices.DeleteFunc(s.Checks, func(c Policy) bool { return c.Covers != nil && !c.Covers(instance) })
	return s
}

// editExceptions returns a copy of s, with its own policies and checks, in which each exceptions file is edited.
func (s Set) editExceptions(edit func(*except.File)) Set {
	bind := func(files []except.File) []except.File {
		files = slices.Clone(files)
		for i := range files {
			edit(&files[i])
		}
		return files
	}
	s.Policies, s.Exceptions = slices.Clone(s.Policies), bind(s.Exceptions)
	for i, p := range s.Policies {
		s.Policies[i].Exceptions = bind(p.Exceptions)
	}
	s.Checks = slices.Clone(s.Checks)
	for i, c := range s.Checks {
		s.Checks[i].Exceptions = bind(c.Exceptions)
	}
	return s
}

// VerdictCount returns the number of verdicts that each plan gets. Exception
// files get one only if there is a policy.
func (s Set) VerdictCount() int {
	if len(s.Policies) == 0 {
		return 0
	}
	return len(s.Link(context.Background()).Policies) + len(s.Exceptions)
}

// Validate compiles every policy and checks the exception files.
func (s Set) Validate(ctx context.Context) error {
	if err := ValidateExceptions(s.Exceptions); err != nil {
		return err
	}
	engines := policy.WithContext(ctx, s.Engines)
	for _, p := range s.Link(ctx).Policies {
		err := p.Err
		if err == nil {
			err = policy.Check(engines, p.Source)
		}
		if err != nil {
			return FileError("policy", p.Source.Path, err)
		}
	}
	return nil
}

// ValidateExceptions returns an error for the first file that failed to load.
func ValidateExceptions(files []except.File) error {
	for _, f := range files {
		if f.Err != nil {
			return FileError("exceptions", f.Path, f.Err)
		}
	}
	return nil
}

// FileError prefixes err with a file's kind and path, unless it names them already.
func FileError(kind, path string, err error) error {
	text := err.Error()
	if path == "" || strings.HasPrefix(text, kind+" "+path) {
		return err
	}
	if !strings.HasPrefix(text, path+":") { // the text may already start with the path, as part of a source position
		text = path + ": " + strings.TrimPrefix(text, path+" ")
	}
	return &problem.Error{Code: problem.Code(err), Message: kind + " " + text, Hint: problem.Hint(err), Actions: problem.Actions(err), Cause: err}
}

// Evaluate checks every plan against every policy. Results are in argument order.
// The verdicts of exception files come last, because they report unused entries.
func (s Set) Evaluate(ctx context.Context, inputs []Input) []policy.EvaluatedPlan {
	now := s.Now()
	s = s.Link(ctx)
	s.noteSeparation(ctx)
	s.Engines = policy.WithContext(ctx, s.Engines)
	out := make([]policy.EvaluatedPlan, len(inputs))
	var wg sync.WaitGroup
	for i, in := range inputs {
		if in.Err != nil {
			out[i].Plan = api.PlanCheck{Path: in.Path, Error: in.Err.Error(), Hint: problem.Hint(in.Err)}
			continue
		}
		out[i].Plan = api.PlanCheck{Path: in.Path, Digest: in.Plan.Digest, Summary: in.Plan.Summary(), Invocations: in.Plan.InvokedAddresses()}
		out[i].Verdicts = make([]api.Verdict, len(s.Policies))
		for j, p := range s.Policies {
			// One goroutine per policy is safe, because the engines themselves limit how many evaluations run at once.
			wg.Go(func() { out[i].Verdicts[j] = s.evaluatePolicy(p, in.Plan, now) })
		}
	}
	wg.Wait()
	s.composeVerdicts(inputs, out, now)
	return out
}

// EvaluatePlan checks one plan. If ctx ends first, every verdict is an error.
func (s Set) EvaluatePlan(ctx context.Context, p *plan.Plan) []api.Verdict {
	done := make(chan []api.Verdict, 1)
	go func() { done <- s.Evaluate(ctx, []Input{{Plan: p}})[0].Verdicts }()
	select {
	case verdicts := <-done:
		return verdicts
	case <-ctx.Done():
	}
	verdicts := make([]api.Verdict, len(s.Policies))
	for i, p := range s.Policies {
		verdicts[i] = policy.Errored(p.Source, problem.New(api.Unavailable, "interrupted"))
	}
	return verdicts
}

func (s Set) evaluatePolicy(p Policy, in *plan.Plan, now time.Time) api.Verdict {
	if p.Err != nil {
		return policy.Errored(p.Source, p.Err)
	}
	if p.Source.Language == api.Checks {
		return s.evaluateCheck(p, in, now)
	}
	p.Source.Run.Now = now
	v := policy.Evaluate(s.Engines, p.Source, in, ExceptionMatchers(p.Exceptions, now)...)
	if p.separation != "" {
		v.Notes = append(v.Notes, "evaluated separately, because "+p.separation)
	}
	return v
}

// ExceptionMatchers returns the exceptions in files that are valid at now.
func ExceptionMatchers(files []except.File, now time.Time) (out []policy.ExceptionMatcher) {
	for _, f := range files {
		out = append(out, f.Match(now))
	}
	return out
}

// composeVerdicts adds the exception verdicts and each plan's composition digest.
func (s Set) composeVerdicts(inputs []Input, out []policy.EvaluatedPlan, now time.Time) {
	for _, evaluated := range out {
		policy.SettleSharedNames(evaluated.Verdicts)
	}
	used := except.Used(out)
	for i, in := range inputs {
		if in.Err != nil || len(s.Policies) == 0 {
			continue
		}
		for _, f := range s.Exceptions {
			out[i].Verdicts = append(out[i].Verdicts, policy.Withhold(f.Verdict(in.Plan, used, now), s.secrets))
		}
		composed, err := composition.New(out[i].Verdicts)
		if err != nil {
			out[i].Plan.Error, out[i].Plan.Hint = err.Error(), problem.Hint(err)
			continue
		}
		out[i].Plan.Composition = &composed
	}
}
