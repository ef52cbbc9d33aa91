package postgres_test

import (
	"go/ast"
	"go/parser"
	"go/token"
	"os"
	"regexp"
	"strings"
	"testing"
	"time"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/run/wait"
)

// schedulerParts are the statements and functions that decide whether a run goes on. Each has the
// number of its branches, and the facts that describe a run which it holds back.
var schedulerParts = []struct {
	file, name string
	branches   int
	explained  map[wait.Cause]wait.Facts
}{
	{file: "attemptqueue.go", name: "sqlClaimAttempt", branches: 37, explained: map[wait.Cause]wait.Facts{
		wait.Busy:       {OthersRun: true},
		wait.NoExecutor: {Placement: "kubernetes"},
		wait.Stopping:   {StoppingRun: "run_1"},
		wait.Agent:      {Pool: &wait.Pool{Online: true}},
		wait.Starting:   {Claimed: true},
	}},
	{file: "dispatch.go", name: "sqlCreateDispatch", branches: 23, explained: map[wait.Cause]wait.Facts{wait.Actions: {InActions: true}}},
	{file: "dispatch.go", name: "sqlClaimForJob", branches: 17, explained: map[wait.Cause]wait.Facts{wait.Actions: {InActions: true, Dispatched: true}}},
	{file: "runchange.go", name: "sqlNextRun", branches: 6, explained: map[wait.Cause]wait.Facts{
		wait.RunAhead: {NeedsLock: true, Lock: &wait.Lock{Run: run.StageApplying}},
	}},
	{file: "runchange.go", name: "advanceQueue", branches: 6, explained: map[wait.Cause]wait.Facts{wait.Locked: {NeedsLock: true, Lock: &wait.Lock{}}}},
	{file: "schema.sql", name: "launch_blocked", branches: 1, explained: map[wait.Cause]wait.Facts{
		wait.Held:   {Held: true},
		wait.Paused: {Pauses: []v1.Pause{{ID: v1.RestorePause}}},
	}},
	{file: "../control/attemptqueue.go", name: "assignAttempts", branches: 6, explained: map[wait.Cause]wait.Facts{
		wait.DiskLow: {StorageLow: true},
		wait.Agent:   {Pool: &wait.Pool{AllowsStack: true, Draining: true}},
	}},
	{file: "../dispatch/dispatch.go", name: "Reconcile", branches: 2, explained: map[wait.Cause]wait.Facts{wait.DiskLow: {InActions: true, StorageLow: true}}},
}

var branchWord = regexp.MustCompile(`\b(WHERE|AND|OR|HAVING|JOIN|WHEN|IF)\b|\t(if|case) |else if|&&|\|\|`)

// TestEveryConditionIsExplained fails when the scheduler gains a condition.
func TestEveryConditionIsExplained(t *testing.T) {
	t.Parallel()
	for _, part := range schedulerParts {
		if n := len(branchWord.FindAllString(declarationText(t, part.file, part.name), -1)); n != part.branches {
			t.Errorf("%s has %d branches, not %d: if a new one can hold a run back, add its fact to sqlWaitFacts, wait.Explain and schedulerParts; then update the number",
				part.name, n, part.branches)
		}
		for cause, facts := range part.explained {
			facts.Waited = time.Minute
			if w := wait.Explain(facts); w.Cause != cause || w.Message == "" || w.Hint == "" {
				t.Errorf("%s: %+v, want the cause %s and a next step", part.name, w, cause)
			}
		}
	}
}

// declarationText returns the source of a Go constant or function, or of a function of the schema.
func declarationText(t *testing.T, file, name string) string {
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	if _, function, ok := strings.Cut(string(text), "FUNCTION public."+name+"("); ok {
		return strings.Split(function, "$function$")[1]
	}
	parsed, err := parser.ParseFile(token.NewFileSet(), file, text, 0)
	if err != nil {
		t.Fatal(err)
	}
	for n := range ast.Preorder(parsed) {
		function, _ := n.(*ast.FuncDecl)
		constant, _ := n.(*ast.ValueSpec)
		if function != nil && function.Name.Name == name || constant != nil && constant.Names[0].Name == name {
			return string(text[n.Pos()-parsed.FileStart : n.End()-parsed.FileStart])
		}
	}
	t.Fatalf("%s lacks %s", file, name)
	return ""
}
