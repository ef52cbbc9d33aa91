//go:build integration

package tfc

import (
	"encoding/binary"
	"fmt"
	"io"
	"net"
	"net/url"
	"sync/atomic"
	"testing"

	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/server/postgres/postgrestest"
)

// TestCostOfWrite limits the database round trips of a small state write, which dominate its cost on a
// busy machine. The limits are the current counts.
func TestCostOfWrite(t *testing.T) {
	t.Parallel()
	var requested counters
	// Use one connection, so that its statements are already prepared.
	store, err := postgres.Open(t.Context(), postgrestest.Between(t, postgrestest.URL(t)+"&pool_max_conns=1", requested.relayTraffic))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(store.Close)
	s := startOn(t, store)
	token := s.founderToken(t, "ann")
	stack := s.createNetworkWorkspace(t, token, "acme")
	path := "/api/v2/workspaces/" + stack
	upload := ""
	steps := []struct {
		name    string
		answers int64 // round trips
		do      func(serial int)
	}{
		{"lock", 3, func(int) { s.must(t, 200, token, "POST", path+"/actions/lock", `{"reason":"a test"}`) }},
		{"begin", 3, func(serial int) {
			created := s.must(t, 201, token, "POST", path+"/state-versions", versionOf(serial, stateOf(serial), ""))
			upload = fieldAt[string](t, created, "data", "attributes", "hosted-state-upload-url")
		}},
		{"put", 11, func(serial int) { // four renew the claim on the artifact store, and two look for sensitive variables
			to, err := url.Parse(upload)
			if err != nil {
				t.Fatal(err)
			}
			s.must(t, 200, "", "PUT", to.Path, stateOf(serial))
		}},
		{"unlock", 3, func(int) { s.must(t, 200, token, "POST", path+"/actions/unlock", "") }},
	}
	for serial := 1; serial <= 3; serial++ {
		for _, step := range steps {
			answers, statements := requested.answers.Load(), requested.statements.Load()
			step.do(serial)
			answers, statements = requested.answers.Load()-answers, requested.statements.Load()-statements
			if serial < 3 {
				continue // statements are prepared
			}
			t.Logf("%s: %d answers, %d statements", step.name, answers, statements)
			if answers > step.answers {
				t.Errorf("%s waits for %d answers of the database, want %d", step.name, answers, step.answers)
			}
		}
	}
}

func stateOf(serial int) string {
	return fmt.Sprintf(`{"version":4,"serial":%d,"lineage":"l"}`, serial)
}

// counters counts the traffic between a store and its database.
type counters struct{ answers, statements atomic.Int64 }

// relayTraffic forwards traffic in both directions.
func (c *counters) relayTraffic(client, server net.Conn) {
	go func() {
		defer client.Close()
		_, _ = io.Copy(client, server)
	}()
	begun := false
	for {
		head := make([]byte, 5)
		if !begun {
			head = head[:4] // the first message has no type
		}
		if _, err := io.ReadFull(client, head); err != nil {
			return
		}
		rest := make([]byte, binary.BigEndian.Uint32(head[len(head)-4:])-4)
		if _, err := io.ReadFull(client, rest); err != nil {
			return
		}
		if begun {
			c.countMessage(head[0])
		}
		begun = true
		if _, err := server.Write(append(head, rest...)); err != nil {
			return
		}
	}
}

// countMessage counts a client message. Sync and Query are round trips; Execute and Query are
// statements.
func (c *counters) countMessage(kind byte) {
	if kind == 'S' || kind == 'Q' {
		c.answers.Add(1)
	}
	if kind == 'E' || kind == 'Q' {
		c.statements.Add(1)
	}
}
