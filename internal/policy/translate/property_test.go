//go:build integration

package translate_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/policy"
)

// A round is a batch of rules and plans, which spreads the cost of compiling the rules.
type round struct{ Rules, Plans []string }

func randomRound(t *rapid.T) (r round) {
	shape := decodeJSON(drawObject([]string{"a", "b"}, func(string) string { return drawValue(t, 3) }))
	for range 3 {
		r.Plans = append(r.Plans, randomPlan(t, 8, shape))
	}
	for i := range 40 {
		r.Rules = append(r.Rules, randomRule(t, i, shape))
	}
	return r
}

// TestSameFindings compares random rules with their Rego translation on random plans, 12,000 pairs in
// all.
func TestSameFindings(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		r := rapid.Custom(randomRound).Draw(t, "round")
		if diff := findDisagreement(r); diff != "" {
			t.Fatal(diff)
		}
	})
}

func findDisagreement(r round) string {
	src := policySource(api.Rules, "rules.json", "["+strings.Join(r.Rules, ",\n")+"]")
	rego, err := asRego(src)
	if err != nil {
		return err.Error()
	}
	for _, text := range r.Plans {
		p, err := plan.Decode([]byte(text))
		if err != nil {
			return err.Error()
		}
		want, got := comparedLines(maskedVerdict(src, p)), comparedLines(maskedVerdict(rego, p))
		if diff := cmp.Diff(want, got); diff != "" {
			return fmt.Sprintf("-rules +rego:\n%s\nrules:\n%s\nplan: %s", diff, src.Files[0].Data, text)
		}
	}
	return ""
}

// maskedVerdict masks secrets in paths even where they come from the policy's text,
// which differs between the two languages.
func maskedVerdict(src policy.Source, p *plan.Plan) api.Verdict {
	v := policy.Evaluate(engines, src, p)
	for i, f := range v.Findings {
		v.Findings[i].Path = p.Redact(f.Path)
		if path, ok := f.Details["path"].(string); ok {
			f.Details["path"] = p.Redact(path)
		}
	}
	return v
}
