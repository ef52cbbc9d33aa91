package postgres

import (
	"context"
	"encoding/json"
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/assize-iac/assize/internal/gate"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/run/wait"
	"github.com/assize-iac/assize/internal/state"
)

// A RunChange is a transition of a run. It must have no other effect, as it can be repeated.
type RunChange func(r *Run, by run.Actor) error

// ChangeRun makes a transition that needs a permission. Like every change of a run, it
// must be called in [Store.UpdateStack].
func (u *Update) ChangeRun(ctx context.Context, who identity.Principal, id, action string, needs identity.Permission, change RunChange) (*Run, error) {
	r, err := u.loadRun(ctx, who, id)
	if err != nil {
		return nil, err
	}
	if err := u.permitRun(ctx, runCall(who, action, needs, r)); err != nil {
		return nil, err
	}
	if err := change(r, u.runActor(who, r)); err != nil {
		return nil, err
	}
	return r, u.saveRun(ctx, r)
}

// runActor returns who as the actor of a run's next event. Its time is never before the last event's, so the history
// stays in order when the clocks of replicas differ.
func (u *Update) runActor(who identity.Principal, r *Run) run.Actor {
	return run.Actor{Principal: who, At: slices.MaxFunc([]time.Time{u.at, r.Events[len(r.Events)-1].At}, time.Time.Compare)}
}

// Artifact returns where a file is stored. The runs of a rollout share one configuration.
func (r *Run) Artifact(f run.File) Reference {
	return runArtifact(r.Stack, r.Rollout != nil, f, r.Files[f])
}

func runArtifact(s Stack, inRollout bool, f run.File, digest string) Reference {
	if f == run.FileConfiguration && inRollout || f == run.FileBase || f == run.FileFormerCode {
		return Reference{KindRunInput, s.Organisation, digest}
	}
	return Reference{RunFileKind(f), s.ID, digest}
}

// RunFileKind returns the artifact kind under which a run's file is stored. The run's stack owns the artifact.
func RunFileKind(f run.File) string {
	// A check's files are stored like plan JSON, because they can quote the plan.
	if _, isResult := f.CheckName(); isResult || f == run.FileCheck {
		return KindPlanJSON
	}
	return map[run.File]string{run.FileConfiguration: "configuration", run.FileInputs: KindRunInput, run.FileDependencies: KindDependencies,
		run.FilePlan: KindPlan, run.FileObserved: KindPlan, run.FilePrepared: KindPlan,
		run.FilePlanJSON: KindPlanJSON, run.FileSchemas: KindPlanJSON, run.FileSupplement: KindPlanJSON, run.FileResults: KindPolicyResult}[f]
}

const sqlInsertRun = `
	INSERT INTO runs (id, organisation, stack, operation, source, stage, waiting, accepted, expired, record, created_at, ended_at)
	VALUES (@id, @organisation, @stack, @operation, @source, @stage, @waiting, @accepted, @expired, @record, @at, CASE WHEN @final THEN @at::timestamptz END)`

const sqlUpdateRun = `
	UPDATE runs SET stage = @stage, waiting = @waiting, accepted = @accepted, expired = @expired, record = @record,
		reconsider_at = (SELECT min(e::timestamptz) FROM unnest(@expiries::text[]) e WHERE e::timestamptz > @at),
		ended_at = coalesce(ended_at, CASE WHEN @final THEN @at::timestamptz END) WHERE id = @id`

// saveRun stores a run together with everything that its stage implies: the lock, the
// attempt, audit entries, jobs, and the next run in the queue.
func (u *Update) saveRun(ctx context.Context, r *Run) error {
	if r.Stage.Final() {
		r.Wait = wait.Wait{}
	}
	release := r.Lock != "" && !r.NeedsLock()
	if release {
		d, err := u.readWriteContext(ctx, Server(), r.Stack.ID)
		if err != nil {
			return err
		}
		if d.lock != nil && d.lock.ID == r.Lock {
			u.releaseLock(d)
			u.auditRunLock(r, "state:unlock")
		}
		r.Lock = ""
	}
	record, err := json.Marshal(r.Remote)
	if err != nil {
		return err
	}
	var expiries []string
	for _, o := range r.Overrides {
		expiries = append(expiries, o.Expires)
	}
	waiting := r.NeedsLock() && r.Lock == ""
	query := sqlUpdateRun
	if r.saved == 0 {
		query = sqlInsertRun
	}
	u.tx.queueStatement(query, pgx.NamedArgs{"id": r.ID, "organisation": r.Stack.Organisation, "stack": r.Stack.ID, "operation": r.Request.Operation(),
		"source": string(r.Request.Source), "stage": string(r.Stage), "waiting": waiting, "accepted": r.Accepted(), "expired": r.Expired,
		"record": json.RawMessage(record), "at": u.at, "expiries": expiries, "final": r.Stage.Final()})
	for file := range r.Files {
		if a := r.Artifact(file); !r.Expired && r.referenced[file] != a.Digest {
			u.addReference(r.ID, a.Kind, a.Owner, a.Digest)
		}
	}
	if r.Rollout != nil && len(r.Events) > r.saved && r.NeedsAttempt() == "" {
		u.wakeRollout(r.Rollout.ID)
	}
	u.wakeLinks(r)
	u.syncAttempts(r)
	u.promoteConfiguration(r)
	u.settleUpload(r)
	for _, e := range r.Events[r.saved:] {
		u.notifyListeners(r.ID)
		if err := u.recordEvent(ctx, r, e); err != nil {
			return err
		}
	}
	r.saved, r.referenced = len(r.Events), maps.Clone(r.Files)
	if release || waiting {
		return u.advanceQueue(ctx, r.Stack.ID)
	}
	return nil
}

const sqlSyncAttempts = `
	UPDATE run_attempts SET canceled = @canceled, status = CASE WHEN phase = @phase THEN status ELSE 'ended' END
	WHERE run = @run AND status <> 'ended'`

const sqlQueueAttempt = `
	INSERT INTO run_attempts (id, run, organisation, stack, phase, queue, placement, log_size)
	SELECT @id, @run, @organisation, @stack, @phase, @queue,
		coalesce((SELECT placement FROM run_attempts WHERE run = @run AND @phase <> 'plan' ORDER BY created_at DESC LIMIT 1), ''),
		coalesce(max(finish), 0) FROM run_logs WHERE run = @run AND phase = @log
	ON CONFLICT DO NOTHING`

// attemptNeeds holds the facts about a run that its execution attempts and their workers depend on.
type attemptNeeds struct {
	phase           run.Phase
	canceled, final bool
}

// attemptNeeds returns the run's current needs. An apply whose outcome is unknown keeps its attempt, so that a runner
// that only lost its connection can still save its state.
func (r *Run) attemptNeeds() *attemptNeeds {
	n := &attemptNeeds{r.NeedsAttempt(), r.CancelRequested(), r.Stage.Final()}
	if r.Status == run.Applying && r.Time("force_canceled").IsZero() {
		n.phase = run.PhaseApply
	}
	return n
}

// syncAttempts queues the attempt that a run needs and ends any other.
func (u *Update) syncAttempts(r *Run) {
	was := r.synced
	if r.synced = r.attemptNeeds(); was != nil && *was == *r.synced {
		return
	}
	u.tx.queueStatement(sqlSyncAttempts, pgx.NamedArgs{"run": r.ID, "phase": string(r.synced.phase), "canceled": r.synced.canceled})
	u.notifyListeners(AttemptTopic(r.ID))
	if needed := r.NeedsAttempt(); needed != "" {
		u.tx.queueStatement(sqlQueueAttempt, pgx.NamedArgs{"id": newID("att_"), "run": r.ID, "organisation": r.Stack.Organisation, "stack": r.Stack.ID,
			"phase": string(needed), "log": string(logOf(needed)), "queue": r.Queue()})
		u.notifyListeners(QueueTopic(r.Queue()))
	}
}

// recordEvent audits an event and queues the jobs that follow from it.
func (u *Update) recordEvent(ctx context.Context, r *Run, e run.Event) error {
	c := runCall(e.By, "run:"+e.Action, "", r)
	c.detail["plan"], c.detail["composition"], c.detail["comment"] = r.Warrant.Binding.Plan, gate.CompositionDigest(r.Warrant), e.Comment
	if e.Action == "apply_requested" && r.Rollout != nil && r.Rollout.ApprovalRule != nil {
		c.detail["approval_rule"], c.detail["rule_commit"] = r.Rollout.ApprovalRule.ID, r.Rollout.ApprovalRule.Commit
	}
	maps.DeleteFunc(c.detail, func(_, value string) bool { return value == "" })
	u.entries = append(u.entries, c.auditEntry(done))
	if err := u.notifyRunEvent(ctx, r, e); err != nil || !run.Stage(e.Action).Final() {
		return err
	}
	return u.queueFollowUps(ctx, r)
}

func (u *Update) auditRunLock(r *Run, action string) {
	c := stackCall(r.Runner(), action, "", r.Stack)
	c.detail["lock"] = r.Lock
	u.entries = append(u.entries, c.auditEntry(done))
}

const sqlNextRun = `
	SELECT id FROM runs WHERE stack = @stack AND ended_at IS NULL AND waiting ORDER BY
		EXISTS (SELECT FROM stack_reservations WHERE stack = @stack AND expires_at > now() AND holder_id = record #>> '{creator,id}') DESC, position LIMIT 1`

// advanceQueue gives an unlocked stack to its oldest waiting run. A reservation's holder goes first.
func (u *Update) advanceQueue(ctx context.Context, stack string) error {
	var id string
	if err := u.tx.QueryRow(ctx, sqlNextRun, pgx.NamedArgs{"stack": stack}).Scan(&id); errors.Is(err, pgx.ErrNoRows) {
		return nil
	} else if err != nil {
		return err
	}
	r, err := u.loadRun(ctx, Server(), id)
	if err != nil {
		return err
	}
	owner := r.Creator
	// A user's reservation of a stack does not block that user's own runs. But other users can apply a rollout's run,
	// so any reservation blocks such a run.
	if r.Rollout != nil {
		owner = Server()
	}
	if d, err := u.readWriteContext(ctx, Server(), stack); err != nil || d.lock.blocksPrincipal(owner) {
		return err
	}
	r.TakeLock(newID(state.LockID), u.runActor(Server(), r))
	u.insertLock(Lock{ID: r.Lock, Stack: stack, Holder: r.Runner(), Since: u.at})
	u.auditRunLock(r, "state:lock")
	return u.saveRun(ctx, r)
}
