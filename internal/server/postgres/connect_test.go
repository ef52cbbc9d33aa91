//go:build integration

package postgres_test

import (
	"io"
	"net"
	"strings"
	"testing"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/problem"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/server/postgres/postgrestest"
)

func TestConnectFailureCauses(t *testing.T) {
	t.Parallel()
	url := postgrestest.Empty(t)
	plain, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer plain.Close()
	go func() { // answers like a Postgres without TLS
		if conn, err := plain.Accept(); err == nil {
			_, _ = io.ReadFull(conn, make([]byte, 8))
			_, _ = conn.Write([]byte("N"))
			conn.Close()
		}
	}()
	for address, want := range map[string]string{
		url + "&dbname=mistyped": `database "mistyped" does not exist`,
		url + "&user=hunter2":    `role "***" does not exist`,
		"postgres://u@" + plain.Addr().String() + "/d?sslmode=require": "refused TLS",
	} {
		err := postgres.Migrate(t.Context(), address+"&password=hunter2")
		if problem.Code(err) != api.Unavailable || !strings.Contains(err.Error(), want) || problem.Hint(err) == "" {
			t.Errorf("%v, want %q", err, want)
		}
	}
}
