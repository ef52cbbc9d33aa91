package postgres

import (
	"context"
	"maps"
	"slices"

	"github.com/jackc/pgx/v5"

	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/run"
)

// A CurrentRun is the run that holds its stack's lock, or that is next in the stack's queue, or the stack's last run
// that could apply.
type CurrentRun struct {
	*Run
	Total int // number of runs that the stack has
}

const sqlCurrentRuns = `
	SELECT c.id, (SELECT count(*) FROM runs WHERE stack = s.id) FROM stacks s JOIN runs c ON c.id = coalesce(
		(SELECT id FROM runs WHERE stack = s.id AND ended_at IS NULL AND (waiting OR record->>'lock' <> '') ORDER BY waiting, position LIMIT 1),
		(SELECT id FROM runs WHERE stack = s.id AND operation <> 'plan_only' AND (operation <> 'save_plan' OR record->>'granted' IS NOT NULL)
			ORDER BY position DESC LIMIT 1))
	WHERE s.organisation = @organisation AND (@stacks::text[] IS NULL OR s.id = ANY (@stacks)) AND c.stage = ANY (@stages)`

// CurrentRuns returns the current runs that the caller may read and that are in one of the
// stages. A nil stacks selects the whole organisation.
func (v *View) CurrentRuns(ctx context.Context, who identity.Principal, organisation string, stacks []string, stages []run.Stage) (current []CurrentRun, err error) {
	rows, err := v.tx.Query(ctx, sqlCurrentRuns, planned, pgx.NamedArgs{"organisation": organisation, "stacks": stacks, "stages": toStrings(stages)})
	if err != nil {
		return nil, err
	}
	id, total, totals := "", 0, map[string]int{}
	_, err = pgx.ForEachRow(rows, []any{&id, &total}, func() error {
		totals[id] = total
		return nil
	})
	if err != nil || len(totals) == 0 {
		return nil, err
	}
	runs, err := v.loadRuns(ctx, who, slices.Collect(maps.Keys(totals))...)
	for _, r := range runs {
		if r.May(identity.RunRead) {
			current = append(current, CurrentRun{r, totals[r.ID]})
		}
	}
	return current, err
}
