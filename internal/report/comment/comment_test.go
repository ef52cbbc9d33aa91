package comment_test

import (
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/report/comment"
	"github.com/assize-iac/assize/internal/report/group"
)

// A change is one resource's diff. Changes with the same id are identical.
type change struct {
	id, kind, address string
	rows              []string
}

func addStack(r *v1.Rollout, key string, changes ...change) *v1.RolloutStack {
	if r.Diffs == nil {
		r.Diffs, r.URL = group.Diffs{}, "https://assize.test/rollouts/1"
	}
	var list v1.ChangeList
	for _, c := range changes {
		r.Diffs[c.id] = v1.Diff{Kinds: []string{c.kind}, Rows: c.rows, Layout: layOut(c.rows)}
		list.Listed = append(list.Listed, v1.DiffUse{Diff: c.id, Addresses: []string{c.address}})
	}
	r.Stacks = append(r.Stacks, v1.RolloutStack{Key: key, Status: api.StackPlanned, Summary: &api.Summary{},
		RunURL: fmt.Sprint("https://assize.test/runs/", len(r.Stacks)), Review: &v1.StackReview{Changes: list}})
	return &r.Stacks[len(r.Stacks)-1]
}

func numberedRows(format string, n int) (rows []string) {
	for i := range n {
		rows = append(rows, fmt.Sprintf(format, i))
	}
	return rows
}

// inOrder requires the parts in a text, each after the one before.
func inOrder(t *testing.T, text string, parts ...string) {
	t.Helper()
	rest := text
	for _, part := range parts {
		_, after, found := strings.Cut(rest, part)
		rest = after
		if !found {
			t.Fatalf("%q is missing or out of order in:\n%.6000s", part, text)
		}
	}
}

func TestSharedChangeReadsOnce(t *testing.T) {
	var r v1.Rollout
	tag := []string{`+   team = "core"`}
	for i := range 200 {
		changes := []change{{"tag", "update", fmt.Sprint("aws_s3_bucket.b", i), tag}, {"tag", "update", "aws_vpc.main", tag}}
		if i == 17 {
			changes = append(changes, change{"size", "update", "aws_instance.web", []string{`!   size = 1 → 2`}})
		}
		addStack(&r, fmt.Sprint("team/", i), changes...)
	}
	body := comment.PullRequest(r)
	inOrder(t, body, "In each of 200 stacks", "**`team/199`** · planned", "```diff\n! update 400 resources", tag[0], "aws_s3_bucket.b0 (in team/0)\naws_vpc.main\n",
		"aws_s3_bucket.b199 (in team/199)", "**Also in** `team/17`", "size = 1 → 2")
	var terminal strings.Builder
	if err := comment.Terminal(&terminal, group.Rollout(r), comment.TerminalOptions{}); err != nil {
		t.Fatal(err)
	}
	inOrder(t, terminal.String(), "In each of 200 stacks: team/0, ", tag[0], "at aws_vpc.main\n", "Also in team/17", "size = 1 → 2")
	for _, text := range []string{body, terminal.String()} {
		if strings.Count(text, tag[0]) != 1 || strings.Contains(text, "Not shown") {
			t.Errorf("want the tag once and no omission:\n%s", text)
		}
	}
}

func TestSpaceGoesByPriority(t *testing.T) {
	var r v1.Rollout
	changes := []change{{"huge", "update", "a.huge", numberedRows("+   element_%d = true", 20_000)}, {"small", "update", "a.small", []string{"!   port = 1 → 2"}}}
	for _, address := range numberedRows("a.new_%d", 600) {
		changes = append(changes, change{address, "create", address, numberedRows("+   attribute_%d = 1", 30)})
	}
	addStack(&r, "big", changes...).Review.ToolText = strings.Repeat("tool text\n", 500)
	addStack(&r, "db", change{"db", "destroy", "a.database", nil}).Findings = []string{"WARN keep-data"}
	addStack(&r, "broken").Diagnostics = []api.Diagnostic{{Severity: api.SeverityError, Summary: "Unknown variable"}}
	body := comment.PullRequest(r)
	inOrder(t, body, "- Error: Unknown variable", "WARN keep-data", "- destroy a.database", "port = 1 → 2", "+ create a.new_0\n", "element_200 ", " more lines",
		"+ create a.new_599\n", " lines. See [the run](https://assize.test/runs/0)", "For the tool's own plan text of 3 stacks")
	if len(body) > comment.PullRequestMax || len(body) < comment.PullRequestMax*97/100 {
		t.Errorf("the comment has %d of %d bytes", len(body), comment.PullRequestMax)
	}
	inOrder(t, comment.WithReviewLink(body, "https://assize.test/whole", time.Unix(0, 0)), "(https://assize.test/whole) without an account, until 1970-01-01", "Not shown")
}

func TestMessagesAndResults(t *testing.T) {
	var r v1.Rollout
	for _, key := range []string{"a", "b"} {
		s := addStack(&r, key)
		s.Status, s.Error, s.DiagnosticsOmitted = api.StackFailed, "the apply failed: Quota exceeded; plan again", 3
		s.Diagnostics = []api.Diagnostic{{Severity: api.SeverityError, Step: "apply", Summary: "Quota exceeded"}, {Severity: api.SeverityWarning, Summary: "Deprecated"}}
	}
	r.Stacks[0].Apply = &api.ApplyResult{Done: api.AddressList{Count: 3, Addresses: []string{"a.done"}},
		Failed: api.AddressList{Count: 1, Addresses: []string{"a.bad"}}, NotStarted: api.AddressList{Count: 1, Addresses: []string{"a.later"}}}
	s := addStack(&r, "c")
	s.Status, s.Findings, s.FindingsOmitted = api.StackApplied, []string{"WARN x"}, 7
	s.Apply = &api.ApplyResult{Done: api.AddressList{Count: 1}, Outputs: []api.OutputResult{{Name: "url", Value: `"x"`}}, OutputsOmitted: 2}
	body := comment.PullRequest(r)
	inOrder(t, body, "`a`", "Quota exceeded", "the apply failed; plan again", "3 done, 1 failed, 1 never started", "failed: a.bad", "never started: a.later",
		"done: a.done", "2 more done", "Not shown: 3 warnings", "`b`", "Quota exceeded", "`c`", "+ Applied", `output.url = "x"`, "2 more outputs", "Not shown: 7 findings",
		"<details><summary>Warnings of several stacks", "! Warning: Deprecated")
	if strings.Count(body, "Deprecated") != 1 {
		t.Errorf("want the common warning once:\n%s", body)
	}
}

// releasedRollout has no diffs, like the rollouts that earlier releases stored.
func releasedRollout(stacks int, text string) v1.Rollout {
	r := v1.Rollout{Verdict: "Ready", NextStep: "Apply."}
	for i := range stacks {
		r.Stacks = append(r.Stacks, v1.RolloutStack{Key: fmt.Sprint(text, i), Status: api.StackPlanned, Summary: &api.Summary{Destroy: 3, BlastRadius: 3}, Error: text, Overlaps: []int{i},
			Changes: []v1.PlannedChange{{Address: text, Action: "delete"}}, Findings: []string{text}, Plan: text, Difference: text, SinceApproval: text})
		r.Blockers, r.Warnings = append(r.Blockers, api.Refusal{What: "plan", Message: text}), append(r.Warnings, text)
		r.Removed, r.Checks = append(r.Removed, api.RemovedStack{Key: text}), append(r.Checks, v1.NamedCheck{Key: text, Summary: text})
	}
	return r
}

func TestReleasedRollout(t *testing.T) {
	inOrder(t, comment.PullRequest(releasedRollout(1, "x")), "- destroy x", "Differences from the preview", "! x", "Not shown: 2 destructive changes", "Plan text of 1 stack")
	for _, text := range []string{"stacks/production/network", strings.Repeat("𝒳", 300)} {
		body := comment.PullRequest(releasedRollout(500, text))
		inOrder(t, body, "Assize: Ready", "Next:", " · planned", "- destroy", "Not shown")
		if len(body) > comment.PullRequestMax {
			t.Errorf("%d bytes", len(body))
		}
	}
}

func TestTextStaysInert(t *testing.T) {
	body := comment.PullRequest(releasedRollout(1, "a` @all |\r@all\n```\n</details> @all\n::error::##[b"))
	outside := regexp.MustCompile("(?m)````.*?````").ReplaceAllString(stripCodeBlocks(t, body), "")
	if strings.Contains(outside, "@all") || strings.Contains(body, "\r") || strings.Contains(body, "##[") || regexp.MustCompile(`(?m)^\s*::`).MatchString(body) {
		t.Error(body)
	}
}

func TestToolText(t *testing.T) {
	const plan = "OpenTofu will perform the following actions:\n\n  ~ resource \"a\" \"b\" {\n      ~ text = <<-EOT\n            - item\n          + - added\n        EOT\n      - old = 1\n    }\n\n" +
		"Plan: 0 to add, 1 to change, 0 to destroy.\n\nChanges to Outputs:\n  + url = 1"
	log := "Initializing...\na.b: Refreshing state... [id=1]\n\n" + strings.Replace(plan, "Plan:", "\x1b[1mPlan:\x1b[0m", 1) + "\n\n─────\n\nSaved the plan to: x\n"
	if got := comment.ToolText(log); got != plan || comment.ToolText("No changes.\n") != "" {
		t.Errorf("got:\n%s", got)
	}
	var r v1.Rollout
	addStack(&r, "a").Review.ToolText = plan
	addStack(&r, "b")
	inOrder(t, comment.PullRequest(r), "Plan text of 1 stack", "\n!   resource", "\n            - item", "\n+           - added", "\n-       old = 1", "\n+   url")
}

// layOut marks the indentation and the key of rows such as "+   name = 1".
func layOut(rows []string) (layouts []v1.RowLayout) {
	for _, row := range rows {
		text := row[min(len(row), len("+   ")):]
		unindented := strings.TrimLeft(text, " ")
		layouts = append(layouts, v1.RowLayout{Indent: len(text) - len(unindented), Key: max(strings.Index(unindented, " = "), 0)})
	}
	return layouts
}
