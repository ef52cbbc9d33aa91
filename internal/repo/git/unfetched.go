package git

import (
	"context"
	"iter"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
)

// Unfetched lists the committed content that is missing from a work tree. Paths are absolute.
type Unfetched struct {
	Submodules []string // submodules that are not checked out
	Pointers   []string // LFS files that have a pointer in place of their content
}

// Unfetched examines the checkout's directory and the submodules below it.
func (c *Checkout) Unfetched(ctx context.Context) (u Unfetched, err error) {
	entries, err := c.Files(ctx, "--stage")
	if err != nil {
		return u, err
	}
	var names []string
	for _, entry := range entries {
		_, name, _ := strings.Cut(entry, "\t")
		names = append(names, name)
		if !strings.HasPrefix(entry, modeSubmodule) {
			continue
		}
		dir := filepath.Join(c.dir, filepath.FromSlash(name))
		if content, _ := os.ReadDir(dir); len(content) == 0 {
			u.Submodules = append(u.Submodules, dir)
		} else if info, err := os.Lstat(dir); err == nil && info.IsDir() && c.isPopulated(name) { // do not follow a link, which could lead back into this checkout
			nested, err := At(dir).Unfetched(ctx)
			if err != nil {
				return u, err
			}
			u.Submodules, u.Pointers = append(u.Submodules, nested.Submodules...), append(u.Pointers, nested.Pointers...)
		}
	}
	if !hasAttributes(slices.Values(names)) {
		return u, nil
	}
	names, err = c.lfsFiles(ctx)
	for _, name := range names {
		if file := filepath.Join(c.dir, filepath.FromSlash(name)); holdsPointer(file) {
			u.Pointers = append(u.Pointers, file)
		}
	}
	return u, err
}

// IsSubmodule reports whether the checkout around dir has a submodule there.
func IsSubmodule(ctx context.Context, dir string) bool {
	entries, _ := At(filepath.Dir(dir)).Files(ctx, "--stage", "--", filepath.Base(dir)) // fails outside a checkout
	return len(entries) > 0 && strings.HasPrefix(entries[0], modeSubmodule) && strings.HasSuffix(entries[0], "\t"+filepath.Base(dir))
}

func hasAttributes(names iter.Seq[string]) bool {
	for name := range names {
		if path.Base(name) == ".gitattributes" {
			return true
		}
	}
	return false
}

// lfsFiles lists the files in the index that have the attribute filter=lfs.
func (c *Checkout) lfsFiles(ctx context.Context) ([]string, error) {
	out, err := c.runGit(ctx, "--no-literal-pathspecs", "ls-files", "-z", "--", lfsPathspec)
	return splitNUL(out), err
}

func holdsPointer(file string) bool {
	info, err := os.Lstat(file)
	if err != nil || !info.Mode().IsRegular() || info.Size() >= pointerMax {
		return false
	}
	text, _ := os.ReadFile(file) // an unreadable file is not a pointer; the tool could not read it either
	return isPointer(string(text))
}
