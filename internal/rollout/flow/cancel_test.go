package flow

import (
	"testing"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/rollout/hosted"
	"github.com/assize-iac/assize/internal/run"
)

func cancelBy(login string) Command {
	return Command{Command: hosted.Command{Verb: hosted.VerbCancel}, login: login}
}

func TestCancel(t *testing.T) {
	runsApply := setup{applying, withStatus(api.StackApplying)}
	waits := func(st *State) { st.Waiting = &waitingApply{Login: "bob"} }
	needsTeam := func(st *State) { dbOf(st).Requires.Teams = []string{"platform"} }
	for name, tt := range map[string]struct {
		setup   setup
		login   string
		applies int
		reply   string

		marked, holdsPlans, keepsApply bool
	}{
		"nothing":                         {login: "ann", reply: "nothing to cancel"},
		"a running plan":                  {setup: setup{planning, running, needsTeam}, login: "ann", reply: "stopped for `db`, unless a plan finishes", marked: true, holdsPlans: true},
		"a held plan":                     {setup: setup{held}, login: "ann", reply: "comment `assize plan`", marked: true, holdsPlans: true},
		"the plans of a push":             {setup: setup{pushedTo}, login: "ann", reply: "Planning is stopped.", holdsPlans: true},
		"the first plans":                 {setup: setup{noRollout}, login: "ann", reply: "Planning is stopped.", holdsPlans: true},
		"an apply":                        {setup: append(runsApply, needsTeam), login: "bob", reply: "`db` is interrupted", marked: true},
		"an apply of another team":        {setup: append(runsApply, needsTeam), login: "ann", reply: "not in", keepsApply: true},
		"an apply under four eyes":        {setup: append(runsApply, needsFourEyes), login: "ann", reply: "your own pull request", keepsApply: true},
		"an apply after closing":          {setup: append(runsApply, closed, stale), login: "bob", reply: "`db` is interrupted", marked: true},
		"a waiting apply":                 {setup: setup{waits}, login: "ann", reply: "comment `assize apply`"},
		"another team's waiting apply":    {setup: setup{waits, needsTeam}, login: "ann", reply: "nothing is cancelled", keepsApply: true},
		"an apply in the same pass":       {applies: 1, login: "ann", reply: "No further stack"},
		"another team's in the same pass": {setup: setup{needsTeam}, applies: 1, login: "ann", reply: "nothing is cancelled", keepsApply: true},
		"the apply of a merge":            {setup: setup{merged, mergeWaits}, login: "bob", reply: "No further stack"},
	} {
		t.Run(name, func(t *testing.T) {
			st := tt.setup.build()
			c := cancelBy(tt.login)
			left, err := st.DecideCancel(c, make([]Command, tt.applies), platform{})
			left = st.ResumeWaitingApply([]Command{c}, left)
			st.Gate.dropCancelledMergeApply()

			expectEqual(t, "error", err, nil)
			expectText(t, "replies", st.Published.Replies, tt.reply)
			expectEqual(t, "marked", st.Rollout != nil && dbOf(st).CancelledBy == tt.login, tt.marked)
			expectEqual(t, "holds plans", st.Cancelled != nil, tt.holdsPlans)
			selected := st.Rollout != nil && st.Rollout.Selected != nil
			expectEqual(t, "keeps the apply", selected || len(left) > 0 || st.MergeApply, tt.keepsApply)
		})
	}
}

func TestCancelledPlansWaitForAUser(t *testing.T) {
	for name, tt := range map[string]struct {
		step func(*State)
		want api.StackStatus
	}{
		"an automatic replan":  {func(*State) {}, api.StackFailed},
		"a push":               {pushedTo, v1.StackPending},
		"assize plan":          {(*State).requestReplan, v1.StackPending},
		"a merge that applies": {func(st *State) { merged(st); st.ObserveMerge() }, v1.StackPending},
	} {
		st := setup{planning, running}.build()
		_, _ = st.DecideCancel(cancelBy("ann"), nil, staff{})
		tt.step(st)
		next := &hosted.Rollout{Members: hosted.Members{{RolloutStack: v1.RolloutStack{Key: "db", Status: v1.StackPending}}}}
		st.AdoptRollout(next, "next", "")
		expectEqual(t, name, dbOf(st).Status, tt.want)
	}
}

func TestCancelledRunEnds(t *testing.T) {
	for stage, want := range map[run.Stage]struct {
		verdict string
		stops   int
	}{
		run.StageApplying:      {"Stopping after the running applies", 1},
		run.StageCanceled:      {"Cancelled in 1 stack", 0},
		run.StageApplied:       {"Applied 1 stack", 0},
		run.StageNeedsApproval: {"Ready to apply 1 stack", 0}, // a later apply must not be interrupted
	} {
		st := setup{applying, withStatus(api.StackApplying)}.build()
		_, _ = st.DecideCancel(cancelBy("bob"), nil, staff{})
		st.Rollout.Observe(dbOf(st), &run.Remote{Stage: stage, HasChanges: true, Rollout: &run.Membership{}})
		st.Rollout.Settle()
		expectText(t, string(stage), []string{st.Rollout.Verdict}, want.verdict)
		expectEqual(t, string(stage)+" stops", len(st.SelectStops([]hosted.RunProgress{{ID: "run-db", Stage: stage}})), want.stops)
	}
}

func TestCancelledPlanIsNotShownAsFailed(t *testing.T) {
	st := setup{held}.build()
	_, _ = st.DecideCancel(cancelBy("ann"), nil, staff{})
	expectText(t, "a plan that has not started", st.Published.Replies, "stopped for `db`.")
	expectEqual(t, "the stack's check", st.ListChecks()[2].Title, "Cancelled")
	expectText(t, "the status line", []string{st.RenderComment()}, "· cancelled")
	expectText(t, "the error", []string{st.RenderComment()}, "cancelled by ann")
}
