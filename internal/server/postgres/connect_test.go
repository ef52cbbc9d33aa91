//go:build integration

package postgres_test

import (
	"io"
	"net"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5/pgproto3"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/server/postgres/postgrestest"
	"github.com/assize-iac/assize/internal/support/problem"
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

func TestOldServerIsRefused(t *testing.T) {
	t.Parallel()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	go func() {
		conn, err := listener.Accept()
		if err != nil {
			return
		}
		defer conn.Close()
		server := pgproto3.NewBackend(conn, conn)
		_, _ = server.ReceiveStartupMessage()
		server.Send(&pgproto3.AuthenticationOk{})
		server.Send(&pgproto3.ParameterStatus{Name: "server_version", Value: "14.9 (Debian 14.9-1)"})
		server.Send(&pgproto3.ReadyForQuery{TxStatus: 'I'})
		_ = server.Flush()
		_, _ = server.Receive()
	}()
	err = postgres.Migrate(t.Context(), "postgres://u@"+listener.Addr().String()+"/d?sslmode=disable")
	if problem.Code(err) != api.Invalid || !strings.Contains(err.Error(), "PostgreSQL 14: must be 15 or later") {
		t.Errorf("got %v, want the version to be refused", err)
	}
}
