package runner

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"hash"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"unicode/utf8"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/problem"
	"github.com/assize-iac/assize/internal/rootmodule"
)

// lockFileName is the dependency lock file of both tools.
const lockFileName = ".terraform.lock.hcl"

// configurationSuffixes are the extensions of the files that the tools read. Terraform ignores the
// last two, but hashing extra files is only stricter.
var configurationSuffixes = []string{".tf", ".tf.json", ".tofu", ".tofu.json"}

// hashConfiguration returns the digest of every configuration file in the stack's directory and in the
// local modules it calls, by relative name and content. Remote modules are hashed by
// [Stack.hashModules]. The per-file digests only identify changed files, and are nil if there are
// more than filesMax.
func (s *Stack) hashConfiguration(b api.Binding) (digest string, files map[string]string, err error) {
	dirs, err := s.localModules()
	if err != nil {
		return "", nil, err
	}
	// Terragrunt writes the job's login into the backend block, whose other settings are in the address.
	skipsBackend := s.unit != nil && b.Address != nil
	files = map[string]string{}
	h := sha256.New()
	fmt.Fprintln(h, "assize.configuration/v1")
	for _, dir := range dirs {
		names, err := s.listFiles(dir, isConfiguration)
		if err != nil {
			return "", nil, err
		}
		fmt.Fprintf(h, "%q %d\n", dir, len(names))
		for _, name := range names {
			path := filepath.Join(dir, name)
			one := sha256.New()
			if s.isVolatileFile(path) {
				continue
			}
			hashFile := s.hashFile
			if skipsBackend && dir == "." {
				hashFile = s.hashWithoutBackend
			}
			if err := hashFile(io.MultiWriter(h, one), path); err != nil {
				return "", nil, err
			}
			if utf8.ValidString(path) { // JSON would alter a name that is not UTF-8
				files[filepath.ToSlash(path)] = formatDigest(one)
			}
		}
	}
	if s.Specified() { // its configuration is generated
		files = s.texts
	}
	if len(files) > filesMax {
		files = nil
	}
	return formatDigest(h), files, nil
}

// filesMax limits the files listed in a warrant: enough for a reader, and small next to the plan.
const filesMax = 300

// isConfiguration reports whether the tools load the file as configuration. They skip hidden files and
// editor backups.
func isConfiguration(name string) bool {
	isBackup := strings.HasSuffix(name, "~") || (strings.HasPrefix(name, "#") && strings.HasSuffix(name, "#"))
	if strings.HasPrefix(name, ".") || isBackup {
		return false
	}
	return slices.ContainsFunc(configurationSuffixes, func(suffix string) bool { return strings.HasSuffix(name, suffix) })
}

// lockFile returns the lock file's digest, or "" if there is none.
func (s *Stack) lockFile() (string, error) {
	path := s.resolvePath(lockFileName)
	if _, err := os.Lstat(path); errors.Is(err, fs.ErrNotExist) {
		return "", nil
	}
	return fileDigest(path)
}

// listFiles names the files in a directory of the stack that match, sorted. Directories are excluded.
func (s *Stack) listFiles(dir string, match func(name string) bool) ([]string, error) {
	entries, err := os.ReadDir(s.resolvePath(dir))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, readError(dir, err)
	}
	var names []string
	for _, e := range entries {
		if match(e.Name()) && !e.IsDir() {
			names = append(names, e.Name())
		}
	}
	return names, nil
}

// hashFile writes a file into a digest, its length before its content, so that no two lists of files
// write the same bytes. A symbolic link counts as its target; a broken link or missing file is
// distinct from an empty file.
func (s *Stack) hashFile(h io.Writer, name string) error {
	f, err := openRegular(s.resolvePath(name))
	if errors.Is(err, fs.ErrNotExist) {
		fmt.Fprintf(h, "%q absent\n", filepath.ToSlash(name))
		return nil
	}
	if err != nil {
		return readError(name, err)
	}
	defer f.Close()
	data, err := io.ReadAll(f)
	if err != nil {
		return readError(name, err)
	}
	fmt.Fprintf(h, "%q %d\n", filepath.ToSlash(name), len(data))
	h.Write(data)
	return nil
}

// hashWithoutBackend is [Stack.hashFile] for a configuration file whose backend block does not count.
func (s *Stack) hashWithoutBackend(h io.Writer, name string) error {
	data, err := readRegular(s.resolvePath(name))
	if err != nil {
		return s.hashFile(h, name)
	}
	fmt.Fprintf(h, "%q %q\n", filepath.ToSlash(name), rootmodule.WithoutBackend(name, data))
	return nil
}

// displayPath returns a file's display name, relative to the stack's own directory.
func (s *Stack) displayPath(name string) string {
	if filepath.IsAbs(name) {
		return name
	}
	if below, ok := strings.CutPrefix(filepath.Clean(name), dirName+string(filepath.Separator)); ok {
		return filepath.Join(s.PrivateDir(), below)
	}
	return filepath.Join(s.Dir(), name)
}

// resolvePath resolves a name against the tool's working directory.
func (s *Stack) resolvePath(name string) string {
	if filepath.IsAbs(name) {
		return name
	}
	return filepath.Join(s.Session.Dir, name)
}

// fileDigest returns the file's digest, as sha256sum computes it.
func fileDigest(path string) (string, error) {
	f, err := openRegular(path)
	if err != nil {
		return "", readError(path, err)
	}
	defer f.Close()
	h := sha256.New()
	if _, err := io.Copy(h, f); err != nil {
		return "", readError(path, err)
	}
	return formatDigest(h), nil
}

// refusePipes rejects files that could block the tool forever. The tool reads them during init,
// before inputs are observed. Only the local modules from the last init are checked.
func (s *Stack) refusePipes(varFiles []string) error {
	files := slices.Concat([]string{lockFileName, "terraform.tfstate"}, varFiles)
	dirs, err := s.localModules()
	if err != nil {
		dirs = []string{"."} // init will rewrite this record
	}
	for _, dir := range dirs {
		names, err := s.listFiles(dir, func(name string) bool { return isConfiguration(name) || isVariables(name) })
		if err != nil {
			return err
		}
		for _, name := range names {
			files = append(files, filepath.Join(dir, name))
		}
	}
	for _, name := range files {
		if info, err := os.Stat(s.resolvePath(name)); err == nil && !info.Mode().IsRegular() {
			return problem.New(api.Unavailable, "%s cannot be read: %w", name, errIrregular).
				WithHint("write its content to a file that Git ignores; several commands of the tool read it")
		}
	}
	return nil
}

var errIrregular = errors.New("not a regular file")

// openRegular rejects a pipe or device without opening it, since its content differs between
// readers and may never end. If the file becomes one after the check, the open does not block.
func openRegular(path string) (*os.File, error) {
	info, err := os.Stat(path)
	if err == nil && !info.Mode().IsRegular() {
		err = errIrregular
	}
	if err != nil {
		return nil, err
	}
	f, err := os.OpenFile(path, os.O_RDONLY|syscall.O_NONBLOCK, 0)
	if err != nil {
		return nil, err
	}
	if info, err = f.Stat(); err == nil && !info.Mode().IsRegular() {
		err = errIrregular
	}
	if err != nil {
		f.Close()
		return nil, err
	}
	return f, nil
}

func formatDigest(h hash.Hash) string { return "sha256:" + hex.EncodeToString(h.Sum(nil)) }

func readError(name string, err error) error {
	var pe *fs.PathError
	if errors.As(err, &pe) {
		err = pe.Err // its path is not the one the user knows
	}
	return problem.New(api.Unavailable, "%s cannot be read: %w", name, err)
}
