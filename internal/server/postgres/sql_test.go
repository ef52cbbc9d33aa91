//go:build integration

package postgres_test

import (
	"fmt"
	"go/ast"
	"os"
	"strconv"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/jackc/pgx/v5"

	"github.com/assize-iac/assize/internal/server/postgres/postgrestest"
	"github.com/assize-iac/assize/internal/support/testkit"
)

// sqlStatements returns the sql constants of the package by name. A statement may include other constants.
func sqlStatements(t *testing.T) map[string]string {
	t.Helper()
	values := map[string]ast.Expr{}
	for _, f := range parseSources(t) {
		ast.Inspect(f, func(n ast.Node) bool {
			if v, ok := n.(*ast.ValueSpec); ok && len(v.Values) > 0 {
				values[v.Names[0].Name] = v.Values[0]
			}
			return true
		})
	}
	var evaluate func(name string, e ast.Expr) string
	evaluate = func(name string, e ast.Expr) string {
		switch e := e.(type) {
		case *ast.BinaryExpr:
			return evaluate(name, e.X) + evaluate(name, e.Y)
		case *ast.Ident:
			return evaluate(name, values[e.Name])
		case *ast.BasicLit:
			if text, err := strconv.Unquote(e.Value); err == nil {
				return text
			}
		}
		t.Fatalf("%s is not a string constant", name)
		return ""
	}

	all := map[string]string{}
	for name, value := range values {
		if strings.HasPrefix(name, "sql") {
			all[name] = evaluate(name, value)
		}
	}
	return all
}

// TestStatements has Postgres parse and type-check every sql constant against the
// migrated schema: a column that is misspelt fails here, by the constant's name.
func TestStatements(t *testing.T) {
	t.Parallel()
	conn := connectDatabase(t, postgrestest.URL(t))
	all := sqlStatements(t)
	if len(all) < 30 {
		t.Fatalf("only %d statements were found", len(all))
	}
	for name, text := range all {
		query, _, err := pgx.NamedArgs{}.RewriteQuery(t.Context(), conn, text, nil)
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		if _, err := conn.Prepare(t.Context(), name, query); err != nil {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// dump selects the schema from the catalogue, one fact per line in a fixed order. It omits the tables
// of the job queue and golang-migrate.
const dump = `
WITH ours AS (
	SELECT c.oid, c.relname FROM pg_class c
	WHERE c.relnamespace = 'public'::regnamespace AND c.relkind = 'r' AND c.relname !~ '^(river_|schema_migrations)'
)
SELECT line FROM (
	SELECT relname AS t, 1 AS part, attnum::text AS k, format('  %s %s%s%s', attname, format_type(atttypid, atttypmod),
		CASE WHEN attnotnull THEN ' NOT NULL' ELSE '' END,
		CASE WHEN d.oid IS NOT NULL THEN CASE WHEN attgenerated = '' THEN ' DEFAULT ' ELSE ' GENERATED ' END || pg_get_expr(d.adbin, d.adrelid) ELSE '' END) AS line
	FROM ours JOIN pg_attribute a ON a.attrelid = ours.oid LEFT JOIN pg_attrdef d ON d.adrelid = ours.oid AND d.adnum = a.attnum
	WHERE attnum > 0 AND NOT attisdropped
	UNION ALL SELECT relname, 0, '', 'TABLE ' || relname FROM ours
	UNION ALL SELECT relname, 2, conname, format('  CONSTRAINT %s %s', conname, pg_get_constraintdef(c.oid))
	FROM ours JOIN pg_constraint c ON c.conrelid = ours.oid WHERE contype <> 'n'
	UNION ALL SELECT relname, 3, indexrelid::regclass::text, '  ' || pg_get_indexdef(indexrelid)
	FROM ours JOIN pg_index i ON i.indrelid = ours.oid WHERE NOT EXISTS (SELECT FROM pg_constraint WHERE conindid = i.indexrelid)
	UNION ALL SELECT relname, 4, tgname, '  ' || pg_get_triggerdef(g.oid)
	FROM ours JOIN pg_trigger g ON g.tgrelid = ours.oid WHERE NOT tgisinternal
	UNION ALL SELECT '~', 5, proname, pg_get_functiondef(p.oid)
	FROM pg_proc p WHERE p.pronamespace = 'public'::regnamespace AND proname !~ '^river_'
) lines ORDER BY t COLLATE "C", part, CASE WHEN part = 1 THEN lpad(k, 5, '0') ELSE k END COLLATE "C"`

// TestSchema compares the migrated schema with schema.sql, which is committed for readers and reviews.
func TestSchema(t *testing.T) {
	t.Parallel()
	conn := connectDatabase(t, postgrestest.URL(t))
	rows, err := conn.Query(t.Context(), dump)
	if err != nil {
		t.Fatal(err)
	}
	lines, err := pgx.CollectRows(rows, pgx.RowTo[string])
	if err != nil {
		t.Fatal(err)
	}
	got := fmt.Sprintf("-- The schema after all migrations. Written by: go test -tags integration ./internal/server/postgres -run TestSchema -update\n\n%s\n",
		strings.TrimSpace(strings.Join(lines, "\n")))
	if testkit.IsUpdating() {
		if err := os.WriteFile("schema.sql", []byte(got), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	want, err := os.ReadFile("schema.sql")
	if err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(strings.Split(string(want), "\n"), strings.Split(got, "\n")); diff != "" {
		t.Errorf("schema.sql does not match the migrations; review the difference and run with -update (-schema.sql +migrated)\n%s", diff)
	}
}
