package cli

import (
	"context"
	"io"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/checkout"
	"github.com/assize-iac/assize/internal/cli/command"
	"github.com/assize-iac/assize/internal/repo"
	"github.com/assize-iac/assize/internal/report"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/support/strict"
)

// This file resolves the target of a single-stack command.

// A stackRef is a stack as the command line names it.
type stackRef struct {
	dir string // the value of the -C flag
	key string // the stack argument; "" for the stack in dir
}

// commandArgs returns the quoted arguments that select the stack.
func (w stackRef) commandArgs() string { return quoteAll(w.key) + inDir(w.dir) }

// withoutDir returns w without its -C directory, for a suggested command whose other flags already include -C.
func (w stackRef) withoutDir() stackRef { return stackRef{dir: ".", key: w.key} }

// inDir repeats -C.
func inDir(dir string) string {
	if dir == "." {
		return ""
	}
	return formatFlag("-C", dir)
}

// fileOf reports whether the arguments are a saved plan and its stack. As everywhere, the path is
// relative to the stack's directory.
func fileOf(dir string, args []string) bool {
	if len(args) != 2 || slices.ContainsFunc(args, stack.IsPattern) {
		return false
	}
	cfg, err := repo.Settings(dir)
	if err != nil {
		return false
	}
	key, err := stackKey(cfg, dir, args[1:])
	if err != nil {
		return false
	}
	path := args[0]
	if !filepath.IsAbs(path) {
		path = filepath.Join(cfg.Root, filepath.FromSlash(key.Path), path)
	}
	info, err := os.Stat(path)
	return err == nil && !info.IsDir()
}

// savedPlan resolves an argument that names a saved plan or its stack. A file takes precedence, for
// backward compatibility.
func savedPlan(dir string, args []string) (w stackRef, file string) {
	w.dir = dir
	if len(args) == 0 {
		return w, ""
	}
	if len(args) == 2 { // PLANFILE STACK, the form that assize plan suggests for another stack's plan file
		return stackRef{dir: dir, key: args[1]}, args[0]
	}
	path := args[0]
	if !filepath.IsAbs(path) {
		path = filepath.Join(dir, path)
	}
	if info, err := os.Stat(path); err == nil && !info.IsDir() {
		return w, args[0]
	}
	cfg, err := repo.Settings(dir)
	if err == nil {
		_, err = stackKey(cfg, dir, args)
	}
	if err != nil {
		return w, args[0]
	}
	w.key = args[0]
	return w, ""
}

// checkPlanArgument refuses an apply's only argument if it is neither a stack nor a file, and the working directory
// is not a stack either. The user has then misspelt a stack, or has named a plan file without its stack.
func (w stackRef) checkPlanArgument(ctx context.Context, cfg repo.Config, file string) error {
	if file == "" || filepath.IsAbs(file) || w.requireStack() == nil {
		return nil
	}
	if _, err := os.Stat(filepath.Join(w.dir, file)); err == nil {
		return nil
	}

	var commands []string
	if repository, err := repo.Load(ctx, cfg); err == nil { // if the scan fails, the error treats the argument as a stack
		for _, k := range repository.Keys() {
			if fileOf(w.dir, []string{file, k.String()}) {
				commands = append(commands, applyCommandLine(file, stackRef{w.dir, k.String()}))
			}
		}
	}
	if len(commands) > 0 {
		return problem.New(api.NotFound, "there is no saved plan %s here, but a stack's directory has that file", file).
			WithHint("name the stack too: %s", stack.Abbreviate(commands, 3))
	}
	if _, err := stackKey(cfg, w.dir, []string{file}); problem.Code(err) == api.NotFound {
		return err
	}
	return nil
}

// openJob resolves the named stack and prints the warnings about its settings.
func (w stackRef) openJob(g *globals, mode settings.Mode) (*checkout.Job, error) {
	if _, err := stackDir(w.dir); err != nil {
		return nil, err
	}
	cfg, err := g.loadSettings(w.dir)
	if err != nil { // fail, because unreadable settings must not be treated as having no policies
		return nil, &command.Exit{Code: command.ExitPolicy, Err: err}
	}
	var args []string
	if w.key != "" {
		args = []string{w.key}
	}
	g.printWarnings(relativeKeyWarning(cfg, w.dir, args))
	key, err := stackKey(cfg, w.dir, args)
	if err != nil {
		return nil, err
	}
	if slices.Contains(strings.Split(key.Path, "/"), ".assize") {
		return nil, problem.New(api.Invalid, "%s is inside .assize and is not a stack", key.Path).
			WithHint("name the stack that contains it")
	}
	if dir := filepath.Join(cfg.Root, filepath.FromSlash(key.Path)); w.key != "" && !holdsConfiguration(dir) && !hasUnitFile(dir) && !cfg.IsUnit(key.Path) {
		return nil, problem.New(api.NotFound, "%s is not a stack: it has no configuration files", key.Path).
			WithHint("assize stacks lists them, by path from the repository's root")
	}
	j, err := g.newDriver().Open(cfg, key, mode)
	if err != nil {
		return nil, err
	}
	for _, warning := range j.Warnings {
		report.Problem(g.Err, "warning", warning)
	}
	return j, nil
}

// requireStack returns an error if no stack was named and the working directory is not a stack. A directory with a
// local state counts as a stack, even if its configuration has been deleted.
func (w stackRef) requireStack() error {
	if w.key != "" || holdsConfiguration(w.dir) || hasUnitFile(w.dir) || hasLocalState(w.dir) {
		return nil
	}
	return problem.New(api.Invalid, "no stack was named, and the working directory is not a stack").
		WithHint("name a stack as the last argument; assize stacks lists them")
}

// openQuietly is openJob without the warnings.
func (w stackRef) openQuietly(g *globals, mode settings.Mode) (*checkout.Job, error) {
	quiet, shared := *g, *g.Globals
	quiet.Globals = &shared
	quiet.Err = io.Discard
	return w.openJob(&quiet, mode)
}

// withArgs returns w with the stack key from args, or w unchanged if args has no key.
func (w stackRef) withArgs(args []string) stackRef {
	if len(args) == 1 {
		w.key = args[0]
	}
	return w
}

// fromHere returns the path of a stack's file relative to the working directory.
func (w stackRef) fromHere(j *checkout.Job, file string) string {
	if filepath.IsAbs(file) {
		return file
	}
	if w.key == "" {
		return filepath.Join(w.dir, file)
	}
	here, err := filepath.Abs(".")
	if err == nil {
		here, err = filepath.Rel(here, j.Stack.Dir())
	}
	if err != nil {
		here = j.Stack.Dir()
	}
	return filepath.Join(here, file)
}

// stackDir returns the directory that -C names. It is absolute, because the tool runs there.
func stackDir(dir string) (string, error) {
	abs, err := filepath.Abs(dir)
	if err != nil {
		return "", problem.New(api.Invalid, "%s has no absolute path: %w", dir, err)
	}
	info, err := os.Stat(abs)
	if err != nil || !info.IsDir() {
		return "", problem.New(api.NotFound, "%s is not a directory", dir).WithHint("-C names the stack's directory")
	}
	return abs, nil
}

// suggestDirectory returns a remark about the directory below root that a misspelt path may mean, or "".
func suggestDirectory(root, misspelt string) string {
	meant := "."
	for name := range strings.SplitSeq(misspelt, "/") {
		// An unreadable directory gives no suggestion.
		entries, _ := os.ReadDir(filepath.Join(root, filepath.FromSlash(meant)))
		var dirs []string
		for _, entry := range entries {
			if entry.IsDir() && !strings.HasPrefix(entry.Name(), ".") {
				dirs = append(dirs, entry.Name())
			}
		}
		nearest := strict.Nearest(name, dirs)
		if nearest == "" {
			return ""
		}
		meant = path.Join(meant, nearest)
	}
	return strict.Near(misspelt, []string{meant})
}
