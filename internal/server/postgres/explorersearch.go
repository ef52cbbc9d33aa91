package postgres

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/inventory"
	"github.com/assize-iac/assize/internal/support/problem"
)

// An ExplorerQuery selects entries of the Explorer's index. Empty filters match everything.
type ExplorerQuery struct {
	Organisation string // ID
	Stack        string // ID; for changes, also the name or key of deleted stacks, or a former name
	Text         string // see [inventory.ParseQuery]
	After        string // the Cursor of the previous page's last entry
	Limit        int
	Selection    v1.StackSelection

	Kind, Name, Version string // filter searches for versions
	UnknownVersion      bool   // instead of the matches, the versions that cannot be compared with Version
	Address             string // filters searches for changes
	Since, Until        string // filter searches for changes; see [inventory.ParsePeriod]
}

// A Found is an entry of a page, with the cursor of the entries that follow it.
type Found[T any] struct {
	Item   T
	Cursor string
}

// sqlAvoidScans turns sequential scans off. The search keys are stored out of line, so the planner underestimates the
// cost of scanning them.
const sqlAvoidScans = `
	SELECT set_config('enable_seqscan', 'off', true)`

// permitExplorer admits the organisation's members, and returns the SQL arguments for q. The arguments whole, projects
// and stacks select the stacks that the caller can see. The same names with the prefix state_ select the stacks whose
// state the caller may read.
func (v *View) permitExplorer(ctx context.Context, who identity.Principal, q ExplorerQuery) (pgx.NamedArgs, error) {
	if _, err := v.HomeOf(ctx, who, q.Organisation); err != nil {
		return nil, err
	}
	grants, err := v.grantsOf(ctx, who)
	if err != nil {
		return nil, err
	}
	text, err := inventory.ParseQuery(q.Text)
	if err != nil {
		return nil, err
	}
	args := pgx.NamedArgs{"organisation": q.Organisation, "stack": q.Stack, "patterns": text.Patterns, "keys": text.Keys, "tags": text.Tags,
		"phrase": text.Phrase, "limit": q.Limit}
	if args["selection"], err = encodeSelection(q.Organisation, q.Selection); err != nil {
		return nil, err
	}
	// Keep only the grants that can read both runs and state. Internal roles lack run:read, so a run's own token finds
	// nothing.
	for _, needs := range []identity.Permission{identity.RunRead, identity.StateRead} {
		grants = slices.DeleteFunc(grants, func(g identity.Grant) bool { return !g.Permissions().Has(needs) })
		reached := pgx.NamedArgs{}
		addVisibilityArgs(grants, q.Organisation, reached)
		for name, value := range reached {
			if needs == identity.StateRead {
				name = "state_" + name
			}
			args[name] = value
		}
	}
	return args, nil
}

func invalidCursor() error {
	return problem.New(api.Invalid, "invalid cursor").WithHint("start again from the first page")
}

// splitCursor reads "POSITION REST". The empty cursor has the position 0.
func splitCursor(cursor string) (position int32, rest string, err error) {
	number, rest, _ := strings.Cut(cursor, " ")
	n, err := strconv.ParseInt(cmp.Or(number, "0"), 10, 32)
	if err != nil || n < 0 {
		return 0, "", invalidCursor()
	}
	return int32(n), rest, nil
}

// sqlSearchResources selects a page of resources. It fixes the order of the stacks in an array, so that the search can
// stop when the page is full.
const sqlSearchResources = `
	WITH page AS MATERIALIZED (
		SELECT c.n, c.stack, r.position, r.resource FROM unnest(array(
			SELECT s.id FROM stacks s LEFT JOIN repository_stacks l ON l.stack = s.id
			WHERE s.organisation = @organisation AND (@state_whole OR s.project = ANY (@state_projects) OR s.id = ANY (@state_stacks))
				AND (@stack = '' OR s.id = @stack) AND lower(coalesce(l.key || ' ', '') || s.name) COLLATE "C" >= @after_name
				AND (@selection::jsonb IS NULL OR s.id IN (SELECT id FROM selected_stacks(@selection)))
				AND (cardinality(@keys::int[]) = 0 OR s.id IN (SELECT unnest(array(SELECT stack FROM explorer_keys WHERE keys @> @keys))))
			ORDER BY lower(coalesce(l.key || ' ', '') || s.name) COLLATE "C")) WITH ORDINALITY AS c (stack, n),
		LATERAL (SELECT position, resource FROM explorer_resources
			WHERE stack = c.stack AND search LIKE ALL (@patterns::text[])
				AND (cardinality(@tags::text[]) = 0 OR NOT EXISTS (SELECT FROM unnest(@tags::text[]) AS term
					WHERE strpos(lower(replace(concat_ws(' ', resource->>'address', resource->>'id', resource->>'arn', resource->>'name'), '"', '')), term) = 0
						AND NOT EXISTS (SELECT FROM json_each_text(resource->'tags') AS tag,
								unnest(ARRAY[tag.value, '', split_part(tag.value, ' ', 1)]) AS form (value),
								lower(replace(' ' || tag.key || '=' || form.value || ' ', '"', '')) AS spelling
							WHERE strpos(spelling, ' ' || term || ' ') > 0 AND strpos(@phrase, spelling) > 0)))
				AND position > CASE WHEN c.n = 1 AND c.stack = @after_stack THEN @after_position ELSE 0 END
			ORDER BY position LIMIT @limit) r
		ORDER BY c.n, r.position LIMIT @limit)
	SELECT page.resource, s.id, s.name, coalesce(l.key, ''), x.observed, page.position, lower(coalesce(l.key || ' ', '') || s.name)
	FROM page JOIN stacks s ON s.id = page.stack JOIN explorer_stacks x ON x.stack = page.stack
		LEFT JOIN repository_stacks l ON l.stack = page.stack ORDER BY page.n, page.position`

// SearchResources finds resources in the stacks whose state who may read, by stack and address.
func (v *View) SearchResources(ctx context.Context, who identity.Principal, q ExplorerQuery) ([]Found[v1.IndexedResource], error) {
	args, err := v.permitExplorer(ctx, who, q)
	if err != nil {
		return nil, err
	}
	position, stack, err := splitCursor(q.After)
	if err != nil {
		return nil, err
	}
	id, name, _ := strings.Cut(stack, " ")
	args["after_position"], args["after_stack"], args["after_name"] = position, id, name
	v.tx.queueStatement(sqlAvoidScans, nil)
	return collectPlanned(ctx, v, sqlSearchResources, args, func(row pgx.CollectableRow) (f Found[v1.IndexedResource], err error) {
		r := &f.Item
		err = row.Scan(r, &r.Stack.ID, &r.Stack.Name, &r.Stack.Key, &r.Observed, &position, &name)
		f.Cursor = fmt.Sprintf("%d %s %s", position, r.Stack.ID, name)
		return f, err
	})
}

func collectPlanned[T any](ctx context.Context, v *View, query string, args pgx.NamedArgs, scan pgx.RowToFunc[T]) ([]T, error) {
	rows, err := v.tx.Query(ctx, query, planned, args)
	if err != nil {
		return nil, err
	}
	return pgx.CollectRows(rows, scan)
}

const sqlSearchVersions = `
	SELECT s.id, s.name, coalesce(l.key, ''), x.kind, x.name, x.version, x.observed
	FROM explorer_versions x JOIN stacks s ON s.id = x.stack LEFT JOIN repository_stacks l ON l.stack = x.stack
	WHERE x.organisation = @organisation AND (@whole OR s.project = ANY (@projects) OR s.id = ANY (@stacks))
		AND (@selection::jsonb IS NULL OR x.stack IN (SELECT id FROM selected_stacks(@selection)))
		AND (@stack = '' OR x.stack = @stack) AND (@kind = '' OR x.kind = @kind) AND x.search LIKE ALL (@patterns::text[])
		AND (@name = '' OR x.name = @name AND x.version = @version)
		AND CASE WHEN @unknown THEN x.version = '' OR @from::int[] IS NOT NULL AND x.version !~ '^v?\d{1,9}(\.\d{1,9}){0,2}([-+]|$)'
		ELSE (@version = '' OR starts_with(ltrim(x.version, 'v') || '.', ltrim(@version, 'v') || '.'))
		AND (@from::int[] IS NULL OR (SELECT v >= @from AND v < @to::int[] FROM (SELECT (string_to_array(numbers, '.')::int[] || '{0,0}'::int[])[1:3] AS v
			FROM substring(x.version FROM '^v?(\d{1,9}(?:\.\d{1,9}){0,2})(?:[-+]|$)') AS numbers WHERE numbers IS NOT NULL) padded)) END
	ORDER BY x.name, x.version, lower(coalesce(l.key || ' ', '') || s.name) COLLATE "C", x.kind OFFSET @offset LIMIT @limit`

const sqlCountVersions = `
	SELECT x.kind, x.name, x.version, count(*) FROM explorer_versions x
	WHERE x.organisation = @organisation
		AND (@whole OR x.stack IN (SELECT id FROM stacks WHERE project = ANY (@projects) OR id = ANY (@stacks)))
		AND (@selection::jsonb IS NULL OR x.stack IN (SELECT id FROM selected_stacks(@selection)))
		AND (@stack = '' OR x.stack = @stack) AND (@kind = '' OR x.kind = @kind) AND x.search LIKE ALL (@patterns::text[])
		AND CASE WHEN @unknown THEN x.version = '' OR @from::int[] IS NOT NULL AND x.version !~ '^v?\d{1,9}(\.\d{1,9}){0,2}([-+]|$)'
		ELSE (@version = '' OR starts_with(ltrim(x.version, 'v') || '.', ltrim(@version, 'v') || '.'))
		AND (@from::int[] IS NULL OR (SELECT v >= @from AND v < @to::int[] FROM (SELECT (string_to_array(numbers, '.')::int[] || '{0,0}'::int[])[1:3] AS v
			FROM substring(x.version FROM '^v?(\d{1,9}(?:\.\d{1,9}){0,2})(?:[-+]|$)') AS numbers WHERE numbers IS NOT NULL) padded)) END
	GROUP BY x.kind, x.name, x.version
	ORDER BY x.kind DESC, x.name, string_to_array(substring(x.version FROM '^v?(\d{1,9}(?:\.\d{1,9})*)'), '.')::int[] DESC NULLS LAST, x.version
	OFFSET @offset LIMIT @limit`

func addVersionArgs(args pgx.NamedArgs, q ExplorerQuery) (offset int, err error) {
	if !slices.Contains([]string{"", inventory.Provider, inventory.Module, inventory.Tool}, q.Kind) {
		return 0, problem.New(api.Invalid, "invalid kind %.40q: must be provider, module or tool", q.Kind)
	}
	position, _, err := splitCursor(q.After)
	if err != nil {
		return 0, err
	}
	filter := inventory.VersionFilter{Prefix: q.Version}
	if q.Name == "" {
		filter, err = inventory.ParseVersionFilter(q.Version)
	}
	args["kind"], args["name"], args["offset"] = q.Kind, q.Name, position
	args["version"], args["from"], args["to"], args["unknown"] = filter.Prefix, filter.From, filter.To, q.UnknownVersion
	return int(position), err
}

// SearchVersions finds the uses of providers, modules and tools. With q.Name, q.Version is exact.
func (v *View) SearchVersions(ctx context.Context, who identity.Principal, q ExplorerQuery) ([]Found[v1.VersionUse], error) {
	args, err := v.permitExplorer(ctx, who, q)
	if err != nil {
		return nil, err
	}
	offset, err := addVersionArgs(args, q)
	if err != nil {
		return nil, err
	}
	return collectPlanned(ctx, v, sqlSearchVersions, args, func(row pgx.CollectableRow) (f Found[v1.VersionUse], err error) {
		u := &f.Item
		offset++
		f.Cursor = strconv.Itoa(offset)
		err = row.Scan(&u.Stack.ID, &u.Stack.Name, &u.Stack.Key, &u.Kind, &u.Name, &u.Version, &u.Observed)
		return f, err
	})
}

// A VersionCount is the number of stacks that use a version.
type VersionCount struct {
	Kind, Name, Version string
	Stacks              int
}

// CountVersions groups the result of [View.SearchVersions] by version, the newest of each name first.
func (v *View) CountVersions(ctx context.Context, who identity.Principal, q ExplorerQuery) ([]Found[VersionCount], error) {
	args, err := v.permitExplorer(ctx, who, q)
	if err != nil {
		return nil, err
	}
	offset, err := addVersionArgs(args, q)
	if err != nil {
		return nil, err
	}
	return collectPlanned(ctx, v, sqlCountVersions, args, func(row pgx.CollectableRow) (f Found[VersionCount], err error) {
		offset++
		f.Cursor = strconv.Itoa(offset)
		f.Item, err = pgx.RowToStructByPos[VersionCount](row)
		return f, err
	})
}

const sqlEventsWithKeys = `
	SELECT id FROM explorer_events WHERE changes > 0 AND keys @> @keys LIMIT @limit`

// candidateEvents returns the IDs of the events that may match. It returns nil if there are so many that reading all
// events, newest first, fills a page sooner than sorting the candidates.
func (v *View) candidateEvents(ctx context.Context, keys []int32) ([]string, error) {
	const many = 2000
	if len(keys) == 0 {
		return nil, nil
	}
	ids, err := collectPlanned(ctx, v, sqlEventsWithKeys, pgx.NamedArgs{"keys": keys, "limit": many}, pgx.RowTo[string])
	if len(ids) == many {
		return nil, nil
	}
	return ids, err
}

// If the caller lacks state:read on a stack, sqlSearchChanges matches only the addresses of its changes, and omits the
// objects' IDs from the result.
const sqlSearchChanges = `
	SELECT e.record, e.stack, e.name, coalesce(e.key, (SELECT key FROM repository_stacks WHERE stack = e.stack), ''), e.deleted,
		c.address, c.moved_from, c.action, c.imported, c.forgotten, c.result, CASE WHEN e.state THEN c.id ELSE '' END, c.position, e.at
	FROM (
		SELECT e.id, e.at, e.record, e.stack, s.name, s.key, s.deleted,
			@state_whole OR s.project = ANY (@state_projects) OR s.id = ANY (@state_stacks) AS state
		FROM explorer_events e JOIN (SELECT id, organisation, project, name, NULL::text AS key, false AS deleted FROM stacks
			UNION ALL SELECT stack, organisation, project, name, key, true FROM explorer_deleted_stacks) s ON s.id = e.stack
		WHERE e.organisation = @organisation AND s.organisation = @organisation AND e.changes > 0 AND (@whole OR s.project = ANY (@projects) OR s.id = ANY (@stacks))
			AND (@changed::text[] IS NULL OR e.stack = ANY (@changed)) AND e.at >= @since AND (@until::timestamptz IS NULL OR e.at < @until)
			AND (@selection::jsonb IS NULL OR e.stack IN (SELECT id FROM selected_stacks(@selection)))
			AND (@after_event = '' OR (e.at, e.id) <= (@after_time, @after_event))
			AND (@events::text[] IS NULL OR e.id = ANY (@events))) e,
	LATERAL (SELECT * FROM explorer_changes
		WHERE event = e.id AND position > CASE WHEN e.id = @after_event THEN @after_position ELSE 0 END
			AND (@address = '' OR @address IN (address, moved_from))
			AND CASE WHEN e.state THEN search ELSE address_search END LIKE ALL (@patterns::text[])
		ORDER BY position LIMIT @limit) c
	ORDER BY e.at DESC, e.id DESC, c.position LIMIT @limit`

// SearchChanges lists the changes to resources, newest first.
func (v *View) SearchChanges(ctx context.Context, who identity.Principal, q ExplorerQuery) ([]Found[v1.ResourceChange], error) {
	args, err := v.permitExplorer(ctx, who, q)
	if err != nil {
		return nil, err
	}
	since, until, err := inventory.ParsePeriod(q.Since, q.Until, v.at)
	if err != nil {
		return nil, err
	}
	args["address"], args["since"], args["until"] = q.Address, since, nil
	if !until.IsZero() {
		args["until"] = until
	}
	position, rest, err := splitCursor(q.After)
	if err != nil {
		return nil, err
	}
	event, moment, _ := strings.Cut(rest, " ")
	at, err := time.Parse(time.RFC3339Nano, moment)
	if err != nil && q.After != "" {
		return nil, invalidCursor()
	}
	if args["changed"], err = v.selectChangedStacks(ctx, q.Stack, args); err != nil {
		return nil, err
	}
	args["after_position"], args["after_event"], args["after_time"] = position, event, at
	v.tx.queueStatement(sqlAvoidScans, nil)
	keys := inventory.Keys(inventory.SearchText(append(strings.Fields(q.Text), q.Address)...))
	if args["events"], err = v.candidateEvents(ctx, keys); err != nil {
		return nil, err
	}
	return collectPlanned(ctx, v, sqlSearchChanges, args, func(row pgx.CollectableRow) (f Found[v1.ResourceChange], err error) {
		c := &f.Item
		err = row.Scan(c, &c.Stack.ID, &c.Stack.Name, &c.Stack.Key, &c.Stack.Deleted, &c.Address, &c.MovedFrom, &c.Action, &c.Imported, &c.Forgotten, &c.Result, &c.ID, &position, &at)
		f.Cursor = fmt.Sprintf("%d %s %s", position, c.Observed.ID, at.UTC().Format(time.RFC3339Nano))
		return f, err
	})
}
