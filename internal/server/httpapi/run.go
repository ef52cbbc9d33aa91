package httpapi

import (
	"cmp"
	"context"
	"encoding/base64"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/server/control"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/worker/attempt"
)

// longPoll is how long a request waits for a change.
const longPoll = 10 * time.Second

func (s *server) runEndpoints() []endpoint {
	return []endpoint{
		newCreateEndpoint("Upload a configuration archive", identity.ConfigurationWrite, s.uploadConfiguration),
		newCreateEndpoint("Start a run; auto_apply and tracked runs require run:apply", identity.RunPlan, s.createRun),
		newEndpoint("List a stack's runs", identity.RunRead, s.listRuns),
		newEndpoint("List an organisation's runs", identity.RunRead, s.listOrganisationRuns),
		newEndpoint("List waiting, failed and drifted runs and locked stacks", identity.RunRead, s.showOverview),
		newEndpoint("Get a run", identity.RunRead, s.showRun),
		newEndpoint("List the addresses that a run's plan changes", identity.RunRead, s.showRunChanges),
		newEndpoint("List a run's attempts", identity.RunRead, s.listAttempts),
		newEndpoint("Read a run's plan or apply log", identity.RunRead, s.readRunLog),
		newEndpoint("Approve a run", identity.RunApply, s.approveRun),
		newEndpoint("Override a soft-mandatory policy failure", identity.PolicyOverrideSoft, s.overrideRun),
		newEndpoint("Discard a run; your own requires only run:plan", identity.RunApply, s.discardRun),
		newEndpoint("Cancel a run; force requires state:force_unlock", identity.RunApply, s.cancelRun),
		newEndpoint("Comment on a run", identity.RunPlan, s.commentOnRun),
		newEndpoint("Recover an uncertain run", identity.StateRecover, s.recoverRun),
	}
}

func (s *server) runDocument(r *postgres.Run) v1.Run {
	doc := v1.Run{ID: r.ID, URL: s.control.RunURL(r), Stack: r.Stack.ID, StackName: r.Stack.Name, Status: string(r.Stage), Final: r.Stage.Final(),
		Kind: r.Provenance.Kind, Operation: r.Request.Operation(), Source: string(r.Request.Source), Message: r.Request.Message,
		Commit: r.Request.Commit, Targets: r.Request.Targets, Exclude: r.Request.Exclude, Creator: principalDocument(r.Creator), Created: r.Time("created"), Tool: r.Tool, Error: r.QuotedError(),
		PlanDigest: r.Warrant.Binding.Plan, HasChanges: r.HasChanges, Drifted: r.Drifted, Policy: r.Composition, Blockers: problem.Refusals(r.Blockers(r.Now, time.Now())),
		StateBefore: r.Before.ID, StateAfter: r.After.ID, EmergencyState: r.Quarantined, AgentPool: r.AgentPool, Waiting: r.Wait.String(),
		Diagnostics: r.Diagnostics(nil), DiagnosticsOmitted: r.Report.Omitted, Apply: r.Report.Apply, Timings: r.Report.Timings}
	if r.Warrant.Binding.Document != "" {
		doc.Summary = &r.Warrant.Summary
	}
	for _, e := range r.Events {
		doc.Events = append(doc.Events, v1.RunEvent{Action: e.Action, At: e.At, By: principalDocument(e.By), Comment: e.Comment})
	}
	return doc
}

func (s *server) runResponse(r *postgres.Run, err error) (v1.Run, error) {
	if err != nil {
		return v1.Run{}, err
	}
	return s.runDocument(r), nil
}

func (s *server) uploadConfiguration(ctx context.Context, who identity.Principal, in v1.UploadConfiguration) (v1.Configuration, error) {
	id, err := s.control.AddConfiguration(ctx, who, in.Stack, postgres.Configuration{Speculative: in.Speculative, Provisional: in.Provisional}, in.Body)
	return v1.Configuration{ID: id}, err
}

func (s *server) createRun(ctx context.Context, who identity.Principal, in v1.CreateRun) (v1.Run, error) {
	n := control.NewRun{Key: in.IdempotencyKey, Request: run.Request{Configuration: in.Configuration, Source: run.FromAPI, Message: in.Message,
		Commit: in.Commit, Repository: in.Repository, PlanOnly: in.PlanOnly, SavePlan: in.SavePlan, Destroy: in.Destroy,
		RefreshOnly: in.RefreshOnly, AutoApply: in.AutoApply, Targets: in.Targets, Replace: in.Replace}}
	for key, value := range in.Variables {
		n.Variables = append(n.Variables, attempt.Variable{Key: key, Value: value, HCL: true})
	}
	return s.runResponse(s.control.CreateRun(ctx, who, in.Stack, n))
}

func (s *server) listRuns(ctx context.Context, who identity.Principal, in v1.ListRuns) (v1.Page[v1.Run], error) {
	return s.runPage(ctx, who, postgres.RunQuery{Stack: in.Stack}, in.Status, in.Paging)
}

func (s *server) listOrganisationRuns(ctx context.Context, who identity.Principal, in v1.ListOrganisationRuns) (v1.Page[v1.Run], error) {
	id, err := s.homeID(ctx, who, in.Organisation)
	if err != nil {
		return v1.Page[v1.Run]{}, err
	}
	selection, err := parseSelection(in.StackFilter)
	if err != nil {
		return v1.Page[v1.Run]{}, err
	}
	return s.runPage(ctx, who, postgres.RunQuery{Organisation: id, Selection: selection}, in.Status, in.Paging)
}

func (s *server) runPage(ctx context.Context, who identity.Principal, q postgres.RunQuery, statuses string, p v1.Paging) (none v1.Page[v1.Run], err error) {
	c, err := parsePaging(p)
	if err != nil {
		return none, err
	}
	if q.Before, err = strconv.ParseInt(cmp.Or(c.after, "0"), 10, 64); err != nil {
		return none, problem.New(api.Invalid, "invalid cursor")
	}
	for _, status := range strings.FieldsFunc(statuses, func(r rune) bool { return r == ',' }) {
		if !run.Stage(status).In(run.Stages()...) {
			return none, problem.New(api.Invalid, "invalid status %q", status).WithHint("use any of %v", run.Stages())
		}
		q.Stages = append(q.Stages, run.Stage(status))
	}
	q.Limit = c.fetchLimit()
	var found []*postgres.Run
	err = s.control.View(ctx, func(v *postgres.View) (err error) {
		found, _, err = v.Runs(ctx, who, q)
		return err
	})
	if err == nil {
		err = s.control.MaskReports(ctx, found...)
	}
	return buildPage(c, found, func(r *postgres.Run) string { return strconv.FormatInt(r.Position, 10) }, s.runDocument), err
}

func (s *server) showOverview(ctx context.Context, who identity.Principal, in v1.ShowOverview) (doc v1.Overview, err error) {
	id, err := s.homeID(ctx, who, in.Organisation)
	if err != nil {
		return doc, err
	}
	o, err := s.control.Overview(ctx, who, id, 200)
	if err == nil {
		err = s.control.MaskReports(ctx, slices.Concat(o.Waiting, o.Failed, o.Drifted)...)
	}
	for to, runs := range map[*[]v1.Run][]*postgres.Run{&doc.Waiting: o.Waiting, &doc.Failed: o.Failed, &doc.Drifted: o.Drifted} {
		for _, r := range runs {
			*to = append(*to, s.runDocument(r))
		}
	}
	for _, locked := range o.Locked {
		doc.Locked = append(doc.Locked, stackDocument(locked))
	}
	return doc, err
}

func (s *server) showRun(ctx context.Context, who identity.Principal, in v1.ShowRun) (v1.Run, error) {
	r, err := s.control.AwaitRun(ctx, who, in.Run, longPoll, func(r *postgres.Run) bool { return string(r.Stage) != in.While })
	if err != nil {
		return v1.Run{}, err
	}
	return s.runDocumentFor(ctx, who, r)
}

func (s *server) readRunLog(ctx context.Context, who identity.Principal, in v1.ReadRunLog) (v1.RunLog, error) {
	q := control.LogQuery{Phase: run.Phase(in.Phase), Offset: in.Offset}
	if in.Wait {
		q.Wait = longPoll
	}
	log, err := s.control.ReadLog(ctx, who, in.Run, q)
	next := in.Offset + int64(len(log.Text))
	return v1.RunLog{Base64: base64.StdEncoding.EncodeToString(log.Text), Next: next, Done: log.Complete && next >= log.Size}, err
}

func (s *server) approveRun(ctx context.Context, who identity.Principal, in v1.ApproveRun) (v1.Run, error) {
	return s.runResponse(s.control.ApproveRun(ctx, who, in.Run, in.PlanDigest, in.Comment))
}

func (s *server) overrideRun(ctx context.Context, who identity.Principal, in v1.OverrideRun) (v1.Run, error) {
	return s.runResponse(s.control.OverrideRun(ctx, who, in.Run, in.Result, in.Justification, in.Expires))
}

func (s *server) discardRun(ctx context.Context, who identity.Principal, in v1.DiscardRun) (v1.Run, error) {
	return s.runResponse(s.control.DiscardRun(ctx, who, in.Run, in.Comment))
}

func (s *server) cancelRun(ctx context.Context, who identity.Principal, in v1.CancelRun) (v1.Run, error) {
	if in.Force {
		return s.runResponse(s.control.ForceCancelRun(ctx, who, in.Run, in.Comment))
	}
	return s.runResponse(s.control.CancelRun(ctx, who, in.Run, in.Comment))
}

func (s *server) commentOnRun(ctx context.Context, who identity.Principal, in v1.CommentOnRun) (v1.Run, error) {
	return s.runResponse(s.control.CommentOnRun(ctx, who, in.Run, in.Comment))
}

func (s *server) recoverRun(ctx context.Context, who identity.Principal, in v1.RecoverRun) (v1.Run, error) {
	return s.runResponse(s.control.RecoverRun(ctx, who, in.Run, control.Recovery{Reason: in.Reason, State: in.StateVersion, ImportEmergency: in.ImportEmergencyState}))
}

func (s *server) showRunChanges(ctx context.Context, who identity.Principal, in v1.ShowRunChanges) (v1.RunChanges, error) {
	return s.control.RunChanges(ctx, who, in.Run)
}
