package ci

import (
	"slices"
	"testing"

	"github.com/assize-iac/assize/internal/plan/secret"
)

func TestSecretSearch(t *testing.T) {
	stored := []string{`a<b&"quoted"`, "first-line-1\nsecond-line-2", "plain-value"}
	search := NewSecretSearch(secret.Given(stored...).With(secret.Given("ephemeral-value")))

	search.ScanPlan([]byte(`{"a":"db://plain-value@host","b":"a\u003cb\u0026\"quoted\""}`))
	search.ScanPlan([]byte(`{"a":"plain-value","c":"first-line-1\nsecond-line-2"}`))

	if got := search.Found(); !slices.Equal(got, stored) {
		t.Errorf("got %q, want %q", got, stored)
	}
}
