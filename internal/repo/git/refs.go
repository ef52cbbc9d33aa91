package git

import (
	"context"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/problem"
)

// Refs are the branches and tags of a remote.
type Refs struct {
	Commits map[string]string // by full ref
	Tags    []string          // names, the lowest version first
}

// ListRefs returns a remote's branches and tags, without fetching them.
func (m *Mirror) ListRefs(ctx context.Context, url string) (Refs, error) {
	out, err := m.bare.runGit(ctx, "-c", "versionsort.suffix=-", "ls-remote", "--heads", "--tags", "--sort=version:refname", "--", url)
	refs := Refs{Commits: map[string]string{}}
	for line := range strings.Lines(out) {
		object, name, _ := strings.Cut(strings.TrimSpace(line), "\t")
		ref, peeled := strings.CutSuffix(name, "^{}") // the commit of an annotated tag
		if peeled || refs.Commits[ref] == "" {
			refs.Commits[ref] = object
		}
		if tag, ok := strings.CutPrefix(ref, "refs/tags/"); ok && !peeled {
			refs.Tags = append(refs.Tags, tag)
		}
	}
	return refs, err
}

// ChangedPaths returns the paths that differ between two commits, with both sides of a rename.
func (m *Mirror) ChangedPaths(ctx context.Context, from, to string) ([]string, error) {
	if !isCommit(from) || !isCommit(to) {
		return nil, problem.New(api.Invalid, "invalid commit ID %q or %q", from, to)
	}
	out, err := m.bare.runGit(ctx, "diff-tree", "-r", "-z", "--name-only", "--no-renames", "--ignore-submodules=none", from, to, "--")
	return splitNUL(out), err
}

// MergeBase returns the newest common ancestor of two commits.
func (m *Mirror) MergeBase(ctx context.Context, a, b string) (string, error) {
	return m.bare.gitLine(ctx, "merge-base", "--end-of-options", a, b)
}

// Peel returns the commit that an object is or tags.
func (m *Mirror) Peel(ctx context.Context, object string) (string, error) {
	return m.bare.gitLine(ctx, "rev-parse", "--verify", "--end-of-options", object+"^{commit}")
}
