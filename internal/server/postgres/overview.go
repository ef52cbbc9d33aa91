package postgres

import (
	"cmp"
	"context"
	"slices"

	"github.com/jackc/pgx/v5"

	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/run/wait"
)

// An Overview lists the items that need attention in an organisation, newest first.
type Overview struct {
	Waiting []*Run  // runs that wait for a decision or a recovery
	Failed  []*Run  // failed runs, each its stack's last apply or last attempt at a change
	Drifted []*Run  // each is its stack's last drift check, and found drift that is not ignored
	Locked  []Stack // stacks whose lock is not held by a run, sorted by name

	FailedChecks []*Run        // drift checks that failed
	Held         []StackSource // stacks that pull requests have locked
	Stuck        []*Run        // runs that cannot continue, each with its reason in Wait; oldest first
	Outdated     []string      // names of the stacks that await a decision on a state that survived a database restore
}

// Planned runs of pull requests and unapproved saved plans come last, so that they cannot crowd out the rest.
const sqlOverview = `
	WITH visible AS NOT MATERIALIZED (
		SELECT id FROM stacks WHERE organisation = @organisation AND (@whole OR project = ANY (@projects) OR id = ANY (@stacks))),
	statuses AS MATERIALIZED (SELECT stack, failure, last_check, failed_check, drift FROM stack_statuses JOIN visible ON id = stack)
	SELECT array(SELECT r.id FROM runs r JOIN visible s ON s.id = r.stack
			WHERE organisation = @organisation AND ended_at IS NULL AND stage IN ('needs_override', 'needs_approval', 'uncertain')
			ORDER BY stage = 'needs_approval' AND rollout IS NOT NULL,
				operation = 'save_plan' AND source = 'cli' AND record->'approvals'->0 IS NULL, position DESC LIMIT @limit),
		array(SELECT id FROM statuses JOIN runs ON id = failure ORDER BY position DESC LIMIT @limit),
		array(SELECT id FROM statuses JOIN runs ON id = last_check WHERE drift = 'drifted' ORDER BY position DESC LIMIT @limit),
		array(SELECT id FROM statuses JOIN runs ON id = failed_check ORDER BY position DESC LIMIT @limit),
		array(SELECT l.stack FROM (SELECT stack, created_at FROM state_locks WHERE holder_kind <> 'runner'
				UNION ALL SELECT stack, created_at FROM stack_reservations WHERE expires_at > now()) AS l
			JOIN visible s ON s.id = l.stack ORDER BY l.created_at LIMIT @limit)`

// Overview returns up to limit entries of each list, from the stacks whose runs who may read.
func (v *View) Overview(ctx context.Context, who identity.Principal, organisation string, limit int) (o Overview, err error) {
	if _, err := v.HomeOf(ctx, who, organisation); err != nil {
		return o, err
	}
	args, err := v.listArgs(ctx, who, ListQuery{Organisation: organisation, Limit: limit})
	if err != nil {
		return o, err
	}
	var waiting, failed, drifted, failedChecks, locked []string
	if err := v.tx.QueryRow(ctx, sqlOverview, planned, args).Scan(&waiting, &failed, &drifted, &failedChecks, &locked); err != nil {
		return o, err
	}
	var stuck []string
	if stuck, o.Outdated, err = v.findStuck(ctx, args); err != nil {
		return o, err
	}
	runs, err := v.loadListedRuns(ctx, who, args, slices.Concat(stuck, waiting, failed, drifted, failedChecks))
	if err != nil {
		return o, err
	}
	o.Waiting, o.Failed, o.Drifted, o.FailedChecks = pickRuns(runs, waiting), pickRuns(runs, failed), pickRuns(runs, drifted), pickRuns(runs, failedChecks)
	o.Stuck = pickRuns(runs, stuck)
	slices.SortFunc(o.Waiting, func(a, b *Run) int { return cmp.Compare(b.Position, a.Position) })
	o.Held, err = v.stackSources(ctx, who, organisation, sqlHeldStacks, args)
	if err == nil && len(locked) > 0 {
		o.Locked, _, err = v.Stacks(ctx, who, StackQuery{Organisation: organisation, IDs: locked, Limit: limit})
	}
	return o, err
}

const sqlMayBeStuck = `
	WITH visible AS NOT MATERIALIZED (
		SELECT id, name FROM stacks WHERE organisation = @organisation AND (@whole OR project = ANY (@projects) OR id = ANY (@stacks)))
	SELECT array(SELECT r.id FROM runs r JOIN visible s ON s.id = r.stack
			WHERE ended_at IS NULL AND stage IN ('queued', 'plan_queued', 'planning', 'checking', 'apply_queued') ORDER BY position LIMIT @limit),
		array(SELECT name FROM state_holds JOIN visible ON id = stack
			UNION SELECT stack_name FROM undecided_states WHERE @whole AND organisation = @organisation ORDER BY name LIMIT @limit)`

// findStuck returns the IDs of the runs that cannot continue, and the names of the stacks that await a decision on a
// state that survived a restore.
func (v *View) findStuck(ctx context.Context, args pgx.NamedArgs) (runs, stacks []string, err error) {
	if err := v.tx.QueryRow(ctx, sqlMayBeStuck, planned, args).Scan(&runs, &stacks); err != nil {
		return nil, nil, err
	}
	facts, err := v.readWaitFacts(ctx, runs)
	return slices.DeleteFunc(runs, func(id string) bool { return !wait.IsStuck(facts[id]) }), stacks, err
}
