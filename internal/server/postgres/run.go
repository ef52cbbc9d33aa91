package postgres

import (
	"cmp"
	"context"
	"maps"
	"slices"

	fastjson "github.com/go-json-experiment/json/v1"
	"github.com/jackc/pgx/v5"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/run/wait"
	"github.com/assize-iac/assize/internal/support/problem"
)

// A Run is a remote run with its stack.
type Run struct {
	run.Remote
	Position     int64 // orders runs by creation
	Stack        Stack // without tags, lock and state
	Organisation Organisation
	Now          run.Conditions // the current conditions that the gate checks; zero once the run is final
	Wait         wait.Wait      // why the run is waiting; zero if the server or a runner reads the run

	PullRequestTitle string // only in lists, for a reader of its repository

	grants     []identity.Grant    // of the principal that read it
	saved      int                 // events that are already audited
	referenced map[run.File]string // files whose references are stored
	synced     *attemptNeeds       // the needs that the run's stored attempts already satisfy; nil if unknown
}

// May reports whether the principal that read the run has a permission on its stack.
func (r *Run) May(p identity.Permission) bool { return identity.Allowed(r.grants, p, r.Stack.scope()) }

// Runner returns the principal that holds the run's lock and writes its state.
func (r *Run) Runner() identity.Principal { return runnerOf(r.ID, r.Stack.Organisation) }

func runnerOf(id, organisation string) identity.Principal {
	return identity.Principal{Kind: identity.Runner, ID: id, Name: id, Organisation: organisation}
}

func runCall(who identity.Principal, action string, needs identity.Permission, r *Run) call {
	c := stackCall(who, action, needs, r.Stack)
	c.object = r.ID
	return c
}

// permitRun is like permitCall, but also admits the server, which starts and advances runs.
func (v *View) permitRun(ctx context.Context, c call) error {
	if c.who.Kind == identity.Server {
		return nil
	}
	return v.permitCall(ctx, c)
}

const sqlRunsByID = `
	SELECT r.record, r.position, s.id, s.project, s.name, s.settings, s.created_at, s.updated_at, p.name, o.id, o.name,
		coalesce((SELECT rule FROM approval_rules WHERE stack = s.id AND r.ended_at IS NULL), '{}'),
		coalesce((SELECT jsonb_build_object('id', id, 'lineage', lineage, 'serial', serial, 'digest', artifact) FROM state_versions
			WHERE stack = s.id AND sequence IS NOT NULL AND r.ended_at IS NULL ORDER BY sequence DESC LIMIT 1), '{}'),
		(SELECT progress->>'unenforceable' FROM vcs_links WHERE target = s.id AND r.ended_at IS NULL)
	FROM runs r JOIN stacks s ON s.id = r.stack JOIN projects p ON p.id = s.project JOIN organisations o ON o.id = r.organisation
	WHERE r.id = ANY (@ids) ORDER BY r.position DESC`

func scanRun(row pgx.CollectableRow) (*Run, error) {
	r := &Run{}
	s := &r.Stack
	var record []byte
	var rule storedRule
	var unenforceable *string
	err := row.Scan(&record, &r.Position, &s.ID, &s.Project, &s.Name, &s.Settings, &s.Created, &s.Updated, &s.Above.Name, &r.Organisation.ID, &r.Organisation.Name,
		&rule, &r.Now.State, &unenforceable)
	r.Now.Rule = rule.requirement()
	if unenforceable != nil {
		r.Now.Ban = &problem.Notice{What: "link", Message: *unenforceable, Hint: "correct that before you confirm the run, or discard it"}
	}
	if err == nil {
		err = fastjson.Unmarshal(record, &r.Remote) // fastjson, because every request from a runner decodes a run
	}
	s.Organisation, s.Above.ID, r.saved = r.Organisation.ID, s.Project, len(r.Events)
	r.referenced, r.synced = maps.Clone(r.Files), r.attemptNeeds()
	return r, err
}

// loadRuns reads runs, newest first, as who sees them. It checks no permission.
func (v *View) loadRuns(ctx context.Context, who identity.Principal, ids ...string) ([]*Run, error) {
	grants, err := v.grantsOf(ctx, who)
	if err != nil {
		return nil, err
	}
	var runs []*Run
	var b pgx.Batch
	b.Queue(sqlRunsByID, pgx.NamedArgs{"ids": ids}).Query(func(rows pgx.Rows) (err error) {
		runs, err = pgx.CollectRows(rows, scanRun)
		return err
	})
	err = v.tx.sendBatch(ctx, &b)
	for _, r := range runs {
		r.grants = grants
		if err == nil && !r.Stage.Final() {
			r.Now, err = v.gateConditions(ctx, who, r)
		}
	}
	if err == nil && who.Kind != identity.Server && who.Kind != identity.Runner {
		err = v.explainWaits(ctx, runs)
	}
	return runs, err
}

func (v *View) loadRun(ctx context.Context, who identity.Principal, id string) (*Run, error) {
	runs, err := v.loadRuns(ctx, who, id)
	if err != nil || len(runs) == 0 {
		return nil, cmp.Or(err, error(notFound()))
	}
	return runs[0], nil
}

// Run returns a run to a principal that has the given permission on its stack.
func (v *View) Run(ctx context.Context, who identity.Principal, id string, needs identity.Permission) (*Run, error) {
	r, err := v.loadRun(ctx, who, id)
	if err != nil {
		return nil, err
	}
	if err := v.permitRun(ctx, runCall(who, "run:read", needs, r)); err != nil {
		return nil, err
	}
	return r, nil
}

// A RunQuery selects runs of one stack or organisation. Empty filters match every run.
type RunQuery struct {
	Stack, Organisation string // ID of one of them

	Stages     []run.Stage
	Sources    []run.Source
	Operations []string // of [run.Request.Operation]
	StackNames []string
	Selection  v1.StackSelection
	Search     string // substring of the ID, message, commit, creator or stack
	Before     int64  // selects runs whose Position is below this one
	Applied    bool   // selects only the runs whose apply has started

	Offset, Limit int
}

const sqlFindRuns = `
	WITH found AS (
		SELECT r.id, r.position FROM runs r JOIN stacks s ON s.id = r.stack
		WHERE r.organisation = @organisation AND (@stack = '' OR r.stack = @stack) AND (@before::bigint = 0 OR r.position < @before)
			AND (@whole OR s.project = ANY (@projects) OR s.id = ANY (@stacks))
			AND (coalesce(cardinality(@stages::text[]), 0) = 0 OR r.stage = ANY (@stages))
			AND (coalesce(cardinality(@sources::text[]), 0) = 0 OR r.source = ANY (@sources))
			AND (coalesce(cardinality(@operations::text[]), 0) = 0 OR r.operation = ANY (@operations))
			AND (coalesce(cardinality(@names::text[]), 0) = 0 OR s.name = ANY (@names))
			AND (@selection::jsonb IS NULL OR s.id IN (SELECT id FROM selected_stacks(@selection)))
			AND (NOT @applied::boolean OR r.record->>'granted' IS NOT NULL)
			AND (@search = '' OR strpos(lower(concat_ws(' ', r.id, r.record #>> '{request,message}', r.record #>> '{request,commit}',
				r.record #>> '{creator,name}', r.record #>> '{rollout,key}', CASE WHEN @stack = '' THEN s.name END)), lower(@search)) > 0))
	SELECT array(SELECT id FROM found ORDER BY position DESC OFFSET @offset LIMIT @limit), (SELECT count(*) FROM found)`

// Runs returns a page of the runs that the caller may see, newest first, and their total.
func (v *View) Runs(ctx context.Context, who identity.Principal, q RunQuery) (runs []*Run, total int, err error) {
	if q.Stack != "" {
		s, err := v.readStack(ctx, q.Stack)
		if err != nil {
			return nil, 0, err
		}
		if err := v.permitCall(ctx, stackCall(who, "run:list", identity.RunRead, s)); err != nil {
			return nil, 0, err
		}
		q.Organisation = s.Organisation
	}
	grants, err := v.grantsOf(ctx, who)
	if err != nil {
		return nil, 0, err
	}
	args := pgx.NamedArgs{"organisation": q.Organisation, "stack": q.Stack, "before": q.Before, "stages": toStrings(q.Stages), "sources": toStrings(q.Sources),
		"operations": q.Operations, "names": q.StackNames, "search": q.Search, "applied": q.Applied, "offset": q.Offset, "limit": q.Limit}
	if args["selection"], err = encodeSelection(q.Organisation, q.Selection); err != nil {
		return nil, 0, err
	}
	addVisibilityArgs(slices.DeleteFunc(grants, func(g identity.Grant) bool { return !g.Permissions().Has(identity.RunRead) }), q.Organisation, args)
	var ids []string
	if err := v.tx.QueryRow(ctx, sqlFindRuns, args).Scan(&ids, &total); err != nil {
		return nil, 0, err
	}
	runs, err = v.loadRuns(ctx, who, ids...)
	return runs, total, err
}

func toStrings[T ~string](values []T) []string {
	out := []string{}
	for _, value := range values {
		out = append(out, string(value))
	}
	return out
}

// sqlGrantsOfRun gives a run its roles for as long as it executes user code. It may write
// state only after the apply is granted.
const sqlGrantsOfRun = `
	WITH own AS (
		SELECT r.stage, s.organisation, s.project, s.id, r.record #> '{rollout,upstream}' AS upstream FROM runs r JOIN stacks s ON s.id = r.stack
		WHERE r.id = @id AND EXISTS (SELECT FROM run_attempts WHERE run = @id AND status IS NOT DISTINCT FROM 'running' AND phase IN ('plan', 'apply')))
	SELECT CASE WHEN stage IN ('applying', 'uncertain') THEN 'run-apply' ELSE 'run-plan' END, organisation, project, id, NULL::text[] FROM own
	UNION ALL SELECT 'run-modules', organisation, '', '', NULL FROM own
	UNION ALL SELECT 'run-consumer', s.organisation, s.project, s.id, NULL
		FROM own, jsonb_array_elements(upstream) u JOIN stacks s ON s.id = u->>'id' WHERE s.project = own.project
	UNION ALL SELECT 'run-consumer', s.organisation, s.project, s.id, NULL
		FROM own JOIN state_consumers c ON c.consumer = own.id JOIN stacks s ON s.id = c.stack
	UNION ALL SELECT 'run-consumer', s.organisation, s.project, s.id, NULL FROM own JOIN stacks s ON s.organisation = own.organisation
		WHERE s.settings @> '{"global-remote-state": true}' OR s.settings @> '{"project-remote-state": true}' AND s.project = own.project`
