//go:build integration

package plan_test

import (
	"bytes"
	"encoding/json"
	"maps"
	"math/rand"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"

	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/support/problem"
)

// TestErrorsQuoteNoValue corrupts a plan that has a secret everywhere. No error may show the secret.
func TestErrorsQuoteNoValue(t *testing.T) {
	t.Parallel()
	raw := realPlans(t)["tofu1126-replace"]
	for cut := 1; cut < len(raw); cut += 499 {
		for _, text := range [][]byte{
			raw[:cut],
			slices.Concat(raw[:cut], []byte("\xff"), raw[cut:]),
			slices.Concat(raw[:cut], []byte("}"), raw[cut:]),
			slices.Concat(raw[:cut], []byte(`"`), raw[cut:]),
			slices.Concat(raw[:cut], raw[cut+1:]),
		} {
			_, err := plan.Decode(text)
			if err != nil && strings.Contains(err.Error()+problem.Hint(err), "CANARY") {
				t.Fatalf("cut at %d: %v", cut, err)
			}
		}
	}
}

// TestKeyOrder checks that shuffling the keys of real plans does not change the result.
func TestKeyOrder(t *testing.T) {
	t.Parallel()
	plans := realPlans(t)
	maps.DeleteFunc(plans, func(_ string, raw []byte) bool { _, err := plan.Decode(raw); return err != nil })
	names := slices.Sorted(maps.Keys(plans))
	rapid.Check(t, func(rt *rapid.T) {
		name := rapid.SampledFrom(names).Draw(rt, "plan")
		random := rand.New(rand.NewSource(rapid.Int64().Draw(rt, "seed")))
		var tree any
		dec := json.NewDecoder(bytes.NewReader(plans[name]))
		dec.UseNumber()
		if err := dec.Decode(&tree); err != nil {
			rt.Fatal(err)
		}
		want, got := mustDecode(rt, string(plans[name])), mustDecode(rt, string(shuffledJSON(nil, tree, random)))
		if diff := cmp.Diff(want.DocumentJSON(plan.Labels{}), got.DocumentJSON(plan.Labels{})); diff != "" {
			rt.Fatalf("-want +got:\n%s", diff)
		}
		for _, s := range []string{`CANARY-s3cr3t-"quoted"`, "CANARY-whole"} {
			if want.HasSecret(s) != got.HasSecret(s) {
				rt.Fatalf("%q is a secret in one order only", s)
			}
		}
	})
}

// shuffledJSON writes v as JSON with the keys of each object in random order.
func shuffledJSON(b []byte, v any, random *rand.Rand) []byte {
	switch v := v.(type) {
	case map[string]any:
		keys := slices.Sorted(maps.Keys(v))
		random.Shuffle(len(keys), func(i, j int) { keys[i], keys[j] = keys[j], keys[i] })
		b = append(b, '{')
		for i, k := range keys {
			if i > 0 {
				b = append(b, ", "...)
			}
			b = append(append(append(b, plan.Quote(k)...), ": "...), shuffledJSON(nil, v[k], random)...)
		}
		return append(b, '}')
	case []any:
		b = append(b, '[')
		for i, e := range v {
			if i > 0 {
				b = append(b, ',')
			}
			b = append(b, shuffledJSON(nil, e, random)...)
		}
		return append(b, ']')
	default:
		return append(b, plan.Quote(v)...)
	}
}
