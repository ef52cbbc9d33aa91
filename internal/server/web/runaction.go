package web

import (
	"context"
	"time"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/problem"
	"github.com/assize-iac/assize/internal/server/control"
	"github.com/assize-iac/assize/internal/server/postgres"
)

type runAction func(r *request, id string) (*postgres.Run, error)

func (s *server) runActionRoutes() []route {
	action := func(name, notice string, do runAction) route {
		return post(runPattern+"/"+name, s.withRun(func(r *request, x *postgres.Run) error {
			if _, err := do(r, x.ID); err != nil {
				return err
			}
			return r.redirect(runPath(r.org.Name, x.Stack.Name, x.ID), notice)
		}), s.runPage)
	}
	commented := func(do func(context.Context, identity.Principal, string, string) (*postgres.Run, error)) runAction {
		return func(r *request, id string) (*postgres.Run, error) { return do(r.ctx, r.who, id, r.text("comment")) }
	}
	return []route{
		action("approve", "Approval recorded.", s.approveRun),
		action("override", "Override recorded.", s.overrideRun),
		action("recover", "Run recovered and its lock released.", s.recoverRun),
		action("discard", "Run discarded.", commented(s.control.DiscardRun)),
		action("cancel", "Cancellation requested.", commented(s.control.CancelRun)),
		action("force-cancel", "Run killed.", commented(s.control.ForceCancelRun)),
		action("comment", "Comment added.", commented(s.control.CommentOnRun)),
	}
}

func (s *server) approveRun(r *request, id string) (*postgres.Run, error) {
	if r.field("plan") == "" {
		return nil, problem.New(api.Invalid, "invalid approval: the digest of the reviewed plan is missing").WithHint("review the plan and approve again")
	}
	return s.control.ApproveRun(r.ctx, r.who, id, r.field("plan"), r.text("comment"))
}

func (s *server) overrideRun(r *request, id string) (*postgres.Run, error) {
	life, err := time.ParseDuration(r.field("duration"))
	if err != nil {
		return nil, problem.New(api.Invalid, "invalid override duration").WithHint("choose one from the list")
	}
	return s.control.OverrideRun(r.ctx, r.who, id, r.field("result"), r.text("justification"), time.Now().Add(life))
}

func (s *server) recoverRun(r *request, id string) (*postgres.Run, error) {
	return s.control.RecoverRun(r.ctx, r.who, id, control.Recovery{Reason: r.text("reason"), State: r.field("state"), ImportEmergency: r.field("import") != ""})
}

func (s *server) downloadEvidence(r *request, x *postgres.Run) error {
	data, err := s.control.Evidence(r.ctx, r.who, x.ID)
	if err == nil {
		r.attachment(x.ID+"-evidence.json", "application/json")
		_, _ = r.w.Write(data) // fails only if the client is gone
	}
	return err
}
