package postgres

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/identity"
)

// A ListQuery filters, sorts and pages an organisation's stacks or runs. Empty filters match all.
type ListQuery struct {
	Organisation, Repository, Stack string // IDs
	v1.StackSelection

	Search   []string  // words; all must match
	Statuses []string  // one must match
	From, To time.Time // To is exclusive

	Sort          string
	Descending    bool
	Offset, Limit int
}

// listArgs returns the SQL arguments of a list query. They limit it to the repositories that the caller may read, and
// to the stacks whose runs the caller may read.
func (v *View) listArgs(ctx context.Context, who identity.Principal, q ListQuery) (pgx.NamedArgs, error) {
	repositories, err := v.Repositories(ctx, who, q.Organisation)
	if err != nil {
		return nil, err
	}
	grants, err := v.grantsOf(ctx, who)
	if err != nil {
		return nil, err
	}
	selection, err := encodeSelection(q.Organisation, q.StackSelection)
	if err != nil {
		return nil, err
	}
	ids := []string{}
	for _, r := range repositories {
		ids = append(ids, r.ID)
	}
	var patterns []string
	for _, word := range q.Search {
		patterns = append(patterns, "%"+strings.NewReplacer(`\`, `\\`, `%`, `\%`, `_`, `\_`).Replace(strings.ToLower(word))+"%")
	}
	direction := 1
	if q.Descending {
		direction = -1
	}
	// The project is passed separately although the selection includes it, because only a condition in the query itself
	// can use the indexes.
	args := pgx.NamedArgs{"organisation": q.Organisation, "project": nullIfEmpty(q.Project), "repository": nullIfEmpty(q.Repository), "stack": nullIfEmpty(q.Stack),
		"repositories": ids, "patterns": patterns, "status": nilIfEmpty(q.Statuses), "selection": selection, "from": nullTime(q.From), "to": nullTime(q.To),
		"sort": q.Sort, "direction": direction, "statuses": StatusWords(), "offset": q.Offset, "limit": q.Limit}
	addVisibilityArgs(slices.DeleteFunc(grants, func(g identity.Grant) bool { return !g.Permissions().Has(identity.RunRead) }), q.Organisation, args)
	return args, nil
}

// nilIfEmpty makes an empty list NULL, which disables its filter.
func nilIfEmpty(values []string) []string {
	if len(values) == 0 {
		return nil
	}
	return values
}

func nullTime(t time.Time) *time.Time {
	if t.IsZero() {
		return nil
	}
	return &t
}
