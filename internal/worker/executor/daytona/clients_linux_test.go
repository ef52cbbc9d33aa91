//go:build e2e

package daytona_test

import (
	"bytes"
	"encoding/json"
	"os/exec"
	"testing"
)

func TestPublishedClients(t *testing.T) {
	f := newFixture(t, "us")
	f.runLifecycle()
	in, err := json.Marshal(map[string]any{"url": f.URL, "key": f.Key, "traffic": f.Traffic()})
	f.must(err)
	node := exec.CommandContext(t.Context(), "node", "testdata/clients.mjs", t.TempDir())
	node.Stdin = bytes.NewReader(in)
	if out, err := node.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
}
