package cli

import (
	"fmt"
	"os"
	"path"
	"path/filepath"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/problem"
	"github.com/assize-iac/assize/internal/repo"
	"github.com/assize-iac/assize/internal/stack"
)

// Stack arguments start at the repository's root, but a shell's paths start at the working
// directory. This file reports an argument that means another stack when read as a path.

// relativeKeyWarning describes the first such argument, or returns "".
func relativeKeyWarning(cfg repo.Config, dir string, args []string) string {
	here, err := cfg.RelativeDir(dir)
	if err != nil || here == "." {
		return ""
	}
	for _, arg := range args {
		if arg == "" || stack.IsPattern(arg) {
			continue
		}
		argDir, _, _ := strings.Cut(filepath.ToSlash(arg), ":")
		fromHere := path.Join(here, argDir)
		full := filepath.Join(cfg.Root, filepath.FromSlash(fromHere))
		if info, err := os.Stat(full); err == nil && info.IsDir() && filepath.IsLocal(fromHere) && holdsConfiguration(full) {
			return fmt.Sprintf("%q starts at the repository's root, not at the working directory; for the stack in %s, use %s",
				arg, fromHere, problem.ShellWord(fromHere+arg[len(argDir):]))
		}
	}
	return ""
}

// refuseRelativeKeys keeps a destroy from guessing which stack an argument means.
func (c stackSelection) refuseRelativeKeys() error {
	cfg, err := repo.Settings(c.dir)
	if err != nil {
		return nil // the command reports it
	}
	if warning := relativeKeyWarning(cfg, c.dir, c.args); warning != "" {
		return problem.New(api.Invalid, "%s", warning).WithHint("from the repository's root, every key is unambiguous")
	}
	return nil
}
