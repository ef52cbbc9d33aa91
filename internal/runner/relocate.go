package runner

import (
	"crypto/rand"
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"net/url"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/bmatcuk/doublestar/v4"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/problem"
	"github.com/assize-iac/assize/internal/repo/scan"
	"github.com/assize-iac/assize/internal/spec"
)

// This file moves a .assize directory away when fileset or archive_file would read it
// (docs/concepts/warrant.md#files). The new place counts as soon as it exists.

// PrivateDir returns the directory where Assize keeps its files for dir.
func PrivateDir(dir string) string {
	if moved := relocatedDir(dir); moved != "" && pathExists(moved) {
		return moved
	}
	return filepath.Join(dir, dirName)
}

// relocatedDir returns the other place for dir's files, or "" if there is none. It is
// inside the checkout if possible, where CI jobs already collect saved plans.
func relocatedDir(dir string) string {
	dir, err := filepath.Abs(dir)
	if err != nil {
		return ""
	}
	if top := gitTop(dir); top != dir {
		rel, _ := filepath.Rel(top, dir) // top is a parent
		return filepath.Join(PrivateDir(top), "stacks", url.PathEscape(filepath.ToSlash(rel)))
	}
	state := os.Getenv("XDG_STATE_HOME")
	if !filepath.IsAbs(state) {
		home, err := os.UserHomeDir()
		if err != nil {
			return ""
		}
		state = filepath.Join(home, ".local", "state")
	}
	id := sha256.Sum256([]byte(realPath(dir)))
	return filepath.Join(state, "assize", "checkouts", fmt.Sprintf("%s-%x", filepath.Base(realPath(dir)), id[:8]))
}

// gitTop returns the top of the Git checkout that holds dir, or else dir.
func gitTop(dir string) string {
	for top := dir; top != filepath.Dir(top); top = filepath.Dir(top) {
		if pathExists(filepath.Join(top, ".git")) {
			return top
		}
	}
	return dir
}

// Examples of the files in a private directory while its stack's tool runs, and at other times.
var (
	runningFiles = []string{".gitignore", logName, initMarker, "logs/plan.log", temporaryPrefix + "1/" + planName}
	savedFiles   = []string{planName, "plan.warrant.json", renderedName, "instances/a/plan.warrant.json", "instances/a/terraform/terraform.tfstate"}
)

// HidePrivate relocates the private directories that the configuration would read: those
// that exist, the stack's own, and those that the stacks in others are about to create.
// It returns a warning for each.
func (s *Stack) HidePrivate(others ...string) (warnings []string, err error) {
	for _, in := range s.listedDirectories() {
		for _, dir := range s.privateOwners(in, others) {
			if !s.exposesPrivateDir(in, dir) {
				continue
			}
			s.log.releaseFile()
			if err := relocatePrivateDir(dir); err != nil {
				return warnings, problem.New(api.Unavailable, "%s would read %s, which cannot be moved: %w", in.Position, filepath.Join(dir, dirName), err).
					WithHint("set XDG_STATE_HOME to a writable directory outside the repository, or narrow the pattern")
			}
			warnings = append(warnings, fmt.Sprintf("%s would read Assize's own files in %s; they are kept in %s from now on", in.Position, filepath.Join(dir, dirName), PrivateDir(dir)))
		}
	}
	s.FollowPrivate()
	return warnings, nil
}

// FollowPrivate updates an instance's data directory after its files were relocated.
func (s *Stack) FollowPrivate() {
	if s.process != nil && s.settings.Instance != "" {
		s.Session.Tool.Env = s.environFor(s.mode)
	}
}

// listedDirectories returns the directories that the configuration lists, as far as they are known
// before it is planned.
func (s *Stack) listedDirectories() []scan.FileInput {
	if s.Specified() || s.unit != nil { // the tool works in another directory
		return nil
	}
	if s.Session.Variables == nil {
		defer func() { s.Session.Variables = nil }()
		_ = s.setVariables(nil) // the command itself reports an error
	}
	m := s.Module()
	workspace, _ := s.Session.Workspace()
	inputs, _, _ := s.scanInputs(workspace, m.WithDefaults(m.Resolve(s.Session.Tool.Variables(), s.Session.Variables)))
	return slices.DeleteFunc(inputs, func(in scan.FileInput) bool { return in.Pattern == "" || in.Guessed })
}

// privateOwners returns the directories below a listing that have, or will have, a private directory.
func (s *Stack) privateOwners(in scan.FileInput, others []string) (dirs []string) {
	for _, dir := range append([]string{s.Dir()}, others...) {
		dirs = append(dirs, realPath(dir))
	}
	if strings.Contains(in.Pattern, "/") || strings.Contains(in.Pattern, "**") {
		_ = fs.WalkDir(os.DirFS(in.Path), ".", func(name string, entry fs.DirEntry, err error) error {
			if err != nil || !entry.IsDir() || !isWorkingDir(entry.Name()) {
				return nil
			}
			if entry.Name() == dirName && pathExists(filepath.Join(in.Path, name, ".gitignore")) {
				dirs = append(dirs, filepath.Join(in.Path, path.Dir(name)))
			}
			return fs.SkipDir
		})
	}
	slices.Sort(dirs)
	return slices.Compact(dirs)
}

// exposesPrivateDir reports whether a listing can match a file in dir's private directory.
func (s *Stack) exposesPrivateDir(in scan.FileInput, dir string) bool {
	private := filepath.Join(dir, dirName)
	rel, err := filepath.Rel(in.Path, private)
	isListed := err == nil && filepath.IsLocal(rel)
	// A specification's tool works inside that directory, with paths relative to it.
	if !isListed || PrivateDir(dir) != private || spec.In(dir) {
		return false
	}
	names := runningFiles
	if dir != realPath(s.Dir()) || s.settings.Instance != "" || pathExists(filepath.Join(private, "rollout.lock")) {
		names = slices.Concat(names, savedFiles)
	}
	return slices.ContainsFunc(names, func(name string) bool {
		return doublestar.MatchUnvalidated(in.Pattern, path.Join(filepath.ToSlash(rel), name))
	})
}

// relocatePrivateDir moves dir's private directory. Hooks are the repository's files and stay.
func relocatePrivateDir(dir string) error {
	to := relocatedDir(dir)
	if to == "" {
		return errors.New("there is no home directory")
	}
	from, err := Private(dir)
	if err == nil {
		_, err = Private(gitTop(dir))
	}
	if err := errors.Join(err, os.MkdirAll(filepath.Dir(to), 0o700)); err != nil {
		return err
	}
	if !pathExists(filepath.Join(from, "hooks")) && os.Rename(from, to) == nil {
		return nil
	}
	// A complete copy takes effect at once, so a crash loses nothing.
	copied := to + "." + rand.Text()
	defer os.RemoveAll(copied)
	if err := os.CopyFS(copied, os.DirFS(from)); err != nil {
		return err
	}
	if err := errors.Join(os.RemoveAll(filepath.Join(copied, "hooks")), os.Chmod(copied, 0o700), os.Rename(copied, to)); err != nil {
		return err
	}
	entries, err := os.ReadDir(from)
	for _, entry := range entries {
		if entry.Name() != "hooks" {
			err = errors.Join(err, os.RemoveAll(filepath.Join(from, entry.Name())))
		}
	}
	_ = os.Remove(from) // fails if hooks remain
	return err
}
