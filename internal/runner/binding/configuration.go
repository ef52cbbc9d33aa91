package binding

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"unicode/utf8"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/repo/rootmodule"
	"github.com/assize-iac/assize/internal/runner/disk"
	"github.com/assize-iac/assize/internal/runner/hashing"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/tfconfig"
)

// HashConfiguration returns the digest of every configuration file in the stack's directory and in the
// local modules it calls, by relative name and content. Remote modules are hashed by
// [Binder.hashModules]. The per-file digests only identify changed files, and are nil if there are
// more than filesMax.
func (bd *Binder) HashConfiguration(b api.Binding) (digest string, files map[string]string, err error) {
	dirs, err := bd.work.LocalModules()
	if err != nil {
		return "", nil, err
	}
	// Terragrunt writes each job's credentials into the backend block, so a unit's block is not
	// hashed. The block's other settings are compared as part of the state's address. The fingerprint
	// of init passes no address, and includes the block, because init must run again with new credentials.
	skipsBackend := bd.work.IsUnit() && b.Address != nil
	files = map[string]string{}
	h := sha256.New()
	fmt.Fprintln(h, "assize.configuration/v1")
	for _, dir := range dirs {
		names, err := bd.work.ListFiles(dir, tfconfig.IsConfiguration)
		if err != nil {
			return "", nil, err
		}
		fmt.Fprintf(h, "%q %d\n", dir, len(names))
		for _, name := range names {
			path := filepath.Join(dir, name)
			one := sha256.New()
			if bd.sources.Unit.IsVolatileFile(path) {
				continue
			}
			hashFile := bd.hashFile
			if skipsBackend && dir == "." {
				hashFile = bd.hashWithoutBackend
			}
			if err := hashFile(io.MultiWriter(h, one), path); err != nil {
				return "", nil, err
			}
			if utf8.ValidString(path) { // JSON would alter a name that is not UTF-8
				files[filepath.ToSlash(path)] = hashing.Format(one)
			}
		}
	}
	if bd.work.Specified() { // a specification's configuration is generated, so its CUE files are listed instead
		files = bd.sources.Spec.Texts()
	}
	if len(files) > filesMax {
		files = nil
	}
	return hashing.Format(h), files, nil
}

// filesMax limits the number of configuration files that a warrant lists by name. It is
// enough to tell a reader what has changed, and keeps the warrant small next to the plan.
const filesMax = 300

// lockFile returns the lock file's digest, or "" if there is none.
func (bd *Binder) lockFile() (string, error) {
	path := bd.work.ResolvePath(tfconfig.LockFileName)
	if _, err := os.Lstat(path); errors.Is(err, fs.ErrNotExist) {
		return "", nil
	}
	return hashing.File(path)
}

// hashFile writes a file into a digest, its length before its content, so that no two lists of files
// write the same bytes. A symbolic link counts as its target; a broken link or missing file is
// distinct from an empty file.
func (bd *Binder) hashFile(h io.Writer, name string) error {
	f, err := disk.OpenRegular(bd.work.ResolvePath(name))
	if errors.Is(err, fs.ErrNotExist) {
		fmt.Fprintf(h, "%q absent\n", filepath.ToSlash(name))
		return nil
	}
	if err != nil {
		return disk.ReadError(name, err)
	}
	defer f.Close()
	data, err := io.ReadAll(f)
	if err != nil {
		return disk.ReadError(name, err)
	}
	fmt.Fprintf(h, "%q %d\n", filepath.ToSlash(name), len(data))
	h.Write(data)
	return nil
}

// hashWithoutBackend is like [Binder.hashFile], but leaves the file's backend block out of the digest.
func (bd *Binder) hashWithoutBackend(h io.Writer, name string) error {
	data, err := disk.ReadRegular(bd.work.ResolvePath(name))
	if err != nil {
		return bd.hashFile(h, name)
	}
	fmt.Fprintf(h, "%q %q\n", filepath.ToSlash(name), rootmodule.WithoutBackend(name, data))
	return nil
}

// RefusePipes rejects a named pipe or device in the place of a configuration, variable, lock
// or state file. The tool reads these files during init, before the inputs are hashed, and
// could block forever. Only the local modules from the last init are checked.
func (bd *Binder) RefusePipes(varFiles []string) error {
	files := slices.Concat([]string{tfconfig.LockFileName, "terraform.tfstate"}, varFiles)
	dirs, err := bd.work.LocalModules()
	if err != nil {
		dirs = []string{"."} // the module manifest is unreadable, which is no error because init rewrites it
	}
	for _, dir := range dirs {
		names, err := bd.work.ListFiles(dir, func(name string) bool { return tfconfig.IsConfiguration(name) || tfconfig.IsAutoVarFile(name) })
		if err != nil {
			return err
		}
		for _, name := range names {
			files = append(files, filepath.Join(dir, name))
		}
	}
	for _, name := range files {
		if info, err := os.Stat(bd.work.ResolvePath(name)); err == nil && !info.Mode().IsRegular() {
			return problem.New(api.Unavailable, "%s cannot be read: %w", name, disk.ErrIrregular).
				WithHint("write its content to a file that Git ignores; several commands of the tool read it")
		}
	}
	return nil
}
