package comment

import (
	"testing"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
)

func TestStatusOfSkippedStack(t *testing.T) {
	got := statusStyle{counts: true}.describe(v1.RolloutStack{Key: "app", Status: api.StackUnchanged, Summary: &api.Summary{}, SkipReason: "it is excluded"})
	if want := "**`app`** · skipped · it is excluded"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
