//go:build integration

package regoengine_test

import (
	"flag"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"golang.org/x/tools/txtar"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/policy"
	"github.com/assize-iac/assize/internal/policy/regoengine"
	"github.com/assize-iac/assize/internal/policy/rules"
	"github.com/assize-iac/assize/internal/policy/translate"
)

var allPlans = flag.Bool("all-plans", false, "make TestPruningKeepsResults pair every policy with every plan (two CPU minutes)")

// TestPruningKeepsResults checks that removing the parts of a plan that a policy cannot read changes
// no result, for every known policy. Without -all-plans, each policy gets an eighth of the plans, in
// rotation.
func TestPruningKeepsResults(t *testing.T) {
	t.Parallel()
	corpus, policies := realPlans(t), knownPolicies(t)
	for i, name := range slices.Sorted(maps.Keys(policies)) {
		src := policies[name]
		var plans []*plan.Plan
		for j, path := range slices.Sorted(maps.Keys(corpus)) {
			if *allPlans || (i+j)%8 == 0 {
				plans = append(plans, corpus[path])
			}
		}
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			if regoengine.New().Check(src) == nil { // the corpus has some that must not compile
				sameOutcomes(t, src, plans...)
			}
		})
	}
}

// knownPolicies returns the policies of the test data and the corpus, and their rules translated to
// Rego.
func knownPolicies(t *testing.T) map[string]policy.Source {
	t.Helper()
	out := map[string]policy.Source{}
	dirs, err := filepath.Glob(filepath.Join(root, "rego", "*"))
	if err != nil {
		t.Fatal(err)
	}
	for _, dir := range append(dirs, filepath.Join(root, "lesson", "policy")) {
		out[filepath.Base(dir)], _ = readPolicy(t, dir)
	}
	addTranslated(t, out, "lesson rules", readText(t, root, "lesson", "rules.json"))
	corpus := filepath.Join("..", "testdata", "conformance")
	lib := readText(t, corpus, "lib.rego")
	cases, err := filepath.Glob(filepath.Join(corpus, "*.txtar"))
	if err != nil || len(cases) < 100 {
		t.Fatalf("%d cases: %v", len(cases), err)
	}
	for _, path := range cases {
		archive, err := txtar.ParseFile(path)
		if err != nil {
			t.Fatal(err)
		}
		name := filepath.Base(path)
		for _, f := range archive.Files {
			switch f.Name {
			case "policy.rego":
				out[name] = regoSource(string(f.Data), lib)
			case "rules.json":
				addTranslated(t, out, name+" rules", string(f.Data))
			}
		}
	}
	return out
}

// addTranslated adds the Rego translation of rules, if there is one.
func addTranslated(t *testing.T, out map[string]policy.Source, name, text string) {
	t.Helper()
	loaded, err := rules.Load(policy.Source{Path: name, Language: api.Rules, Files: []policy.File{{Name: "rules.json", Data: []byte(text)}}})
	if err != nil {
		return
	}
	if rego, err := translate.Rego(loaded, "main"); err == nil {
		out[name] = regoSource(rego)
	}
}

func readText(t *testing.T, path ...string) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(path...))
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}
