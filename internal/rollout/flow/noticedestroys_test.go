package flow

import (
	"testing"
	"time"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/rollout/hosted"
)

func TestMergedPullRequestAppliesOnlyShownDestroys(t *testing.T) {
	destroys := func(count int) func(*State) {
		return func(st *State) { dbOf(st).Summary = &api.Summary{Destroy: count} }
	}
	writtenAfter := func(d time.Duration) func(*State) {
		return func(st *State) {
			st.Push.ObserveNotice(NoticeUpdate{PullRequest: 1, Comment: 5, destroys: digestDestroys(st.Rollout.Members)}, true, st.Now.Add(d))
		}
	}
	before := writtenAfter(-time.Minute)
	after := writtenAfter(time.Second)
	fromOlderRelease := func(st *State) { st.Push.Notices[1].Comment = 5 }

	for _, c := range []struct {
		name          string
		given         setup
		early, urgent bool
	}{
		{name: "no destroy", given: setup{after}},
		{name: "shown before", given: setup{destroys(1), before}},
		{name: "shown before and after", given: setup{destroys(1), before, after}},
		{name: "shown after", given: setup{destroys(1), after}, early: true},
		{name: "not created yet", given: setup{destroys(1)}, early: true, urgent: true},
		{name: "added since", given: setup{before, destroys(1)}, early: true, urgent: true},
		{name: "another since", given: setup{destroys(1), before, destroys(2)}, early: true, urgent: true},
		{name: "stored without its destroys", given: setup{destroys(1), fromOlderRelease}, early: true, urgent: true},
	} {
		st := c.given.build(onBranch, func(st *State) { st.Push.Notices = map[int]*notice{1: {Keys: []string{"db"}}} })
		request := &hosted.PushRequest{PullRequest: 1, Written: hosted.CommentTime{Created: st.Now, After: st.Now.Add(-time.Hour)}}
		expectEqual(t, c.name, st.Push.predatesDestroys(st.Rollout, request, []string{"db"}), c.early)
		expectEqual(t, c.name+": urgent", st.Push.Notices[1].urgent, c.urgent)
	}
}
