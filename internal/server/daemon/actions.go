package daemon

import (
	"context"
	"net/http"
	"path"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/api/client"
	"github.com/assize-iac/assize/internal/server/dispatch"
	"github.com/assize-iac/assize/internal/server/httpapi"
	"github.com/assize-iac/assize/internal/support/egress"
	"github.com/assize-iac/assize/internal/support/problem"
)

// ActionsSettings configure the GitHub Actions executor.
type ActionsSettings dispatch.Options

func (s *ActionsSettings) flagTable() []Setting {
	return []Setting{
		{Flag: "actions-issuer", Value: textValue{&s.Issuer, "URL"}, Meaning: "OIDC issuer of all GitHub Actions jobs", Default: "that of each repository's GitHub"},
		{Flag: "actions-workflow-ref", Value: textValue{&s.WorkflowRef, "GLOB"}, Meaning: "reusable workflows that may execute runs, as OWNER/NAME/PATH@REF", Default: "any"},
		{Flag: "actions-start-timeout", Value: durationValue{&s.StartTimeout}, Meaning: "time that a GitHub Actions job may wait for a runner or a reviewer"},
	}
}

func (s *ActionsSettings) validate() error {
	var invalid string
	switch _, err := path.Match(s.WorkflowRef, ""); {
	case err != nil:
		invalid = "--actions-workflow-ref: must be a glob such as acme/*/.github/workflows/assize-*.yml@refs/heads/main"
	case s.Issuer != "" && !mirrorURL(s.Issuer):
		invalid = "--actions-issuer: must be an https:// URL without credentials"
	case s.StartTimeout < time.Minute || s.StartTimeout > 720*time.Hour:
		invalid = "--actions-start-timeout: must be 1m to 720h"
	default:
		return nil
	}
	return problem.New(api.Invalid, "invalid %s", invalid).WithHint("assize server --help")
}

func (s *Server) newDispatcher() *dispatch.Executor {
	o := s.settings.Runs
	allow, _ := egress.Parse(o.AllowNetwork) // the settings have been checked
	audience, err := client.Address(s.URL()) // normalise the URL as GitHub Actions jobs do for their token's audience
	if err != nil {
		audience = s.URL()
	}
	return &dispatch.Executor{Options: dispatch.Options(o.Actions), Control: s.control, Store: s.store, HTTP: allow.Client(), Audience: audience, Timeout: o.Timeout, Poll: min(o.Poll, time.Minute),
		Dispatches: prometheus.NewCounterVec(prometheus.CounterOpts{Name: "assize_dispatches_total", Help: "Workflow dispatches by mode and result."}, []string{"mode", "result"})}
}

func (s *Server) actionsHandler() http.Handler {
	return httpapi.ActionsHandler(s.newDispatcher(), s.logFailure)
}

func (s *Server) startActions(ctx context.Context) {
	e := s.newDispatcher()
	s.metrics.registry.MustRegister(e.Dispatches)
	s.pollTask(ctx, "dispatch workflows", 500*time.Millisecond, e.Reconcile)
	s.repeatTask(ctx, "prune dispatches", time.Hour, s.store.PruneDispatches)
}
