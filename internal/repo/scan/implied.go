package scan

import (
	"bytes"
	"fmt"
	"io/fs"
	"path"
	"slices"
	"strings"
	"sync"

	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/tofu/toolchain/selection"
)

const prePlanHook = stack.HooksDir + "/pre-plan.sh"

// watchImplied adds the files that change a plan although nothing in the stack names them.
// Absent ones count too, because the change may have deleted them.
func (s *scanner) watchImplied(w watcher) {
	w.st.Implied = slices.Clone(s.prePlanFiles())
	files := s.versionFiles(w.st.Key.Path)
	w.st.Implied = slices.Grow(w.st.Implied, len(files))
	for _, file := range files {
		switch {
		case file.dir == w.st.Key.Path:
		case file.exists:
			w.addPath(file.name, "")
		default:
			w.st.Implied = append(w.st.Implied, file.name)
		}
	}
}

// prePlanFiles returns the pre-plan hook, the files beside it that it may call, and their
// link targets.
func (s *scanner) prePlanFiles() []string {
	s.hookOnce.Do(func() {
		names := []string{prePlanHook}
		if _, err := fs.Stat(s.tree.files, prePlanHook); err == nil {
			names = append(names, stack.HooksDir)
			entries, _ := fs.ReadDir(s.tree.files, stack.HooksDir) // the runner reports unreadable hooks
			for _, e := range entries {
				if name := path.Join(stack.HooksDir, e.Name()); !stack.RunsAfterPlan(name) {
					names = append(names, name)
				}
			}
		}
		for _, name := range names {
			s.hookFiles = append(s.hookFiles, name)
			if real, via, err := s.resolveLinks(name); err == nil {
				s.hookFiles = append(append(s.hookFiles, via...), real)
			}
		}
		s.hookFiles = sortedSet(s.hookFiles)
	})
	return s.hookFiles
}

// missingVarFileWarning returns the warning for a var file that does not exist, or "" if
// the pre-plan hook names the file and so presumably writes it.
func (s *scanner) missingVarFileWarning(dir, name string) string {
	switch hook, _, err := s.tree.readFile(prePlanHook); {
	case err != nil:
		return fmt.Sprintf("%s: var_files: %s does not exist", quotePath(dir), quotePath(name))
	case bytes.Contains(hook, []byte(path.Base(name))):
		return ""
	}
	return fmt.Sprintf("%s: var_files: %s is not in the repository, so the pre-plan hook must create it", quotePath(dir), quotePath(name))
}

type versionFile struct {
	name   string
	dir    string // the directory that contains the file
	exists bool
}

// versionEntries holds the first path element of each kind of version file.
var versionEntries = sync.OnceValue(func() map[string]bool {
	names := map[string]bool{}
	for _, kind := range selection.VersionFiles() {
		first, _, _ := strings.Cut(kind.Name, "/")
		names[first] = true
	}
	return names
})

// versionFiles returns the files in and above a directory that can select the tool's
// version (docs/reference/tools.md#versions). A nearer file for one tool hides those of the same name.
func (s *scanner) versionFiles(dir string) []versionFile {
	var above []versionFile
	if dir != "." {
		known, ok := s.versions.Load(path.Dir(dir))
		if !ok {
			known, _ = s.versions.LoadOrStore(path.Dir(dir), s.versionFiles(path.Dir(dir)))
		}
		above = known.([]versionFile)
	}
	kinds := selection.VersionFiles()
	files := append(make([]versionFile, 0, len(above)+len(kinds)), above...)
	_, walked := s.dirs[dir]
	for _, kind := range kinds {
		name, err := path.Join(dir, kind.Name), fs.ErrNotExist
		if !walked || s.versioned[dir] {
			_, err = fs.Stat(s.tree.files, name)
		}
		if err == nil && kind.Tool != "" {
			files = slices.DeleteFunc(files, func(file versionFile) bool { return path.Base(file.name) == kind.Name })
		}
		files = append(files, versionFile{name, path.Dir(name), err == nil})
	}
	return files
}
