package setup

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/repo"
	"github.com/assize-iac/assize/internal/repo/scan"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/tfconfig"
	"github.com/assize-iac/assize/internal/tofu/toolchain/selection"
)

// maxFileSize bounds every file that is read, like the scan's limit.
const maxFileSize = 16 << 20

// A tree is the files of a repository. Paths are relative to its root and
// slash-separated.
type tree struct {
	root    *os.Root
	files   []string
	sources map[string][]string // the base names of both tools' configuration files, by directory
	layouts map[string]*scan.Layout
}

// readTree lists the files, leaving out hidden directories, node_modules and
// directories with an assize.yaml of their own.
func readTree(dir string) (*tree, error) {
	root, err := os.OpenRoot(dir)
	if err != nil {
		return nil, problem.New(api.Invalid, "cannot open the repository: %w", err)
	}
	t := &tree{root: root, sources: map[string][]string{}, layouts: map[string]*scan.Layout{}}
	err = fs.WalkDir(os.DirFS(dir), ".", func(name string, e fs.DirEntry, err error) error {
		switch {
		case name == ".":
			return err
		case err != nil:
			return fs.SkipDir // the scan reports unreadable directories
		case !e.IsDir():
			t.files = append(t.files, name)
			if tfconfig.IsConfiguration(e.Name()) {
				t.sources[path.Dir(name)] = append(t.sources[path.Dir(name)], e.Name())
			}
		case e.Name()[0] == '.' || e.Name() == "node_modules" || t.exists(path.Join(name, repo.ConfigName)):
			return fs.SkipDir
		}
		return nil
	})
	if err != nil {
		root.Close()
		return nil, problem.New(api.Invalid, "cannot list the repository: %w", err)
	}
	return t, nil
}

func (t *tree) exists(name string) bool {
	_, err := t.root.Lstat(name)
	return err == nil
}

// readFile returns the content of a regular file inside the repository.
func (t *tree) readFile(name string) ([]byte, error) {
	return readLimited(name, t.root.Stat, t.root.ReadFile)
}

func readLimited(name string, stat func(string) (fs.FileInfo, error), read func(string) ([]byte, error)) ([]byte, error) {
	info, err := stat(name)
	switch {
	case err != nil:
		return nil, err
	case !info.Mode().IsRegular():
		return nil, errors.New("not a regular file")
	case info.Size() > maxFileSize:
		return nil, fmt.Errorf("larger than %d MiB", maxFileSize>>20)
	}
	return read(name)
}

// readLayout reads the configuration files that a directory's tool loads.
func (t *tree) readLayout(dir string) *scan.Layout {
	if t.layouts[dir] != nil {
		return t.layouts[dir]
	}
	l := new(scan.Layout)
	for _, base := range tfconfig.Files(t.sources[dir], t.guessTool(dir)) {
		name := path.Join(dir, base)
		if data, err := t.readFile(name); err == nil { // the scan reports unreadable files
			l.Add(name, data)
		}
	}
	t.layouts[dir] = l
	return l
}

// guessTool returns the tool whose rule decides which of a directory's files count. The rules differ only for .tofu files.
// Like the scan, it assumes OpenTofu unless a file, such as the lock file, names Terraform.
func (t *tree) guessTool(dir string) string {
	if !slices.ContainsFunc(t.sources[dir], tfconfig.IsTofuOnly) {
		return selection.Tofu
	}
	choice, err := selection.Select(selection.Input{Files: selection.FS(t.root.FS()), Dir: dir})
	if err != nil || choice.Reason == "" { // detectTool reports files that name different tools
		return selection.Tofu
	}
	return choice.Tool()
}

// Write creates those of the files that do not exist yet. If one cannot be written, it removes the files that it has
// created. files[0] is written last, so that an interrupted run leaves no assize.yaml and can be repeated.
func Write(dir string, files []File) error {
	root, err := os.OpenRoot(dir)
	if err != nil {
		return problem.New(api.Invalid, "cannot open the repository: %w", err)
	}
	defer root.Close()
	var created []string
	for _, f := range slices.Backward(files) {
		if f.Exists {
			continue
		}
		if err := createFile(root, f); err != nil {
			for _, name := range created {
				err = errors.Join(err, root.Remove(name))
			}
			return problem.New(api.Invalid, "cannot create %s: %w", f.Path, err).WithHint("fix the path or its permissions and run `assize init` again")
		}
		created = append(created, f.Path)
	}
	return nil
}

func createFile(root *os.Root, f File) error {
	if err := root.MkdirAll(path.Dir(f.Path), 0o755); err != nil {
		return err
	}
	out, err := root.OpenFile(f.Path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o644)
	if err != nil {
		return err
	}
	_, err = out.Write(f.Data)
	if err = errors.Join(err, out.Close()); err != nil {
		return errors.Join(err, root.Remove(f.Path))
	}
	return nil
}

// relativePath returns the path of name as seen from dir.
func relativePath(dir, name string) string {
	rel, _ := filepath.Rel(dir, name) // both are inside the root
	return filepath.ToSlash(rel)
}

// resolvePath joins dir and name; ok is false if the result is outside the repository.
func resolvePath(dir, name string) (joined string, ok bool) {
	joined = path.Join(dir, name)
	return joined, !path.IsAbs(name) && filepath.IsLocal(joined)
}

// ancestorDirs returns dir and each directory above it, ending with the root.
func ancestorDirs(dir string) []string {
	all := []string{dir}
	for dir != "." {
		dir = path.Dir(dir)
		all = append(all, dir)
	}
	return all
}
