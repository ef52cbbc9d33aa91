package github

import (
	"strings"
	"testing"

	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/forge/githubtest"
)

func expectUnmet(t *testing.T, c forge.Client, number int, want string) {
	t.Helper()
	pr, err := c.PullRequest(t.Context(), number)
	if err != nil {
		t.Fatal(err)
	}
	status, err := c.MergeStatus(t.Context(), pr)
	if got := strings.Join(status.Unmet, "; "); err != nil || !strings.HasSuffix(got, want) || want == "" && got != "" {
		t.Errorf("got %q, %v; want %q", got, err, want)
	}
}

func TestReviewRulesOfRulesets(t *testing.T) {
	type object = map[string]any
	team := func(approvals int, patterns ...string) object {
		return githubtest.TeamReview("acme/dba", approvals, patterns...)
	}
	owners, lastPush := object{"require_code_owner_review": true}, object{"require_last_push_approval": true}
	for name, tc := range map[string]struct {
		rule                    object
		owners, approvers, want string
	}{
		"team: outsider":       {team(1, "db/**"), "", "out", "the team dba (0 of 1)"},
		"team: member":         {team(1, "db/**"), "", "ann", ""},
		"team: too few":        {team(2, "*.tf"), "", "ann out", "(1 of 2)"},
		"team: other files":    {team(1, "net/**"), "", "", ""},
		"team: optional":       {team(0, "*"), "", "", ""},
		"team: subdirectory":   {team(1, "db/*"), "", "", "(0 of 1)"},
		"team: negated":        {team(1, "db/", "!db/prod/**"), "", "", ""},
		"team: selected again": {team(1, "db/", "!db/prod/**", "main.tf"), "", "", "(0 of 1)"},
		"team: range":          {team(1, "db/[p]rod/"), "", "", "(0 of 1)"},
		"team: renamed away":   {team(1, "/old/"), "", "", "(0 of 1)"},
		"team: hidden":         {githubtest.TeamReview("acme/other", 1, "*"), "", "ann", "cannot read that team"},
		"owners: no file":      {owners, "", "", ""},
		"owners: other files":  {owners, "/net/ @ann", "", ""},
		"owners: outsider":     {owners, "/db/ @acme/dba", "out", "the code owners"},
		"owners: one of two":   {owners, "* @Out\n/db/ @acme/dba", "ann", "the code owners"},
		"owners: all":          {owners, "* @Out\n/db/ @acme/dba", "ann out", ""},
		"owners: the author":   {owners, "* @author", "", ""},
		"owners: email":        {owners, "* ann@example.test", "ann", "by email address"},
		"owners: invalid":      {owners, "/db/ ann", "ann", "CODEOWNERS:1 is invalid"},
		"last push: none":      {lastPush, "", "", "its pusher"},
		"last push: pusher":    {lastPush, "", "bob", "its pusher"},
		"last push: another":   {lastPush, "", "ann", ""},
		"last push: both":      {lastPush, "", "ann bob", ""},
		"unknown":              {object{"required_auditors": 1}, "", "ann", `"required_auditors", which Assize cannot evaluate: this version does not know it`},
		"unknown but harmless": {object{"required_auditors": []int{}, "dismiss_all": true, "require_extra_approval_for_unattributed_changes": true}, "", "", ""},
	} {
		t.Run(name, func(t *testing.T) {
			fake, r, c := openPullRequest(t)
			fake.SetTeam("acme/dba", "ann", "bob")
			r.Commit("main", map[string]string{"CODEOWNERS": tc.owners, "old/file": "text"})
			r.SetRuleset("assize/apply")
			r.AddReviewRule(tc.rule)
			pr := openChange(t, r, c, "topic", map[string]string{"CODEOWNERS": "", "old/file": "", "new/file": "text"})
			r.Review(pr.Number, "early", "APPROVED")
			head := r.CommitAs("bob", "topic", map[string]string{"db/prod/main.tf": "x"})
			for login := range strings.FieldsSeq(tc.approvers) {
				r.Review(pr.Number, login, "APPROVED")
			}
			expectUnmet(t, c, pr.Number, tc.want)

			r.ReportCheck(head, "assize/apply", "success")
			if err := r.Merge(pr.Number, "admin"); err != nil {
				t.Fatal(err)
			}
			expectUnmet(t, c, pr.Number, tc.want)
		})
	}
}

func TestTeamReviewWithoutAccessToMembers(t *testing.T) {
	fake, r, c := openPullRequest(t)
	fake.SetTeam("acme/dba", "ann")
	fake.SetPermission("members", "")
	r.SetRuleset("assize/apply")
	r.AddReviewRule(githubtest.TeamReview("acme/dba", 1, "db/**"))
	pr := openChange(t, r, c, "topic", map[string]string{"b": "b"})
	expectUnmet(t, c, pr.Number, "")
	r.Commit("topic", map[string]string{"db/b": "b"})
	r.Review(pr.Number, "ann", "APPROVED")
	expectUnmet(t, c, pr.Number, "cannot read that team")
}

func TestRequestForChangesWithoutAReviewDecision(t *testing.T) {
	_, r, c := openPullRequest(t)
	r.SetRuleset("assize/apply")
	pr := openChange(t, r, c, "topic", map[string]string{"b": "b"})
	r.Review(pr.Number, "ann", "CHANGES_REQUESTED")
	expectUnmet(t, c, pr.Number, "no review that requests changes")
	r.Dismiss(pr.Number, "ann")
	expectUnmet(t, c, pr.Number, "")
}
