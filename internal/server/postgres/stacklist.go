package postgres

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5"

	"github.com/assize-iac/assize/internal/identity"
)

// A StackQuery filters and pages an organisation's stacks, ordered by name. Empty fields do not
// filter.
type StackQuery struct {
	Organisation string   // id
	Project      string   // id
	Name         string   // a part of the name
	Wildcard     string   // the name, with * for anything
	Tags         []Tag    // all must match by key, and by value unless it is ""
	Without      []string // tag keys to exclude
	IDs          []string // only these, unless nil
	RunOrder     int      // by the latest run, before the name: 1 for oldest first, -1 for newest first
	Descending   bool
	Offset       int
	Limit        int
}

const sqlStackCount = `
	SELECT coalesce(sum(stacks), 0) + (
		SELECT count(*) FROM stacks s WHERE s.id = ANY(@stacks) AND s.organisation = @organisation
			AND (@project::text IS NULL OR s.project = @project) AND NOT (@whole OR s.project = ANY(@projects)))
	FROM projects
	WHERE organisation = @organisation AND (@project::text IS NULL OR id = @project) AND (@whole OR id = ANY(@projects))`

const sqlStackScopes = `
	SELECT id FROM stacks
	WHERE organisation = @organisation AND (@whole OR project = ANY(@projects) OR id = ANY(@stacks))
		AND (@project::text IS NULL OR project = @project)
	ORDER BY CASE WHEN @descending THEN NULL ELSE lower(name) END, CASE WHEN @descending THEN lower(name) END DESC
	LIMIT @limit OFFSET @offset`

const sqlStacksFound = `
	SELECT count(*), coalesce((array_agg(id))[@offset + 1 : @offset + @limit], '{}') FROM (SELECT id FROM stacks
	WHERE organisation = @organisation AND (@whole OR project = ANY(@projects) OR id = ANY(@stacks))
		AND (@project::text IS NULL OR project = @project)
		AND (@ids::text[] IS NULL OR id = ANY(@ids))
		AND (trigrams(@part) IS NULL OR trigrams(name) @> trigrams(@part))
		AND (@name::text IS NULL OR strpos(lower(name), lower(@name)) > 0)
		AND (@wildcard::text IS NULL OR lower(name) LIKE lower(@wildcard))
		AND (@keys::text[] IS NULL OR id IN (
			SELECT g.stack FROM unnest(@keys::text[], @values::text[]) AS w (key, value)
				JOIN tags t ON t.organisation = @organisation AND t.key = w.key
				JOIN tagged g ON g.tag = t.id AND w.value IN ('', g.value)
			GROUP BY g.stack HAVING count(*) = cardinality(@keys)))
		AND (@without::text[] IS NULL OR NOT EXISTS (
			SELECT FROM tagged g JOIN tags t ON t.id = g.tag WHERE g.stack = stacks.id AND t.key = ANY(@without)))
	ORDER BY CASE WHEN @run_order::int <> 0 THEN @run_order * (SELECT max(position) FROM runs WHERE stack = stacks.id AND operation <> 'plan_only') END,
		CASE WHEN @descending THEN NULL ELSE lower(name) END, CASE WHEN @descending THEN lower(name) END DESC) AS found`

const sqlStacksByID = `
	SELECT id, organisation, project, name, settings, created_at, updated_at FROM stacks WHERE id = ANY(@ids)
	ORDER BY array_position(@ids, id)`

// Stacks returns the stacks that match q and that the principal may see, and their count without
// the limit. An empty result is not a denial.
//
// The page is selected from the indexes alone before any stack is read.
func (v *View) Stacks(ctx context.Context, who identity.Principal, q StackQuery) ([]Stack, int, error) {
	grants, err := v.grantsOf(ctx, who)
	if err != nil {
		return nil, 0, err
	}
	args := q.args()
	addVisibilityArgs(grants, q.Organisation, args)
	var ids []string
	var total int
	if q.hasFilter() {
		err = v.tx.QueryRow(ctx, sqlStacksFound, planned, args).Scan(&total, &ids)
	} else {
		ids, total, err = v.stackScopes(ctx, q, args)
	}
	if err != nil {
		return nil, 0, err
	}
	rows, err := v.tx.Query(ctx, sqlStacksByID, pgx.NamedArgs{"ids": ids})
	if err != nil {
		return nil, 0, err
	}
	found, err := pgx.CollectRows(rows, func(row pgx.CollectableRow) (Stack, error) { return scanStack(row) })
	if err != nil {
		return nil, 0, err
	}
	return found, total, v.loadStackDetails(ctx, found)
}

// hasFilter reports whether the query filters stacks.
func (q StackQuery) hasFilter() bool {
	return q.IDs != nil || q.RunOrder != 0 || q.Name != "" || q.Wildcard != "" || len(q.Tags)+len(q.Without) != 0
}

// stackScopes returns the IDs of the stacks on a page of an unfiltered list, and the total. The total comes from stored
// counters, so the stacks need not all be counted.
func (v *View) stackScopes(ctx context.Context, q StackQuery, args pgx.NamedArgs) ([]string, int, error) {
	var total int
	if err := v.tx.QueryRow(ctx, sqlStackCount, args).Scan(&total); err != nil {
		return nil, 0, err
	}
	reversed := q.reverseLatePage(total, args)
	rows, err := v.tx.Query(ctx, sqlStackScopes, planned, args)
	if err != nil {
		return nil, 0, err
	}
	ids, err := pgx.CollectRows(rows, pgx.RowTo[string])
	if reversed {
		slices.Reverse(ids)
	}
	return ids, total, err
}

// reverseLatePage makes a page in the second half of a list be read from the end, because the database scans
// all rows before an offset.
func (q StackQuery) reverseLatePage(total int, args pgx.NamedArgs) bool {
	if q.Offset <= total/2 {
		return false
	}
	n := max(0, min(q.Limit, total-q.Offset))
	args["descending"], args["limit"], args["offset"] = !q.Descending, n, max(0, total-q.Offset-n)
	return true
}

// planned makes Postgres plan a query for its actual arguments, so that unused filters cost
// nothing.
const planned = pgx.QueryExecModeCacheDescribe

func (q StackQuery) args() pgx.NamedArgs {
	wildcard := strings.NewReplacer(`\`, `\\`, `%`, `\%`, `_`, `\_`, `*`, `%`).Replace(q.Wildcard)
	var keys, values []string // nil becomes NULL, which disables the filter
	tags := slices.SortedFunc(slices.Values(q.Tags), func(a, b Tag) int {
		return cmp.Or(cmp.Compare(a.Key, b.Key), cmp.Compare(a.Value, b.Value))
	})
	for _, t := range slices.Compact(tags) {
		keys, values = append(keys, t.Key), append(values, t.Value)
	}
	return pgx.NamedArgs{"organisation": q.Organisation, "project": nullIfEmpty(q.Project), "name": nullIfEmpty(q.Name),
		"wildcard": nullIfEmpty(wildcard), "part": q.Name + "*" + q.Wildcard, "keys": keys, "values": values, "without": q.Without,
		"ids": q.IDs, "run_order": q.RunOrder, "descending": q.Descending, "limit": q.Limit, "offset": q.Offset}
}
