package comment_test

import (
	"fmt"
	"regexp"
	"strings"
	"testing"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/report"
	"github.com/assize-iac/assize/internal/report/comment"
)

func oneStack() (v1.Rollout, *v1.RolloutStack) {
	r := v1.Rollout{Verdict: "Ready", NextStep: "Apply.", Commit: "aaaaaaaaaa"}
	s := addStack(&r, "app", change{"size", "update", "a.web", []string{"!   size = 1 → 2"}})
	s.Summary.Update = 1
	s.Review.ToolText = "~ size = 1 -> 2"
	return r, s
}

var folds = regexp.MustCompile(`(?s)<details>.*?</details>`)

// inSight returns a comment without its folds.
func inSight(body string) string { return folds.ReplaceAllString(body, "") }

func expectLacks(t *testing.T, text string, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if strings.Contains(text, part) {
			t.Errorf("%q is in:\n%.6000s", part, text)
		}
	}
}

func TestOneStackSaysEachFactOnce(t *testing.T) {
	r, s := oneStack()
	r.Status = v1.RolloutPlanned
	r.MergedWith = "bbbbbbbbbb"
	want := report.StickyMarker + "\n### 📋 Assize: Ready · 1 to update\n\n**Next:** Apply.\n\n" +
		"**`app`** · [planned](https://assize.test/runs/0)\n\n```diff\n! update a.web\n!   size = 1 → 2\n```\n\n" +
		"Commit `aaaaaaaa` merged with base `bbbbbbbb` · [Plans and logs](https://assize.test/rollouts/1)\n"
	if got := comment.PullRequest(r); got != want {
		t.Errorf("got:\n%s", got)
	}

	r.Status = v1.RolloutApplied
	s.Status = api.StackApplied
	s.Apply = &api.ApplyResult{Complete: true, Outputs: []api.OutputResult{{Name: "url", Value: "1"}}}
	applied := comment.PullRequest(r)
	inOrder(t, applied, "✅ Assize: Ready · 1 updated", "[applied]", "!   output.url = 1\n", "<details>", "size = 1 → 2")
	expectLacks(t, inSight(applied), "a.web")
}

func TestSymbolTellsVerdictsApart(t *testing.T) {
	blocked := []api.Refusal{{What: "lock", Message: "locked"}}
	for _, c := range []struct {
		status   string
		stack    api.StackStatus
		destroys int
		blockers []api.Refusal
		want     string
	}{
		{status: v1.RolloutPlanned, stack: api.StackPlanned, want: "📋"},
		{status: v1.RolloutPlanned, stack: api.StackPlanned, destroys: 1, want: "⚠️"},
		{status: v1.RolloutPlanned, stack: api.StackPlanned, blockers: blocked, want: "⛔"},
		{status: v1.RolloutPlanned, stack: api.StackUnchanged, want: "✅"},
		{status: v1.RolloutApplied, stack: api.StackApplied, destroys: 1, want: "✅"},
		{status: v1.RolloutFailed, stack: api.StackFailed, want: "❌"},
		{status: v1.RolloutApplying, stack: api.StackApplying, blockers: blocked, want: "⏳"},
		{status: v1.RolloutClosed, stack: api.StackPlanned, want: "⚪"},
		{stack: api.StackPlanned, blockers: blocked, want: "❌"},
	} {
		r, s := oneStack()
		r.Status = c.status
		r.Blockers = c.blockers
		s.Status = c.stack
		s.Summary.Destroy = c.destroys
		inOrder(t, comment.PullRequest(r), "### "+c.want+" Assize")
	}
}

func TestEachStackAppearsOnce(t *testing.T) {
	tag := change{"tag", "update", "a.vpc", []string{`+   team = "core"`}}
	r := v1.Rollout{Status: v1.RolloutFailed}
	addStack(&r, "dev", tag)
	addStack(&r, "staging", tag)
	addStack(&r, "idle").Status = api.StackUnchanged
	prod := addStack(&r, "prod", tag, change{"old", "destroy", "a.old", nil})
	prod.Findings = []string{"WARN size"}
	prod.SinceApproval = "it has more changes"
	addStack(&r, "broken").Diagnostics = []api.Diagnostic{{Severity: api.SeverityError, Summary: "Unknown variable"}}
	r.Dropped = []string{"gone"}

	body := comment.PullRequest(r)
	inOrder(t, body, "`broken`", "Unknown variable", "`prod`", "WARN size", "- destroy a.old", "! update a.vpc", "@@ Changes since the last approval @@",
		"In each of 2 stacks", "`dev`", "`staging`", "! update a.vpc", "- **`idle`** · [unchanged]")
	for _, key := range []string{"dev", "staging", "idle", "prod", "broken", "gone"} {
		if n := strings.Count(body, "`"+key+"`"); n != 1 {
			t.Errorf("%s appears %d times in:\n%s", key, n, body)
		}
	}
}

func TestDestroyShowsWhatIdentifiesTheObject(t *testing.T) {
	rows := append(numberedRows("-   default_%d = false", 20), `-   id = "orders"`, `-   name = "orders"`, `-   namespace = "shop"`)
	var r v1.Rollout
	addStack(&r, "db", change{"role", "destroy", "postgresql_role.orders", rows})

	body := comment.PullRequest(r)
	const want = "- destroy postgresql_role.orders\n-   name = \"orders\"\n-   namespace = \"shop\"\n#   … 21 more lines\n"
	inOrder(t, body, want, "<details>", "default_19")
	expectLacks(t, inSight(body), "default_")
	inOrder(t, comment.Summary(r), want)
	expectLacks(t, comment.Summary(r), "default_", "<details>")
}

func TestDiffsOpenWhileTheyFitAScreen(t *testing.T) {
	var r v1.Rollout
	addStack(&r, "new", change{"new", "create", "a.new", numberedRows("+   created_%d = 1", 10)})
	addStack(&r, "long", change{"long", "update", "a.long", append([]string{"    rules = ["}, numberedRows("+     %d", 40)...)})
	addStack(&r, "short", change{"short", "update", "a.short", numberedRows("!   updated_%d = 1 → 2", 10)})

	body := comment.PullRequest(r)
	inOrder(t, inSight(body), "+ create a.new\n```", "! update a.long\n#   changes rules\n```", "! update a.short", "updated_9")
	inOrder(t, body, "created_9", "+     39")
}

func TestLongListOfChangesIsFolded(t *testing.T) {
	var changes []change
	for i := range 20 {
		changes = append(changes, change{fmt.Sprint("new", i), "create", fmt.Sprint("a.new", i), nil}, change{fmt.Sprint("old", i), "destroy", fmt.Sprint("a.old", i), nil})
	}
	var r v1.Rollout
	addStack(&r, "app", changes...)
	inOrder(t, inSight(comment.PullRequest(r)), "a.old19\n", "a.new14\n# … and 5 more\n")
	inOrder(t, comment.PullRequest(r), "<details>", "a.new19")
	inOrder(t, comment.Summary(r), "a.old19\n", "a.new14\n# … and 5 more\n")

	addStack(&r, "db", changes[0])
	addStack(&r, "dns", changes[2])
	inOrder(t, inSight(comment.PullRequest(r)), "a.old19\n", "a.new4\n# … and 15 more\n")
}

func TestDenialNamesTheResourceOnceAndNoDigest(t *testing.T) {
	r, s := oneStack()
	findings := []api.Finding{
		{Level: api.Deny, Rule: "deny", RuleID: "deny@dc59bad7", Address: "a.web", Message: "a.web: too big"},
		{Level: api.Deny, Rule: "owner", Address: "a.db", Message: "nobody owns a.db"},
	}
	report.StoreFindings(s, report.FindingLines([]api.Verdict{{Path: "policy", Enforcement: api.HardMandatory, Findings: findings}}))
	for _, text := range []string{comment.PullRequest(r), comment.Summary(r), comment.Problems(r)} {
		inOrder(t, text, "- DENY (policy) `a.web`: too big\n", "- DENY owner (policy): nobody owns `a.db`\n")
	}
}
