package git

import (
	"context"
	"strconv"
	"strings"
)

// CommitsSince returns at most limit commits that to has and from lacks, newest first.
// The mirror need not have from, which a force push may have dropped.
func (m *Mirror) CommitsSince(ctx context.Context, from, to string, limit int) ([]string, error) {
	out, err := m.bare.runGit(ctx, "rev-list", "--ignore-missing", "--max-count="+strconv.Itoa(limit), "--end-of-options", to, "^"+from)
	return strings.Fields(out), err
}

// Summarise returns a commit's subject and the name of its author, which nothing has verified.
func (m *Mirror) Summarise(ctx context.Context, commit string) (subject, author string, _ error) {
	out, err := m.bare.runGit(ctx, "rev-list", "--max-count=1", "--format=%an%n%s", "--end-of-options", commit)
	_, text, _ := strings.Cut(out, "\n") // the first line repeats the commit's ID
	author, subject, _ = strings.Cut(text, "\n")
	return strings.TrimSpace(subject), author, err
}

// SameFiles reports whether two commits have the same tree.
func (m *Mirror) SameFiles(ctx context.Context, a, b string) (bool, error) {
	var trees []string
	for _, commit := range []string{a, b} {
		tree, err := m.bare.gitLine(ctx, "rev-parse", "--verify", "--end-of-options", commit+"^{tree}")
		if err != nil {
			return false, err
		}
		trees = append(trees, tree)
	}
	return trees[0] == trees[1], nil
}

// Graft returns a commit that has the files of commit and descends from parent. The result's changes since parent are
// then the whole difference between the two commits, even after a squash, a rebase or a force push.
func (m *Mirror) Graft(ctx context.Context, commit, parent string) (string, error) {
	_, err := m.bare.runGit(ctx, "merge-base", "--is-ancestor", "--end-of-options", parent, commit)
	if exitCode(err) != 1 {
		return commit, err
	}
	return m.commitTree(ctx, commit+"^{tree}", parent)
}
