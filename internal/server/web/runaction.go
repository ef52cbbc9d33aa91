package web

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/server/control"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/support/problem"
)

type runAction func(r *request, x *postgres.Run) (*postgres.Run, error)

func (s *server) runActionRoutes() []route {
	action := func(name, event, notice string, do runAction) route {
		return postRoute(runPattern+"/"+name, s.withRun(func(r *request, x *postgres.Run) error {
			if _, err := do(r, x); err != nil && !s.isRepeat(r, x.ID, event, err) {
				return err
			}
			return r.redirectTo(runPath(r.org.Name, x.Stack.Name, x.ID), notice)
		}), s.runPage)
	}
	commented := func(do func(context.Context, identity.Principal, string, string) (*postgres.Run, error)) runAction {
		return func(r *request, x *postgres.Run) (*postgres.Run, error) {
			return do(r.ctx, r.who, x.ID, r.formText("comment"))
		}
	}
	return []route{
		action("approve", "approved", "Approval recorded.", s.approveRun),
		action("override", "overridden", "Override recorded.", s.overrideRun),
		action("recover", "recovered", "Run recovered and its lock released.", s.recoverRun),
		action("discard", "discarded", "Run discarded.", commented(s.control.DiscardRun)),
		action("cancel", "cancel_requested", "Cancellation requested.", commented(s.control.CancelRun)),
		action("force-cancel", "force_canceled", "Run killed.", commented(s.control.ForceCancelRun)),
		action("comment", "", "Comment added.", commented(s.control.CommentOnRun)),
	}
}

// isRepeat reports whether an action was refused because the same person has already
// taken it, as after a double click.
func (s *server) isRepeat(r *request, id, event string, refusal error) bool {
	if problem.Code(refusal) != api.Conflict {
		return false
	}
	x, err := s.control.Run(r.ctx, r.who, id)
	if err != nil || x.Stage == run.StageDiscarded && event != "discarded" {
		return false
	}
	return slices.ContainsFunc(x.Events, func(e run.Event) bool { return e.Action == event && e.By.ID == r.who.ID })
}

// confirmDestroy requires the stack's name to let a destroy run proceed.
func confirmDestroy(r *request, x *postgres.Run) error {
	if x.Request.Destroy && strings.TrimSpace(r.formField("stack_name")) != x.Stack.Name {
		return problem.New(api.Invalid, "this run destroys the resources of %s", x.Stack.Name).WithHint("type the stack's name to confirm")
	}
	return nil
}

func (s *server) approveRun(r *request, x *postgres.Run) (*postgres.Run, error) {
	if r.formField("plan") == "" {
		return nil, problem.New(api.Invalid, "invalid approval: the digest of the reviewed plan is missing").WithHint("review the plan and approve again")
	}
	if err := confirmDestroy(r, x); err != nil {
		return nil, err
	}
	return s.control.ApproveRun(r.ctx, r.who, x.ID, r.formField("plan"), r.formText("comment"))
}

func (s *server) overrideRun(r *request, x *postgres.Run) (*postgres.Run, error) {
	life, err := time.ParseDuration(r.formField("duration"))
	if err != nil {
		return nil, problem.New(api.Invalid, "invalid override duration").WithHint("choose one from the list")
	}
	if err := confirmDestroy(r, x); err != nil {
		return nil, err
	}
	return s.control.OverrideRun(r.ctx, r.who, x.ID, r.formField("result"), r.formText("justification"), time.Now().Add(life))
}

func (s *server) recoverRun(r *request, x *postgres.Run) (*postgres.Run, error) {
	return s.control.RecoverRun(r.ctx, r.who, x.ID, control.Recovery{Reason: r.formText("reason"), State: r.formField("state"), ImportEmergency: r.formField("import") != ""})
}

func (s *server) downloadEvidence(r *request, x *postgres.Run) error {
	data, err := s.control.Evidence(r.ctx, r.who, x.ID)
	if err == nil {
		r.setAttachment(x.ID+"-evidence.json", "application/json")
		_, _ = r.w.Write(data) // fails only if the client is gone
	}
	return err
}
