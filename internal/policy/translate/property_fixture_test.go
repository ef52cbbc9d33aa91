package translate_test

import (
	"fmt"
	"slices"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/policy"
	"github.com/assize-iac/assize/internal/policy/regoengine"
	"github.com/assize-iac/assize/internal/policy/rules"
	"github.com/assize-iac/assize/internal/policy/translate"
)

var engines = []policy.Engine{rules.Engine{}, regoengine.New()}

// policySource returns a policy as a server has stored it, because such a rule may have any text as its type.
func policySource(lang api.Language, name, text string) policy.Source {
	return policy.Source{Path: name, Language: lang, Stored: true, Files: []policy.File{{Name: name, Data: []byte(text)}}}
}

// asRego compiles rules as the command does.
func asRego(src policy.Source) (policy.Source, error) {
	loaded, err := rules.Load(src)
	if err != nil {
		return policy.Source{}, err
	}
	text, err := translate.Rego(loaded, "main")
	return policySource(api.Rego, "rules.rego", text), err
}

// comparedLines returns a verdict without its messages, for comparison.
func comparedLines(v api.Verdict) []string {
	if v.Outcome == api.Errored {
		return []string{v.Error}
	}
	out := []string{}
	for _, f := range v.Findings {
		path := f.Path
		if p, ok := f.Details["path"].(string); ok {
			path = p
		}
		out = append(out, fmt.Sprintf("%s %s %s [%s] %s %s", f.Level, f.Rule, f.Address, f.Deposed, f.Action, path))
	}
	slices.Sort(out)
	return slices.Compact(out)
}

func decodePlan(t interface {
	Helper()
	Fatalf(string, ...any)
}, text string) *plan.Plan {
	t.Helper()
	p, err := plan.Decode([]byte(text))
	if err != nil {
		t.Fatalf("%v in %s", err, text)
	}
	return p
}
