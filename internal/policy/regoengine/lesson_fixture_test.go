package regoengine_test

import (
	"os"
	"testing"

	"github.com/assize-iac/assize/internal/plan"
)

func readPlan(t *testing.T, path string) *plan.Plan {
	t.Helper()
	raw, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	p, err := plan.Decode(raw)
	if err != nil {
		t.Fatal(err)
	}
	return p
}
