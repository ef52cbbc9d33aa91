package web

import (
	"slices"

	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/server/control"
	"github.com/assize-iac/assize/internal/server/postgres"
)

// A checklist leads from an empty organisation to its first applied run.
type checklist struct {
	Stack string // the path of a stack to plan; "" until there is one
	Local bool   // the server does not execute the runs of the stack in the field Stack
	Run   string // the path at which the latest plan is applied; "" until there is one
}

// openChecklist returns nil once a run is applied or a stack has state, and for users who cannot take the steps.
func (s *server) openChecklist(r *request) (*checklist, error) {
	if !r.can(identity.StackAdmin, r.orgScope()) {
		return nil, nil
	}
	var stacks []postgres.Stack
	err := s.control.View(r.ctx, func(v *postgres.View) (err error) {
		stacks, _, err = v.Stacks(r.ctx, r.who, postgres.StackQuery{Organisation: r.org.ID, Limit: 20})
		return err
	})
	if err != nil || slices.ContainsFunc(stacks, func(k postgres.Stack) bool { return k.State != nil }) {
		return nil, err
	}
	if len(stacks) == 0 {
		return &checklist{}, nil
	}
	applied, err := s.control.ListRuns(r.ctx, r.who, postgres.RunQuery{Organisation: r.org.ID, Stages: []run.Stage{run.StageApplied}, Limit: 1})
	if err != nil || len(applied) > 0 {
		return nil, err
	}
	mode, err := control.Read(r.ctx, s.control, r.who, (*postgres.View).ExecutionMode, stacks[0].ID)
	if err != nil {
		return nil, err
	}
	c := &checklist{Stack: stackPath(r.org.Name, stacks[0].Name), Local: mode == run.ModeLocal}
	planned, err := s.control.ListRuns(r.ctx, r.who, postgres.RunQuery{Organisation: r.org.ID, Stages: []run.Stage{run.StageNeedsApproval, run.StageNeedsOverride}, Limit: 1})
	for _, x := range planned {
		c.Run = runPath(r.org.Name, x.Stack.Name, x.ID)
		if x.Rollout != nil {
			c.Run = orgPath(r.org.Name) + "/rollouts/" + x.Rollout.ID
		}
	}
	return c, err
}
