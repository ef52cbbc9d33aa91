//go:build integration

package pool_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/policy"
	"github.com/assize-iac/assize/internal/policy/cueengine"
	"github.com/assize-iac/assize/internal/policy/input"
	"github.com/assize-iac/assize/internal/policy/pool"
	"github.com/assize-iac/assize/internal/policy/regoengine"
)

// bombs are small, valid Rego and CUE policies that exhaust resources without hitting a limit of their
// engine.
var bombs = []struct {
	name     string
	language api.Language
	text     string
}{
	{"cue range", api.CUE, "import \"list\"\n_x: list.Range(0, 30000000, 1)\nsummary: create: <len(_x)"},
	{"cue loops", api.CUE, "import \"list\"\n_r: list.Range(0, 3000, 1)\nsummary: create: <len([for a in _r for b in _r {a * b}])"},
	{"cue doubling", api.CUE, doublingPolicy("_s%d: _s%d + _s%d\n", `_s0: "xxxxxxxx"`) + "created: !=_s40"},
	{"cue doubled lists", api.CUE, "import \"list\"\n" + doublingPolicy("_s%d: list.Concat([_s%d, _s%d])\n", `_s0: [1, 2, 3]`) + "summary: create: <len(_s40)"},
	{"cue alternatives", api.CUE, alternativesPolicy(28) + "summary: create: <len(_x)"},
	{"cue in a template", api.CUE, "import \"list\"\nchanges: [...{_x: list.Range(0, 20000000, 1), addr: string, if len(_x) > 1 {addr: !=\"\"}}]"},

	{"rego range", api.Rego, regoPolicy(`n := numbers.range(1, 1000000000); count(n) == 0`)},
	{"rego loops", api.Rego, regoPolicy(`r := numbers.range(1, 3000); n := [z | x := r[_]; y := r[_]; z := x * y]; count(n) == 0`)},
	{"rego replace", api.Rego, regoPolicy(`s0 := "xxxxxxxxxx"` + doublingRego(12, `s%d := replace(s%d, "x", "xxxxxxxxxx")`) + `; s12 == ""`)},
	{"rego concat", api.Rego, regoPolicy(`s0 := [1, 2, 3]` + doublingRego(40, `s%d := array.concat(s%[2]d, s%[2]d)`) + `; count(s40) == 0`)},
	// A timeout, resource limit or evaluator failure produces the error outcome.
	{"decision of much memory", api.Rego, decisionPolicy(`n := numbers.range(1, 1000000000); count(n) == 0`)},
	{"decision of much time", api.Rego, decisionPolicy(`r := numbers.range(1, 3000); n := [z | x := r[_]; y := r[_]; z := x * y]; count(n) == 0`)},
	{"decision too large", api.Rego, "package assize.v1\ndecision := {\"findings\": numbers.range(1, 1000000000)}"},

	{"rego walk", api.Rego, regoPolicy(`r := numbers.range(1, 2000000); n := [[p, q] | walk(r, p); walk(r, q)]; count(n) == 0`)},
}

func doublingPolicy(step, first string) string {
	var b strings.Builder
	fmt.Fprintln(&b, first)
	for i := 1; i <= 40; i++ {
		fmt.Fprintf(&b, step, i, i-1, i-1)
	}
	return b.String()
}

func doublingRego(n int, step string) string {
	var b strings.Builder
	for i := 1; i <= n; i++ {
		fmt.Fprintf(&b, "; "+step, i, i-1)
	}
	return b.String()
}

func alternativesPolicy(n int) string {
	var b strings.Builder
	b.WriteString("_x: ")
	for i := range n {
		fmt.Fprintf(&b, "({a%d: 1} | {a%d: 2, b%d: 1}) & ", i, i, i)
	}
	return b.String() + "_\n"
}

// decisionPolicy returns a Rego policy under the decision contract.
func decisionPolicy(body string) string {
	return "package assize.v1\ndecision := {\"findings\": []} if { " + body + " }\n"
}

func regoPolicy(body string) string {
	return "package main\nimport rego.v1\ndeny contains \"no\" if { " + body + " }\n"
}

// duds are like bombs, but hit a limit of their engine. They must not pass either.
var duds = []struct {
	name     string
	language api.Language
	text     string
}{
	{"cue power", api.CUE, "import \"math\"\nsummary: create: <math.Pow(7, 300000000)"},
	{"cue repeat", api.CUE, "import \"strings\"\ncreated: !=strings.Repeat(\"x\", 1000000000000)"},
	{"cue structural recursion", api.CUE, "#A: {n: #A}\nsummary: x: #A"},
	{"cue large expression", api.CUE, `changes: [...{addr: =~"((a{100}){100}){100}"}]`},
	{"cue nesting", api.CUE, "summary: create: " + strings.Repeat("(", 1000000)},
	{"cue lists in lists", api.CUE, "summary: create: " + strings.Repeat("[", 200000) + strings.Repeat("]", 200000)},
	{"rego number", api.Rego, regoPolicy(`units.parse_bytes("1e999999") == 0`)},
	{"rego large expression", api.Rego, regoPolicy(`regex.match("((a{100}){100}){100}", "a")`)},
	{"rego nesting", api.Rego, regoPolicy(strings.Repeat("(", 1000000))},
}

// TestBombs checks that each one ends errored at its memory or CPU limit.
func TestBombs(t *testing.T) {
	t.Parallel()
	limits := pool.Limits{Memory: 192 << 20, CPU: time.Second, Wall: 3 * time.Minute}
	confined := []policy.Engine{pool.New(cueengine.New(), limits), pool.New(regoengine.New(), limits)}
	p := samplePlan(t)
	for _, d := range duds {
		t.Run(d.name, func(t *testing.T) {
			t.Parallel()
			v := policy.Evaluate(confined, bombOf(d.language, d.text), p)
			if v.Outcome == api.Passed {
				t.Error("passed")
			}
			t.Log(v.Outcome, v.Error, v.Findings)
		})
	}
	for _, b := range bombs {
		t.Run(b.name, func(t *testing.T) {
			t.Parallel()
			v := policy.Evaluate(confined, bombOf(b.language, b.text), p)
			if v.Outcome != api.Errored || !strings.HasPrefix(v.Error, "could not evaluate: the policy needed more than ") {
				t.Errorf("%s: %s %v", v.Outcome, v.Error, v.Findings)
			}
		})
	}
}

// TestConfinedDecision checks that the provenance reaches the child, and that the verdict's binding
// comes back.
func TestConfinedDecision(t *testing.T) {
	t.Parallel()
	src := bombOf(api.Rego, `package assize.v1
decision := {"findings": [{"id": input.source.commit_sha, "title": input.stack.id, "message": input.stack.metadata.note, "details": {"n": 9007199254740993}}]}`)
	sha := strings.Repeat("0", 40)
	src.Run.From = input.Provenance{
		Kind: api.TrackedRun, Source: api.InputSource{CommitSHA: &sha, RepositoryID: "7", WorkingDirectory: "infra"},
		Subject: api.InputSubject{ID: "infra", Metadata: map[string]string{"note": "<&>\u2028note"}},
	}
	p := samplePlan(t)
	confined := policy.Evaluate([]policy.Engine{pool.New(regoengine.New(), pool.Limits{})}, src, p)
	if diff := cmp.Diff(policy.Evaluate([]policy.Engine{regoengine.New()}, src, p), confined); diff != "" || confined.Outcome != api.Failed {
		t.Errorf("%s %s (-here +confined):\n%s", confined.Outcome, confined.Error, diff)
	}
	if confined.Contract == nil || confined.Contract.PolicyInput == "" {
		t.Errorf("bound to %+v", confined.Contract)
	}
	src.Run.Bounds = input.Bounds{Depth: 1}
	if v := policy.Evaluate([]policy.Engine{pool.New(regoengine.New(), pool.Limits{})}, src, p); !strings.Contains(v.Error, "the bound depth is 1, below the contract's 64") {
		t.Errorf("bounds do not reach the child: %s", v.Error)
	}
	src.Run.Bounds = input.Bounds{}
	src.Run.From.Secrets = input.Canaries{{Name: "NOTE", Value: "<&>\u2028note"}}
	if v := policy.Evaluate([]policy.Engine{pool.New(regoengine.New(), pool.Limits{})}, src, p); !strings.Contains(v.Error, "the policy input contains the declared secret NOTE") {
		t.Errorf("declared secrets do not reach the child: %s", v.Error)
	}
}
