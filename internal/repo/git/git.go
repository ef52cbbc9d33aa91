// Package git finds the base commit and changed paths of a checkout. It runs git
// read-only, with hooks, filters and other configured programs disabled.
package git

import (
	"bytes"
	"context"
	"errors"
	"io"
	"os"
	"os/exec"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/problem"
)

// A Checkout is a directory in the work tree of a repository. Paths that its methods return are
// relative to it; files outside it are ignored.
type Checkout struct {
	dir string
	env []string // added to git's environment

	// The work tree belongs to a [Mirror]: it has all the files of HEAD, but Git does not track its submodules and LFS
	// files.
	mirrored bool
}

// Open finds the checkout that dir is in.
func Open(ctx context.Context, dir string) (*Checkout, error) {
	c := &Checkout{dir: dir}
	inside, err := c.queryRefs(ctx, "rev-parse", "--is-inside-work-tree")
	if err != nil {
		return nil, err
	}
	if strings.TrimSpace(inside) != "true" {
		return nil, problem.New(api.Invalid, "%s is not in a Git work tree", dir)
	}
	return c, nil
}

// Root returns the top-level directory of the work tree, which may be a linked one.
func (c *Checkout) Root(ctx context.Context) (string, error) {
	return c.gitLine(ctx, "rev-parse", "--show-toplevel")
}

// Head returns the commit that is checked out.
func (c *Checkout) Head(ctx context.Context) (string, error) {
	head, err := c.queryLine(ctx, "rev-parse", "--verify", "--quiet", "HEAD^{commit}")
	if err != nil {
		return "", problem.New(api.Invalid, "the repository has no commits").WithHint("create a commit, or name the stacks")
	}
	return head, nil
}

// Branch returns the branch that is checked out, or "". GitHub Actions detaches HEAD, so
// there the job's variables name it.
func (c *Checkout) Branch(ctx context.Context, getenv func(string) string) string {
	if ref, err := c.gitLine(ctx, "symbolic-ref", "--quiet", "HEAD"); err == nil {
		return strings.TrimPrefix(ref, "refs/heads/")
	}
	if getenv("GITHUB_ACTIONS") != "true" {
		return ""
	}
	if head := getenv("GITHUB_HEAD_REF"); head != "" {
		return head
	}
	if branch, ok := strings.CutPrefix(getenv("GITHUB_REF"), "refs/heads/"); ok {
		return branch
	}
	return ""
}

// Repo returns owner/repo of the origin remote, or "" if it is missing or has another form.
func (c *Checkout) Repo(ctx context.Context) string {
	url, err := c.queryLine(ctx, "remote", "get-url", "origin")
	if err != nil {
		return ""
	}
	url = strings.TrimSuffix(strings.TrimRight(url, "/"), ".git")
	if _, rest, ok := strings.Cut(url, "://"); ok {
		_, url, _ = strings.Cut(rest, "/")
	} else if _, rest, ok := strings.Cut(url, ":"); ok {
		url = rest
	} else {
		return "" // the remote is a local path
	}
	owner, name, ok := strings.Cut(url, "/")
	if !ok || owner == "" || name == "" {
		return ""
	}
	return url
}

// safe holds the settings for every command: no configured program runs, no embedded repository is
// mistaken for the enclosing one (docs/concepts/scan.md#changed-paths), and no file is mistaken for
// another with a similar name.
var safe = []string{
	"-c", "core.fsmonitor=false", "-c", "core.hooksPath=" + os.DevNull, "-c", "core.pager=cat",
	"-c", "diff.orderFile=" + os.DevNull, "-c", "core.ignoreCase=false",
	"-c", "safe.bareRepository=explicit", "-c", "core.quotePath=false",
	"-c", "log.showSignature=false", "--no-pager", "--literal-pathspecs",
}

// runGit runs a read-only git command and returns its output.
func (c *Checkout) runGit(ctx context.Context, args ...string) (string, error) {
	return c.gitWithInput(ctx, nil, args...)
}

func (c *Checkout) gitWithInput(ctx context.Context, input io.Reader, args ...string) (string, error) {
	cmd := c.gitCommand(ctx, args...)
	var out, errs bytes.Buffer
	cmd.Stdin, cmd.Stdout, cmd.Stderr = input, &out, &errs
	err := cmd.Run()
	var exit *exec.ExitError
	switch {
	case err == nil:
		return out.String(), nil
	case ctx.Err() != nil:
		return "", context.Cause(ctx)
	case errors.Is(err, exec.ErrNotFound):
		return "", problem.New(api.Unavailable, "git is not installed: %w", err).WithHint("install git, or name the stacks")
	case errors.As(err, &exit):
		text := strings.Join(strings.Fields(errs.String()), " ")
		return "", problem.New(api.Invalid, "git %s: %s%w", args[0], strings.TrimPrefix(text, "fatal: "), silent{err})
	}
	return "", problem.New(api.Unavailable, "git cannot be run: %w", err)
}

func (c *Checkout) gitCommand(ctx context.Context, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, "git", append(append([]string{}, safe...), args...)...)
	cmd.Dir = c.dir
	for _, entry := range os.Environ() {
		if name, _, _ := strings.Cut(entry, "="); !slices.Contains(dropped, name) {
			cmd.Env = append(cmd.Env, entry)
		}
	}
	cmd.Env = append(cmd.Env, "GIT_OPTIONAL_LOCKS=0", "GIT_NO_REPLACE_OBJECTS=1", "GIT_TERMINAL_PROMPT=0", "GIT_PAGER=cat", "LC_ALL=C")
	cmd.Env = append(cmd.Env, c.env...)
	return cmd
}

// dropped lists the variables removed from git's environment: those that run a program, and those that
// point to another repository, as in a Git hook.
var dropped = []string{
	"GIT_EXTERNAL_DIFF", "GIT_DIFF_OPTS", "GIT_TRACE",
	"GIT_DIR", "GIT_WORK_TREE", "GIT_INDEX_FILE", "GIT_COMMON_DIR", "GIT_NAMESPACE", "GIT_PREFIX",
	"GIT_OBJECT_DIRECTORY", "GIT_ALTERNATE_OBJECT_DIRECTORIES", "GIT_GLOB_PATHSPECS", "GIT_NOGLOB_PATHSPECS", "GIT_ICASE_PATHSPECS",
}

// gitLine returns the output of a command that prints one line.
func (c *Checkout) gitLine(ctx context.Context, args ...string) (string, error) {
	out, err := c.runGit(ctx, args...)
	return strings.TrimSuffix(out, "\n"), err
}

// silent wraps a cause to keep it out of the error message.
type silent struct{ error }

func (silent) Error() string { return "" }

func (s silent) Unwrap() error { return s.error }

// exitCode returns the exit code of a git that ran and failed, or -1 for any other error.
func exitCode(err error) int {
	var exit *exec.ExitError
	if errors.As(err, &exit) {
		return exit.ExitCode()
	}
	return -1
}
