package tofu

import (
	"errors"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"

	"github.com/assize-iac/assize/internal/support/lazy"
)

// ownSecret matches Assize's variables that hold a secret or the path of a key.
var ownSecret = lazy.Regexp(`^ASSIZE_(\w+_)?(KEY|TOKEN|SECRET|PASSWORD)(_FILE)?$`)

// variableName normalizes the name of an environment variable. Windows ignores its case.
func variableName(name string) string {
	if runtime.GOOS == "windows" {
		return strings.ToUpper(name)
	}
	return name
}

// StripSecrets returns environ without Assize's own secrets, and the values of those secrets. DATABASE_URL is a
// common name, so it counts as a secret only if environ also has the ASSIZE_ARTIFACT settings of an Assize server.
func StripSecrets(environ []string) (kept, secrets []string) {
	server := slices.ContainsFunc(environ, func(entry string) bool { return strings.HasPrefix(entry, "ASSIZE_ARTIFACT") })
	kept = []string{}
	for _, entry := range environ {
		if name, value, _ := strings.Cut(entry, "="); ownSecret().MatchString(variableName(name)) || server && name == "DATABASE_URL" {
			secrets = append(secrets, value)
		} else {
			kept = append(kept, entry)
		}
	}
	return kept, secrets
}

// OnPath returns a PATH=... entry with which scripts find this program under the tool's name. It may create
// the directory bin, to hold a link to the program.
func (t Tool) OnPath(bin string) (string, error) {
	dir := filepath.Dir(t.Path)
	if found, _ := lookPath("", t.Name); found == t.Path || t.Path == "" {
		return "PATH=" + t.Getenv("PATH"), nil
	}
	if runtime.GOOS != "windows" { // on Windows, creating a link needs a privilege
		dir = bin
		if err := errors.Join(os.MkdirAll(bin, 0o700), os.Symlink(t.Path, filepath.Join(bin, t.Name))); err != nil {
			return "", err
		}
	}
	return "PATH=" + dir + string(filepath.ListSeparator) + t.Getenv("PATH"), nil
}
