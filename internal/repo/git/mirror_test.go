package git_test

import (
	"bytes"
	"compress/gzip"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/repo/git"
	"github.com/assize-iac/assize/internal/support/problem"
)

func TestMirrorOfUntrustedCommits(t *testing.T) {
	dir, ctx := t.TempDir(), t.Context()
	setup := exec.Command("sh", "-ec", `
		echo secret >secret
		git init -q -b main origin; cd origin; git config user.name test; git config user.email test@example.test
		echo 'kept $Id$' >file; echo '* export-ignore ident filter=mark eol=crlf' >.gitattributes
		ln -s file inside; ln -s "$PWD/../secret" absolute; ln -s ../../.. up; ln -s up/secret chained
		git add .; git commit -qm first
		blob=$(head -c 2000000 /dev/zero | git hash-object -w --stdin)
		git branch huge $(git commit-tree -m huge $(for i in $(seq 600); do printf '100644 blob %s\t%s\n' $blob $i; done | git mktree))
		git config -f ../config filter.mark.smudge 'echo filtered'`)
	setup.Dir = dir
	t.Setenv("GIT_CONFIG_GLOBAL", filepath.Join(dir, "config"))
	if out, err := setup.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	for range 2 { // the second time after a crash
		m, err := git.OpenMirror(ctx, filepath.Join(dir, "mirror"))
		must(err)
		commits, err := m.Fetch(ctx, filepath.Join(dir, "origin"), "refs/heads/main", "refs/heads/huge")
		must(err)
		if _, err := m.Snapshot(ctx, "origin", commits[1], nil); problem.Code(err) != api.TooLarge {
			t.Errorf("huge commit: %v", err)
		}
		snapshot, err := m.Snapshot(ctx, "origin", commits[0], nil)
		must(err)
		c, err := m.Checkout(ctx, "head", snapshot)
		must(err)
		for name, want := range map[string]string{"inside": "kept $Id$\n", "absolute": "", "up/secret": "", "chained": ""} {
			if got, _ := os.ReadFile(filepath.Join(c.Dir(), name)); string(got) != want {
				t.Errorf("%s: got %q, want %q", name, got, want)
			}
		}
		archive, err := snapshot.Archive(ctx)
		plain, errZip := gzip.NewReader(bytes.NewReader(archive))
		must(err)
		must(errZip)
		must(os.WriteFile(filepath.Join(dir, "mirror/git/worktrees/head/index.lock"), nil, 0o600))
		if text, _ := io.ReadAll(plain); !bytes.Contains(text, []byte("kept $Id: ")) {
			t.Error("export-ignore or the machine's filter changed the archive")
		}
	}
}
