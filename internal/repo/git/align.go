package git

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/assize-iac/assize/internal/repo/samecode"
)

// alignedMax limits the files whose versions are compared. Any further ones count as different.
const alignedMax = 200

// AlignCode returns a commit that differs from current only where earlier has different code, as package samecode
// defines it. If base is set, earlier is first merged into base, and a conflict is no difference if current keeps both
// sides of it. The result is "" if Git cannot merge the commits.
func (m *Mirror) AlignCode(ctx context.Context, base, earlier, current string) (string, error) {
	a := alignment{mirror: m, ours: earlier, theirs: base, merge: mergedTree{tree: earlier + "^{tree}"}}
	if base != "" {
		var err error
		if a.merge, err = m.mergeTrees(ctx, base, earlier); a.merge.tree == "" {
			return "", err
		}
	}
	edits, err := m.listFileEdits(ctx, a.merge.tree, current)
	if err != nil {
		return "", err
	}
	for _, name := range a.merge.conflicts {
		// For some conflicts, Git leaves one side's version in the merged tree. If current has that same version, the
		// conflict would go unnoticed, so treat the merge as failed.
		if !slices.ContainsFunc(edits, func(e blobEdit) bool { return e.name == name }) {
			return "", nil
		}
	}

	var entries []string
	differs := false
	for _, e := range edits {
		if a.hasSameCode(ctx, e) {
			entries = append(entries, e.mode+" "+e.after+"\t"+e.name)
			continue
		}
		differs = true
		if side := a.findOtherSide(ctx, e); side != "" {
			entries = append(entries, e.mode+" "+side+"\t"+e.name)
		}
	}
	if !differs {
		return current, nil
	}
	tree, err := m.editTree(ctx, a.merge.tree, entries)
	if err != nil {
		return "", err
	}
	return m.commitTree(ctx, tree, earlier)
}

// An alignment holds the state of one call of [Mirror.AlignCode].
type alignment struct {
	mirror       *Mirror
	ours, theirs string // the two commits that are merged
	merge        mergedTree
	compared     int
}

func (a *alignment) hasSameCode(ctx context.Context, e blobEdit) bool {
	conflicts := slices.Contains(a.merge.conflicts, e.name)
	if e.mode == "" || a.compared >= alignedMax || !conflicts && !samecode.IsCode(e.name) {
		return false
	}
	a.compared++
	after, hasAfter := a.mirror.readBlob(ctx, e.after)
	if !conflicts {
		before, hasBefore := a.mirror.readBlob(ctx, e.before)
		return hasBefore && hasAfter && samecode.Equal(e.name, before, after)
	}

	// There is no ancestor if both sides added the file.
	ancestor, _ := a.mirror.readBlob(ctx, a.merge.fork+":"+e.name)
	ours, hasOurs := a.mirror.readBlob(ctx, a.ours+":"+e.name)
	theirs, hasTheirs := a.mirror.readBlob(ctx, a.theirs+":"+e.name)
	return hasAfter && hasOurs && hasTheirs && samecode.Conflict{Ancestor: ancestor, Ours: ours, Theirs: theirs}.KeepsBoth(e.name, after)
}

// findOtherSide returns the blob of one side of a merge conflict that differs from the conflict's resolution, or "".
// That version of the file can be scanned, whereas a file with conflict markers cannot.
func (a *alignment) findOtherSide(ctx context.Context, e blobEdit) string {
	if e.mode == "" || !slices.Contains(a.merge.conflicts, e.name) {
		return ""
	}
	for _, commit := range []string{a.ours, a.theirs} {
		if blob, err := a.mirror.bare.gitLine(ctx, "rev-parse", "--verify", "--end-of-options", commit+":"+e.name); err == nil && blob != e.after {
			return blob
		}
	}
	return ""
}

// A blobEdit is a path that differs between two trees.
type blobEdit struct {
	name          string
	mode          string // the file mode; "" unless the path is a regular file with the same mode in both trees
	regular       bool   // mode is set, or a non-executable regular file was added or removed
	before, after string // object IDs
}

func (m *Mirror) listFileEdits(ctx context.Context, from, to string) (edits []blobEdit, _ error) {
	out, err := m.bare.runGit(ctx, "diff-tree", "-r", "-z", "--raw", "--no-renames", "--ignore-submodules=none", "--end-of-options", from, to, "--")
	if err != nil {
		return nil, err
	}
	for pair := range slices.Chunk(splitNUL(out), 2) {
		fields := strings.Fields(strings.TrimPrefix(pair[0], ":")) // two modes, two objects and a status
		if len(pair) != 2 || len(fields) != 5 {
			return nil, fmt.Errorf("git diff-tree: unexpected entry %q", pair[0])
		}
		e := blobEdit{name: pair[1], before: fields[2], after: fields[3]}
		if fields[0] == fields[1] && strings.HasPrefix(fields[0], "100") {
			e.mode = fields[0]
		}
		modes := fields[0] + " " + fields[1]
		e.regular = e.mode != "" || modes == "000000 100644" || modes == "100644 000000"
		edits = append(edits, e)
	}
	return edits, nil
}

// readBlob reports false for a file that is missing, unreadable or too large to compare.
func (m *Mirror) readBlob(ctx context.Context, object string) ([]byte, bool) {
	line, err := m.bare.gitLine(ctx, "cat-file", "-s", object)
	if size, _ := strconv.Atoi(line); err != nil || size > samecode.SizeMax {
		return nil, false
	}
	text, err := m.bare.runGit(ctx, "cat-file", "blob", object)
	return []byte(text), err == nil
}

// editTree returns a tree with some entries replaced. They have the form that git update-index reads.
func (m *Mirror) editTree(ctx context.Context, tree string, entries []string) (string, error) {
	if len(entries) == 0 {
		return tree, nil
	}
	dir, err := os.MkdirTemp("", "assize-index-")
	if err != nil {
		return "", err
	}
	defer os.RemoveAll(dir)

	indexed := m.bare
	indexed.env = append(slices.Clone(indexed.env), "GIT_INDEX_FILE="+filepath.Join(dir, "index"))
	if _, err := indexed.runGit(ctx, "read-tree", tree); err != nil {
		return "", err
	}
	if _, err := indexed.gitWithInput(ctx, strings.NewReader(strings.Join(entries, "\x00")+"\x00"), "update-index", "-z", "--index-info"); err != nil {
		return "", err
	}
	return indexed.gitLine(ctx, "write-tree")
}
