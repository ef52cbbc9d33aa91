//go:build unix

package ci

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/assize-iac/assize/internal/repo/git"
)

// Request 3 is ahead of request 2 in the queue, and request 9 behind it. Request 1 has been merged.
func TestReadQueue(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct {
		name string
		ref  string // of the entry for request $n
		want []int  // for the job of request 2
	}{
		{"GitHub's queue", "refs/heads/gh-readonly-queue/main/pr-$n-abc123", []int{2, 3}},
		{"GitLab's train", "refs/merge-requests/$n/train", []int{2, 3}},
		{"merge requests outside a train", "refs/merge-requests/$n/merge", []int{2}},
	} {
		t.Run(tc.name, func(t *testing.T) {
			t.Parallel()
			script := exec.CommandContext(t.Context(), "sh", "-ec", `
git init -q --bare -b main origin.git; git init -q -b main work; cd work; git remote add origin ../origin.git
for n in 1 3 2 9; do
	git -c user.name=a -c user.email=a@example.test commit -q --allow-empty -m "entry $n"
	git push -q origin "HEAD:`+tc.ref+`"
done
git push -q origin HEAD~3:refs/heads/main
git checkout -q --detach HEAD~1
git rev-parse HEAD`)
			script.Dir = t.TempDir()
			script.Env = append(os.Environ(), "GIT_CONFIG_GLOBAL="+os.DevNull)
			script.Stderr = t.Output()
			commit, err := script.Output()
			if err != nil {
				t.Fatal(err)
			}

			j := Job{Target: "main", Queued: []int{2}, Checkout: git.At(filepath.Join(script.Dir, "work")), Commit: strings.TrimSpace(string(commit))}
			if err := j.ReadQueue(t.Context()); err != nil || !slices.Equal(j.Queued, tc.want) {
				t.Errorf("got %v (%v), want %v", j.Queued, err, tc.want)
			}
		})
	}
}
