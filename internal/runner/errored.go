package runner

import (
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strings"
	"sync"
	"time"

	"github.com/assize-iac/assize/api"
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

// erroredFiles returns the names of the files in which the tool has left states that it
// could not write to the backend. It assumes that errored.tfstate exists if it cannot check.
func (s *Stack) erroredFiles() (names []string) {
	if _, err := os.Lstat(s.Work.ResolvePath(erroredName)); !errors.Is(err, fs.ErrNotExist) {
		names = append(names, erroredName)
	}
	renamed, _ := fs.Glob(os.DirFS(s.Work.ToolDir()), erroredPattern) // the pattern is valid
	return append(names, renamed...)
}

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
	if len(files) == 0 {
		return err
	}
	what := "the state"
	if s.sharesDirectory() {
		what = "the state of this or another instance"
	}
	return problem.New(api.Unavailable, "%w; the tool could not write %s and has left it in %s", err, what, strings.Join(files, " or ")).
		WithHint("%s", s.pushHint(files))
}

// refuseErrored refuses to continue while an errored.tfstate exists. The backend's state
// lacks the resources in that file, so they would be created twice.
func (s *Stack) refuseErrored() error {
	files := s.erroredFiles()
	if len(files) == 0 {
		return nil
	}
	return problem.New(api.Conflict, "%s contains changes that an earlier apply could not write to the state", files[0]).
		WithHint("%s", s.pushHint(files))
}

func (s *Stack) pushHint(files []string) string {
	if s.sharesDirectory() {
		return fmt.Sprintf("before anything else: see which instance's resources are in %s; for those of %s, run `%s state push FILE`, and remove the file once it has worked",
			strings.Join(files, " and "), s.Work.Key(), s.Session().CommandWithDirs())
	}
	file := "that file"
	if s.IsUnit() { // The hint gives the full path for a Terragrunt unit, whose errored.tfstate is in Terragrunt's cache.
		file = s.Unit.FromUsersDir(s.Work.ResolvePath(files[0]))
	}
	return fmt.Sprintf("before anything else: `%s state push %s`, and remove %s once it has worked", s.Session().UserCommand(), files[0], file)
}
