package comment

import (
	"testing"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
)

func TestRowOfSkippedStack(t *testing.T) {
	rows := stackRows([]v1.RolloutStack{{Key: "app", Status: api.StackUnchanged, Summary: &api.Summary{}, SkipReason: "it is excluded"}})
	if want := "| 1 | `app` | skipped | it is excluded |"; rows[0] != want {
		t.Errorf("got %q, want %q", rows[0], want)
	}
}
