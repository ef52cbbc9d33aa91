package artifact

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/assize-iac/assize/internal/support/testkit"
)

// kept is the content of the artifacts in testdata.
var kept = map[Name]string{
	stateName("{\"version\": 4}\n"): "{\"version\": 4}\n",
	stateName(""):                   "",
	{Kind: "plan", Owner: "run_1", Digest: Digest(testContent(10_000))}:      string(testContent(10_000)),
	{Kind: "state", Owner: "stk_inside", Digest: Digest(testContent(9_000))}: string(testContent(9_000)),
}

// TestFormat reads artifacts that an earlier release stored. Dropping a format would lose states.
func TestFormat(t *testing.T) {
	data := filepath.Join("..", "..", "..", "testdata", "artifacts")
	keyFile, dir := filepath.Join(data, "artifacts.key"), filepath.Join(data, "data", "artifacts")
	if testkit.IsUpdating() {
		if err := os.RemoveAll(data); err != nil {
			t.Fatal(err)
		}
		if err := os.MkdirAll(dir, 0o755); err != nil {
			t.Fatal(err)
		}
		text := "# Opens the artifacts beside it, which are for tests, and nothing else.\n" + keyPrefix + strings.Repeat("test", 10) + "teE\n"
		if err := os.WriteFile(keyFile, []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	keys, err := os.ReadFile(keyFile)
	if err != nil {
		t.Fatal(err)
	}
	s, err := OpenTree(dir, mustRing(t, string(keys)))
	if err != nil {
		t.Fatal(err)
	}
	for name, want := range kept {
		if testkit.IsUpdating() {
			s.small = -1
			if name.Owner == "stk_inside" {
				s.small = Small
			}
			if _, err := s.Put(t.Context(), name, strings.NewReader(want)); err != nil {
				t.Fatal(err)
			}
		}
		if got, err := getText(t, s, name); err != nil || got != want {
			t.Errorf("%s: %d bytes, %v", name, len(got), err)
		}
	}
}
