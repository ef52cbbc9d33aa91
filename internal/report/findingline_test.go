package report_test

import (
	"bytes"
	"encoding/json"
	"slices"
	"strings"
	"testing"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/report"
)

// storeBothWays returns a stack with the verdicts' findings as this release stores them, and as earlier releases did.
func storeBothWays(verdicts ...api.Verdict) map[string]*v1.RolloutStack {
	var typed v1.RolloutStack
	report.StoreFindings(&typed, report.FindingLines(verdicts))
	return map[string]*v1.RolloutStack{"typed": &typed, "legacy": {Findings: slices.Clone(typed.Findings)}}
}

func TestMarkOverridden(t *testing.T) {
	findings := []api.Finding{{Rule: "r", Level: api.Deny, Message: "see (a.yaml, " + string(api.SoftMandatory) + ")"}}
	for form, s := range storeBothWays(
		api.Verdict{Path: "./a.yaml", Enforcement: api.SoftMandatory, Findings: findings},
		api.Verdict{Path: "a.yaml", Enforcement: api.HardMandatory, Findings: findings},
		api.Verdict{Path: "b.yaml", Enforcement: api.SoftMandatory, Findings: findings},
	) {
		denied, want := slices.Clone(s.Findings), slices.Clone(s.Findings)
		want[0] = "OVERRIDDEN" + want[0][len("DENY"):]
		report.MarkOverridden(s, []string{"./a.yaml"})
		if !slices.Equal(s.Findings, want) {
			t.Errorf("%s: got %q, want %q", form, s.Findings, want)
		}
		report.MarkOverridden(s, nil)
		if !slices.Equal(s.Findings, denied) {
			t.Errorf("%s, after the expiry: got %q, want %q", form, s.Findings, denied)
		}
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

func TestStoredFindingsHaveTheSamePartsInBothForms(t *testing.T) {
	verdict := api.Verdict{Path: "p.yaml", Enforcement: api.SoftMandatory, Notes: []string{"skipped a rule"}, Findings: []api.Finding{
		{Rule: "tag", Level: api.Deny, Address: "t.a[\"é\u200b\"]", Message: "two\nlines"},
		{Rule: "tag", Level: api.Warn, Message: strings.Repeat("long ", 400)},
	}}
	stacks := storeBothWays(verdict)
	for _, s := range stacks {
		report.MarkOverridden(s, []string{"p.yaml"})
	}
	typed, legacy := report.StoredFindings(stacks["typed"]), report.StoredFindings(stacks["legacy"])
	if !slices.Equal(typed, legacy) {
		t.Errorf("typed %q, legacy %q", typed, legacy)
	}
	if len(typed) != 3 || typed[0].IsNote() || !typed[2].IsNote() {
		t.Errorf("got %q", typed)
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
		record, err := json.Marshal(storeBothWays(verdict)["typed"])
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
