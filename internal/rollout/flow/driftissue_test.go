package flow

import (
	"slices"
	"testing"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/rollout/hosted"
)

func TestIssueOfAnAbsentStack(t *testing.T) {
	for name, c := range map[string]struct {
		check  hosted.Rollout
		closed bool
	}{
		"deleted":               {closed: true},
		"held during the check": {check: hosted.Rollout{Skipped: []string{"old"}}},
		"the check failed":      {check: hosted.Rollout{Rollout: v1.Rollout{Error: "no settings"}}},
	} {
		st := State{Rollout: &c.check}
		st.Published.Issues = map[string]issue{"old": {Number: 7, Changes: "digest"}}
		closed := slices.ContainsFunc(st.SelectIssueUpdates(nil), func(u IssueUpdate) bool { return u.Number == 7 && u.Closed })
		if closed != c.closed {
			t.Errorf("%s: closed is %t, want %t", name, closed, c.closed)
		}
	}
}
