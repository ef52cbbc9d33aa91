package flow

import (
	"strings"
	"testing"
	"time"

	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/rollout/approval"
)

type allWriters struct{ People }

func (allWriters) CanPush(string) bool { return true }

func TestMistypedCommandIsAnsweredOnce(t *testing.T) {
	st := stateWithPlan(time.Now())
	st.Now = time.Now()
	st.Ledger = &approval.Ledger{}
	comments := []forge.Comment{
		{ID: 1, Body: "asize plan"}, // this comment is too old to get a reply
		{ID: 2, Body: "assise plan", Created: st.Now, Own: true},
		{ID: 3, Body: "LGTM\nassize apply", Created: st.Now},
	}
	for _, c := range st.ReadCommands(comments, allWriters{}, st.Now) {
		if st.RunCommand(c).Apply != nil {
			t.Error("the comment applies")
		}
	}
	comments[2].Edited = true
	again := st.ReadCommands(comments, allWriters{}, st.Now)
	if got := st.Published.Replies; len(again) > 0 || len(got) != 1 || !strings.Contains(got[0], "must be the first line") {
		t.Errorf("got the replies %q, and then %d commands", got, len(again))
	}
}
