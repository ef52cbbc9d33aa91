// Package dispatch executes queued attempts in GitHub Actions: it starts workflow runs,
// watches them, and authenticates their jobs (docs/operations/github-actions.md).
package dispatch

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"strconv"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/server/control"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/support/problem"
)

const (
	workflowFile = "assize-dispatch.yml"
	workflowPath = ".github/workflows/" + workflowFile

	lease       = time.Minute
	bindTimeout = 30 * time.Minute // how long to wait for a dispatched workflow run whose ID is still unknown
)

// Options are the operator's settings.
type Options struct {
	Issuer       string        // replaces the one derived from the forge's URL
	WorkflowRef  string        // pattern for job_workflow_ref, or ""
	StartTimeout time.Duration // from a dispatch to the start of a job
}

// An Executor executes runs in GitHub Actions workflows. It keeps its state in the database, so every replica can run
// one.
type Executor struct {
	Options
	Control    *control.Control
	Store      *postgres.Store
	HTTP       *http.Client // for the issuer's keys
	Audience   string
	Timeout    time.Duration          // of one attempt
	Poll       time.Duration          // interval between checks of a workflow run's status
	Dispatches *prometheus.CounterVec // by mode and result

	verifiers sync.Map // by issuer
}

// Reconcile dispatches queued attempts and fails those that no job will finish.
func (e *Executor) Reconcile(ctx context.Context) error {
	if !e.Control.StorageLow() {
		if err := e.Store.CreateDispatches(ctx); err != nil {
			return err
		}
	}
	due, err := e.Store.LeaseDispatches(ctx, lease)
	errs := make([]error, len(due))
	var wg sync.WaitGroup
	for i, d := range due {
		wg.Go(func() {
			errs[i] = errors.Join(e.advanceDispatch(ctx, d), e.Store.ScheduleDispatch(ctx, d.ID, e.Poll))
		})
	}
	wg.Wait()
	return cmp.Or(err, errors.Join(errs...))
}

func (e *Executor) advanceDispatch(ctx context.Context, d postgres.Dispatch) error {
	ctx, cancel := context.WithTimeout(ctx, lease*3/4)
	defer cancel()
	limit := e.StartTimeout
	if d.WorkflowRun == 0 {
		limit = min(limit, bindTimeout)
	}
	if time.Since(d.Created) > limit {
		reason := fmt.Sprintf("no GitHub Actions job started within %s; check the runs of %s and the server log, then plan again", limit, workflowFile)
		if err := e.Store.FailDispatch(ctx, d.ID, false, reason); err != nil || d.WorkflowRun == 0 {
			return err
		}
	}
	repository, err := e.readRepository(ctx, d.Repository)
	if problem.Code(err) == api.NotFound {
		return e.Store.FailDispatch(ctx, d.ID, false, "the repository was disconnected")
	} else if err != nil {
		return err
	}
	client, err := e.Control.ForgeClient(ctx, repository)
	switch workflows, ok := client.(forge.Workflows); {
	case err != nil:
		return err
	case !ok:
		return e.Store.FailDispatch(ctx, d.ID, false, "the repository is not on GitHub; connect it with the sandbox executor")
	case !d.Sent:
		return e.sendDispatch(ctx, workflows, d)
	case d.WorkflowRun != 0:
		return e.watchWorkflowRun(ctx, workflows, repository, d)
	}
	return nil
}

// sendDispatch asks GitHub to start a workflow run. It may repeat a request that GitHub has already processed, but only
// one of the resulting workflow runs is bound to the dispatch.
func (e *Executor) sendDispatch(ctx context.Context, client forge.Workflows, d postgres.Dispatch) error {
	remote, err := client.Remote(ctx)
	if err != nil {
		return err
	}
	d.Ref = "refs/heads/" + remote.DefaultBranch
	if err := e.Store.SaveDispatch(ctx, d); err != nil { // save first, because a job can call the server before GitHub responds
		return err
	}
	d.WorkflowRun, err = client.Dispatch(ctx, workflowFile, d.Ref, map[string]any{"dispatch": d.ID, "mode": d.Mode, "wave": strconv.Itoa(d.Wave + 1), "sha": d.Commit})
	switch {
	case errors.Is(err, forge.ErrRejected):
		e.Dispatches.WithLabelValues(d.Mode, "rejected").Inc()
		return e.Store.FailDispatch(ctx, d.ID, false, fmt.Sprintf("%v; check %s on the default branch and the App's Actions permission, then plan again", err, workflowPath))
	case err != nil:
		e.Dispatches.WithLabelValues(d.Mode, "error").Inc()
		return err
	}
	e.Dispatches.WithLabelValues(d.Mode, "sent").Inc()
	d.Sent = true
	return e.Store.SaveDispatch(ctx, d)
}

func (e *Executor) watchWorkflowRun(ctx context.Context, client forge.Workflows, repository forge.Repository, d postgres.Dispatch) error {
	conclusion, err := client.Conclusion(ctx, d.WorkflowRun)
	// GitHub may not show a new workflow run yet, so an early 404 does not prove that its jobs have stopped.
	if errors.Is(err, forge.ErrNotFound) && time.Since(d.Created) > lease {
		return e.Store.FailDispatch(ctx, d.ID, false, "the workflow run no longer exists; plan again")
	}
	if err != nil || conclusion == "" {
		return err
	}
	return e.Store.FailDispatch(ctx, d.ID, true, fmt.Sprintf("the workflow run ended (%s) without a result for this stack; see %s/actions/runs/%d", conclusion, repository.URL, d.WorkflowRun))
}

func (e *Executor) readRepository(ctx context.Context, id string) (r forge.Repository, err error) {
	err = e.Store.View(ctx, func(v *postgres.View) error {
		r, err = v.Repository(ctx, postgres.Server(), id)
		return err
	})
	return r, err
}
