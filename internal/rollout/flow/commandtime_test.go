package flow

import (
	"strings"
	"testing"
	"time"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/rollout/hosted"
)

func stateWithPlan(read time.Time) *State {
	m := &hosted.Member{RolloutStack: v1.RolloutStack{Key: "dns", Status: api.StackPlanned}, LastResult: hosted.LastResult{PlanRead: read}}
	return &State{Rollout: &hosted.Rollout{Members: []*hosted.Member{m}}}
}

func TestPlannedAfter(t *testing.T) {
	for _, c := range []struct {
		name              string
		written, lastRead int64
		newPlans          []string
		want              bool
	}{
		{name: "written before the plan", written: 99, lastRead: 90, want: true},
		{name: "written in the same second", written: 100, lastRead: 90, want: false},
		{name: "the forge's clock is behind", written: 50, lastRead: 101, want: false},
		{name: "the forge's clock is ahead", written: 150, lastRead: 90, newPlans: []string{"dns"}, want: true},
	} {
		st := stateWithPlan(time.UnixMilli(100_500))
		st.newPlans = c.newPlans
		got := st.plannedAfter(hosted.CommentTime{Created: time.Unix(c.written, 0), After: time.Unix(c.lastRead, 0)})
		if (len(got) > 0) != c.want {
			t.Errorf("%s: got %q, want dns: %t", c.name, got, c.want)
		}
	}
}

func TestCommandCoversOnlyShownPlans(t *testing.T) {
	for _, c := range []struct {
		name       string
		given      setup
		shownAfter time.Duration // since the command was written
		want       []string
	}{
		{name: "shown before the command", given: setup{shown}, shownAfter: -time.Minute},
		{name: "shown within the grace", given: setup{shown}, shownAfter: showingGrace},
		{name: "a destroy within the grace", given: setup{withDestroy("a.old"), shown}, shownAfter: time.Second, want: []string{"db"}},
		{name: "shown later", given: setup{shown}, shownAfter: 13 * time.Second, want: []string{"db"}},
		{name: "never shown", want: []string{"db"}},
		{name: "a new plan within the shown one", given: setup{shown, plannedWithin}},
		{name: "a new plan beyond the shown one", given: setup{shown, plannedBeyond}, want: []string{"db"}},
	} {
		st := c.given.build()
		written := hosted.CommentTime{Created: st.Now.Add(-c.shownAfter), After: st.Now.Add(-time.Hour)}
		expectEqual(t, c.name, st.listUnseen(written), c.want)
	}
}

func TestOverrideDoesNotCoverLaterPlans(t *testing.T) {
	st := stateWithPlan(time.Now())
	st.overrideCommand(Command{unseen: []string{"dns"}})
	if got := strings.Join(st.Published.Replies, "\n"); !strings.Contains(got, "before the plans were ready") {
		t.Errorf("got the reply %q, want a refusal", got)
	}
}
