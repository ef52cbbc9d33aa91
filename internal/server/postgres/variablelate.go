package postgres

import (
	"context"
	"slices"
	"time"

	"github.com/jackc/pgx/v5"
)

const sqlChangedVariables = `
	SELECT array(SELECT id FROM variables WHERE id = ANY (@ids) AND (version > 1 OR created_at > @since))`

// LateSecrets returns a stack's sensitive variables that may not have been sensitive, or may not have existed, at the
// time since.
func (s *Store) LateSecrets(ctx context.Context, stack string, since time.Time) (late []Variable, err error) {
	err = s.Lookup(ctx, func(v *View) error {
		all, err := v.effectiveVariables(ctx, stack, "")
		var ids []string
		for _, x := range all {
			if x.Sensitive && !x.Missing {
				ids = append(ids, x.ID)
			}
		}
		if err != nil || len(ids) == 0 {
			return err
		}
		var changed []string
		err = v.tx.QueryRow(ctx, sqlChangedVariables, pgx.NamedArgs{"ids": ids, "since": since}).Scan(&changed)
		late = slices.DeleteFunc(all, func(x Variable) bool { return !slices.Contains(changed, x.ID) })
		return err
	})
	return late, err
}
