package cli

import (
	"fmt"
	"path/filepath"
	"slices"

	"github.com/spf13/cobra"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/cli/command"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/policy"
	"github.com/assize-iac/assize/internal/policy/rules"
	"github.com/assize-iac/assize/internal/policy/set"
	"github.com/assize-iac/assize/internal/policy/suite"
	"github.com/assize-iac/assize/internal/repo"
	"github.com/assize-iac/assize/internal/report/page"
	"github.com/assize-iac/assize/internal/report/testreport"
	"github.com/assize-iac/assize/internal/support/problem"
)

const testHelp = `Test policies against plans with expected findings, and run their Rego tests.
Without POLICY, tests those in assize.yaml.

The fixtures for policy/limits.cue are in policy/limits_test: NAME.json is a plan,
and NAME.want lists its findings, such as "deny RULE ADDRESS". A policy needs one
plan that is denied and one that passes, or Rego tests. See docs/reference/testing.md.

--add makes a fixture: it plans a stack without saving the plan, removes the secrets,
and records the policy's findings.

Exit codes: 0 passed, 1 failed or untested, 2 could not be tested.`

type testOptions struct {
	policies command.PolicyFlags // only Rego options and exceptions
	paths    []string            // from --policy
	from     provenanceFlags
	dir      string
	plans    string
	add      string // the name of a new fixture
	source   string // the stack or the plan from which it is made
	format   string
	update   bool
	coverage bool
	mutate   bool
	mutants  int

	configured map[string]policy.Source // the policies in assize.yaml with their options, by path
}

func newPolicyTestCmd(g *globals) *cobra.Command {
	var o testOptions
	cmd := &cobra.Command{
		Use:   "test [POLICY...]",
		Short: "Test policies against plans with expected findings",
		Long:  testHelp,
		Example: `  assize policy test policy/limits.cue
  assize policy test policy/limits.cue --add too-large --from infra/app
  assize policy test policy/limits.cue --update
  assize policy test policy/ --mutate --coverage`,
		RunE: func(cmd *cobra.Command, args []string) error {
			return runTest(cmd, g, o, append(args, repo.SplitPaths(o.dir, o.paths)...))
		},
	}
	unknownFlags(cmd)
	o.policies.AddRegoFlags(cmd)
	o.policies.AddExceptionFlags(cmd)
	o.from.addFlags(cmd)
	flags := cmd.Flags()
	flags.StringArrayVarP(&o.paths, "policy", "p", nil, "`POLICY` to test, as in conftest verify; the same as an argument (repeatable)")
	flags.StringVarP(&o.dir, "chdir", "C", ".", "resolve policies and plans in `DIR`")
	flags.StringVar(&o.plans, "plans", "", "read the test plans from `DIR`")
	flags.StringVar(&o.add, "add", "", "add the fixture `NAME`, made from a plan without its secrets")
	flags.StringVar(&o.source, "from", "", "with --add: plan `STACK`, or read this plan file (default: the stack in the working directory)")
	g.addToolFlags(cmd, "var", "var-file")
	flags.StringVar(&o.format, "format", "text", "output format: text, json, junit")
	flags.BoolVar(&o.update, "update", false, "write the current findings to each NAME.want")
	flags.BoolVar(&o.coverage, "coverage", false, "report which rules and lines were evaluated")
	flags.BoolVar(&o.mutate, "mutate", false, "weaken the policy in one place at a time and report changes that no test detects")
	flags.IntVar(&o.mutants, "max-mutants", mutants, "try at most `N` mutants per policy")
	return cmd
}

// unknownFlags makes flag errors exit with the code for a failed evaluation, because exit code 1 would mean that a
// policy gave a result.
func unknownFlags(cmd *cobra.Command) {
	cmd.SetFlagErrorFunc(func(_ *cobra.Command, err error) error {
		return &command.Exit{Code: command.ExitUnknown, Err: problem.New(api.Invalid, "%w", err).WithHint("see `%s --help`", cmd.CommandPath())}
	})
}

func runTest(cmd *cobra.Command, g *globals, o testOptions, paths []string) error {
	var err error
	if len(paths) == 0 {
		paths, err = o.readConfigured()
	}
	if err == nil {
		err = o.validate(paths)
	}
	if err == nil && o.configured == nil {
		err = g.ApplyConftestRego(o.dir, &o.policies, paths)
	}
	if err != nil {
		return &command.Exit{Code: command.ExitUnknown, Err: err}
	}
	how, err := g.readTestMode(o.dir, o.policies, o.from)
	if err != nil {
		return &command.Exit{Code: command.ExitUnknown, Err: err}
	}
	paths, how.linked = g.linkTestedPolicies(o, paths, how)
	if o.add != "" {
		if err := g.addFixture(cmd, o, paths[0], how); err != nil {
			return &command.Exit{Code: command.ExitUnknown, Err: err}
		}
	}
	var out api.PolicyTest
	for _, path := range paths {
		out.Policies = append(out.Policies, g.testPolicy(o, path, how))
	}
	out.Outcome = suite.Overall(out.Policies)
	switch o.format {
	case "json":
		err = page.JSON(g.Out, out)
	case "junit":
		err = testreport.JUnit(g.Out, out)
	default:
		err = testreport.Test(g.Out, out, g.PageOptions())
	}
	if err != nil {
		return &command.Exit{Code: command.ExitUnknown, Err: problem.New(api.Internal, "the result could not be written: %w", err)}
	}
	return checkExit(out.Outcome)
}

func (o *testOptions) validate(paths []string) error {
	switch {
	case !slices.Contains([]string{"text", "json", "junit"}, o.format):
		return problem.New(api.Invalid, "invalid --format %s", o.format).WithHint("use one of text, json, junit")
	case len(paths) == 0:
		return problem.New(api.Invalid, "no policy was named, and assize.yaml lists none: nothing was tested").WithHint("assize policy test policy/rules.json")
	case o.mutants < 1:
		return problem.New(api.Invalid, "invalid --max-mutants %d: must be 1 or greater", o.mutants).WithHint("leave out --mutate instead")
	case o.plans != "" && len(paths) > 1:
		return problem.New(api.Invalid, "--plans requires exactly one policy").WithHint("test each policy in a separate command")
	}
	return o.validateAdd(paths)
}

// A testMode holds the evaluation options shared by all policies in a test.
type testMode struct {
	rego       policy.RegoOptions
	run        policy.Run                // the run details that policies get with each test plan
	exceptions []policy.ExceptionMatcher // the matchers of the exceptions that are named explicitly
	linked     map[string]testedPolicy   // by path, the policies that compile only together with others
}

// readTestMode builds the evaluation options from flags. As with policies, only explicitly named
// exceptions apply (docs/reference/exceptions.md#scope).
func (g *globals) readTestMode(dir string, flags command.PolicyFlags, from provenanceFlags) (how testMode, err error) {
	if how.rego, err = flags.RegoOptions(dir); err != nil {
		return how, err
	}
	if how.run, err = from.resolveRun(dir); err != nil {
		return how, err
	}
	files := flags.ReadExceptions(dir)
	if err := set.ValidateExceptions(files); err != nil {
		return how, err
	}
	how.run.Now = g.Now()
	how.exceptions = set.ExceptionMatchers(files, g.Now())
	return how, nil
}

// A testedPolicy is a policy under test, with its fixtures and tests.
type testedPolicy struct {
	engines    []policy.Engine
	src        policy.Source
	exceptions []policy.ExceptionMatcher
	tests      []policy.File // Rego tests outside src
	fixtures   []fixture
}

// A fixture is a plan with an expected result.
type fixture struct {
	name string
	plan *plan.Plan
	want suite.Want

	verdict api.Verdict // the verdict of the unmutated policy
}

func (g *globals) testPolicy(o testOptions, path string, how testMode) api.TestedPolicy {
	out := api.TestedPolicy{Path: path, Plans: []api.TestedPlan{}, Tests: []api.RegoTest{}, Untested: []string{}}
	t, linked := how.linked[path]
	var err error
	if !linked {
		t, err = g.readTestedPolicy(o, path, how)
	}
	if err == nil { // check the policy once, or every test plan would report the same error in it
		err = policy.Check(t.engines, t.src)
	}
	if err == nil {
		err = t.run(o, path, &out)
	}
	if err == nil && o.coverage {
		out.Coverage, err = t.measureCoverage()
	}
	if err != nil {
		out.Error, out.Hint = err.Error(), problem.Hint(err)
	}
	if o.mutate {
		t.addMutation(g, o.mutants, &out)
	}
	out.Outcome = suite.Outcome(out)
	return out
}

// readTestedPolicy reads a policy with its Rego tests and their mock files.
func (g *globals) readTestedPolicy(o testOptions, path string, how testMode) (t testedPolicy, err error) {
	t = testedPolicy{engines: g.Engines, exceptions: how.exceptions}
	if src, listed := o.configured[path]; listed {
		t.src = src
	} else if t.src, err = repo.ReadPolicy(o.dir, path); err != nil {
		return t, err
	}
	if t.src, err = t.src.WithRego(how.rego); err != nil {
		return t, err
	}
	t.src.Run = how.run
	if t.tests, err = repo.ReadTests(o.dir, t.src); err != nil {
		return t, err
	}
	t.src.Mocks, err = repo.ReadMocks(o.dir, t.withTests(t.src))
	return t, err
}

// run tests the policy, and fills in every field of out except the overall outcome.
func (t *testedPolicy) run(o testOptions, path string, out *api.TestedPolicy) error {
	dir := o.fixtureDir(path)
	read, err := repo.ReadFixtures(o.dir, dir, o.plans != "")
	if err != nil {
		return err
	}
	session := t.openSession(t.src)
	defer session.Close()
	var verdicts []api.Verdict
	for _, f := range read {
		result, v, err := t.evaluateFixture(o, dir, f, session)
		if err != nil {
			return err
		}
		out.Plans = append(out.Plans, result)
		verdicts = append(verdicts, v)
		if v.Evaluator != "" {
			out.Evaluator = v.Evaluator
		}
	}
	out.Engine, out.Digest = t.src.Language, t.src.Digest()
	tests, err := policy.Test(t.engines, t.withTests(t.src))
	if err != nil {
		return err
	}
	out.Tests = append(out.Tests, tests...)
	switch {
	case len(read) == 0 && len(tests) > 0 && !o.mutate: // unit tests alone are enough, as in conftest verify
	case len(read) == 0:
		out.Untested = []string{fmt.Sprintf("no plan in %s: add one that is denied and one that passes, with --add NAME --from STACK", dir)}
	case len(read) == len(t.fixtures): // report gaps in the tests only if every test plan was usable; other errors come first
		out.Untested = suite.Unproved(t.expectations(), t.onlyWarns(verdicts))
	}
	return nil
}

// evaluateFixture evaluates one fixture and keeps it if it is usable.
func (t *testedPolicy) evaluateFixture(o testOptions, dir string, read repo.Fixture, s *policy.Session) (api.TestedPlan, api.Verdict, error) {
	bad := func(err error) (api.TestedPlan, api.Verdict, error) {
		return api.TestedPlan{Name: read.Name, Outcome: api.Errored, Missing: []string{}, Unexpected: []string{}, Error: err.Error(), Hint: problem.Hint(err)}, api.Verdict{}, nil
	}
	p, err := suite.DecodeFixture(read.Plan)
	if err != nil {
		return bad(err)
	}
	v, wrote := s.Evaluate(p), ""
	// When updating expected results, do not record an evaluation error, such as missing data, as the expected result.
	if o.update && v.Outcome == api.Errored && !read.HasWant {
		return bad(problem.New(api.Invalid, "%s", v.Error).WithHint("%s", v.Hint))
	}
	if o.update && v.Outcome != api.Errored {
		text := suite.Found(v).String()
		if !read.HasWant || text != string(read.Want) {
			if wrote, err = repo.WriteWant(o.dir, dir, read.Name, text); err != nil {
				return api.TestedPlan{}, v, err
			}
		}
		read.Want, read.HasWant = []byte(text), true
	}
	if !read.HasWant {
		return bad(problem.New(api.NotFound, "%s.want does not exist", filepath.Join(dir, read.Name)).
			WithHint("list the expected findings in it, or run with --update and review the result"))
	}
	want, err := suite.ParseWant(string(read.Want))
	if err != nil {
		return bad(err)
	}
	t.fixtures = append(t.fixtures, fixture{read.Name, p, want, v})
	result := suite.Compare(read.Name, want, v)
	result.Wrote = wrote
	return result, v, nil
}

// openSession opens a session for src with the tested policy's options.
func (t *testedPolicy) openSession(src policy.Source) *policy.Session {
	return policy.Open(t.engines, src, t.exceptions...)
}

// withTests returns a policy together with the tests next to it.
func (t *testedPolicy) withTests(src policy.Source) policy.Source {
	src.Files = slices.Concat(src.Files, t.tests)
	return src
}

func (t *testedPolicy) expectations() (wants []suite.Want) {
	for _, f := range t.fixtures {
		wants = append(wants, f.want)
	}
	return wants
}

// onlyWarns reports whether the policy can only warn, and never deny. It is false for CUE policies, which always deny,
// and for policies whose rule levels are unknown.
func (t *testedPolicy) onlyWarns(verdicts []api.Verdict) bool {
	switch t.src.Language {
	case api.Rules:
		loaded, err := rules.Load(t.src)
		return err == nil && !slices.ContainsFunc(loaded, func(r rules.Rule) bool { return r.Level == api.Deny })
	case api.Rego:
		return slices.ContainsFunc(verdicts, func(v api.Verdict) bool { return suite.OnlyWarns(v.Rules) })
	}
	return false
}
