package settings

import "testing"

func TestListWritten(t *testing.T) {
	for text, want := range map[string]string{
		"": "",
		"apply: {require_approvals: 0, require_mergeable: false, require_up_to_date: true}": "",
		"branches: {live: [other]}": "",

		"branches: {live: [app]}":                 "branches (assize.yaml:1)",
		"apply: {require_approvals: 1}":           "apply.require_approvals (assize.yaml:1)",
		"apply: {require_mergeable: true}":        "apply.require_mergeable (assize.yaml:1)",
		"apply: {require_all_checks: true}":       "apply.require_all_checks (assize.yaml:1)",
		"apply: {require_checks: [lint]}":         "apply.require_checks (assize.yaml:1)",
		"apply: {require_codeowner_review: true}": "apply.require_codeowner_review (assize.yaml:1)",
		"apply: {allowed_teams: [ops]}":           "apply.allowed_teams (assize.yaml:1)",
		"apply:\n  four_eyes: true":               "apply.four_eyes (assize.yaml:2)",
	} {
		root, err := ParseRoot("assize.yaml", []byte(text))
		if err != nil {
			t.Fatal(err)
		}
		e, err := Resolve(root, "app", &Directory{}, "", "")
		if got := DescribeWritten(root.ListWritten(e)); err != nil || got != want {
			t.Errorf("%q: got %q, %v, want %q", text, got, err, want)
		}
	}
}
