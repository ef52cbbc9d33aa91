package comment

import (
	"slices"
	"testing"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
)

func TestRiskOfRemovedStack(t *testing.T) {
	const risk = "- `old` is removed from the repository. **Its resources are not destroyed.**"
	for _, c := range []struct {
		removed api.RemovedStack
		merged  bool
		advice  string
	}{
		{api.RemovedStack{Key: "old"}, false, " To destroy them, comment `assize destroy old`."},
		{api.RemovedStack{Key: "old"}, true, ""},
		{api.RemovedStack{Key: "old", RenamedTo: "new"}, false, ""},
		{api.RemovedStack{Key: "old", StateUsedBy: "new"}, false, " `new` uses its state."},
	} {
		r := v1.Rollout{PullRequest: &v1.PullRequest{Merged: c.merged}, Removed: []api.RemovedStack{c.removed}}
		if got := rolloutRisks(r); !slices.Equal(got, []string{risk + c.advice}) {
			t.Errorf("%+v: got %q", c, got)
		}
	}
}
