package unit

import (
	"errors"
	"io/fs"
	"net/url"
	"os"
	"path"
	"path/filepath"
	"strings"

	"github.com/assize-iac/assize/internal/repo/terragrunt"
)

// RescueState moves a state that the tool could not write out of Terragrunt's cache, which people delete by habit. It
// returns the path at which the unit keeps such a state, whether or not there is one. A file that is already there stays.
func (u *Unit) RescueState(file string) string {
	dir, name := u.dir, path.Base(u.work.Key())
	// Generated directories are as disposable as the cache, so their units use the directory of the stack file.
	if outer, inner, generated := strings.Cut(filepath.ToSlash(u.dir), "/"+terragrunt.StackDir+"/"); generated {
		dir, name = filepath.FromSlash(outer), path.Join(path.Dir(inner), name)
	}
	kept := filepath.Join(dir, "errored."+url.QueryEscape(name)+".tfstate")
	if _, err := os.Lstat(kept); errors.Is(err, fs.ErrNotExist) {
		_ = os.Rename(file, kept) // the file rarely exists, and the caller finds one that could not be moved
	}
	return kept
}
