package control

import (
	"cmp"
	"context"
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"slices"
	"time"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/check"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/worker/attempt"
	"github.com/assize-iac/assize/internal/worker/workload"
)

// A NewRun asks for a remote run.
type NewRun struct {
	run.Request
	Variables []attempt.Variable // the variables given on the command line
	Key       string             // makes the request idempotent; may be ""

	// The following fields are set only for the runs of the server's own rollouts.
	Rollout   *postgres.RolloutInputs
	Upstream  json.RawMessage            // see [attempt.Inputs.Upstream]
	Reviewed  map[string]json.RawMessage // see [attempt.Inputs.Reviewed]
	Changed   check.ChangedFiles         // the files that the pull request changes
	Deleted   bool                       // the pull request deletes the stack
	FormerDir string                     // the stack's directory before the pull request moved it
	Ignores   check.Ignores              // see [attempt.Inputs.Ignores]
	// WithholdSecrets refuses a run whose plan would get a secret, with [ErrSecretsWithheld].
	WithholdSecrets bool
	// Unreviewed refuses a run that would get a secret which was not chosen for pull requests, with a [WithheldError].
	Unreviewed  bool
	FormerStack string // the ID of the stack whose state the pull request gives to this one
}

const runInputsMax = 8 << 20 // bytes of all variables together

// snapshotInputs returns the values that a new run would store.
func (c *Control) snapshotInputs(ctx context.Context, who identity.Principal, stack string, n NewRun) (attempt.Inputs, error) {
	inputs, err := c.collectInputs(ctx, who, stack, n)
	if err != nil {
		return inputs, err
	}
	if n.WithholdSecrets && (inputs.PlanHasSecrets() || workload.VariablesOf(inputs).GiveSpeculativeVaultRole()) {
		return inputs, ErrSecretsWithheld
	}
	inputs.Upstream, inputs.Changed, inputs.Ignores = n.Upstream, n.Changed, n.Ignores
	inputs.Reviewed, inputs.Deleted, inputs.FormerDir = n.Reviewed, n.Deleted, n.FormerDir
	_, inputs.Credentials, err = c.stackProfiles(ctx, stack, inputs)
	return inputs, err
}

// CreateRun snapshots a stack's variables, settings and policies, and queues a run.
func (c *Control) CreateRun(ctx context.Context, who identity.Principal, stack string, n NewRun) (r *postgres.Run, err error) {
	inputs, err := c.snapshotInputs(ctx, who, stack, n)
	if err != nil {
		return nil, err
	}
	text, err := json.Marshal(inputs)
	if err != nil {
		return nil, err
	}
	if len(text) > runInputsMax {
		return nil, problem.New(api.TooLarge, "the run's variables exceed %d MiB", runInputsMax>>20).WithHint("move large values to files")
	}
	digest, err := c.putArtifact(ctx, postgres.KindRunInput, stack, text)
	if err != nil {
		return nil, err
	}
	n.HasVariables = len(n.Variables) > 0
	sum := sha256.Sum256([]byte(stack + "/" + who.ID + "/" + cmp.Or(n.Key, rand.Text())))
	id := "run_" + hex.EncodeToString(sum[:16])
	if n.Rollout != nil {
		return c.store.CreateRolloutRun(ctx, stack, id, digest, n.Request, *n.Rollout)
	}
	create := func(u *postgres.Update) (err error) {
		r, err = u.CreateRun(ctx, who, stack, id, digest, n.Request)
		return err
	}
	if err = c.UpdateStack(ctx, stack, create); !errors.Is(err, postgres.ErrLinkUnread) {
		return r, err
	}
	waited := c.awaitTopics(ctx, stack, stack, linkWait, func() (bool, error) {
		err = c.UpdateStack(ctx, stack, create)
		return !errors.Is(err, postgres.ErrLinkUnread), nil
	})
	return r, cmp.Or(err, waited)
}

// linkWait is how long a new run of a stack that is linked to a repository waits for the link's first commit.
const linkWait = 10 * time.Second

// Run returns one run.
func (c *Control) Run(ctx context.Context, who identity.Principal, id string) (*postgres.Run, error) {
	return c.readRun(ctx, who, id, identity.RunRead)
}

func (c *Control) readRun(ctx context.Context, who identity.Principal, id string, needs identity.Permission) (r *postgres.Run, err error) {
	err = c.store.Lookup(ctx, func(v *postgres.View) error {
		r, err = v.Run(ctx, who, id, needs)
		return err
	})
	return r, err
}

// pollInterval is how often a waiting request looks for changes that it was not notified of.
const pollInterval = 500 * time.Millisecond

// AwaitRun returns a run once ready accepts it, or as it is after timeout.
func (c *Control) AwaitRun(ctx context.Context, who identity.Principal, id string, timeout time.Duration, ready func(*postgres.Run) bool) (r *postgres.Run, err error) {
	err = c.awaitTopics(ctx, id, id, timeout, func() (bool, error) {
		r, err = c.Run(ctx, who, id)
		return err == nil && ready(r), err
	})
	return r, err
}

// awaitTopics repeats check whenever either topic is notified, until it is done, the timeout
// passes or the server starts to shut down.
func (c *Control) awaitTopics(ctx context.Context, topic, other string, timeout time.Duration, check func() (done bool, err error)) error {
	wake, stop := c.store.Listen(topic)
	defer stop()
	wakeOther, stopOther := c.store.Listen(other)
	defer stopOther()
	expired := time.After(timeout)
	for {
		if done, err := check(); done || err != nil {
			return err
		}
		select {
		case <-wake:
		case <-wakeOther:
		case <-time.After(pollInterval):
		case <-expired:
			return nil
		case <-c.runs.Stopping:
			return nil
		case <-ctx.Done():
			return nil
		}
	}
}

func (c *Control) changeRun(ctx context.Context, who identity.Principal, id, action string, needs identity.Permission, change postgres.RunChange) (*postgres.Run, error) {
	r, err := c.Run(ctx, who, id)
	if err != nil {
		return nil, err
	}
	stack := r.Stack.ID
	err = c.UpdateStack(ctx, stack, func(u *postgres.Update) error {
		r, err = u.ChangeRun(ctx, who, id, action, needs, change)
		return err
	})
	return r, err
}

// StopPermission returns the permission that the caller needs to discard or cancel a run.
func StopPermission(who identity.Principal, r *postgres.Run) identity.Permission {
	if r.Creator.ID == who.ID && !r.Stage.In(run.StageApplyQueued, run.StageApplying) {
		return identity.RunPlan
	}
	return identity.RunApply
}

func (c *Control) stopRun(ctx context.Context, who identity.Principal, id, action string, change postgres.RunChange) (*postgres.Run, error) {
	r, err := c.Run(ctx, who, id)
	if err != nil {
		return nil, err
	}
	return c.changeRun(ctx, who, id, action, StopPermission(who, r), change)
}

// DiscardRun ends a run that waits in the queue or for review.
func (c *Control) DiscardRun(ctx context.Context, who identity.Principal, id, comment string) (*postgres.Run, error) {
	return c.stopRun(ctx, who, id, "run:discard", func(r *postgres.Run, by run.Actor) error { return r.Discard(by, comment) })
}

// CancelRun stops a run; a plan or apply is interrupted gracefully.
func (c *Control) CancelRun(ctx context.Context, who identity.Principal, id, comment string) (*postgres.Run, error) {
	return c.stopRun(ctx, who, id, "run:cancel", func(r *postgres.Run, by run.Actor) error { return r.Cancel(by, comment) })
}

// ForceCancelRun kills a plan or apply that was already canceled. A killed apply leaves the run in the uncertain stage.
func (c *Control) ForceCancelRun(ctx context.Context, who identity.Principal, id, comment string) (*postgres.Run, error) {
	return c.changeRun(ctx, who, id, "run:force_cancel", identity.StateForceUnlock, func(r *postgres.Run, by run.Actor) error { return r.ForceCancel(by, comment) })
}

// CommentOnRun adds a comment as the run's last event.
func (c *Control) CommentOnRun(ctx context.Context, who identity.Principal, id, comment string) (*postgres.Run, error) {
	return c.changeRun(ctx, who, id, "run:comment", identity.RunPlan, func(r *postgres.Run, by run.Actor) error { return r.Comment(by, comment) })
}

// ConfirmRun records the "yes" of tofu or terraform. It counts as an approval if the caller is eligible.
func (c *Control) ConfirmRun(ctx context.Context, who identity.Principal, id, comment string) (*postgres.Run, error) {
	return c.reviewRun(ctx, who, id, "run:approve", identity.RunApply, func(r *postgres.Run, by run.Actor) error { return r.Confirm(by, r.Now, comment) })
}

// ApproveRun approves a run. If planDigest is set, it must be that of the run's plan.
func (c *Control) ApproveRun(ctx context.Context, who identity.Principal, id, planDigest, comment string) (*postgres.Run, error) {
	return c.reviewRun(ctx, who, id, "run:approve", identity.RunApply, func(r *postgres.Run, by run.Actor) error { return r.Approve(by, r.Now, planDigest, comment) })
}

// OverrideRun waives the soft failure with the given result digest until it expires.
func (c *Control) OverrideRun(ctx context.Context, who identity.Principal, id, result, justification string, expires time.Time) (*postgres.Run, error) {
	return c.reviewRun(ctx, who, id, "run:override", identity.PolicyOverrideSoft, func(r *postgres.Run, by run.Actor) error {
		return r.Override(by, r.Now, result, justification, expires)
	})
}

// OverrideAllOfRun waives every soft failure for 15 minutes. fromTool says that the client is tofu or terraform.
func (c *Control) OverrideAllOfRun(ctx context.Context, who identity.Principal, id string, fromTool bool) (*postgres.Run, error) {
	return c.reviewRun(ctx, who, id, "run:override", identity.PolicyOverrideSoft, func(r *postgres.Run, by run.Actor) error { return r.OverrideAll(by, r.Now, fromTool) })
}

// reviewRun is changeRun with an error if the gate discarded the run as stale.
func (c *Control) reviewRun(ctx context.Context, who identity.Principal, id, action string, needs identity.Permission, change postgres.RunChange) (*postgres.Run, error) {
	r, err := c.changeRun(ctx, who, id, action, needs, change)
	if err == nil && r.Stage == run.StageDiscarded {
		return nil, problem.New(api.Stale, "%s", r.Error)
	}
	return r, err
}

// ForceExecuteRun discards or cancels the runs that are ahead of a queued run. It never
// interrupts an apply.
func (c *Control) ForceExecuteRun(ctx context.Context, who identity.Principal, id string) error {
	target, err := c.readRun(ctx, who, id, identity.StackAdmin)
	if err != nil {
		return err
	}
	if target.Stage != run.StageQueued {
		return problem.New(api.Conflict, "run %s is not waiting in the queue", id)
	}
	comment := "superseded by " + id
	stop := func(r *postgres.Run, by run.Actor) error {
		switch {
		case !r.NeedsLock():
			return nil
		case r.Granted != nil:
			return problem.New(api.Conflict, "run %s has started to apply", r.ID).WithAction(problem.ShowRun.For(r.ID))
		case r.Stage.Reviewable() || r.Stage == run.StageQueued:
			return r.Discard(by, comment)
		}
		return r.Cancel(by, comment)
	}
	return c.UpdateStack(ctx, target.Stack.ID, func(u *postgres.Update) error {
		ahead, _, err := u.Runs(ctx, who, postgres.RunQuery{Stack: target.Stack.ID, Stages: slices.DeleteFunc(run.Stages(), run.Stage.Final), Before: target.Position, Limit: 1000})
		for i := 0; err == nil && i < len(ahead); i++ {
			_, err = u.ChangeRun(ctx, who, ahead[i].ID, "run:force_execute", identity.StackAdmin, stop)
		}
		return err
	})
}
