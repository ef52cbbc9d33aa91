package servercmd

import (
	"fmt"
	"io"
	"strings"
	"testing"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/cli/command"
	"github.com/assize-iac/assize/internal/report/page"
)

func TestRunChangesNameEveryDestroy(t *testing.T) {
	t.Parallel()
	var changes []v1.PlannedChange
	for _, action := range []string{"destroy", "replace,move", "create"} {
		for i := range 30 {
			changes = append(changes, v1.PlannedChange{Address: fmt.Sprintf("a.b[%d]", i), Action: action})
		}
	}
	var out strings.Builder
	p := page.New(page.Options{})
	listRunChanges(p, "run_1", changes, nil)
	if _, err := p.WriteTo(&out); err != nil {
		t.Fatal(err)
	}
	for text, want := range map[string]int{"destroy ": 30, "replace, move ": 30, "create ": 20, "and 10 more changes": 1, "assize run logs run_1": 1} {
		if got := strings.Count(out.String(), text); got != want {
			t.Errorf("%q occurs %d times, want %d", text, got, want)
		}
	}
}

func TestOnlyTheStackNameConfirms(t *testing.T) {
	t.Parallel()
	for answer, want := range map[string]int{"app\n": command.ExitDone, "yes\n": command.ExitRefused, "\n": command.ExitRefused, "": command.ExitRefused} {
		g := &globals{Globals: &command.Globals{In: strings.NewReader(answer), Err: io.Discard}}
		if got := command.ExitCode(g.promptStackName(t.Context(), "app")); got != want {
			t.Errorf("%q: exit code %d, want %d", answer, got, want)
		}
	}
}
