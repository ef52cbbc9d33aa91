// Package gittest keeps the Git repositories of the fake forges.
package gittest

import (
	"bytes"
	"fmt"
	"io"
	"net/http"
	"net/http/cgi"
	"os"
	"os/exec"
	"strings"
	"time"
)

// T is the part of [testing.TB] that the fakes need, so that benchmarks can use them too.
type T interface {
	Cleanup(func())
	TempDir() string
	Fatalf(format string, args ...any)
}

// A Bare is a bare repository whose default branch is main.
type Bare struct {
	Dir string
	t   T
}

// New creates an empty repository.
func New(t T) Bare {
	b := Bare{t.TempDir(), t}
	b.RunGit("init", "--bare", "--template=", "--initial-branch=main")
	return b
}

// TryGit returns the output of a command.
func (b Bare) TryGit(input io.Reader, args ...string) (string, error) {
	cmd := exec.Command("git", append([]string{"-c", "user.name=Test", "-c", "user.email=test@example.test"}, args...)...)
	cmd.Env, cmd.Stdin = []string{"PATH=" + os.Getenv("PATH"), "GIT_CONFIG_NOSYSTEM=1", "GIT_DIR=" + b.Dir}, input
	out, err := cmd.CombinedOutput()
	if err != nil {
		return "", fmt.Errorf("git %s: %w: %s", args[0], err, out)
	}
	return string(bytes.TrimSpace(out)), nil
}

// RunGit is [Bare.TryGit] for a command that must succeed.
func (b Bare) RunGit(args ...string) string {
	out, err := b.TryGit(nil, args...)
	if err != nil {
		b.t.Fatalf("%v", err)
	}
	return out
}

// SubmodulePrefix precedes a commit in the content for which [Bare.AddCommit] adds a submodule.
const SubmodulePrefix = "Subproject commit "

// AddCommit commits to a branch. A new branch starts from main. Empty content deletes a file or
// directory, and a file that starts with #! is executable.
func (b Bare) AddCommit(branch string, change int64, files map[string]string) {
	var in bytes.Buffer
	fmt.Fprintf(&in, "commit refs/heads/%s\ncommitter Test <test@example.test> %d +0000\ndata <<END\nChange %d\nEND\n", branch, time.Now().Unix(), change)
	for _, parent := range []string{branch, "main"} {
		if commit, err := b.TryGit(nil, "rev-parse", "--verify", "refs/heads/"+parent); err == nil {
			fmt.Fprintln(&in, "from", commit)
			break
		}
	}
	for name, content := range files {
		mode := 644
		if strings.HasPrefix(content, "#!") {
			mode = 755
		}
		if content == "" {
			fmt.Fprintln(&in, "D", name)
		} else if commit, ok := strings.CutPrefix(content, SubmodulePrefix); ok {
			fmt.Fprintln(&in, "M 160000", commit, name)
		} else {
			fmt.Fprintf(&in, "M %d inline %s\ndata %d\n%s\n", mode, name, len(content), content)
		}
	}
	if _, err := b.TryGit(&in, "fast-import", "--quiet"); err != nil {
		b.t.Fatalf("%v", err)
	}
}

// CreateMerge returns a merge commit that no branch has yet.
func (b Bare) CreateMerge(into, from string) string {
	return b.RunGit("commit-tree", "-m", "Merge "+from, "-p", into, "-p", from, b.RunGit("merge-tree", "--write-tree", into, from))
}

// ServeGit serves smart HTTP below /NAME.git. Only a pusher with a name can push.
func (b Bare) ServeGit(w http.ResponseWriter, r *http.Request, name, pusher string) {
	git, _ := exec.LookPath("git") // git exists, since it created the repository
	backend := cgi.Handler{Path: git, Args: []string{"http-backend"}, Root: "/" + name + ".git",
		Env: []string{"GIT_PROJECT_ROOT=" + b.Dir, "GIT_HTTP_EXPORT_ALL=1", "REMOTE_USER=" + pusher}}
	backend.ServeHTTP(w, r)
}
