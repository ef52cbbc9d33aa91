package cli

import (
	"fmt"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/repo"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/support/problem"
)

// Stack arguments start at the repository's root, but a shell's paths start at the working
// directory. This file reports an argument that means another stack when read as a path.

// relativeKeyWarning describes the first stack argument that would mean another stack if it were read as a path from
// dir. It returns "" if there is no such argument.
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
		return nil // the command itself reports invalid settings later
	}
	if warning := relativeKeyWarning(cfg, c.dir, slices.Concat(c.args, c.skip)); warning != "" {
		return problem.New(api.Invalid, "%s", warning).WithHint("from the repository's root, every key is unambiguous")
	}
	return nil
}

// refuseRelativePatterns refuses a pattern that selects other stacks from the repository's root than from the working
// directory. A pattern is not ambiguous if it starts with a directory's name and matches nothing from the working
// directory.
func (c stackSelection) refuseRelativePatterns(r *repo.Repository) error {
	here, err := r.Config.RelativeDir(c.dir)
	if err != nil || here == "." {
		return nil
	}

	for _, arg := range c.args {
		if !stack.IsPattern(arg) {
			continue
		}

		relative := settings.QuoteGlob(here) + "/" + arg
		fromRoot, _ := r.Select([]string{arg}) // the command itself reports an invalid pattern later
		fromHere, _ := r.Select([]string{relative})
		isAnchored := !strings.ContainsAny(arg[:1], "*?[")
		if len(fromRoot) == 0 || slices.Equal(fromRoot, fromHere) || len(fromHere) == 0 && isAnchored {
			continue
		}
		return problem.New(api.Invalid, "%q starts at the repository's root, not at the working directory, and selects %s", arg, stack.Abbreviate(keyNames(fromRoot), 5)).
			WithHint("for the stacks in %s, use %s; for those above, run the command at the root", here, problem.ShellWord(relative))
	}
	return nil
}
