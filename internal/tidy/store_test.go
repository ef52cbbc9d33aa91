package tidy

import (
	"bytes"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// storeHolders may use a postgres.Store, most of whose methods check no permission. Packages
// that answer users go through control and get a View or an Update.
var storeHolders = []string{
	"tools/bench",
	"internal/cli/doctor",
	"internal/server/backup",
	"internal/server/commits",
	"internal/server/control",
	"internal/server/daemon",
	"internal/server/dispatch",
	"internal/server/postgres/postgrestest",
	"internal/server/pullrequest",
	"internal/server/webhook",
}

func TestStoreHolders(t *testing.T) {
	err := walkGoFiles(func(path string) error {
		text, err := os.ReadFile(path)
		dir := strings.TrimPrefix(filepath.ToSlash(filepath.Dir(path)), "../../")
		holds := bytes.Contains(text, []byte("*postgres.Store")) || bytes.Contains(text, []byte("postgres.Open("))
		if holds && !strings.HasSuffix(path, "_test.go") && !slices.Contains(storeHolders, dir) {
			t.Errorf("%s holds a postgres.Store; only %s may", path, storeHolders)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
}
