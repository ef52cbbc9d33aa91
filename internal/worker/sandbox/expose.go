package sandbox

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
)

// ownPaths are the paths that each sandbox creates itself, so no host directory may be mounted over them.
var ownPaths = []string{WorkDir, "/home/assize", "/run/assize", "/tmp", "/var/tmp", "/etc/passwd"}

// CheckExposed returns an error unless path can be in [Options.Expose]. Hidden paths stay
// hidden inside an exposed directory, but a path inside one of them is refused.
func CheckExposed(path string, hidden []string) error {
	if !filepath.IsAbs(path) {
		return errors.New("must be an absolute path")
	}
	resolved, err := filepath.EvalSymlinks(path)
	if err != nil {
		return err
	}
	for _, own := range ownPaths {
		if containsPath(path, own) || containsPath(resolved, own) {
			return fmt.Errorf("each sandbox has its own %s; name a narrower directory", own)
		}
	}
	for _, kernel := range []string{"/proc", "/sys", "/dev"} {
		if containsPath(kernel, resolved) {
			return fmt.Errorf("must be outside %s", kernel)
		}
	}
	for _, secret := range hidden {
		if real, err := filepath.EvalSymlinks(secret); err == nil && containsPath(real, resolved) {
			return fmt.Errorf("must be outside %s, which runs must not read", secret)
		}
	}
	info, err := os.Stat(resolved)
	switch {
	case err != nil:
		return err
	case !info.IsDir() && !info.Mode().IsRegular():
		return errors.New("must be a directory or a regular file")
	case info.IsDir() && os.Geteuid() == 0 && info.Mode()&0o5 != 0o5:
		return errors.New(unreadableHint)
	}
	return nil
}

const unreadableHint = "runs of a root server execute as nobody; make it readable with chmod -R o+rX"

// containsPath reports whether path is dir or lies below it.
func containsPath(dir, path string) bool {
	rel, err := filepath.Rel(dir, path)
	return err == nil && filepath.IsLocal(rel)
}
