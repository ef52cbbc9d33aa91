package ci

import (
	"io/fs"
	"maps"
	"path"
	"slices"
	"strings"
)

// OutputDir is the default directory of a job's reports and plans.
const OutputDir = ".assize-ci"

// Stamps identify the versions of a checkout's files by size and time.
type Stamps map[string][2]int64

// StampFiles returns the size and modification time of each file below dir. It skips .git and working directories such
// as .terraform, which an apply creates for itself.
func StampFiles(checkout fs.FS, dir string) (Stamps, error) {
	stamps := Stamps{}
	err := fs.WalkDir(checkout, dir, func(name string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case entry.IsDir() && slices.Contains([]string{".git", ".terraform", ".terragrunt-cache", OutputDir}, entry.Name()):
			return fs.SkipDir
		case entry.Type()&^fs.ModeSymlink != 0:
			return nil
		}

		info, err := entry.Info()
		if err == nil {
			stamps[name] = [2]int64{info.Size(), info.ModTime().UnixNano()}
		}
		return err
	})
	return stamps, err
}

// ListCarried returns the files that an apply needs: those that planning has written since before,
// lock files, and the bound files and directories. Other untracked files can be the job's credentials.
func ListCarried(checkout fs.FS, before Stamps, bound []string) ([]string, error) {
	files, err := StampFiles(checkout, ".")
	if err != nil {
		return nil, err
	}
	maps.DeleteFunc(files, func(name string, stamp [2]int64) bool {
		base, private := path.Base(name), strings.Contains("/"+name, "/.assize/")
		switch {
		case base == ".terraform.lock.hcl":
			return false
		case stamp == before[name]:
			return true
		case strings.Contains(base, ".tfstate"):
			// Carry the state backups of a move, which would otherwise be lost when the job ends.
			return !private || !strings.HasSuffix(base, ".tfstate.backup")
		}
		return private && !strings.HasPrefix(base, "plan.") && base != "rollout.json" && base != ".gitignore"
	})

	for _, name := range bound {
		if _, err := fs.Stat(checkout, name); err != nil {
			continue // the plan is bound to the file's absence, or the file is outside the checkout
		}
		more, err := StampFiles(checkout, name)
		if err != nil {
			return nil, err
		}
		maps.Copy(files, more)
	}
	return slices.Sorted(maps.Keys(files)), nil
}
