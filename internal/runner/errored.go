package runner

import (
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strings"
	"sync"
	"time"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/runner/disk"
	"github.com/assize-iac/assize/internal/support/problem"
)

// erroredName is the file in which the tool saves a state that it could not write.
const erroredName = "errored.tfstate"

// erroredPattern matches the unique names to which [Stack.watchErroredState] renames errored.tfstate.
const erroredPattern = "errored.instance-*.tfstate"

// erroredInterval is how often errored.tfstate is looked for and renamed. Two tools that
// create the file within one interval still write to the same file.
const erroredInterval = 5 * time.Millisecond

// watchErroredState gives the tool's errored.tfstate a unique name as soon as it appears, until stop
// is called. Instances share a directory and often a backend, so in an outage they would overwrite
// each other's only copy. A tool that is still writing keeps its open file.
func (s *Stack) watchErroredState() (stop func()) {
	if !s.sharesDirectory() {
		return func() {}
	}
	rename := func() {
		name := strings.Replace(erroredPattern, "*", strings.ToLower(rand.Text()[:8]), 1)
		_ = os.Rename(s.Work.ResolvePath(erroredName), s.Work.ResolvePath(name)) // the file rarely exists
	}
	done := make(chan struct{})
	var watching sync.WaitGroup
	watching.Go(func() {
		ticker := time.NewTicker(erroredInterval)
		defer ticker.Stop()
		for {
			select {
			case <-ticker.C:
				rename()
			case <-done:
				rename()
				return
			}
		}
	})
	return func() {
		close(done)
		watching.Wait()
	}
}

func (s *Stack) sharesDirectory() bool { return s.Work.Settings.Instance != "" && !s.IsUnit() }

// erroredFiles returns the files in which the tool has left states that it could not write to the backend, relative to
// the tool's directory or absolute. It assumes that a file exists if it cannot check.
func (s *Stack) erroredFiles() (names []string) {
	candidates := []string{erroredName}
	if s.IsUnit() {
		candidates = append(candidates, s.Unit.RescueState(s.Work.ResolvePath(erroredName)))
	}
	for _, name := range candidates {
		if _, err := os.Lstat(s.Work.ResolvePath(name)); !errors.Is(err, fs.ErrNotExist) {
			names = append(names, name)
		}
	}
	renamed, _ := fs.Glob(os.DirFS(s.Work.ToolDir()), erroredPattern) // the pattern is valid
	return append(names, renamed...)
}

// RescuedState returns the state that [Stack.Rescue] has received, or nil. Any file that the tool has left is then incomplete.
func (s *Stack) RescuedState() []byte { return s.rescued }

// UnsavedStates returns the paths of the files, such as errored.tfstate, in which the tool
// has left states that it could not write to the backend.
func (s *Stack) UnsavedStates() (paths []string) {
	for _, name := range s.erroredFiles() {
		paths = append(paths, s.Work.ResolvePath(name))
	}
	return paths
}

// stateWriteError extends err with the steps for recovery if the tool has left an errored.tfstate. That advice comes
// first, because the file could be lost and the backend's state lacks the resources that the tool has created.
func (s *Stack) stateWriteError(err error) error {
	files := s.erroredFiles()
	if s.rescued != nil {
		file := append(files, erroredName)[0]
		return problem.New(api.Unavailable, "%w; the tool could write the state neither to the backend nor to %s", err, s.showErrored(file)).
			WithHint("before anything else: free some disk space, and %s as that file; then `%s state push %s`, and remove it", s.restore, s.Session().UserCommand(), problem.ShellWord(file))
	}
	if len(files) == 0 {
		return err
	}
	what := "the state"
	if s.sharesDirectory() {
		what = "the state of this or another instance"
	}
	shown := make([]string, len(files))
	for i, file := range files {
		shown[i] = s.showErrored(file)
	}
	return problem.New(api.Unavailable, "%w; the tool could not write %s and has left it in %s", err, what, strings.Join(shown, " or ")).
		WithHint("%s", s.pushHint(files))
}

// refuseErrored refuses to continue while an errored.tfstate exists. The backend's state
// lacks the resources in that file, so they would be created twice.
func (s *Stack) refuseErrored() error {
	files := s.erroredFiles()
	if len(files) == 0 {
		return nil
	}
	return problem.New(api.Conflict, "%s contains changes that an earlier apply could not write to the state", s.showErrored(files[0])).
		WithHint("%s", s.pushHint(files))
}

func (s *Stack) pushHint(files []string) string {
	if s.sharesDirectory() {
		return fmt.Sprintf("before anything else: see which instance's resources are in %s; for those of %s, run `%s state push FILE`, and remove the file once it has worked",
			strings.Join(files, " and "), s.Work.Key(), s.Session().CommandWithDirs())
	}
	if s.isCutOff(files[0]) {
		return "that file is incomplete, as after a full disk; before anything else: replace it with the state in the output of that apply, push it, and remove it"
	}
	file := "that file"
	if s.IsUnit() {
		file = s.showErrored(files[0])
	}
	return fmt.Sprintf("before anything else: `%s state push %s`, and remove %s once it has worked", s.Session().UserCommand(), problem.ShellWord(files[0]), file)
}

// showErrored returns the name of an unsaved state for a message. A unit's tool runs in another directory than the user.
func (s *Stack) showErrored(name string) string {
	if s.IsUnit() {
		return s.Unit.FromUsersDir(s.Work.ResolvePath(name))
	}
	return name
}

// isCutOff reports whether an unsaved state is empty or ends early.
func (s *Stack) isCutOff(name string) bool {
	text, err := disk.ReadRegular(s.Work.ResolvePath(name))
	return err == nil && !json.Valid(text)
}
