package runner

import (
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/bmatcuk/doublestar/v4"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/repo/scan"
	"github.com/assize-iac/assize/internal/runner/disk"
	"github.com/assize-iac/assize/internal/runner/initdir"
	"github.com/assize-iac/assize/internal/runner/planstore"
	"github.com/assize-iac/assize/internal/runner/privatedir"
	"github.com/assize-iac/assize/internal/spec"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/support/problem"
)

// This file moves a .assize directory elsewhere when fileset or archive_file would read it
// (docs/concepts/warrant.md#files). Assize uses the new directory as soon as it exists.

// These are typical files of a .assize directory, against which the patterns of fileset and archive_file
// are tested. runningFiles exist while the stack's tool runs, and savedFiles at other times.
var (
	runningFiles = []string{".gitignore", logName, initdir.MarkerName, "logs/plan.log", privatedir.ScratchPrefix + "1/" + planstore.PlanName}
	savedFiles   = []string{planstore.PlanName, "plan.warrant.json", planstore.RenderedName, "instances/a/plan.warrant.json", "instances/a/terraform/terraform.tfstate"}
)

// HidePrivate relocates each .assize directory that the configuration would read, and returns a warning for each. It
// considers the existing directories, the stack's own, and the directories that the stacks in others are about to create.
func (s *Stack) HidePrivate(others ...string) (warnings []string, err error) {
	for _, in := range s.listedDirectories() {
		for _, dir := range s.privateOwners(in, others) {
			if !s.exposesPrivateDir(in, dir) {
				continue
			}
			s.log.releaseFile()
			if err := privatedir.Relocate(dir); err != nil {
				return warnings, problem.New(api.Unavailable, "%s would read %s, which cannot be moved: %w", in.Position, filepath.Join(dir, disk.PrivateName), err).
					WithHint("set XDG_STATE_HOME to a writable directory outside the repository, or narrow the pattern")
			}
			warnings = append(warnings, fmt.Sprintf("%s would read Assize's own files in %s; they are kept in %s from now on", in.Position, filepath.Join(dir, disk.PrivateName), privatedir.Of(dir)))
		}
	}
	s.Env.FollowPrivate()
	return warnings, nil
}

// listedDirectories returns the directories whose files the configuration lists, as with
// fileset, as far as they are known before the plan.
func (s *Stack) listedDirectories() []scan.FileInput {
	// For a CUE specification or a Terragrunt unit, the tool does not run in the stack's own directory.
	if s.Specified() || s.IsUnit() {
		return nil
	}
	defer s.Variables.LoadTemporarily()()
	m := s.Work.Module()
	workspace, _ := s.Session().Workspace()
	inputs, _, _ := s.Binder.ScanInputs(workspace, m.WithDefaults(m.Resolve(s.Work.Tool().Variables(), s.Session().Variables())))
	return slices.DeleteFunc(inputs, func(in scan.FileInput) bool { return in.Pattern == "" || in.Guessed })
}

// privateOwners returns the directories whose .assize directory could be read by a file listing such as fileset. They
// are the stack's directory, the directories in others, and each directory below the listing's path that already has a
// .assize.
func (s *Stack) privateOwners(in scan.FileInput, others []string) (dirs []string) {
	for _, dir := range append([]string{s.Dir()}, others...) {
		dirs = append(dirs, disk.RealPath(dir))
	}
	if strings.Contains(in.Pattern, "/") || strings.Contains(in.Pattern, "**") {
		_ = fs.WalkDir(os.DirFS(in.Path), ".", func(name string, entry fs.DirEntry, err error) error {
			if err != nil || !entry.IsDir() || !disk.IsWorkingDir(entry.Name()) {
				return nil
			}
			if entry.Name() == disk.PrivateName && disk.Exists(filepath.Join(in.Path, name, ".gitignore")) {
				dirs = append(dirs, filepath.Join(in.Path, path.Dir(name)))
			}
			return fs.SkipDir
		})
	}
	slices.Sort(dirs)
	return slices.Compact(dirs)
}

// exposesPrivateDir reports whether the pattern of a file listing, such as fileset, can
// match a file in the .assize directory of dir.
func (s *Stack) exposesPrivateDir(in scan.FileInput, dir string) bool {
	private := filepath.Join(dir, disk.PrivateName)
	rel, err := filepath.Rel(in.Path, private)
	isListed := err == nil && filepath.IsLocal(rel)
	// A CUE specification's .assize cannot move: the tool runs inside it, with paths relative to it.
	if !isListed || privatedir.Of(dir) != private || spec.In(dir) {
		return false
	}
	names := runningFiles
	if dir != disk.RealPath(s.Dir()) || s.Work.Settings.Instance != "" || s.Work.PlanOwner != stack.Person || hasLastingFiles(private) {
		names = slices.Concat(names, savedFiles)
	}
	return slices.ContainsFunc(names, func(name string) bool {
		return doublestar.MatchUnvalidated(in.Pattern, path.Join(filepath.ToSlash(rel), name))
	})
}

// hasLastingFiles reports whether a private directory has files that stay while its stack is planned: the
// records of a repository's root, or an assistant's plans.
func hasLastingFiles(private string) bool {
	return slices.ContainsFunc([]string{"rollout.lock", "newest.json", stack.Assistant.FileName("*")}, func(pattern string) bool {
		found, _ := fs.Glob(os.DirFS(private), pattern) // the patterns are valid
		return len(found) > 0
	})
}
