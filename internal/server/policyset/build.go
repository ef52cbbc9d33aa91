package policyset

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/policy"
	"github.com/assize-iac/assize/internal/policy/input"
	"github.com/assize-iac/assize/internal/policy/set"
	"github.com/assize-iac/assize/internal/policy/suite"
	"github.com/assize-iac/assize/internal/repo"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/support/lazy"
	"github.com/assize-iac/assize/internal/support/problem"
)

// Built is the result of [Build]. The caller stores the artifacts and adds their digests.
type Built struct {
	v1.PolicyBuild
	Bundle []byte // nil if the build failed
	Tests  []byte // an [api.PolicyTest] as JSON; nil if the build failed before the tests
}

// Build compiles and tests a source archive (docs/reference/policy-sets.md#source-archives).
// Bad source gives a failed build; an error means that the build should be retried.
func Build(ctx context.Context, engines []policy.Engine, source io.Reader) (Built, error) {
	dir, err := os.MkdirTemp("", "assize-policy-")
	if err != nil {
		return Built{}, err
	}
	defer os.RemoveAll(dir)
	b := builder{engines: policy.WithContext(ctx, engines)}
	names, err := unpackArchive(dir, source)
	if p := (*problem.Error)(nil); err != nil && !errors.As(err, &p) {
		return Built{}, err
	}
	if err == nil {
		b.set, b.root, err = loadSet(dir, names)
	}
	code := "invalid_source"
	if err == nil {
		code, err = "compile_failed", b.compilePolicies(ctx)
	}
	if err == nil {
		code, err = "tests_failed", b.testPolicies()
	}
	if err != nil {
		// Remove NUL, which Postgres rejects: the error's text can quote the uploaded source.
		clean := strings.NewReplacer(dir, "", "\x00", "")
		b.out.Bundle, b.out.PolicyBuild = nil, v1.PolicyBuild{FailureCode: code,
			Error: fmt.Sprintf("%.4000s", clean.Replace(err.Error())), Hint: fmt.Sprintf("%.1000s", clean.Replace(problem.Hint(err)))}
	}
	return b.out, ctx.Err()
}

type builder struct {
	engines []policy.Engine
	root    string
	set     set.Set
	linked  []set.Policy // with dependent Rego folders merged
	out     Built
}

func (b *builder) compilePolicies(ctx context.Context) (err error) {
	b.set.Engines = b.engines
	b.set = b.set.WithRun(policy.Run{Stack: policy.Stack{Key: ".", Environment: settings.DefaultEnvironment}, From: input.Provenance{Kind: api.ManualRun,
		Source: api.InputSource{WorkingDirectory: "."}, Subject: api.InputSubject{ID: "."}}})
	b.linked = b.set.Link(ctx).Policies
	out, size := bundle{Format: bundleFormat}, 0
	for _, p := range b.linked {
		contract, err := policy.Contract(b.engines, p.Source)
		if err = cmp.Or(p.Err, err); err != nil {
			return set.FileError("policy", p.Source.Path, err)
		}
		m := newMember(p.Source, contract != nil)
		if slices.ContainsFunc(out.Policies, func(other member) bool { return other.Path == m.Path }) {
			return problem.New(api.Invalid, "policy %s is listed twice", m.Path)
		}
		for _, f := range slices.Concat(m.Files, m.Data) {
			size += len(f.Data)
		}
		engine := b.engines[slices.IndexFunc(b.engines, func(e policy.Engine) bool { return e.Language() == m.Language })]
		out.Policies = append(out.Policies, m)
		b.out.Policies = append(b.out.Policies, v1.BuiltPolicy{Path: m.Path, Language: m.Language, Digest: m.policySource().Digest(),
			Evaluator: engine.Evaluator(), Contract: contract})
	}
	checksSize, err := b.addChecks(&out)
	if err != nil {
		return err
	}
	if size+checksSize > policyMax {
		return tooMuchPolicy()
	}
	for _, f := range b.set.Exceptions {
		data, err := repo.ReadFile(b.root, f.Path)
		if err != nil {
			return err
		}
		out.Exceptions = append(out.Exceptions, file{f.Path, data})
	}
	b.out.Bundle, err = json.Marshal(out)
	return err
}

func (b *builder) testPolicies() (err error) {
	var all api.PolicyTest
	var failures []string
	for i, p := range b.linked {
		built := &b.out.Policies[i]
		t := api.TestedPolicy{Path: built.Path, Engine: built.Language, Evaluator: built.Evaluator, Digest: built.Digest,
			Plans: []api.TestedPlan{}, Untested: []string{}}
		if err := b.testPolicy(p.Source, &t); err != nil {
			return set.FileError("policy", t.Path, err)
		}
		for _, f := range t.Plans {
			if f.Outcome != api.Passed {
				failures = append(failures, fmt.Sprintf("%s: fixture %s: %s", t.Path, f.Name,
					cmp.Or(f.Error, fmt.Sprintf("missing %q, unexpected %q", f.Missing, f.Unexpected))))
			}
		}
		for _, test := range t.Tests {
			if test.Outcome != api.Passed {
				failures = append(failures, fmt.Sprintf("%s: %s %s (%s)", t.Path, test.Name, test.Outcome, test.Position))
			}
		}
		built.Tests, t.Outcome = len(t.Plans)+len(t.Tests), suite.Outcome(t)
		all.Policies = append(all.Policies, t)
	}
	all.Outcome = suite.Overall(all.Policies)
	if b.out.Tests, err = json.Marshal(all); err != nil || len(failures) == 0 {
		return err
	}
	return problem.New(api.Invalid, "%s", strings.Join(failures, "; ")).WithHint("run the tests locally with assize policy test")
}

// testPolicy runs the fixtures and Rego tests of every part of a linked policy.
func (b *builder) testPolicy(linked policy.Source, t *api.TestedPolicy) error {
	withTests := linked
	for _, part := range b.set.Policies {
		if !slices.Contains(strings.Split(linked.Path, ","), part.Source.Path) {
			continue
		}
		tests, err := readTests(b.root, part.Source)
		if err != nil {
			return err
		}
		withTests.Files, withTests.Mocks = slices.Concat(withTests.Files, tests.rego), slices.Concat(withTests.Mocks, tests.mocks)
		for _, f := range tests.fixtures {
			result := b.testFixture(part.Source, f)
			if result.Outcome != api.Passed && part.Source.Path != linked.Path {
				result = b.testFixture(linked, f) // retry with the whole policy, since this part may depend on its other parts
			}
			t.Plans = append(t.Plans, result)
		}
	}
	results, err := policy.Test(b.engines, withTests)
	t.Tests = append([]api.RegoTest{}, results...)
	return err
}

var expectsException = lazy.Regexp(`(?m)^\s*excepted `)

func (b *builder) testFixture(src policy.Source, f repo.Fixture) api.TestedPlan {
	p, planErr := suite.DecodeFixture(f.Plan)
	want, err := suite.ParseWant(string(f.Want))
	if !f.HasWant {
		err = fmt.Errorf("%s.want does not exist", f.Name)
	}
	if err = cmp.Or(planErr, err); err != nil {
		return api.TestedPlan{Name: f.Name, Outcome: api.Errored, Error: err.Error()}
	}
	// As in `assize policy test`, exceptions apply only if the fixture's expected result mentions one.
	var exceptions []policy.ExceptionMatcher
	if expectsException().Match(f.Want) {
		exceptions = set.ExceptionMatchers(b.set.Exceptions, time.Now())
	}
	return suite.Compare(f.Name, want, policy.Evaluate(b.engines, src, p, exceptions...))
}

// testFiles are the files beside a policy that test it.
type testFiles struct {
	rego, mocks []policy.File
	fixtures    []repo.Fixture
}

func readTests(root string, src policy.Source) (t testFiles, err error) {
	if t.rego, err = repo.ReadTests(root, src); err != nil {
		return t, err
	}
	src.Files = slices.Concat(src.Files, t.rego)
	if t.mocks, err = repo.ReadMocks(root, src); err != nil {
		return t, err
	}
	t.fixtures, err = repo.ReadFixtures(root, repo.FixtureDir(root, src.Path), false)
	return t, err
}
