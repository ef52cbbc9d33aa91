package report_test

import (
	"slices"
	"testing"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/report"
)

func TestMarkOverridden(t *testing.T) {
	findings := []api.Finding{{Rule: "r", Level: api.Deny, Message: "see (a.yaml, " + string(api.SoftMandatory) + ")"}}
	lines := report.FindingLines([]api.Verdict{{Path: "./a.yaml", Enforcement: api.SoftMandatory, Findings: findings},
		{Path: "a.yaml", Enforcement: api.HardMandatory, Findings: findings}, {Path: "b.yaml", Enforcement: api.SoftMandatory, Findings: findings}})
	denied, want := slices.Clone(lines), slices.Clone(lines)
	want[0] = "OVERRIDDEN" + want[0][len("DENY"):]
	report.MarkOverridden(lines, []string{"./a.yaml"})
	if !slices.Equal(lines, want) {
		t.Errorf("got %q, want %q", lines, want)
	}
	report.MarkOverridden(lines, nil)
	if !slices.Equal(lines, denied) {
		t.Errorf("after the expiry: got %q, want %q", lines, denied)
	}
}

func TestAdvisoryFindingsFollowThoseThatBlock(t *testing.T) {
	findings := []api.Finding{{Rule: "check-error", Level: api.Deny, Message: "m"}}
	lines := report.FindingLines([]api.Verdict{{Path: "slow", Enforcement: api.Advisory, Findings: findings},
		{Path: "lint", Enforcement: api.HardMandatory, Findings: findings}})
	if len(lines) != 2 || lines[0] != "DENY check-error (lint): m" || lines[1] != "WARN check-error (slow, advisory): m" {
		t.Errorf("got %q", lines)
	}
}
