package providerhost

import (
	"io/fs"
	"os"
	"path/filepath"
	"strings"
)

// LinkFiles replaces a link to a package with a directory of links to the package's files. Without a lock file,
// terraform init installs the provider again, and Terraform refuses to install over a link to a directory.
func LinkFiles(link string) error {
	target, err := os.Readlink(link)
	if err != nil {
		return err
	}
	// Build the directory under a name that does not look like a package, so that nothing finds it while it is incomplete.
	staged, err := os.MkdirTemp(filepath.Dir(link), ".link")
	if err != nil {
		return err
	}
	defer os.RemoveAll(staged)
	dir := filepath.Join(staged, "package")
	err = fs.WalkDir(os.DirFS(target), ".", func(name string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case entry.IsDir():
			return os.Mkdir(filepath.Join(dir, name), 0o755)
		}
		return os.Symlink(filepath.Join(target, name), filepath.Join(dir, name))
	})
	if err != nil {
		return err
	}
	if err := os.Remove(link); err != nil {
		return err
	}
	return os.Rename(dir, link)
}

// LinkTarget returns the package that an installed package links to, either as a whole or file by file. It
// returns "" if the installed package has files of its own.
func LinkTarget(installed string) string {
	if target, err := os.Readlink(installed); err == nil {
		return target
	}
	entries, _ := os.ReadDir(installed)
	for _, entry := range entries {
		if target, err := os.Readlink(filepath.Join(installed, entry.Name())); err == nil && strings.HasPrefix(entry.Name(), executablePrefix) {
			return filepath.Dir(target)
		}
	}
	return ""
}
