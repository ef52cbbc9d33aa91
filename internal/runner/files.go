package runner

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
	"github.com/assize-iac/assize/internal/problem"
	"github.com/assize-iac/assize/internal/repo/git"
	"github.com/assize-iac/assize/internal/repo/scan"
	"github.com/assize-iac/assize/internal/repo/terragrunt"
	"github.com/assize-iac/assize/internal/runner/disk"
	"github.com/assize-iac/assize/internal/runner/hashing"
)

// maxInputFiles limits the files that one plan can be bound to.
const maxInputFiles = 100_000

// bindFiles records the files that the plan's configuration reads
// (docs/concepts/warrant.md#files-read-by-the-configuration). It runs after the plan, because paths can depend on variables.
func (s *Stack) bindFiles(p *Planned, started time.Time) error {
	inputs, watched, err := s.fileInputs(p)
	if err != nil {
		return err
	}
	reads := map[api.FileRead]bool{}
	outputs := sync.OnceValue(func() map[string]bool { return s.findOutputFiles(p.Plan.Raw, inputs) })
	for _, in := range inputs {
		switch {
		case disk.IsInside(s.modulesDir(), in.Path) && s.Session.DataDir() != s.Session.Dir: // bound as a module
		case in.Mentioned && !s.isCommandInput(in, started, outputs):
		case !in.Guessed:
			reads[api.FileRead{Path: s.portablePath(in.Path), Pattern: in.Pattern}] = true
		case !disk.IsInside(s.checkoutRoot(), in.Path):
			p.Warnings = append(p.Warnings, in.Position+": this path is computed and outside the repository, so the plan is not bound to the file")
		default:
			candidates, err := candidateFiles(in, started)
			if err != nil {
				return err
			}
			for _, name := range candidates {
				reads[api.FileRead{Path: s.portablePath(filepath.Join(in.Path, name))}] = true
			}
		}
	}
	p.Binding.Reads = sortedReads(reads)
	return s.bindWatched(p, watched, started)
}

func sortedReads(reads map[api.FileRead]bool) []api.FileRead {
	return slices.SortedFunc(maps.Keys(reads), func(a, b api.FileRead) int {
		return cmp.Or(cmp.Compare(a.Path, b.Path), cmp.Compare(a.Pattern, b.Pattern))
	})
}

// scanInputs returns the files that the configuration reads, and the directories of its modules.
func (s *Stack) scanInputs(workspace string, variables map[string]any) (inputs []scan.FileInput, dirs map[string]string, err error) {
	o, err := s.inputOptions(workspace, variables)
	if err == nil {
		inputs, err = scan.FileInputs(o)
	}
	return inputs, o.Modules, err
}

func (s *Stack) inputOptions(workspace string, variables map[string]any) (scan.InputOptions, error) {
	modules, err := s.installedModules()
	if err != nil {
		return scan.InputOptions{}, err
	}
	dirs := map[string]string{}
	for _, m := range modules {
		dirs[m.Key] = s.resolvePath(m.Dir)
	}
	return scan.InputOptions{Dir: s.Session.Dir, Tool: s.Session.Tool.Name, Workspace: workspace, Variables: variables, Modules: dirs}, nil
}

func (s *Stack) fileInputs(p *Planned) ([]scan.FileInput, scan.Watched, error) {
	o, err := s.inputOptions(p.Binding.Workspace, p.Plan.Variables)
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
		if in.Guessed && s.unit == nil && in.Path == disk.RealPath(s.Session.Dir) { // a specification's files are not where the tool runs
			inputs[i].Path = disk.RealPath(s.Dir())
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
		return !doublestar.MatchUnvalidated(in.Pattern, name) || disk.IsWorkingFile(in.Path, name) || disk.IsConfiguration(path.Base(name))
	}), nil
}

// hashFiles returns a salted digest of each regular file that b's reads and watched paths match now.
func (s *Stack) hashFiles(b api.Binding) (digests map[string]string, err error) {
	if len(b.Reads)+len(b.Watched) == 0 {
		return nil, nil
	}
	digests = map[string]string{}
	for _, read := range b.Reads {
		names := []string{""}
		if read.Pattern != "" {
			if names, err = globFiles(s.inputPath(read.Path), read.Pattern); err != nil {
				return nil, err
			}
		}
		for _, name := range names {
			name = path.Join(read.Path, name)
			if digests[name] != "" {
				continue
			}
			if err := addDigest(digests, name, s.inputPath(name), b.Salt); err != nil {
				return nil, err
			}
		}
		if len(digests) > maxInputFiles {
			return nil, tooManyFiles(read.Path)
		}
	}
	return digests, s.hashWatched(b, digests, s.FirstApply)
}

// addDigest adds the salted digest of a file, if it is a regular one.
func addDigest(digests map[string]string, name, file, salt string) error {
	digest, err := hashing.File(file)
	switch {
	case errors.Is(err, fs.ErrNotExist), errors.Is(err, syscall.ENOTDIR), errors.Is(err, disk.ErrIrregular):
	case err != nil && !errors.Is(err, fs.ErrPermission): // the tool cannot read it either
		return err
	default:
		digests[strings.ToValidUTF8(name, "?")] = hashing.Values(salt, digest)
	}
	return nil
}

// refuseEditedFiles rejects a plan if a bound file was written while it ran, because the
// tool may have read other content. Archives, ignored files and watched ones count as its products.
func (s *Stack) refuseEditedFiles(b api.Binding, started time.Time) error {
	for _, name := range slices.Sorted(maps.Keys(b.Inputs)) {
		file := s.inputPath(name)
		if filepath.IsAbs(name) || !disk.ModifiedSince(file, started) || slices.Contains([]string{".zip", ".gz", ".tgz"}, path.Ext(name)) {
			continue
		}
		if readsDirectly(b, name) && !git.Ignored(context.Background(), file) {
			return changedDuringPlan(strconv.Quote(name)).WithAction(problem.Plan.Action().Between("run ", " again; if planning generates this file, add it to .gitignore"))
		}
	}
	return nil
}

// readsDirectly reports whether the configuration reads a file of b's inputs, which is otherwise only watched.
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

// A sourceFS hides working directories from listings.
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

// portablePath names a file so that the name holds in another checkout.
func (s *Stack) portablePath(file string) string {
	if root := s.copyRoot(); root != "" && disk.IsInside(root, file) {
		rel, _ := filepath.Rel(root, file)
		return path.Join(terragrunt.CacheDir, filepath.ToSlash(rel))
	}
	if rel, err := filepath.Rel(disk.RealPath(s.Dir()), file); err == nil && disk.IsInside(s.checkoutRoot(), file) {
		file = rel
	}
	return filepath.ToSlash(file)
}

// inputPath reverses [Stack.portablePath].
func (s *Stack) inputPath(name string) string {
	if filepath.IsAbs(name) {
		return name
	}
	if rest, ok := strings.CutPrefix(name+"/", terragrunt.CacheDir+"/"); ok && s.inTerragruntDir() {
		return filepath.Join(s.copyRoot(), rest)
	}
	return filepath.Join(disk.RealPath(s.Dir()), name)
}

// checkoutRoot returns the top of the Git checkout, or else the directory of assize.yaml.
func (s *Stack) checkoutRoot() string {
	return disk.GitTop(cmp.Or(s.root, s.Dir()))
}
