package git

import (
	"context"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/assize-iac/assize/api"
)

// Missing is the work on a base branch that the checkout does not have.
type Missing struct {
	Base, Tip string   // the name of the base branch, and its latest commit
	Fork      string   // the merge base; set if Paths is
	Paths     []string // changed on the base and different in HEAD
	Commits   []Commit // newest first, at most [maxMissing]
}

// A Commit is a missing commit with the files that it changed.
type Commit struct {
	api.Commit
	Paths []string
}

const maxMissing = 1000

// Missing compares HEAD with the tip of ref. If ref is "" or only a position in HEAD's own history, it uses the pull request's
// base branch, the pushed branch or the default branch. It fetches nothing.
func (c *Checkout) Missing(ctx context.Context, ref string, event Event) (m Missing, err error) {
	ctx = withoutMemo(ctx) // the result can refuse an apply, which may have waited for a confirmation
	if m.Tip, m.Base, err = c.resolveBase(ctx, ref, event); err != nil {
		return m, err
	}
	base, err := c.mergeBaseWith(ctx, "HEAD", m.Tip, m.Base)
	if err != nil || slices.Contains(base.Commits, m.Tip) {
		return m, err
	}
	m.Fork = base.Commits[0]
	names := []string{"-z", "--name-only", "--relative", "--no-renames", "--no-ext-diff", "--ignore-submodules=none"}
	seen := map[string]bool{}
	// A path must differ from both the merge base and HEAD, so that a cherry-picked change does not count as missing.
	for _, from := range []string{m.Fork, "HEAD"} {
		out, err := c.runGit(ctx, slices.Concat([]string{"diff"}, names, []string{from, m.Tip, "--"})...)
		if err != nil {
			return m, err
		}
		for name := range strings.SplitSeq(out, "\x00") {
			if seen[name] && name != "" {
				m.Paths = append(m.Paths, name)
			}
			seen[name] = true
		}
	}
	// Start each commit's header with a slash. No path starts with one, so headers can be told from paths in the
	// output.
	out, err := c.runGit(ctx, slices.Concat([]string{"log", "-c", "--format=/%H %s", "-n", strconv.Itoa(maxMissing)}, names, []string{"HEAD.." + m.Tip, "--"})...)
	slices.Sort(m.Paths)
	for field := range strings.SplitSeq(out, "\x00") {
		field = strings.TrimPrefix(field, "\n")
		if header, ok := strings.CutPrefix(field, "/"); ok {
			sha, subject, _ := strings.Cut(header, " ")
			m.Commits = append(m.Commits, Commit{Commit: api.Commit{SHA: sha, Subject: subject}})
		} else if _, differs := slices.BinarySearch(m.Paths, field); differs && len(m.Commits) > 0 {
			last := &m.Commits[len(m.Commits)-1]
			last.Paths = append(last.Paths, field)
		}
	}
	return m, err
}

// fetchTimeout is short, because a checkout must work offline.
const fetchTimeout = 10 * time.Second

// RefreshBase fetches the branch that [Checkout.Missing] compares with, if that is a branch of origin. It asks for no
// credentials, and leaves the branch as it is after any failure.
func (c *Checkout) RefreshBase(ctx context.Context, ref string, event Event) {
	_, name, _ := c.resolveBase(ctx, ref, event)
	branch, isRemote := strings.CutPrefix(name, "origin/")
	if !isRemote {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, fetchTimeout)
	defer cancel()
	silent := c.withEnviron("SSH_ASKPASS_REQUIRE=force", "SSH_ASKPASS=false", "GCM_INTERACTIVE=never")
	// Without pipes for its output, a killed git cannot keep the caller waiting for its ssh.
	_ = silent.gitCommand(ctx, "fetch", "--quiet", "--no-tags", "--no-recurse-submodules", "origin", "+refs/heads/"+branch+":refs/remotes/"+name).Run()
}

func (c *Checkout) resolveBase(ctx context.Context, ref string, event Event) (commit, name string, err error) {
	if ref == "" || ref == "HEAD" || strings.HasPrefix(ref, "HEAD~") || strings.HasPrefix(ref, "HEAD^") {
		if ref, err = c.targetBranch(ctx, event); err != nil {
			return "", "", err
		}
	}
	return c.resolveCommit(ctx, ref)
}

func (c *Checkout) targetBranch(ctx context.Context, event Event) (string, error) {
	branch, commit := event.Branch, event.Before
	if event.PullRequest != 0 {
		commit = event.Base
	}
	switch ref := "refs/remotes/origin/" + branch; {
	case commit == "":
		return c.defaultBranch(ctx, event)
	case c.hasCommit(ctx, ref): // the fetched branch may be newer than the event's commit
		return ref, nil
	}
	return commit, nil
}

// ReadAt returns a file's content at a commit.
func (c *Checkout) ReadAt(ctx context.Context, commit, name string) ([]byte, error) {
	text, err := c.runGit(ctx, "cat-file", "blob", commit+":./"+name)
	return []byte(text), err
}
