package setup

import (
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/assize-iac/assize/internal/repo"
	"github.com/assize-iac/assize/internal/settings"
)

// This file keeps a proposal from changing a state address that the checkout's settings decide
// (docs/reference/init.md#run-it-again).

// readRoot returns the checkout's assize.yaml, or the proposed one if there is none.
func (d *draft) readRoot() ([]byte, error) {
	if !d.exists(repo.ConfigName) {
		return []byte(d.renderRoot()), nil
	}
	// Read outside d.root, because the file may be a symbolic link to a path above the root.
	text, err := readLimited(filepath.Join(d.root.Name(), repo.ConfigName), os.Stat, os.ReadFile)
	if err != nil {
		return nil, cannotConvert(repo.ConfigName, err)
	}
	return text, nil
}

// findConfigured records the stacks whose existing settings already select a state, and drops the settings that were
// guessed for those stacks.
func (d *draft) findConfigured() error {
	isStackFile := func(name string) bool { return path.Base(name) == repo.DirectoryConfigName }
	if !d.exists(repo.ConfigName) && !slices.ContainsFunc(d.files, isStackFile) {
		return nil
	}
	root, err := d.readRoot()
	if err != nil {
		return err
	}
	stacks, err := d.loadStacks(root, nil)
	if err != nil {
		return err
	}

	d.configured = map[string]loadedStack{}
	for key, s := range stacks {
		hasSettings := d.exists(repo.ConfigName) || d.exists(path.Join(s.dir, repo.DirectoryConfigName))
		if !hasSettings || !s.configured {
			continue
		}
		d.configured[key] = s
		if guess := d.directories[s.dir]; guess != nil && d.projects[s.dir] == nil {
			d.directories[s.dir] = &directoryFile{source: guess.source}
		}
	}
	return nil
}

// choosesState reports whether a stack's settings select a state or an environment.
func choosesState(e settings.Effective, own *settings.Directory) bool {
	mayLocateState := func(entry string) bool {
		name, _, isValue := strings.Cut(entry, "=")
		return !isValue || locatesState(name)
	}
	_, selectsWorkspace := e.Env["TF_WORKSPACE"]
	_, hasInitOptions := e.Env["TF_CLI_ARGS_init"]
	choosesEnvironment := e.Instance != "" || own.Workspace.Value != "" || len(own.VarFiles) > 0
	return choosesEnvironment || selectsWorkspace || hasInitOptions || slices.ContainsFunc(e.BackendConfig, mayLocateState)
}

// withholdStateChanges removes the patches that would give a configured stack another state.
func (d *draft) withholdStateChanges(files []File) error {
	if len(d.configured) == 0 {
		return nil
	}
	root, err := d.readRoot()
	if err != nil {
		return err
	}
	withhold := func(f *File) {
		f.Patch = ""
		d.review.add("the converted settings would change a state address, so the difference leaves them out; `assize init --dry-run` prints them", f.Path)
	}

	if f := &files[0]; f.Exists && f.Patch != "" {
		moved, err := d.findMovedStates(f.patched, nil)
		if err != nil {
			return err
		}
		if len(moved) > 0 {
			withhold(f)
		} else {
			root = f.patched
		}
	}

	moved, err := d.findMovedStates(root, patchDirectories(files))
	for i, f := range files {
		if moved[path.Dir(f.Path)] && path.Base(f.Path) == repo.DirectoryConfigName {
			withhold(&files[i])
		}
	}
	return err
}

// findMovedStates returns the directories in which a configured stack would lose its state under the given settings.
func (d *draft) findMovedStates(root []byte, directories map[string][]byte) (map[string]bool, error) {
	after, err := d.loadStacks(root, directories)
	if err != nil {
		return nil, err
	}
	byDir := map[string][]loadedStack{}
	for _, s := range after {
		byDir[s.dir] = append(byDir[s.dir], s)
	}

	moved := map[string]bool{}
	for key, was := range d.configured {
		successors := byDir[was.dir] // if the stack's key is gone, the stack may have become an instance of the same directory
		if same, ok := after[key]; ok {
			successors = []loadedStack{same}
		}
		if len(successors) > 0 && !slices.ContainsFunc(successors, was.keepsStateAs) {
			moved[was.dir] = true
		}
	}
	return moved, nil
}

// keepsStateAs reports whether next uses the same state as s. It is also true if next only adds settings to a backend
// that had none.
func (s loadedStack) keepsStateAs(next loadedStack) bool {
	if s.address.ID != "" {
		return s.state == next.state
	}
	if len(s.backendConfig) == 0 && len(next.backendConfig) > 0 {
		return true
	}
	return s.state == next.state && slices.Equal(s.backend, next.backend)
}

// patchDirectories returns the patched .assize.yaml of each directory that has a patch.
func patchDirectories(files []File) map[string][]byte {
	directories := map[string][]byte{}
	for _, f := range files {
		if f.Patch != "" && path.Base(f.Path) == repo.DirectoryConfigName {
			directories[path.Dir(f.Path)] = f.patched
		}
	}
	return directories
}
