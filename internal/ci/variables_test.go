package ci

import (
	"slices"
	"testing"

	"github.com/assize-iac/assize/internal/plan/secret"
)

func TestFindInPlan(t *testing.T) {
	stored := []string{"plain-value", `a<b&"quoted"`, "first-line-1\nsecond-line-2"}
	possible := secret.Given(stored...).With(secret.Given("ephemeral-value"))
	const planJSON = `{"a":"db://plain-value@host","b":"a\u003cb\u0026\"quoted\"","c":"first-line-1\nsecond-line-2"}`

	if got := FindInPlan(possible, []byte(planJSON)); !slices.Equal(got, stored) {
		t.Errorf("got %q, want %q", got, stored)
	}
}
