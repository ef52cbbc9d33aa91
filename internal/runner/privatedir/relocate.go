package privatedir

import (
	"crypto/rand"
	"crypto/sha256"
	"errors"
	"fmt"
	"net/url"
	"os"
	"path/filepath"

	"github.com/assize-iac/assize/internal/runner/disk"
)

// Relocate moves the contents of dir's .assize to [relocatedDir]. The hooks stay, because they are files of the repository.
func Relocate(dir string) error {
	to := relocatedDir(dir)
	if to == "" {
		return errors.New("there is no home directory")
	}
	from, err := Create(dir)
	if err == nil {
		_, err = Create(disk.GitTop(dir))
	}
	if err := errors.Join(err, os.MkdirAll(filepath.Dir(to), 0o700)); err != nil {
		return err
	}
	if !disk.Exists(filepath.Join(from, "hooks")) && os.Rename(from, to) == nil {
		return nil
	}
	// The files are copied under a temporary name, and one rename then puts the copy in use, so a crash loses nothing.
	copied := to + "." + rand.Text()
	defer os.RemoveAll(copied)
	if err := os.CopyFS(copied, os.DirFS(from)); err != nil {
		return err
	}
	if err := errors.Join(os.RemoveAll(filepath.Join(copied, "hooks")), os.Chmod(copied, 0o700), os.Rename(copied, to)); err != nil {
		return err
	}
	entries, err := os.ReadDir(from)
	for _, entry := range entries {
		if entry.Name() != "hooks" {
			err = errors.Join(err, os.RemoveAll(filepath.Join(from, entry.Name())))
		}
	}
	_ = os.Remove(from) // fails if hooks remain
	return err
}

// relocatedDir returns the directory to which dir's .assize is moved, or "" if there is
// none. If possible it is inside the checkout, where CI jobs already collect saved plans.
func relocatedDir(dir string) string {
	dir, err := filepath.Abs(dir)
	if err != nil {
		return ""
	}
	if top := disk.GitTop(dir); top != dir {
		rel, _ := filepath.Rel(top, dir) // Rel cannot fail, because top is a parent of dir
		return filepath.Join(Of(top), "stacks", url.PathEscape(filepath.ToSlash(rel)))
	}
	state := os.Getenv("XDG_STATE_HOME")
	if !filepath.IsAbs(state) {
		home, err := os.UserHomeDir()
		if err != nil {
			return ""
		}
		state = filepath.Join(home, ".local", "state")
	}
	id := sha256.Sum256([]byte(disk.RealPath(dir)))
	return filepath.Join(state, "assize", "checkouts", fmt.Sprintf("%s-%x", filepath.Base(disk.RealPath(dir)), id[:8]))
}
