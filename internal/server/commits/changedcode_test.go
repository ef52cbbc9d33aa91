//go:build unix

package commits

import (
	"fmt"
	"os/exec"
	"testing"

	"github.com/assize-iac/assize/internal/repo/git"
	"github.com/assize-iac/assize/internal/rollout/hosted"
)

func TestIgnoresOutsideTheCodeAreCompared(t *testing.T) {
	origin := t.TempDir()
	script := exec.CommandContext(t.Context(), "sh", "-ec", `
export GIT_CONFIG_GLOBAL=/dev/null
save() { git add -A; git -c user.name=test -c user.email=test@example.test commit -qm change; git branch "$1"; }
git init -q; mkdir s
printf '#checkov:skip=A:old\nFROM a\n' >s/Dockerfile; save base
echo '#checkov:skip=B:new' | tee s/main.tf >>s/Dockerfile; save small
head -c 17000000 /dev/zero >s/a.zip; save large`)
	script.Dir = origin
	if out, err := script.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	bare, err := git.OpenMirror(t.Context(), t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	commits, err := bare.Fetch(t.Context(), origin, "refs/heads/base", "refs/heads/small", "refs/heads/large")
	if err != nil {
		t.Fatal(err)
	}
	for i, want := range []string{"map[s/Dockerfile:[3] s/main.tf:[1]] [] false", "map[s/main.tf:[1]] [s/Dockerfile s/a.zip] false"} {
		var s hosted.Selection
		s.Diff, s.Trusted, s.Commit = true, commits[0], commits[i+1]
		_, ignores := (&mirror{Mirror: bare}).changedCode(t.Context(), s)
		if got := fmt.Sprint(ignores.Lines, ignores.Unread, ignores.Unknown); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}
