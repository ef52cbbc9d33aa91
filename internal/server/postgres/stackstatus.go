package postgres

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/support/lazy"
)

// The statuses of a stack that are not those of a run (docs/reference/web.md#a-stacks-status).
const (
	StatusIdle         = "idle"
	StatusAbandoned    = "abandoned"
	StatusDestroyed    = "destroyed" // filters go by the status of its run
	StatusDrifted      = "drifted"
	StatusDriftIgnored = "drift_ignored"
	StatusNoDrift      = "no_drift"
	StatusCheckFailed  = "drift_check_failed"

	StatusFailedOrDenied = "failed_or_denied" // used only in filters; no stack has this status
)

// A StackStatus is a stack as every page shows it. The view stack_statuses selects its runs.
type StackStatus struct {
	Stack
	Key        string      // in its repository, if it has one
	Source     StackSource // zero unless the reader can see that repository
	LastChange time.Time   // of its status or state
	Abandoned  bool
	Held       bool // the stack awaits a decision on a state that survived a database restore

	BackendResources *int // the resources in the stack's own backend, as its runs last saw them; nil if it has none, or they are unknown

	Run         *Run   // gives the stack its status and change counts; may be nil
	Drift       string // StatusDrifted, StatusDriftIgnored, StatusNoDrift or "" for unknown
	LastCheck   *Run   // the drift check that Drift comes from, or nil
	FailedCheck *Run   // a failed drift check that is later than LastCheck, or nil
}

// StatusWord returns the status of the stack's run, StatusIdle or StatusAbandoned. After a destroy, it is StatusDestroyed.
func (s StackStatus) StatusWord() string {
	switch {
	case s.Abandoned:
		return StatusAbandoned
	case s.Run == nil:
		return StatusIdle
	case leavesNothing(s.Run):
		return StatusDestroyed
	}
	return s.Run.StatusWord()
}

// leavesNothing reports whether a run has destroyed a whole stack, or has found nothing left to destroy. The latter
// follows when a pull request deletes the stack's code after the destroy.
func leavesNothing(r *Run) bool {
	isDone := r.Stage == run.StageApplied || (r.Stage == run.StageFinished && !r.HasChanges)
	return isDone && r.Request.Destroy && !r.Request.IsPartial()
}

// Resources returns the number of the stack's resources, or nil if that is unknown.
func (s StackStatus) Resources() *int {
	if s.BackendResources == nil && s.State != nil && !s.State.Encrypted {
		return &s.State.Resources
	}
	return s.BackendResources
}

// Label prefers a stack's key in its repository to its generated name.
func (s StackStatus) Label() string {
	return cmp.Or(s.Key, s.Name)
}

var generatedName = lazy.Regexp(`-[0-9a-f]{8}$`)

// Alias returns the name that a user gave to a stack that is displayed under its repository key. It returns "" for
// other stacks and for generated names.
func (s StackStatus) Alias() string {
	if s.Name == s.Label() || generatedName().MatchString(s.Name) {
		return ""
	}
	return s.Name
}

// EffectiveTags returns the stack's tags, and those of its project that they do not replace.
func (s StackStatus) EffectiveTags() []Tag {
	tags := slices.Clone(s.Tags)
	for _, inherited := range s.Above.Tags {
		if !slices.ContainsFunc(s.Tags, func(t Tag) bool { return t.Key == inherited.Key }) {
			tags = append(tags, inherited)
		}
	}
	return tags
}

// sqlListStacks is planned for its actual arguments, so it reads only names and keys unless a filter or the order needs
// more. The first condition on @search exists only so that indexes can find the candidates; the second condition's IN
// would prevent that.
const sqlListStacks = `
	WITH by_key AS (
		SELECT stack FROM repository_stacks WHERE repository IN (SELECT id FROM repositories WHERE organisation = @organisation)
			AND strpos(translate(lower(key), '/:._ ', '-----'), translate(lower(@search::text), '/:._ ', '-----')) > 0),
	found AS NOT MATERIALIZED (
		SELECT id, name FROM stacks s
		WHERE organisation = @organisation AND (@whole OR project = ANY (@projects) OR id = ANY (@stacks))
			AND (@stack::text IS NULL OR id = @stack) AND (@project::text IS NULL OR project = @project)
			AND (@stack IS NOT NULL OR @abandoned::boolean OR id NOT IN (SELECT stack FROM abandoned_stacks))
			AND (trigrams(@search) IS NULL OR trigrams(name) @> trigrams(@search) OR id = ANY (array(SELECT stack FROM by_key)))
			AND (@search::text IS NULL OR strpos(lower(name), lower(@search)) > 0 OR id IN (SELECT stack FROM by_key))
			AND (@more_words::text[] IS NULL OR NOT EXISTS (SELECT FROM unnest(@more_words::text[]) AS word WHERE strpos(lower(s.name), lower(word)) = 0
				AND NOT EXISTS (SELECT FROM repository_stacks WHERE stack = s.id
					AND strpos(translate(lower(key), '/:._ ', '-----'), translate(lower(word), '/:._ ', '-----')) > 0)))
			AND (@repository::text IS NULL OR @repository = ANY (@repositories) AND id IN (
				SELECT stack FROM repository_stacks WHERE repository = @repository UNION ALL SELECT stack FROM vcs_links WHERE repository = @repository))
			AND (@selection::jsonb IS NULL OR id IN (SELECT id FROM selected_stacks(@selection)))
			AND (@status::text[] IS NULL OR @abandoned AND id IN (SELECT stack FROM abandoned_stacks) OR (
				SELECT @drift::text[] IS NOT NULL AND drift = ANY (@drift) OR @run_status::text[] IS NOT NULL AND status = ANY (@run_status)
					OR 'failed_or_denied' = ANY (@status) AND failure IS NOT NULL
				OR 'drift_check_failed' = ANY (@status) AND failed_check IS NOT NULL FROM stack_statuses WHERE stack = s.id))
			AND (@from::timestamptz IS NULL AND @to::timestamptz IS NULL OR (SELECT updated_at <@ tstzrange(@from, @to) FROM stack_statuses WHERE stack = s.id)))
	SELECT (SELECT count(*) FROM found), array(SELECT id FROM found s LEFT JOIN repository_stacks l ON l.stack = s.id
		ORDER BY @direction::int * CASE @sort::text
				WHEN 'status' THEN (SELECT coalesce(array_position(@statuses::text[], status), 99) FROM stack_statuses WHERE stack = s.id)
				WHEN 'updated' THEN (SELECT extract(epoch FROM updated_at) FROM stack_statuses WHERE stack = s.id)
				WHEN 'changes' THEN (SELECT (SELECT changes FROM run_statuses WHERE id = run) FROM stack_statuses WHERE stack = s.id)
				WHEN 'resources' THEN coalesce(
					(SELECT (SELECT count(*) FROM explorer_resources WHERE stack = s.id) FROM explorer_stacks WHERE stack = s.id AND observed->>'source' = 'run' AND gap = ''),
					(SELECT resources FROM state_versions WHERE stack = s.id AND sequence IS NOT NULL ORDER BY sequence DESC LIMIT 1)) END,
			CASE WHEN @sort = 'name' AND @direction < 0 THEN lower(coalesce(l.key, name)) END DESC, lower(coalesce(l.key, name)), lower(name) OFFSET @offset LIMIT @limit)`

// sqlStacksByLabel returns the number of abandoned stacks, and a page of the others. It selects the stacks that have no
// repository key separately, because only then can the index on names supply their order.
const sqlStacksByLabel = `
	WITH visible AS NOT MATERIALIZED (
		SELECT id, lower(name) AS name FROM stacks
		WHERE organisation = @organisation AND (@whole OR project = ANY (@projects) OR id = ANY (@stacks)) AND (@project::text IS NULL OR project = @project)),
	abandoned AS (SELECT id FROM visible JOIN abandoned_stacks ON stack = id)
	SELECT (SELECT count(*) FROM abandoned), array(SELECT id FROM (
			(SELECT id, name AS label, name FROM visible s
				WHERE id NOT IN (SELECT id FROM abandoned) AND NOT EXISTS (SELECT FROM repository_stacks WHERE stack = s.id)
				ORDER BY CASE WHEN @direction::int < 0 THEN name END DESC, name LIMIT @offset::bigint + @limit::bigint)
			UNION ALL SELECT id, lower(key), name FROM visible JOIN repository_stacks ON stack = id) AS labelled
		ORDER BY CASE WHEN @direction < 0 THEN label END DESC, label, name OFFSET @offset LIMIT @limit)`

// selectStacks returns the IDs of the stacks on a page, and the total. A list that is sorted by name and filtered at
// most by project uses faster queries, which neither count nor sort every stack.
func (v *View) selectStacks(ctx context.Context, q ListQuery, args pgx.NamedArgs) (ids []string, total int, err error) {
	filtered := q.Repository != "" || q.Stack != "" || q.Pattern != "" || q.Environment != "" || len(q.Search)+len(q.Statuses)+len(q.Tags) > 0 || !q.From.IsZero() || !q.To.IsZero()
	if filtered || q.Sort != "name" {
		err = v.tx.QueryRow(ctx, sqlListStacks, planned, args).Scan(&total, &ids)
		return ids, total, err
	}
	if err := v.tx.QueryRow(ctx, sqlStackCount, args).Scan(&total); err != nil {
		return nil, 0, err
	}
	var abandoned int
	err = v.tx.QueryRow(ctx, sqlStacksByLabel, planned, args).Scan(&abandoned, &ids)
	return ids, total - abandoned, err
}

// StackList returns a page of the stacks whose runs who may read, and their total. It sorts by
// name, status, changes, resources or updated, and then by name, which is [StackStatus.Label].
func (v *View) StackList(ctx context.Context, who identity.Principal, q ListQuery) (stacks []StackStatus, total int, err error) {
	if _, err := v.HomeOf(ctx, who, q.Organisation); err != nil {
		return nil, 0, err
	}
	args, err := v.listArgs(ctx, who, q)
	if err != nil {
		return nil, 0, err
	}
	q.addStackArgs(args)
	ids, total, err := v.selectStacks(ctx, q, args)
	if err != nil {
		return nil, 0, err
	}
	stacks, err = v.loadStackStatuses(ctx, who, q.Organisation, args, ids)
	return stacks, total, err
}

// addStackArgs adds a list query's SQL arguments. It groups the requested statuses by the column that holds them, so
// that the query need not compute the other columns.
func (q ListQuery) addStackArgs(args pgx.NamedArgs) {
	var drift, ofRuns []string
	for _, status := range q.Statuses {
		switch status {
		case StatusDrifted, StatusDriftIgnored, StatusNoDrift:
			drift = append(drift, status)
		case StatusFailedOrDenied, StatusAbandoned, StatusCheckFailed:
		default:
			ofRuns = append(ofRuns, status)
		}
	}
	args["drift"], args["run_status"], args["abandoned"] = drift, ofRuns, slices.Contains(q.Statuses, StatusAbandoned)
	if len(q.Search) > 0 { // only the first search word is looked up in the index
		args["search"], args["more_words"] = q.Search[0], nilIfEmpty(q.Search[1:])
	}
}

const sqlStackStatuses = `
	SELECT coalesce(run, ''), coalesce(last_check, ''), coalesce(failed_check, ''), drift, updated_at, EXISTS (SELECT FROM abandoned_stacks WHERE stack = t.stack),
		coalesce((SELECT key FROM repository_stacks WHERE stack = t.stack), ''), stack_held(stack),
		(SELECT (SELECT count(*) FROM explorer_resources WHERE stack = t.stack) FROM explorer_stacks WHERE stack = t.stack AND observed->>'source' = 'run' AND gap = '')
	FROM stack_statuses t WHERE stack = ANY (@ids) ORDER BY array_position(@ids, stack)`

// loadStackStatuses returns stacks in the order of ids. It checks no permission; args come from listArgs.
func (v *View) loadStackStatuses(ctx context.Context, who identity.Principal, organisation string, args pgx.NamedArgs, ids []string) ([]StackStatus, error) {
	if len(ids) == 0 {
		return nil, nil
	}
	stacks, _, err := v.Stacks(ctx, who, StackQuery{Organisation: organisation, IDs: ids, Limit: len(ids)})
	if err != nil {
		return nil, err
	}
	sources, err := v.stackSources(ctx, who, organisation, sqlStackSources, pgx.NamedArgs{"stacks": ids})
	if err != nil {
		return nil, err
	}
	rows, err := v.tx.Query(ctx, sqlStackStatuses, pgx.NamedArgs{"ids": ids})
	if err != nil {
		return nil, err
	}
	found, err := pgx.CollectRows(rows, pgx.RowToStructByPos[struct {
		Run, LastCheck, FailedCheck, Drift string
		Updated                            time.Time
		Abandoned                          bool
		Key                                string
		Held                               bool
		BackendResources                   *int
	}])
	if err != nil {
		return nil, err
	}
	var runIDs []string
	for _, f := range found {
		runIDs = append(runIDs, f.Run, f.LastCheck, f.FailedCheck)
	}
	runs, err := v.loadListedRuns(ctx, who, args, runIDs)
	if err != nil {
		return nil, err
	}
	all, byID := make([]StackStatus, len(found)), map[string]*StackStatus{}
	for i, f := range found {
		all[i] = StackStatus{Key: f.Key, LastChange: f.Updated, Abandoned: f.Abandoned, Held: f.Held, Run: runs[f.Run], Drift: f.Drift, LastCheck: runs[f.LastCheck], FailedCheck: runs[f.FailedCheck]}
		all[i].BackendResources = f.BackendResources
		byID[ids[i]] = &all[i]
	}
	for _, s := range stacks {
		byID[s.ID].Stack = s
	}
	for _, s := range sources {
		byID[s.Stack].Source = s
	}
	return all, nil
}

const sqlBackendResources = `
	SELECT (SELECT (SELECT count(*) FROM explorer_resources WHERE stack = @stack) FROM explorer_stacks WHERE stack = @stack AND observed->>'source' = 'run' AND gap = '')`

// BackendResources returns [StackStatus.BackendResources] for one stack.
func (v *View) BackendResources(ctx context.Context, who identity.Principal, id string) (n *int, err error) {
	if _, err := v.Stack(ctx, who, id); err != nil {
		return nil, err
	}
	err = v.tx.QueryRow(ctx, sqlBackendResources, pgx.NamedArgs{"stack": id}).Scan(&n)
	return n, err
}
