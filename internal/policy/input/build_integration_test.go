//go:build integration

package input_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	"github.com/gowebpki/jcs"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/plan/planjson"
	"github.com/assize-iac/assize/internal/policy/input"
)

// TestRealPlans builds the input of every real plan under both contracts. It must hold no secret,
// round-trip, and match a second implementation of RFC 8785.
func TestRealPlans(t *testing.T) {
	t.Parallel()
	canonical, redacted := 0, 0
	for name, p := range realPlans(t) {
		for _, c := range input.Contracts() {
			from := manualProvenance()
			from.Secrets = input.Canaries{{Name: "canary", Value: "CANARY"}}
			in, err := input.Build(c, p, from, input.Bounds{})
			if err != nil {
				if c.Name == "stackship" && slices.ContainsFunc(p.Changes, func(c plan.Change) bool { return c.Deposed != "" }) {
					wantProblem(t, err, api.Invalid, "cannot tell a deposed object")
				} else {
					t.Errorf("%s, %s: %v", name, c.Name, err)
				}
				continue
			}
			if strings.Contains(string(in.Text), "CANARY") || strings.Contains(string(in.Text), "\n") || len(in.Document.ResourceChanges) != len(p.Changes) {
				t.Errorf("%s, %s: the input has a secret, a newline or the wrong number of changes", name, c.Name)
			}
			back, err := input.Read(in.Text, input.Bounds{})
			if err != nil {
				t.Fatalf("%s, %s: %v", name, c.Name, err)
			}
			if diff := cmp.Diff(in, back, cmp.AllowUnexported(input.Contract{}), cmpopts.IgnoreFields(input.Input{}, "Notes")); diff != "" {
				t.Errorf("%s, %s: -written +read:\n%s", name, c.Name, diff)
			}
			redacted += strings.Count(string(in.Text), "true")
			if text, err := jcs.Transform(in.Text); err != nil {
				t.Error(err)
			} else if same, _ := planjson.Parse(string(text)); cmp.Equal(same, mustParse(t, in.Text)) {
				canonical++
				if diff := cmp.Diff(string(text), string(in.Text)); diff != "" {
					t.Errorf("%s: -RFC 8785 +got:\n%s", name, diff)
				}
			}
		}
	}
	if canonical < 5 || redacted < 100 {
		t.Errorf("compared %d documents and saw %d marks: too few for this test", canonical, redacted)
	}
}
