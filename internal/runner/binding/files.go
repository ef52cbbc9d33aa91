package binding

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/bmatcuk/doublestar/v4"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/repo/git"
	"github.com/assize-iac/assize/internal/repo/scan"
	"github.com/assize-iac/assize/internal/repo/terragrunt"
	"github.com/assize-iac/assize/internal/runner/disk"
	"github.com/assize-iac/assize/internal/runner/hashing"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/tfconfig"
)

// maxInputFiles limits the files that one plan can be bound to.
const maxInputFiles = 100_000

// bindFiles records the files that the plan's configuration reads
// (docs/concepts/warrant.md#files-read-by-the-configuration). It runs after the plan, because paths can depend on variables.
func (bd *Binder) bindFiles(p *Result, started time.Time) error {
	inputs, watched, err := bd.fileInputs(p)
	if err != nil {
		return err
	}
	reads := map[api.FileRead]bool{}
	outputs := sync.OnceValue(func() map[string]bool { return bd.findOutputFiles(p.Plan.Raw, inputs) })
	for _, in := range inputs {
		switch {
		case disk.IsInside(bd.work.ModulesDir(), in.Path) && bd.work.Session().DataDir() != bd.work.ToolDir():
			// A file of a downloaded module is hashed with that module.
		case in.Mentioned && !bd.isCommandInput(in, started, outputs):
		case !in.Guessed:
			reads[api.FileRead{Path: bd.portablePath(in.Path), Pattern: in.Pattern}] = true
		case !disk.IsInside(bd.work.CheckoutRoot(), in.Path):
			p.Warnings = append(p.Warnings, in.Position+": this path is computed and outside the repository, so the plan is not bound to the file")
		default:
			candidates, err := candidateFiles(in, started)
			if err != nil {
				return err
			}
			for _, name := range candidates {
				reads[api.FileRead{Path: bd.portablePath(filepath.Join(in.Path, name))}] = true
			}
		}
	}
	p.Binding.Reads = sortedReads(reads)
	return bd.bindWatched(p, watched, started)
}

func sortedReads(reads map[api.FileRead]bool) []api.FileRead {
	return slices.SortedFunc(maps.Keys(reads), func(a, b api.FileRead) int {
		return cmp.Or(cmp.Compare(a.Path, b.Path), cmp.Compare(a.Pattern, b.Pattern))
	})
}

// ScanInputs returns the files that the configuration reads, and the directories of its modules.
func (bd *Binder) ScanInputs(workspace string, variables map[string]any) (inputs []scan.FileInput, dirs map[string]string, err error) {
	o, err := bd.inputOptions(workspace, variables)
	if err == nil {
		inputs, err = scan.FileInputs(o)
	}
	return inputs, o.Modules, err
}

func (bd *Binder) inputOptions(workspace string, variables map[string]any) (scan.InputOptions, error) {
	modules, err := bd.work.InstalledModules()
	if err != nil {
		return scan.InputOptions{}, err
	}
	dirs := map[string]string{}
	for _, m := range modules {
		dirs[m.Key] = bd.work.ResolvePath(m.Dir)
	}
	return scan.InputOptions{Dir: bd.work.ToolDir(), Tool: bd.work.Tool().Name, Workspace: workspace, Variables: variables, Modules: dirs}, nil
}

func (bd *Binder) fileInputs(p *Result) ([]scan.FileInput, scan.Watched, error) {
	o, err := bd.inputOptions(p.Binding.Workspace, p.Plan.Variables)
	if err != nil {
		return nil, scan.Watched{}, err
	}
	inputs, watched, err := scan.AllInputs(o)
	if err != nil { // the tool accepted syntax that the scanner does not know
		p.Warnings = append(p.Warnings, "cannot find the files that the configuration reads, so the plan is bound to its module directories: "+err.Error())
		for _, dir := range o.Modules {
			inputs = append(inputs, scan.FileInput{Path: disk.RealPath(dir), Pattern: "**", Guessed: true, Position: dir})
		}
	}
	for i, in := range inputs {
		if in.Guessed && !bd.work.IsUnit() && in.Path == disk.RealPath(bd.work.ToolDir()) {
			// For a CUE specification, a guessed path is looked for in the stack's own directory, which has its files,
			// and not where the tool runs.
			inputs[i].Path = disk.RealPath(bd.work.Own())
		}
	}
	return inputs, watched, nil
}

// candidateFiles lists the files that a computed path may name. Untracked files are left
// out if Git ignores them or they look like this command's own output.
func candidateFiles(in scan.FileInput, started time.Time) ([]string, error) {
	tracked, inGit := disk.GitFiles(in.Path, "--cached", "--recurse-submodules")
	names, _ := disk.GitFiles(in.Path, "--others", "--exclude-standard")
	if !inGit || strings.Contains(in.Path, terragrunt.CacheDir) {
		var err error
		if names, err = globFiles(in.Path, in.Pattern); err != nil {
			return nil, err
		}
	}
	names = slices.DeleteFunc(names, func(name string) bool {
		file := filepath.Join(in.Path, name)
		info, err := os.Stat(file)
		isEmpty := err != nil || info.Size() == 0
		return isEmpty || path.Ext(name) == ".log" || disk.ModifiedSince(file, started)
	})
	return slices.DeleteFunc(append(names, tracked...), func(name string) bool {
		return !doublestar.MatchUnvalidated(in.Pattern, name) || disk.IsWorkingFile(in.Path, name) || tfconfig.IsConfiguration(path.Base(name))
	}), nil
}

// HashFiles returns a salted digest of each regular file that b's reads and watched paths match now.
func (bd *Binder) HashFiles(b api.Binding) (digests map[string]string, err error) {
	if len(b.Reads)+len(b.Watched) == 0 {
		return nil, nil
	}
	digests = map[string]string{}
	for _, read := range b.Reads {
		names := []string{""}
		if read.Pattern != "" {
			if names, err = globFiles(bd.inputPath(read.Path), read.Pattern); err != nil {
				return nil, err
			}
		}
		for _, name := range names {
			name = path.Join(read.Path, name)
			if digests[name] != "" {
				continue
			}
			if err := addDigest(digests, name, bd.inputPath(name), b.Salt); err != nil {
				return nil, err
			}
		}
		if len(digests) > maxInputFiles {
			return nil, tooManyFiles(read.Path)
		}
	}
	return digests, bd.hashWatched(b, digests, bd.FirstApply)
}

// addDigest stores the salted digest of file in digests, under name. It skips a file that is missing or not a regular file.
func addDigest(digests map[string]string, name, file, salt string) error {
	digest, err := hashing.File(file)
	switch {
	case errors.Is(err, fs.ErrNotExist), errors.Is(err, syscall.ENOTDIR), errors.Is(err, disk.ErrIrregular):
	case err != nil && !errors.Is(err, fs.ErrPermission):
		// A file without read permission is no error, because the tool cannot read it either.
		return err
	default:
		digests[strings.ToValidUTF8(name, "?")] = hashing.Values(salt, digest)
	}
	return nil
}

// refuseEditedFiles rejects a plan if one of its input files was written while the plan ran,
// because the tool may have read other content. Archives, files that Git ignores and files
// that are only watched are exempt, because the plan itself may have produced them.
func (bd *Binder) refuseEditedFiles(b api.Binding, started time.Time) error {
	for _, name := range slices.Sorted(maps.Keys(b.Inputs)) {
		file := bd.inputPath(name)
		if filepath.IsAbs(name) || !disk.ModifiedSince(file, started) || slices.Contains([]string{".zip", ".gz", ".tgz"}, path.Ext(name)) {
			continue
		}
		if readsDirectly(b, name) && !git.Ignored(context.Background(), file) {
			err := changedDuringPlan(strconv.Quote(name))
			err.Advice = "if planning generates this file, add it to .gitignore"
			return err.WithAction(problem.Plan.Action().Between("run ", " again; "+err.Advice))
		}
	}
	return nil
}

// readsDirectly reports whether the configuration itself reads the named input file of b.
// The other input files are bound only because they lie in a watched path.
func readsDirectly(b api.Binding, name string) bool {
	return slices.ContainsFunc(b.Reads, func(r api.FileRead) bool {
		return doublestar.MatchUnvalidated(path.Join(quotePath(r.Path), r.Pattern), name)
	})
}

// globFiles returns the sorted regular files below dir that match pattern.
func globFiles(dir, pattern string) (names []string, err error) {
	err = doublestar.GlobWalk(sourceFS{os.DirFS(dir)}, pattern, func(name string, _ fs.DirEntry) error {
		if info, err := os.Stat(filepath.Join(dir, name)); err == nil && info.Mode().IsRegular() && !disk.IsWorkingFile(dir, name) {
			names = append(names, name)
		}
		if len(names) > maxInputFiles {
			return tooManyFiles(dir)
		}
		return nil
	})
	slices.Sort(names)
	return names, err
}

// A sourceFS is a file system whose listings omit the directories that tools write, such as .git and .terraform.
type sourceFS struct{ fs.FS }

func (f sourceFS) ReadDir(name string) ([]fs.DirEntry, error) {
	entries, err := fs.ReadDir(f.FS, name)
	return slices.DeleteFunc(entries, func(e fs.DirEntry) bool { return disk.IsWorkingDir(e.Name()) }), err
}

// Stat avoids opening the file, which would block on a pipe.
func (f sourceFS) Stat(name string) (fs.FileInfo, error) { return fs.Stat(f.FS, name) }

func tooManyFiles(dir string) error {
	return problem.New(api.TooLarge, "%s: the configuration may read more than %d files", dir, maxInputFiles).
		WithHint("narrow the path or pattern that refers to this directory")
}

// portablePath returns a name for a file that stays valid in another checkout: relative to the
// stack or to Terragrunt's copy of the source. A file outside the checkout keeps its absolute path.
func (bd *Binder) portablePath(file string) string {
	if root := bd.work.CopyRoot(); root != "" && disk.IsInside(root, file) {
		rel, _ := filepath.Rel(root, file)
		return path.Join(terragrunt.CacheDir, filepath.ToSlash(rel))
	}
	if rel, err := filepath.Rel(disk.RealPath(bd.work.Own()), file); err == nil && disk.IsInside(bd.work.CheckoutRoot(), file) {
		file = rel
	}
	return filepath.ToSlash(file)
}

// inputPath returns the absolute path for a name from [Binder.portablePath].
func (bd *Binder) inputPath(name string) string {
	if filepath.IsAbs(name) {
		return name
	}
	if rest, ok := strings.CutPrefix(name+"/", terragrunt.CacheDir+"/"); ok && bd.work.InTerragruntDir() {
		return filepath.Join(bd.work.CopyRoot(), rest)
	}
	return filepath.Join(disk.RealPath(bd.work.Own()), name)
}

// ReadOutside returns the first file that the initialised configuration reads by a relative
// path that leaves root, or nil. It also returns a read of a file in edited, which names
// files in the working directory. The result's path is relative to the stack's directory.
func (bd *Binder) ReadOutside(root string, edited ...string) (*scan.FileInput, error) {
	workspace, err := bd.work.Session().Workspace()
	if err != nil {
		return nil, err
	}
	m := bd.work.Module()
	inputs, dirs, err := bd.ScanInputs(workspace, m.WithDefaults(m.Resolve(bd.work.Tool().Variables(), bd.work.Session().Variables())))
	// Module directories count in addition to the root, because an installed module can be a link that leaves the root.
	available := append(slices.Collect(maps.Values(dirs)), root)
	for _, in := range inputs {
		readsOneFile := in.Pattern == "" && !in.Guessed && !in.Mentioned
		readsEdited := readsOneFile && filepath.Dir(in.Path) == disk.RealPath(bd.work.ToolDir()) && slices.Contains(edited, filepath.Base(in.Path))
		if readsEdited || (in.Relative && !slices.ContainsFunc(available, func(dir string) bool { return disk.IsInside(dir, in.Path) })) {
			in.Path, err = filepath.Rel(disk.RealPath(bd.work.ToolDir()), in.Path)
			return &in, err
		}
	}
	return nil, err
}
