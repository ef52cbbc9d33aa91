package report_test

import (
	"bytes"
	"encoding/json"
	"slices"
	"testing"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/report"
)

func storeFindings(verdicts ...api.Verdict) *v1.RolloutStack {
	var s v1.RolloutStack
	report.StoreFindings(&s, report.FindingLines(verdicts))
	return &s
}

func TestMarkOverridden(t *testing.T) {
	findings := []api.Finding{{Rule: "r", Level: api.Deny, Message: "see (a.yaml, " + string(api.SoftMandatory) + ")"}}
	s := storeFindings(
		api.Verdict{Path: "./a.yaml", Enforcement: api.SoftMandatory, Findings: findings},
		api.Verdict{Path: "a.yaml", Enforcement: api.HardMandatory, Findings: findings},
		api.Verdict{Path: "b.yaml", Enforcement: api.SoftMandatory, Findings: findings},
	)
	denied, want := slices.Clone(s.Findings), slices.Clone(s.Findings)
	want[0] = "OVERRIDDEN" + want[0][len("DENY"):]
	report.MarkOverridden(s, []string{"./a.yaml"})
	if !slices.Equal(s.Findings, want) {
		t.Errorf("got %q, want %q", s.Findings, want)
	}
	report.MarkOverridden(s, nil)
	if !slices.Equal(s.Findings, denied) {
		t.Errorf("after the expiry: got %q, want %q", s.Findings, denied)
	}
}

func TestAdvisoryFindingsFollowThoseThatBlock(t *testing.T) {
	findings := []api.Finding{{Rule: "check-error", Level: api.Deny, Message: "m"}}
	lines := report.FindingLines([]api.Verdict{{Path: "slow", Enforcement: api.Advisory, Findings: findings},
		{Path: "lint", Enforcement: api.HardMandatory, Findings: findings}})
	if len(lines) != 2 || lines[0].Text != "DENY check-error (lint): m" || lines[1].Text != "WARN check-error (slow, advisory): m" {
		t.Errorf("got %q", lines)
	}
}

func TestFindingsWithoutLayoutKeepTextAndLabel(t *testing.T) {
	s := &v1.RolloutStack{Findings: []string{"DENY tag (p.yaml, soft_mandatory) t.a: add it", "NOTE skipped a rule"}}
	report.MarkOverridden(s, []string{"p.yaml"})
	lines := report.StoredFindings(s)
	if len(lines) != 2 || lines[0].Text != s.Findings[0] || !lines[0].Blocks() || !lines[1].IsNote() {
		t.Errorf("got %q", lines)
	}
}

func TestStoredFindingsSurviveDamagedLayout(t *testing.T) {
	const text = "DENY r (p): m"
	for _, layout := range []v1.FindingLayout{{Label: "DENY", Rule: 99, Source: 3}, {Label: "DENY", Rule: -1, Source: 3}, {Label: "DENY", Rule: 1, Source: 6}} {
		s := &v1.RolloutStack{Findings: []string{text, text, text}, FindingLayout: []v1.FindingLayout{layout, layout, layout}}
		if groups := report.GroupLines(report.StoredFindings(s)); len(groups) != 3 || groups[0].Rows[0] != text {
			t.Errorf("%+v: got %v", layout, groups)
		}
	}
}

func TestFindingsStayGroupedIfStorageReplacesBytes(t *testing.T) {
	for _, rule := range []string{"nul\x00", "invalid\xff"} {
		verdict := api.Verdict{Path: "p.yaml", Enforcement: api.SoftMandatory}
		for _, address := range []string{"t.a", "t.b", "t.c"} {
			verdict.Findings = append(verdict.Findings, api.Finding{Rule: rule, Level: api.Deny, Address: address, Message: "m"})
		}
		record, err := json.Marshal(storeFindings(verdict))
		if err != nil {
			t.Fatal(err)
		}
		record = bytes.ReplaceAll(record, []byte(`\u0000`), []byte(`\ufffd`)) // as the store does for jsonb
		var read v1.RolloutStack
		if err := json.Unmarshal(record, &read); err != nil {
			t.Fatal(err)
		}

		report.MarkOverridden(&read, []string{"p.yaml"})
		heading := "OVERRIDDEN " + rule[:len(rule)-1] + "\ufffd (p.yaml, soft_mandatory) 3 findings: m"
		if groups := report.GroupLines(report.StoredFindings(&read)); len(groups) != 1 || groups[0].Rows[0] != heading {
			t.Errorf("%q: got %+v", rule, groups)
		}
	}
}
