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
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/server/control"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/support/problem"
)

// rolloutWait is how long a request waits for its rollout before it shows the list instead.
const rolloutWait = 10 * time.Second

func (s *server) runStartRoutes() []route {
	runs := s.onStack(s.stackRuns)
	return []route{
		withArchive(postRoute(stackRoute+"/start", s.onStack(s.startRun), runs)),
		postRoute(stackRoute+"/plan", s.onStack(s.planRepositoryStack), runs),
		postRoute(stackRoute+"/drift-check", s.onStack(s.checkStackDrift), runs),
		postRoute(runPattern+"/retry", s.withRun(s.retryRun), s.runPage),
	}
}

// startRun never applies automatically: the user has not seen the plan yet.
func (s *server) startRun(r *request, k stackPage) (err error) {
	if err := r.checkMode("normal", "refresh_only", "destroy"); err != nil {
		return err
	}
	if r.archive != nil && k.Link != nil {
		return problem.New(api.Conflict, "the stack now follows %s, so it takes no upload", k.Link.Spec.Repository).WithHint("start the run without a file")
	}
	q := run.Request{Source: run.FromUI, Message: r.formField("message"), PlanOnly: r.isChecked("plan_only"), AutoApply: new(false),
		RefreshOnly: r.formField("mode") == "refresh_only", Destroy: r.formField("mode") == "destroy", Targets: r.formLines("targets"), Replace: r.formLines("replace")}
	// Check the form only for a user who may plan. Any other user must reach the permission check, which audits the
	// refusal.
	if k.Can(identity.RunPlan) {
		if err := checkNewRun(k, q); err != nil {
			return err
		}
	}
	if r.archive != nil {
		kind := postgres.Configuration{Speculative: q.PlanOnly, Provisional: true}
		if q.Configuration, err = s.control.AddConfiguration(r.ctx, r.who, k.ID, kind, r.archive); err != nil {
			return err
		}
	}
	started, err := s.control.CreateRun(r.ctx, r.who, k.ID, control.NewRun{Request: q})
	if err != nil {
		return err
	}
	return r.redirectTo(runPath(r.org.Name, k.Name, started.ID), "")
}

// checkNewRun refuses a mistake in the form before its file is stored, and before it fails a run.
func checkNewRun(k stackPage, q run.Request) error {
	settings, err := k.RunSettings()
	err = cmp.Or(err, settings.Admit(q))
	for _, address := range q.Targets {
		err = cmp.Or(err, run.ValidateOperation(api.Operation{Targets: []string{address}}))
	}
	for _, address := range q.Replace {
		err = cmp.Or(err, run.ValidateOperation(api.Operation{Replace: []string{address}}))
	}
	return err
}

func (r *request) checkMode(modes ...string) error {
	if mode := r.formField("mode"); mode != "" && !slices.Contains(modes, mode) {
		return problem.New(api.Invalid, "invalid planning mode %.30q: must be one of %s", mode, strings.Join(modes, ", "))
	}
	return nil
}

func (s *server) checkStackDrift(r *request, k stackPage) error {
	started, err := s.control.CheckStackDrift(r.ctx, r.who, k.Stack)
	if err != nil {
		return err
	}
	return r.redirectTo(runPath(r.org.Name, k.Name, started.ID), "")
}

func (s *server) planRepositoryStack(r *request, k stackPage) error {
	if err := r.checkMode("normal", "destroy"); err != nil {
		return err
	}
	o := api.Operation{Destroy: r.formField("mode") == "destroy", Replace: r.formLines("replace")}
	id, err := s.control.PlanDefaultBranch(r.ctx, r.who, k.ID, o, rolloutWait)
	return r.showQueuedPlan(err, k.Source.Repository.ID, id)
}

// showQueuedPlan redirects to a rollout of the default branch, or to the list of rollouts if id is "".
func (r *request) showQueuedPlan(err error, repository, id string) error {
	if id != "" {
		return r.finishForm(err, "/rollouts/"+id, "")
	}
	query := url.Values{"repository": {repository}, "kind": {v1.RolloutPush}}
	return r.finishForm(err, "/rollouts?"+query.Encode(), "The plan is queued. Reload this page to see its rollout.")
}

// CanInRepository reports whether the user has a permission on the stack and in the project of its repository.
func (k stackPage) CanInRepository(p identity.Permission) bool {
	return k.Can(p) && k.r.can(p, k.r.projectScope(k.Source.Repository.Project))
}

// Retryable reports whether the viewer can repeat the run.
func (v *runView) Retryable() bool {
	return v.May(identity.RunPlan) && control.CheckRetry(v.Run) == nil
}

func (s *server) retryRun(r *request, x *postgres.Run) error {
	started, err := s.control.RetryRun(r.ctx, r.who, x.ID)
	if err != nil {
		return err
	}
	return r.redirectTo(runPath(r.org.Name, x.Stack.Name, started.ID), "")
}
