//go:build integration

package daemon_test

import (
	"testing"

	"github.com/assize-iac/assize/internal/server/daemon"
	"github.com/assize-iac/assize/internal/server/daemon/daemontest"
	"github.com/assize-iac/assize/internal/server/postgres/postgrestest"
)

func TestReplaceAdminToken(t *testing.T) {
	t.Parallel()
	s := daemontest.Start(t, daemontest.Options{})
	token, _, err := daemon.ReplaceAdminToken(t.Context(), s.Database)
	if err != nil {
		t.Fatal(err)
	}
	for token, want := range map[string]int{token: 200, s.Token: 401} {
		if got, body := httpGet(t, s, "/api/v2/organizations/default", token); got != want {
			t.Errorf("got status %d, want %d: %s", got, want, body)
		}
	}
	for name, url := range map[string]string{"unset": "", "empty": postgrestest.Empty(t), "unused": postgrestest.URL(t)} {
		if _, _, err := daemon.ReplaceAdminToken(t.Context(), url); err == nil {
			t.Errorf("%s database: got a token", name)
		}
	}
}
