package postgres

import (
	"context"

	"github.com/jackc/pgx/v5"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/problem"
)

const sqlRoleRights = `
	SELECT quote_ident(current_user), current_setting('transaction_read_only')::boolean,
		has_schema_privilege('public', 'USAGE') AND has_schema_privilege('public', 'CREATE'),
		coalesce((SELECT relowner::regrole::text FROM pg_class WHERE relnamespace = 'public'::regnamespace
			AND relname IN ('schema_migrations', 'stacks', 'state_versions', 'runs', 'river_job') AND NOT pg_has_role(relowner, 'USAGE') LIMIT 1), '')`

// CheckRights returns an error unless the role of url can write to the database and migrate it. It changes nothing.
func CheckRights(ctx context.Context, url string) error {
	return runBulk(ctx, url, pgx.TxOptions{}, func(tx pgx.Tx) error {
		var role, otherOwner string
		var readOnly, mayCreate bool
		switch err := tx.QueryRow(ctx, sqlRoleRights).Scan(&role, &readOnly, &mayCreate, &otherOwner); {
		case err != nil:
			return err
		case readOnly:
			return problem.New(api.Refused, "the database is read-only for role %s", role).
				WithHint("point DATABASE_URL at the primary, and turn default_transaction_read_only off")
		case !mayCreate:
			return problem.New(api.Refused, "role %s cannot create tables, which migrations need", role).
				WithHint("as the database's owner, run: GRANT USAGE, CREATE ON SCHEMA public TO %s", role)
		case otherOwner != "":
			return problem.New(api.Refused, "role %s cannot migrate the tables, which belong to %s", role, otherOwner).
				WithHint("connect as their owner, or make %s the owner of the schema's tables, views and functions", role)
		}
		return nil
	})
}
