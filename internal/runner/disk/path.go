package disk

import (
	"context"
	"os"
	"path/filepath"
	"time"

	"github.com/assize-iac/assize/internal/repo/git"
)

// Exists reports whether there is anything at path, even a broken link.
func Exists(path string) bool {
	_, err := os.Lstat(path)
	return err == nil
}

// IsDirectory reports whether name is a directory or a link to one.
func IsDirectory(name string) bool {
	info, err := os.Stat(name)
	return err == nil && info.IsDir()
}

// IsInside reports whether file is dir or below it. Only the links in dir are resolved.
func IsInside(dir, file string) bool {
	rel, err := filepath.Rel(RealPath(dir), file)
	return err == nil && filepath.IsLocal(rel)
}

// RealPath resolves the links in a path, or returns it unchanged if that fails.
func RealPath(file string) string {
	if real, err := filepath.EvalSymlinks(file); err == nil {
		return real
	}
	return file
}

// ModifiedSince reports whether a file was modified after t. It ignores a time in the
// future, which a file from an archive can have.
func ModifiedSince(file string, t time.Time) bool {
	info, err := os.Stat(file)
	return err == nil && info.ModTime().After(t) && !info.ModTime().After(time.Now())
}

// GitTop returns the top of the Git checkout that holds dir, or else dir.
func GitTop(dir string) string {
	for top := dir; top != filepath.Dir(top); top = filepath.Dir(top) {
		if Exists(filepath.Join(top, ".git")) {
			return top
		}
	}
	return dir
}

// GitFiles runs git ls-files in dir. ok is false outside a checkout.
func GitFiles(dir string, flags ...string) (names []string, ok bool) {
	names, err := git.At(dir).Files(context.Background(), flags...)
	return names, err == nil
}

// Commit returns the commit of the checkout that contains dir, or "". The commit is only
// displayed and never compared, so a failure of Git is not an error.
func Commit(dir string) string {
	head, _ := git.At(dir).Head(context.Background())
	return head
}
