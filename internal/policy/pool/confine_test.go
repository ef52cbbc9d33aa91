package pool_test

import (
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/policy"
	"github.com/assize-iac/assize/internal/policy/cueengine"
	"github.com/assize-iac/assize/internal/policy/pool"
	"github.com/assize-iac/assize/internal/policy/regoengine"
	"github.com/assize-iac/assize/internal/support/problem"
)

// small holds limits that a test reaches quickly, even on a busy machine.
var small = pool.Limits{Memory: 256 << 20, CPU: 20 * time.Second, Wall: 3 * time.Minute}

func bombSource(what string) policy.Source {
	return policy.Source{Path: "bomb", Language: "bomb", Files: []policy.File{{Name: "bomb", Data: []byte(what)}}}
}

func samplePlan(t *testing.T) *plan.Plan {
	t.Helper()
	raw, err := os.ReadFile(filepath.Join("..", "..", "..", "testdata", "cue", "create.json"))
	if err != nil {
		t.Fatal(err)
	}
	p, err := plan.Decode(raw)
	if err != nil {
		t.Fatal(err)
	}
	return p
}

// TestChildFailuresAreErrored checks that the verdict is prompt and quotes none of the child's output.
func TestChildFailuresAreErrored(t *testing.T) {
	t.Parallel()
	p := samplePlan(t)
	tests := []struct {
		what, want string
		code       api.Code
	}{
		{"panic", "the bomb engine panicked", api.Internal},
		{"panic elsewhere", "could not evaluate: the evaluation process died (exit status 2)", api.Internal},
		{"memory", "could not evaluate: the policy needed more than 256 MiB of memory", api.Limited},
		{"one large block", "could not evaluate: the policy needed more than 256 MiB of memory", api.Limited},
		{"recursion", "could not evaluate: the policy needed more than 64 MiB of stack", api.Limited},
		{"cpu", "could not evaluate: the policy needed more than 1s of processor time", api.Limited},
		{"sleep", "could not evaluate: the policy took more than 2s", api.Limited},
		{"exit", "could not evaluate: the evaluation process returned an invalid response", api.Internal},
		{"garbage", "could not evaluate: the verdict is larger than 8 MiB", api.TooLarge}, // read as a length
		{"short", "could not evaluate: the evaluation process returned an invalid response", api.Internal},
		{"unknown field", "could not evaluate: the evaluation process returned an invalid response", api.Internal},
		{"no level", "could not evaluate: the evaluation process returned an invalid response", api.Internal},
		{"no outcome", "could not evaluate: the evaluation process returned an invalid response", api.Internal},
		{"giant", "could not evaluate: the verdict is larger than 8 MiB", api.TooLarge},
		{"flood", "could not evaluate: the verdict is larger than 8 MiB", api.TooLarge},
	}
	for _, tt := range tests {
		t.Run(tt.what, func(t *testing.T) {
			t.Parallel()
			limits := small
			switch tt.what {
			case "sleep":
				limits.Wall = 2 * time.Second
			case "cpu":
				limits.CPU = time.Second
			}
			e := pool.New(bomb{}, limits)
			start := time.Now()
			_, err := e.Evaluate(bombSource(tt.what), p)
			if took := time.Since(start); took > limits.Wall+time.Minute {
				t.Errorf("took %v", took)
			}
			if err == nil || err.Error() != tt.want || problem.Code(err) != tt.code {
				t.Errorf("got %q (%s), want %q (%s)", err, problem.Code(err), tt.want, tt.code)
			}
		})
	}
}

func TestChildIsIsolated(t *testing.T) {
	t.Setenv(bombMarker, "CANARY")
	e := pool.New(bomb{}, small)
	for what, want := range map[string]string{
		"dial":        "operation not permitted",
		"socket":      "operation not permitted",
		"exec":        "operation not permitted",
		"replace":     "operation not permitted",
		"read":        "open /etc/hostname: no such file or directory",
		"create":      "no such file or directory",
		"list":        "open /: no such file or directory",
		"kill":        "operation not permitted",
		"environment": "[GOMAXPROCS=2 GOTRACEBACK=none GOGC=800]",
		"time zone":   "America/New_York <nil>",
		"threads":     "12",
	} {
		v, err := e.Evaluate(bombSource(what), samplePlan(t))
		if err != nil || len(v.Notes) != 1 || !strings.HasSuffix(v.Notes[0], want) {
			t.Errorf("%s: %v %v, want %q", what, v.Notes, err, want)
		}
	}
}

func TestRequestAndVerdictArriveIntact(t *testing.T) {
	t.Parallel()
	p := samplePlan(t)
	p.Flags = plan.Flags{Destroy: true, Targets: []string{"a.b"}}
	got, err := pool.New(bomb{}, small).Evaluate(bombSource("echo"), p)
	if err != nil {
		t.Fatal(err)
	}
	want, err := bomb{}.Evaluate(bombSource("echo"), p)
	if err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("(-direct +confined):\n%s", diff)
	}
	v, err := pool.New(bomb{}, small).Evaluate(bombSource("prints"), p)
	if err != nil || len(v.Findings) > 0 {
		t.Errorf("an engine that prints: %v %v", v, err)
	}
}

// TestConfinedEqualsUnconfined compares verdicts and errors.
func TestConfinedEqualsUnconfined(t *testing.T) {
	t.Parallel()
	p := samplePlan(t)
	for _, free := range []policy.Engine{cueengine.New(), regoengine.New()} {
		confined := pool.New(free, small)
		if free.Evaluator() != confined.Evaluator() || free.Language() != confined.Language() {
			t.Error("another engine")
		}
		for _, text := range sameTexts[free.Language()] {
			src := bombOf(free.Language(), text)
			want, got := policy.Evaluate([]policy.Engine{free}, src, p), policy.Evaluate([]policy.Engine{confined}, src, p)
			if diff := cmp.Diff(want, got); diff != "" {
				t.Errorf("%q (-free +confined):\n%s", text, diff)
			}
			a, b := policy.Check([]policy.Engine{free}, src), policy.Check([]policy.Engine{confined}, src)
			if diff := cmp.Diff(describeError(a), describeError(b)); diff != "" {
				t.Errorf("%q: check (-free +confined):\n%s", text, diff)
			}
		}
	}
}

var sameTexts = map[api.Language][]string{
	api.CUE: {
		`changes: [...{type: string, if type == "random_pet" {after: keepers: owner: =~"^team-"}}]`,
		"summary: destroy: 0", "summary: destory: 0", "", "syntax error here",
	},
	api.Rego: {
		"package main\nimport rego.v1\ndeny contains {\"msg\": c.address, \"n\": 9007199254740993} if some c in input.resource_changes\n",
		"package main\nimport rego.v1\ndeny contains \"no\" if time.weekday([0, \"America/New_York\"]) == \"Wednesday\"\n",
		"package main\n", "", "syntax error here",
	},
}

func describeError(err error) []string {
	if err == nil {
		return nil
	}
	return []string{err.Error(), string(problem.Code(err)), problem.Hint(err)}
}

// TestStart bounds the processor time of a child, which does not depend on the machine's load.
// It is not parallel, so no other child ends meanwhile.
func TestStart(t *testing.T) {
	used := func() time.Duration {
		var usage syscall.Rusage
		if err := syscall.Getrusage(syscall.RUSAGE_CHILDREN, &usage); err != nil {
			t.Fatal(err)
		}
		return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
	}
	before := used()
	if _, err := pool.New(bomb{}, small).Evaluate(bombSource("echo"), samplePlan(t)); err != nil {
		t.Fatal(err)
	}
	if took := used() - before; took == 0 || took > time.Second {
		t.Errorf("a child uses %v of processor time", took)
	}
}
