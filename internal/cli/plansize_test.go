package cli

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/plan/planfile"
	"github.com/assize-iac/assize/internal/repo"
	"github.com/assize-iac/assize/internal/support/problem"
)

func TestEveryReaderRefusesAnOversizedPlan(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	path := filepath.Join(dir, "plan.json")
	f, err := os.Create(path)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	if err := f.Truncate(planfile.SizeMax + 1); err != nil {
		t.Fatal(err)
	}
	inputs, err := (&globals{Globals: &Globals{In: f}}).planInputs(t.Context(), []string{path, "-"}, []string{path})
	if err != nil {
		t.Fatal(err)
	}
	_, errReplay := repo.ReadStored(dir, "plan.json")
	_, errFixture := repo.ReadFixtures(dir, ".", true)
	for name, err := range map[string]error{
		"file": inputs[0].Err, "standard input": inputs[1].Err, "--show": inputs[2].Err, "replay": errReplay, "fixture": errFixture,
	} {
		if problem.Code(err) != api.TooLarge || !strings.Contains(err.Error(), "1 GiB, the size limit for plans") {
			t.Errorf("%s: got %v", name, err)
		}
	}
}
