package flow

import (
	"testing"
	"time"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/report"
)

func TestFindSticky(t *testing.T) {
	const own, other, earlier = ownerPrefix + "a -->", ownerPrefix + "b -->", report.StickyMarker + "\n### Planning"
	for name, c := range map[string]struct {
		bodies      []string
		known, want int64
	}{
		"another server's is newer": {bodies: []string{own, other}, known: 1, want: 1},
		"only another server's":     {bodies: []string{other}, known: 0, want: 0},
		"shared until an upgrade":   {bodies: []string{other}, known: 1, want: 0},
		"its ID was not stored":     {bodies: []string{own, other, "a reply"}, known: 0, want: 1},
		"of earlier releases":       {bodies: []string{earlier, earlier}, known: 1, want: 1},
		"deleted":                   {bodies: nil, known: 1, want: 0},
	} {
		var comments []forge.Comment
		for i, body := range c.bodies {
			comments = append(comments, forge.Comment{ID: int64(i + 1), Own: true, Body: body})
		}
		if got := findSticky(comments, c.known, own); got != c.want {
			t.Errorf("%s: comment %d, want %d", name, got, c.want)
		}
	}
}

func TestCommentWaitsForQuickWork(t *testing.T) {
	replanning := func() *State {
		st := setup{withChanges}.build()
		st.ObserveComment(st.RenderComment())
		st.Rollout.ID, st.Rollout.Head, st.Rollout.Status = "next", "pushed", v1.RolloutPlanning
		st.Rollout.Verdict = "Planning 1 stack"
		return st
	}

	st := replanning()
	expectEqual(t, "the edit at the start", st.RenderComment(), "")
	expectEqual(t, "the next pass", st.Next, startDelay)
	st.Now = st.Now.Add(startDelay - time.Second)
	expectEqual(t, "an edit within the delay", st.RenderComment(), "")
	st.Now = st.Now.Add(time.Second)
	expectText(t, "slow work", []string{st.RenderComment()}, "Planning 1 stack")

	st = replanning()
	st.RenderComment()
	st.Rollout.Status, st.Rollout.Verdict = v1.RolloutPlanned, "Ready to apply"
	expectText(t, "a result", []string{st.RenderComment()}, "Ready to apply")

	st = replanning()
	st.Rollout.Head = "head"
	expectText(t, "new plans of the same commit", []string{st.RenderComment()}, "Planning 1 stack")

	st = replanning()
	st.Published.SetCommentID(0)
	expectEqual(t, "a new comment", st.RenderComment(), "")
}
