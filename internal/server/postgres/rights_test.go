//go:build integration

package postgres_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/server/postgres/postgrestest"
)

func TestCheckRights(t *testing.T) {
	t.Parallel()
	url := postgrestest.URL(t)
	conn := connectDatabase(t, url)
	for _, step := range []struct{ sql, want string }{
		{sql: "CREATE ROLE limited LOGIN", want: "cannot create tables"},
		{sql: "GRANT CREATE ON SCHEMA public TO limited", want: "belong to postgres"},
		{sql: "GRANT postgres TO limited", want: "<nil>"},
		{sql: "ALTER ROLE limited SET default_transaction_read_only = on", want: "read-only"},
	} {
		executeSQL(t, conn, step.sql)
		err := postgres.CheckRights(t.Context(), strings.Replace(url, "user=postgres", "user=limited", 1))
		if !strings.Contains(fmt.Sprint(err), step.want) {
			t.Errorf("after %s: %v, want %s", step.sql, err, step.want)
		}
	}
	executeSQL(t, conn, "DROP OWNED BY limited; DROP ROLE limited")
}
