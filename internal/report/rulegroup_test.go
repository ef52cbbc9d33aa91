package report_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/report"
)

// findingsOf returns a warning of one rule for each message, at the addresses t.a, t.b and so on.
func findingsOf(rule string, messages ...string) (findings []api.Finding) {
	for i, message := range messages {
		findings = append(findings, api.Finding{Policy: "p.yaml", Rule: rule, Level: api.Warn, Address: fmt.Sprintf("t.%c", 'a'+i), Action: "create", Message: message})
	}
	return findings
}

func TestGroupLines(t *testing.T) {
	t.Parallel()
	keyed := findingsOf("tag", "add it", "add it", "add it")
	keyed[0].Address, keyed[1].Address = `t.a["x: (y) \" z"]`, ""
	mixed := findingsOf("tag", "add it", "add it", "add it")
	mixed[2].Level = api.Deny
	for name, tt := range map[string]struct {
		findings []api.Finding
		want     []string
	}{
		"two stay apart":    {findingsOf("tag", "add it", "add it"), []string{"WARN tag (p.yaml) t.a: add it", "WARN tag (p.yaml) t.b: add it"}},
		"levels stay apart": {mixed, []string{"DENY tag (p.yaml) t.c: add it", "WARN tag (p.yaml) t.a: add it", "WARN tag (p.yaml) t.b: add it"}},
		"one message":       {findingsOf("tag", "add it", "add it", "add it"), []string{"WARN tag (p.yaml) 3 findings: add it|t.a|t.b|t.c"}},
		"odd addresses":     {keyed, []string{`WARN tag (p.yaml) 3 findings: add it|t.a["x: (y) \" z"]|the plan|t.c`}},
		"shared advice": {findingsOf("size", "shrink it: size is 10", "shrink it: size is 11", "shrink it"),
			[]string{"WARN size (p.yaml) 3 findings: shrink it|t.a: size is 10|t.b: size is 11|t.c"}},
		"positions": {findingsOf("CKV_1", "encrypt it (a.tf:1)", "encrypt it (a.tf:2)", "encrypt it (b.tf:1)"),
			[]string{"WARN CKV_1 (p.yaml) 3 findings: encrypt it|t.a: (a.tf:1)|t.b: (a.tf:2)|t.c: (b.tf:1)"}},
		"nothing shared": {findingsOf("lint", "one", "two", "three"), []string{"WARN lint (p.yaml) 3 findings|t.a: one|t.b: two|t.c: three"}},
		"unnamed Rego rules": {findingsOf("warn", "t.a has no owner", "t.b is public", "t.c has no owner", "t.d has no owner"),
			[]string{"WARN (p.yaml) 3 findings: … has no owner|t.a|t.c|t.d", "WARN warn (p.yaml) t.b: t.b is public"}},
	} {
		s := storeFindings(api.Verdict{Path: "p.yaml", Enforcement: api.HardMandatory, Findings: tt.findings})
		var got []string
		for _, g := range report.GroupLines(report.StoredFindings(s)) {
			got = append(got, strings.Join(g.Rows, "|"))
		}
		if diff := cmp.Diff(tt.want, got); diff != "" {
			t.Errorf("%s (-want +got):\n%s", name, diff)
		}
	}
}

func TestGroupLinesKeepsOtherText(t *testing.T) {
	t.Parallel()
	lines := []string{"ERROR p (x): a", "ERROR p (x): b", "ERROR p (x): c", "any", "any", "any"}
	groups := report.GroupLines(report.StoredFindings(&v1.RolloutStack{Findings: lines}))
	if len(groups) != len(lines) {
		t.Fatalf("got %v", groups)
	}
	for i, g := range groups {
		if len(g.Rows) != 1 || g.Rows[0] != lines[i] {
			t.Errorf("%q became %q", lines[i], g.Rows)
		}
	}
}

func TestRuleIsWrittenOnce(t *testing.T) {
	t.Parallel()
	v := newVerdict(api.Failed, "size")
	v.Findings = findingsOf("size", "shrink it: size is 10", "shrink it: size is 11", "shrink it: size is 12")
	for i := range v.Findings {
		v.Findings[i].Level, v.Findings[i].Positions = api.Deny, []string{"p.yaml:1:3"}
	}
	v.Findings[1].Positions = []string{"p.yaml:1:3", "declared at main.tf:7"}
	check := collectVerdicts("plan.json", v)
	var violation strings.Builder
	if err := report.Violation(&violation, v, v.Findings); err != nil {
		t.Fatal(err)
	}

	for got, want := range map[string]string{
		renderFormat(t, "text", check, report.Options{}): `DENY  size                          3 findings
      shrink it
          p.yaml:1:3
      +   t.a (create)
            size is 10
      +   t.b (create)
            size is 11
              declared at main.tf:7
      +   t.c (create)
            size is 12
`,
		violation.String(): `size: 3 findings: shrink it:
    p.yaml:1:3
  t.a (create): size is 10
  t.b (create): size is 11:
      declared at main.tf:7
  t.c (create): size is 12
`,
		renderFormat(t, "markdown", check, report.Options{}): "- **DENY** `size`, 3 findings: `shrink it` at `p.yaml:1:3`\n" +
			"  - `t.a` `create`: `size is 10`\n  - `t.b` `create`: `size is 11` at `declared at main.tf:7`\n  - `t.c` `create`: `size is 12`\n",
	} {
		if !strings.Contains(got, want) {
			t.Errorf("got:\n%s\nwant in it:\n%s", got, want)
		}
	}
	for _, format := range []string{"json", "sarif", "junit", "github"} {
		if got := renderFormat(t, format, check, report.Options{}); strings.Count(got, "shrink it: size is 1") < 3 {
			t.Errorf("%s lacks a whole finding:\n%s", format, got)
		}
	}
}
