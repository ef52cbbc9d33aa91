package git

import (
	"context"
	"fmt"
	"slices"
)

// A Merge is the result of [Mirror.Merge]. It is empty if Git cannot merge the commits: it is older
// than 2.38, or they have no common ancestor.
type Merge struct {
	Commit    string
	Conflicts []string // paths; there is then no commit
}

// Merge merges head into base. If head already contains base, the result is head. Otherwise it is a new commit whose ID
// is the same in every mirror. Like a squash, that commit has base as its only parent, so that it has a single common
// ancestor with the forge's own merge.
func (m *Mirror) Merge(ctx context.Context, base, head string) (Merge, error) {
	merged, err := m.mergeTrees(ctx, base, head)
	switch {
	case merged.tree == "" || len(merged.conflicts) > 0:
		return Merge{Conflicts: merged.conflicts}, err
	case merged.fork == base:
		return Merge{Commit: head}, nil
	}
	commit, err := m.commitTree(ctx, merged.tree, base)
	return Merge{Commit: commit}, err
}

// A mergedTree is the result of a merge, which may have conflict markers.
type mergedTree struct {
	tree      string // "" if Git cannot merge the commits
	fork      string
	conflicts []string
}

func (m *Mirror) mergeTrees(ctx context.Context, base, head string) (mergedTree, error) {
	fork, err := m.MergeBase(ctx, base, head)
	switch {
	case exitCode(err) == 1:
		return mergedTree{}, nil
	case err != nil:
		return mergedTree{}, err
	case fork == base:
		return mergedTree{tree: head + "^{tree}", fork: fork}, nil
	}

	const conflicts, unknownOption = 1, 129
	out, err := m.bare.gitCommand(ctx, "merge-tree", "--write-tree", "--name-only", "--no-messages", "-z", base, head).Output()
	fields := splitNUL(string(out)) // the tree, and then the conflicts
	switch {
	case exitCode(err) == unknownOption:
		return mergedTree{}, nil
	case exitCode(err) == conflicts && len(fields) > 1:
		return mergedTree{fields[0], fork, fields[1:]}, nil
	case exitCode(err) == conflicts && len(fields) == 1: // a conflict without a file name, as when both sides rename a directory
		return mergedTree{fields[0], fork, []string{"."}}, nil
	case err != nil:
		return mergedTree{}, fmt.Errorf("git merge-tree: %w", err)
	}
	return mergedTree{tree: fields[0], fork: fork}, nil
}

// StillHas reports whether the files of tip have every change from parent to commit, so nothing has reverted or rewritten it.
// In doubt it reports false: after an edit of an adjacent line, or if the files differ and Git is older than 2.38.
func (m *Mirror) StillHas(ctx context.Context, tip, parent, commit string) (bool, error) {
	sibling, err := m.commitTree(ctx, tip+"^{tree}", parent)
	if err != nil {
		return false, err
	}
	// After a rebase or a force push, commit need not descend from parent.
	change, err := m.commitTree(ctx, commit+"^{tree}", parent)
	if err != nil {
		return false, err
	}
	merged, err := m.Merge(ctx, sibling, change)
	if merged.Commit == "" {
		return false, err
	}
	return m.SameFiles(ctx, merged.Commit, tip)
}

// commitTree returns a commit whose ID depends only on its tree and its parents.
func (m *Mirror) commitTree(ctx context.Context, tree string, parents ...string) (string, error) {
	author := m.bare
	author.env = slices.Clone(author.env)
	for _, role := range []string{"GIT_AUTHOR_", "GIT_COMMITTER_"} {
		author.env = append(author.env, role+"NAME=Assize", role+"EMAIL=assize@localhost", role+"DATE=2000-01-01T00:00:00Z")
	}

	args := []string{"commit-tree", "-m", "Comparison"}
	for _, parent := range parents {
		args = append(args, "-p", parent)
	}
	return author.gitLine(ctx, append(args, tree)...)
}
