package binding

import (
	"bytes"
	"cmp"
	"context"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/bmatcuk/doublestar/v4"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/repo/git"
	"github.com/assize-iac/assize/internal/repo/scan"
	"github.com/assize-iac/assize/internal/runner/disk"
	"github.com/assize-iac/assize/internal/support/problem"
)

// Unfetched lists the content missing from the checkout. The tool takes a submodule that is not checked out for
// an empty module, and an LFS pointer for the file's content (docs/reference/checkout.md#local-checkouts).
type Unfetched struct {
	git.Unfetched
	binder *Binder
}

// CheckFetched refuses a stack that calls a module in a Git submodule that is not checked out.
// Call [Unfetched.CheckPlan] on the result to find the missing content that only the plan reveals.
func (bd *Binder) CheckFetched(ctx context.Context) (u Unfetched, err error) {
	u.binder = bd
	root := disk.RealPath(bd.work.CheckoutRoot())
	if _, err := os.Lstat(filepath.Join(root, ".git")); err != nil {
		return u, nil
	}
	if u.Unfetched, err = git.At(root).Unfetched(ctx); err != nil {
		// Git may not be installed, or may distrust the directory's owner. Its failure matters only
		// if the repository uses submodules or LFS.
		attributes, _ := disk.ReadRegular(filepath.Join(root, ".gitattributes"))
		if _, absent := os.Lstat(filepath.Join(root, ".gitmodules")); absent != nil && !strings.Contains(string(attributes), "filter=lfs") {
			return u, nil
		}
		return u, problem.New(problem.Code(err), "cannot check that submodules and LFS files are fetched: %w", err).WithHint("make git status work in %s", root)
	}
	if len(u.Submodules) == 0 {
		return u, nil
	}
	dirs := scan.LocalModules(bd.work.ModuleDir(), bd.work.Tool().Name)
	// A unit's own module source is checked too: if it were an empty submodule, only Terragrunt's generated files would
	// be planned.
	if bd.work.IsUnit() {
		dirs = append(dirs, bd.work.ModuleDir())
	}
	return u, u.checkModules(dirs)
}

func (u Unfetched) checkModules(dirs []string) error {
	for _, submodule := range u.Submodules {
		if slices.ContainsFunc(dirs, func(dir string) bool { return disk.IsInside(submodule, resolveExisting(dir)) }) {
			return u.missingSubmodule("calls a module in", submodule)
		}
	}
	return nil
}

// CheckPlan refuses a plan that has used a Git submodule that is not checked out, or an LFS pointer in place of a file.
func (u Unfetched) CheckPlan(p *Result) error {
	if len(u.Submodules)+len(u.Pointers) == 0 {
		return nil
	}
	bd := u.binder
	dirs, err := bd.work.LocalModules() // after init, this includes the modules whose sources depend on variables
	if err != nil {
		return err
	}
	for i, dir := range dirs {
		dirs[i] = bd.work.ResolvePath(dir)
	}
	if err := u.checkModules(dirs); err != nil {
		return err
	}
	warnings := p.Warnings
	inputs, _, err := bd.fileInputs(p)
	p.Warnings = warnings // fileInputs repeats warnings that the plan already has, so they are dropped.
	if err != nil {
		return err
	}
	for _, submodule := range u.Submodules {
		if slices.ContainsFunc(inputs, func(in scan.FileInput) bool { return readsDirectory(in, submodule) }) {
			return u.missingSubmodule("reads files in", submodule)
		}
	}
	names := map[string][]string{}
	for name := range p.Binding.Inputs {
		file := disk.RealPath(bd.inputPath(name))
		names[file] = append(names[file], name)
	}
	for _, file := range u.Pointers {
		isRead := slices.ContainsFunc(names[file], func(name string) bool { return readsDirectly(p.Binding, name) })
		if isRead || namesFile(p.Plan.Raw, filepath.Base(file)) {
			return problem.New(api.Invalid, "%s uses %q, which is a Git LFS pointer instead of the file's content", bd.work.Key(), u.relativePath(file)).
				WithHint("run: git lfs install; git lfs pull; git submodule foreach --recursive git lfs pull; with actions/checkout, set lfs: true")
		}
	}
	return nil
}

// readsDirectory reports whether an input can include a file below dir. A wholly computed path counts only if its
// base is inside dir. Otherwise a stack at the repository's root would be refused for any unrelated submodule.
func readsDirectory(in scan.FileInput, dir string) bool {
	base := resolveExisting(in.Path)
	if disk.IsInside(dir, base) {
		return true
	}
	rel, err := filepath.Rel(base, dir)
	isBelow := err == nil && filepath.IsLocal(rel)
	whollyComputed := in.Guessed && in.Pattern == "**"
	if !isBelow || in.Pattern == "" || whollyComputed {
		return false
	}
	patterns := strings.Split(in.Pattern, "/")
	for i, name := range strings.Split(filepath.ToSlash(rel), "/") {
		if patterns[i] == "**" || strings.Contains(patterns[i], "{") {
			return true
		}
		if i == len(patterns)-1 || !doublestar.MatchUnvalidated(patterns[i], name) {
			return false
		}
	}
	return true
}

// namesFile reports whether a string in a plan's JSON contains the given file name.
// Providers and provisioners read such files themselves, without a file function.
func namesFile(document []byte, name string) bool {
	name = strings.ToValidUTF8(name, "?")
	if !bytes.Contains(document, []byte(name)) {
		return false
	}
	return regexp.MustCompile(`["/\\ '=]` + regexp.QuoteMeta(name) + `("[^:]|[\\ ';])`).Match(document)
}

// resolveExisting resolves the links in the part of a path that exists.
func resolveExisting(name string) string {
	if real, err := filepath.EvalSymlinks(name); err == nil || filepath.Dir(name) == name {
		return cmp.Or(real, name)
	}
	return filepath.Join(resolveExisting(filepath.Dir(name)), filepath.Base(name))
}

func (u Unfetched) missingSubmodule(use, dir string) error {
	return problem.New(api.Invalid, "%s %s the submodule %q, which is not checked out", u.binder.work.Key(), use, u.relativePath(dir)).
		WithHint("run: git submodule update --init --recursive --checkout; with actions/checkout, set submodules: recursive")
}

func (u Unfetched) relativePath(name string) string {
	rel, _ := filepath.Rel(disk.RealPath(u.binder.work.CheckoutRoot()), name) // Rel cannot fail, because both paths are absolute
	return filepath.ToSlash(rel)
}
