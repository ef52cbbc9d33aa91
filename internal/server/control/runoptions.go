package control

import (
	"cmp"
	"context"
	"net/http"
	"strings"
	"time"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/policy"
	"github.com/assize-iac/assize/internal/rollout/hosted"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/settings"
)

// RunOptions configure remote runs.
type RunOptions struct {
	URL                  string // the server's URL, without a trailing slash
	Authority            string // the file of the local certificate authority, if clients must trust it
	Engines              []policy.Engine
	DefaultExecutionMode string            // the execution mode of new stacks that inherit none
	ProviderHost         string            // the provider host's mode: auto, on or off
	Stopping             <-chan struct{}   // closed at shutdown, to end long polls
	Outbound             http.RoundTripper // the transport that delivers notifications
	ReviewLinks          time.Duration     // how long a link to a whole review works; 0 turns those links off
	Guests               bool              // the members of a repository may read its plans
	Poll                 time.Duration     // the interval between polls of a forge
	Forges               *Forges
	Observe              func(postgres.Attempt) // called when a sandbox has stopped
	CheckStorage         func() error           // fails while the server's disk is too full to start an attempt

	// CheckExecutor fails if this server cannot execute runs.
	CheckExecutor func(context.Context) error

	// ChangedRepositories compares the server's record of each repository with its forge after a restore. A name that
	// is not "" limits the comparison to the repositories with that name.
	ChangedRepositories func(ctx context.Context, name string) ([]v1.RestoredRepository, error)
	// ReplayRules returns what approval rules would have decided about a pull request's rollout.
	ReplayRules func(context.Context, *hosted.Rollout, []settings.ApprovalRule) (v1.RuleDecision, error)
}

// StorageLow reports whether attempts must wait for disk space on the server.
func (c *Control) StorageLow() bool {
	return c.runs.CheckStorage != nil && c.runs.CheckStorage() != nil
}

func (c *Control) checkExecutor(ctx context.Context) error {
	if c.runs.CheckExecutor == nil {
		return nil
	}
	return c.runs.CheckExecutor(ctx)
}

// ConfigureRuns must be called before the first request or job.
func (c *Control) ConfigureRuns(o RunOptions) {
	c.runs = o
	postgres.Handle(c.store, c.ArchiveLogs)
	postgres.Handle(c.store, c.triggerRun)
	postgres.Handle(c.store, c.relabelStack)
	postgres.Handle(c.store, c.deliverNotification)
	postgres.Handle(c.store, c.runForgeSync)
	postgres.Handle(c.store, c.buildPolicyVersion)
}

// DefaultExecutionMode returns the execution mode for a new stack that neither sets nor inherits one.
func (c *Control) DefaultExecutionMode() string {
	return cmp.Or(c.runs.DefaultExecutionMode, run.ModeLocal)
}

// RunURL returns the address of a run as tofu and terraform print it.
func (c *Control) RunURL(r *postgres.Run) string {
	return c.runURL(r.Organisation.Name, r.Stack.Name, r.ID)
}

func (c *Control) runURL(organisation, stack, id string) string {
	return c.runs.URL + "/app/" + organisation + "/" + stack + "/runs/" + strings.Replace(id, "_", "-", 1)
}
