package runner

import (
	"path/filepath"

	"github.com/assize-iac/assize/internal/runner/privatedir"
)

func (s *Stack) newPrivate() (*privatedir.Scratch, error) {
	home, err := s.prepareHome()
	if err != nil {
		return nil, err
	}
	return privatedir.NewScratch(home)
}

// homeDir returns the directory for this stack's own files. Instances share only their configuration
// directory.
func (s *Stack) homeDir() string {
	home := s.PrivateDir()
	if name := s.settings.Instance; name != "" {
		home = filepath.Join(home, instancesName, name)
	}
	return home
}

// PrivateDir returns the private directory that the stack's instances share.
func (s *Stack) PrivateDir() string {
	if s.privateDir != "" {
		return s.privateDir
	}
	return privatedir.Of(s.Dir())
}

func (s *Stack) makePrivateDir() (string, error) {
	if s.privateDir != "" {
		return s.privateDir, nil
	}
	s.makeUnitDir()
	return privatedir.Create(s.Dir())
}

// instancesName is the directory that holds each instance's home, named after the instance.
const instancesName = "instances"

// prepareHome creates the stack's home directory with owner-only access.
func (s *Stack) prepareHome() (string, error) {
	home, err := s.makePrivateDir()
	if err != nil || s.settings.Instance == "" {
		return home, err
	}
	for _, dir := range []string{filepath.Dir(s.homeDir()), s.homeDir()} {
		if err := privatedir.Mkdir(dir); err != nil {
			return "", err
		}
	}
	return s.homeDir(), nil
}

// refuseLinks rejects a symlink at every directory down to the stack's home.
func (s *Stack) refuseLinks() error {
	for _, dir := range []string{s.PrivateDir(), filepath.Dir(s.homeDir()), s.homeDir()} {
		if dir == s.Dir() {
			continue // it may well be a link
		}
		if err := privatedir.RefuseLink(dir); err != nil {
			return err
		}
	}
	return nil
}
