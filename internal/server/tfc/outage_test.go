//go:build integration

package tfc

import (
	"errors"
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/server/postgres/postgrestest"
)

func TestReadWaitsForTheDatabase(t *testing.T) {
	t.Parallel()
	ctx, url := t.Context(), postgrestest.URL(t)
	store, errOpen := postgres.Open(ctx, url)
	config, errParse := pgx.ParseConfig(url)
	admin, err := pgx.Connect(ctx, postgrestest.Empty(t))
	if err := errors.Join(err, errOpen, errParse); err != nil {
		t.Fatal(err)
	}
	defer admin.Close(ctx)
	t.Cleanup(store.Close)
	s := startOn(t, store)
	token := s.userToken(t, "ann")

	execute := func(statement string) {
		if _, err := admin.Exec(ctx, strings.ReplaceAll(statement, "$NAME", config.Database)); err != nil {
			t.Error(err)
		}
	}
	execute("ALTER DATABASE $NAME ALLOW_CONNECTIONS false")
	execute("SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE datname = '$NAME'")
	var failover sync.WaitGroup
	defer failover.Wait()
	failover.Go(func() {
		time.Sleep(1500 * time.Millisecond)
		execute("ALTER DATABASE $NAME ALLOW_CONNECTIONS true")
	})

	s.expectStatus(t, http.StatusOK, token, "GET", "/api/v2/account/details", "")
}
