package web

import (
	"slices"
	"strconv"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/server/control"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/support/problem"
)

// driftKind returns the kind of drift that the URL names.
func (r *request) driftKind() run.DriftKind {
	query := r.URL.Query()
	return run.DriftKind{Cause: api.DriftCause(query.Get("cause")), Type: query.Get("type"), Attribute: query.Get("attribute"), Action: query.Get("action")}
}

// A driftCauseView is the data of the page about one kind of drift.
type driftCauseView struct {
	driftGroup
	Open, Ignored excerpt[postgres.StackDrift]
	r             *request
}

// ReasonMax and DaysMax are the limits of the form.
func (driftCauseView) ReasonMax() int { return postgres.IgnoreReasonMax }
func (driftCauseView) DaysMax() int   { return postgres.IgnoreDaysMax }

// MayApply reports whether the user can ignore and revert drift in a stack.
func (v driftCauseView) MayApply(d postgres.StackDrift) bool {
	return v.r.can(identity.RunApply, identity.Scope{Organisation: v.r.org.ID, Project: d.Project, Stack: d.Stack})
}

// MayIgnore reports whether the user can ignore this drift in at least one listed stack.
func (v driftCauseView) MayIgnore() bool {
	return v.Type != "" && slices.ContainsFunc(v.Open.Shown, v.MayApply)
}

// Addresses returns the first few resources of a stack.
func (driftCauseView) Addresses(d postgres.StackDrift) excerpt[string] {
	return excerptOf(d.Addresses, 5)
}

func (s *server) showDriftCause(r *request) error {
	all, _, err := s.findDrift(r, "cause", "type", "attribute", "action")
	if err != nil {
		return err
	}
	kind := r.driftKind()
	var open, ignored []postgres.StackDrift
	for _, d := range all {
		if d.DriftKind == kind && d.Ignored {
			ignored = append(ignored, d)
		} else if d.DriftKind == kind {
			open = append(open, d)
		}
	}
	d := driftCauseView{driftGroup{DriftKind: kind}, excerptOf(open, control.DriftSelectionMax), excerptOf(ignored, control.DriftSelectionMax), r}
	return r.renderPage("driftcause", r.subpage("Drift", d.Title(), d))
}

func (s *server) ignoreDrift(r *request) error {
	days, _ := strconv.Atoi(r.formField("days")) // an invalid number becomes 0, which IgnoreDrift rejects
	err := s.control.IgnoreDrift(control.WithPrecondition(r.ctx, r.checkNotIgnored), r.who, r.org.ID, r.PostForm["check"], postgres.DriftIgnore{DriftKind: r.driftKind(), Reason: r.formField("reason"), Days: days})
	return r.finishForm(err, "/drift/cause"+r.filterQuery(), "Drift ignored.")
}

// checkNotIgnored returns a conflict if another user has ignored the drift since the page was opened, so that the form
// does not replace that user's reason and expiry.
func (r *request) checkNotIgnored(v *postgres.View) error {
	all, err := v.Drift(r.ctx, r.who, postgres.ListQuery{Organisation: r.org.ID, Limit: exportMax})
	kind, open := r.driftKind(), map[string]bool{}
	all = slices.DeleteFunc(all, func(d postgres.StackDrift) bool {
		return d.DriftKind != kind || !slices.Contains(r.PostForm["check"], d.Check)
	})
	for _, d := range all {
		open[d.Stack] = open[d.Stack] || !d.Ignored
	}
	for _, d := range all {
		if !open[d.Stack] && d.IgnoredBy != r.who.Name {
			return problem.New(api.Conflict, "nothing was saved, because %s ignored this drift in %s after you opened the page", d.IgnoredBy, d.Label()).
				WithHint("check the lists and try again")
		}
	}
	return err
}

func (s *server) unignoreDrift(r *request) error {
	err := s.control.UnignoreDrift(r.ctx, r.who, r.org.ID, r.PostForm["check"], r.driftKind())
	return r.finishForm(err, "/drift/cause"+r.filterQuery(), "The drift is no longer ignored.")
}

func (s *server) revertDrift(r *request) error {
	r.SetPathValue("run", r.formField("revert"))
	return s.withRun(func(r *request, check *postgres.Run) error {
		started, err := s.control.RevertDrift(r.ctx, r.who, check, rolloutWait)
		if err != nil || started.Run == nil {
			return r.showQueuedPlan(err, check.Request.Repository, started.Rollout)
		}
		return r.redirectTo(runPath(r.org.Name, check.Stack.Name, started.Run.ID), "")
	})(r)
}
