package flow

import (
	"strings"
	"testing"
	"time"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/rollout/remote"
)

func stateWithPlan(read time.Time) *State {
	m := &remote.Member{RolloutStack: v1.RolloutStack{Key: "dns", Status: api.StackPlanned}, PlanRead: read}
	return &State{Rollout: &remote.Rollout{Members: []*remote.Member{m}}}
}

func TestPlannedAfter(t *testing.T) {
	for _, c := range []struct {
		name              string
		written, lastRead int64
		newPlans          []string
		want              bool
	}{
		{"written before the plan", 99, 90, nil, true},
		{"written in the same second", 100, 90, nil, false},
		{"the forge's clock is behind", 50, 101, nil, false},
		{"the forge's clock is ahead", 150, 90, []string{"dns"}, true},
	} {
		st := stateWithPlan(time.UnixMilli(100_500))
		st.newPlans = c.newPlans
		got := st.plannedAfter(remote.CommentTime{Created: time.Unix(c.written, 0), After: time.Unix(c.lastRead, 0)})
		if (len(got) > 0) != c.want {
			t.Errorf("%s: got %q, want dns: %t", c.name, got, c.want)
		}
	}
}

func TestOverrideDoesNotCoverLaterPlans(t *testing.T) {
	st := stateWithPlan(time.Now())
	st.overrideCommand(Command{unseen: []string{"dns"}})
	if got := strings.Join(st.Published.Replies, "\n"); !strings.Contains(got, "before the plans were ready") {
		t.Errorf("got the reply %q, want a refusal", got)
	}
}
