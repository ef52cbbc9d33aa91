package git

import (
	"context"
	"io/fs"
	"strings"
)

// A FileEdit is the change or deletion of a file by a commit.
type FileEdit struct {
	Parent  string // the commit before it
	Path    string
	Deleted bool
}

// ListFileEdits returns the edits below some directories along the first parents of a commit, newest first.
func (c *Checkout) ListFileEdits(ctx context.Context, commit string, dirs []string) ([]FileEdit, error) {
	args := []string{"log", "--first-parent", "-m", "-z", "--format=%H", "--name-status", "--no-renames", "--diff-filter=DMT", "--end-of-options", commit, "--"}
	out, err := c.runGit(ctx, append(args, dirs...)...)

	var edits []FileEdit
	var parent, status string
	for _, field := range splitNUL(out) {
		switch word := strings.TrimSpace(field); {
		case status != "":
			edits = append(edits, FileEdit{Parent: parent, Path: field, Deleted: status == "D"})
			status = ""
		case isCommit(word):
			parent = word + "^"
		default:
			status = word
		}
	}
	return edits, err
}

// ListAt returns the paths of a commit's files below a directory.
func (c *Checkout) ListAt(ctx context.Context, commit, dir string) ([]string, error) {
	out, err := c.runGit(ctx, "ls-tree", "-r", "-z", "--name-only", commit, "--", dir)
	return splitNUL(out), err
}

// ReadThroughLinks is [Checkout.ReadAt] for a path from the top of the repository that may lead through
// symbolic links. It returns [fs.ErrNotExist] unless that ends at a file of the commit.
func (c *Checkout) ReadThroughLinks(ctx context.Context, commit, name string) ([]byte, error) {
	out, err := c.gitWithInput(ctx, strings.NewReader(commit+":"+name+"\n"), "cat-file", "--batch=%(objecttype)", "--follow-symlinks")
	if err != nil {
		return nil, err
	}
	content, isFile := strings.CutPrefix(out, "blob\n")
	if !isFile {
		return nil, fs.ErrNotExist
	}
	return []byte(strings.TrimSuffix(content, "\n")), nil
}
