package web

import (
	"cmp"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/report"
	"github.com/assize-iac/assize/internal/report/review"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/server/control"
	"github.com/assize-iac/assize/internal/server/postgres"
)

const runPattern = "/app/{org}/{stack}/runs/{run}"

func (s *server) runRoutes() []route {
	toStack := func(r *request) error { return r.redirectTo(stackPath(r.org.Name, r.PathValue("stack")), "") }
	return append(s.runActionRoutes(),
		withGuests(getRoute(runPattern, s.runPage), s.showGuestRun),
		getRoute(runPattern+"/events", s.withRun(s.streamRunStatus)),
		withGuests(getRoute(runPattern+"/logs/{phase}", s.withRun(s.downloadLog)), s.downloadGuestLog),
		getRoute(runPattern+"/logs/{phase}/events", s.withRun(s.streamLog)),
		getRoute(runPattern+"/evidence", s.withRun(s.downloadEvidence)),

		// These routes serve the other URLs that clients of the Terraform Cloud API print.
		getRoute("/app/{org}", func(r *request) error { return r.redirectTo(orgPath(r.org.Name), "") }),
		getRoute("/app/{org}/{stack}", toStack),
		getRoute("/app/{org}/{parent}/{stack}", func(r *request) error {
			if r.PathValue("parent") != "workspaces" { // /app/ORG/STACK/runs
				r.SetPathValue("stack", r.PathValue("parent"))
			}
			return toStack(r)
		}),
	)
}

// withRun ignores the stack's name in the path, so that links survive a rename.
func (s *server) withRun(next func(*request, *postgres.Run) error) handler {
	return func(r *request) error {
		x, err := s.control.Run(r.ctx, r.who, pathRunID(r))
		if err != nil {
			return err
		}
		if x.Organisation.ID != r.org.ID {
			return notFound()
		}
		return next(r, x)
	}
}

// A runView is the data of the run page.
type runView struct {
	*postgres.Run
	URL, Tab, Version string
	Verdict           runVerdict
	Results           []policyResult
	HasPlan           bool
	PlanError         string
	Destructive       excerpt[review.Item]
	FailedChecks      excerpt[review.Item]
	Total             int
	Changes           changeList
	Approved          *postgres.Run // the last approved run, with which the "since" tab compares this plan
	Attempts          []v1.Attempt
	Upload            postgres.Configuration // the run's uploaded configuration; zero if the run is part of a rollout
	// Latest is the latest rollout of the run's pull request, or zero if there is none that the viewer can see.
	Latest v1.Rollout
}

// An excerpt is the start of a list.
type excerpt[T any] struct {
	Shown []T
	More  int
}

func excerptOf[T any](all []T, n int) excerpt[T] {
	n = min(n, len(all))
	return excerpt[T]{all[:n], len(all) - n}
}

func (s *server) runPage(r *request) error { return s.withRun(s.renderRun)(r) }

func (s *server) renderRun(r *request, x *postgres.Run) error {
	// Render the page without the reports if they cannot be masked, because the cancel and recover buttons must still
	// work.
	if err := s.control.MaskReports(r.ctx, x); err != nil {
		s.Failed(r.Request, err)
		x.Report.Diagnostics, x.Report.Sections, x.Report.Apply = nil, nil, nil
	}
	verdicts, err := s.control.RunResults(r.ctx, x)
	if err != nil {
		return err
	}
	v := &runView{Run: x, URL: runPath(r.org.Name, x.Stack.Name, x.ID), Version: runVersion(x), Results: policyResults(x, verdicts),
		HasPlan: x.Files[run.FileResults] != "" && !x.Expired}
	if v.Tab = r.formField("tab"); !slices.Contains([]string{"changes", "policies", "since", "plan", "apply"}, v.Tab) {
		v.Tab = v.defaultTab()
	}
	if v.Verdict, err = s.runVerdict(r, x, v.Results); err != nil {
		return err
	}
	if v.Attempts, err = s.control.RunAttempts(r.ctx, r.who, x.ID); err != nil {
		return err
	}
	if x.Rollout == nil && x.Request.Configuration != "" {
		if v.Upload, err = control.Read(r.ctx, s.control, r.who, (*postgres.View).Configuration, x.Request.Configuration); err != nil && !isNotFound(err) {
			return err
		}
	}
	if v.HasPlan {
		// Render the page even if the plan cannot be loaded, because the logs and the cancel and recover buttons must
		// still work.
		if err := s.loadChanges(r, v, verdicts); err != nil {
			s.Failed(r.Request, err)
			v.HasPlan, v.PlanError, v.Verdict.Approve = false, publicError(err).Message, ""
			for i := range v.Verdict.Blockers {
				v.Verdict.Blockers[i].Override = ""
			}
		}
	}
	title := x.Title()
	if v.Latest, err = s.latestRolloutOfRun(r, x); err != nil {
		return err
	}
	if v.Latest.PullRequest != nil {
		title = v.Latest.PullRequest.Title
	}
	if x.Request.Destroy {
		title = strings.TrimSuffix("Destroy "+x.Stack.Name+": "+title, ": ")
	}
	return r.renderPage("run", page{Title: cmp.Or(title, "Run of "+x.Stack.Name), Section: "Stacks", Data: v,
		Crumbs: []link{{stackLabel(x), stackPath(r.org.Name, x.Stack.Name)}}})
}

func (s *server) latestRolloutOfRun(r *request, x *postgres.Run) (v1.Rollout, error) {
	if !inPullRequest(x) {
		return v1.Rollout{}, nil
	}
	source, err := s.control.StackSource(r.ctx, r.who, x.Stack)
	if err != nil || source.Key == "" || source.Repository.ID != x.Request.Repository {
		return v1.Rollout{}, err
	}
	return s.latestRollout(r, source.Repository.ID, v1.RolloutPullRequest, x.Rollout.PullRequest)
}

func (v *runView) defaultTab() string {
	switch {
	case v.Granted != nil && v.Stage.In(run.StageFailed, run.StageUncertain):
		return "apply"
	case v.HasPlan:
		return "changes"
	}
	return "plan"
}

// Link returns the address of the current tab with the given query names and values.
func (v *runView) Link(query ...string) string {
	values := url.Values{"tab": {v.Tab}}
	for pair := range slices.Chunk(query, 2) {
		if pair[1] != "" {
			values.Set(pair[0], pair[1])
		}
	}
	return v.URL + "?" + values.Encode() + "#tabs"
}

// A runStep is an entry of the run's timeline.
type runStep struct {
	run.Event
	Took time.Duration // the duration of a finished plan or apply
}

// History omits the queueing steps.
func (v *runView) History() (steps []runStep) {
	for i, e := range v.Events {
		step, later := runStep{Event: e}, v.Events[i+1:]
		switch stage := run.Stage(e.Action); {
		case stage.In(run.StageQueued, run.StagePlanQueued, run.StageChecking, run.StageApplyQueued):
			continue
		case stage.In(run.StagePlanning, run.StageApplying):
			if end := slices.IndexFunc(later, func(e run.Event) bool { return run.Stage(e.Action).In(run.Stages()...) }); end >= 0 {
				step.Took = later[end].At.Sub(e.At).Round(time.Second)
			}
		case stage == v.Stage:
			step.Action = v.Verdict.Status
		case stage == run.StageNeedsApproval && v.Rollout != nil:
			step.Action = "planned"
		case e.Action == "apply_requested" && v.Rollout != nil && len(v.Rollout.Reviewers) > 0:
			// The approvals were given elsewhere, so they have only the time at which the gate counted them.
			approvers := identity.Principal{Name: strings.Join(v.Rollout.Reviewers, ", ")}
			steps = append(steps, runStep{Event: run.Event{Action: "approved", By: approvers, At: e.At}})
		}
		steps = append(steps, step)
	}
	return steps
}

// A policyResult is one policy's verdict on a run.
type policyResult struct {
	api.Verdict
	Result   string // the digest of the policy's result
	Listed   excerpt[api.Finding]
	Override *api.Override // the latest override of this policy's result
}

// RuleGroups returns the listed findings, those of one rule together.
func (p policyResult) RuleGroups() []report.RuleGroup { return report.GroupByRule(p.Listed.Shown) }

func policyResults(x *postgres.Run, verdicts []api.Verdict) (results []policyResult) {
	for i, v := range verdicts {
		p := policyResult{Verdict: v, Result: x.Composition.Results[i].Digest, Listed: excerptOf(v.Findings, 200)}
		for _, o := range x.Overrides {
			if o.Result == p.Result {
				p.Override = &o
			}
		}
		results = append(results, p)
	}
	return results
}
