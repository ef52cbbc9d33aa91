package workdir

import (
	"context"
	"errors"
	"path/filepath"

	"github.com/assize-iac/assize/internal/runner/privatedir"
	"github.com/assize-iac/assize/internal/tofu"
)

// NewScratch creates a temporary directory in the stack's home.
func (w *Dir) NewScratch() (*privatedir.Scratch, error) {
	home, err := w.PrepareHome()
	if err != nil {
		return nil, err
	}
	return privatedir.NewScratch(home)
}

// Home returns the directory in which Assize keeps the plans and logs of this stack. Each
// instance has its own home, because instances share only their configuration.
func (w *Dir) Home() string {
	home := w.PrivateDir()
	if name := w.Settings.Instance; name != "" {
		home = filepath.Join(home, InstancesName, name)
	}
	return home
}

// OwnerFile returns the path of a file in the stack's home, of which each owner of plans has a copy.
func (w *Dir) OwnerFile(name string) string {
	return filepath.Join(w.Home(), w.PlanOwner.FileName(name))
}

// PrivateDir returns the private directory that the stack's instances share.
func (w *Dir) PrivateDir() string {
	if w.Private != "" {
		return w.Private
	}
	return privatedir.Of(w.Own())
}

func (w *Dir) makePrivateDir() (string, error) {
	if w.Private != "" {
		return w.Private, nil
	}
	w.MakeUnitDir()
	return privatedir.Create(w.Own())
}

// InstancesName is the directory that holds each instance's home, named after the instance.
const InstancesName = "instances"

// PrepareHome creates the stack's home directory with owner-only access.
func (w *Dir) PrepareHome() (string, error) {
	home, err := w.makePrivateDir()
	if err != nil || w.Settings.Instance == "" {
		return home, err
	}
	for _, dir := range []string{filepath.Dir(w.Home()), w.Home()} {
		if err := privatedir.Mkdir(dir); err != nil {
			return "", err
		}
	}
	return w.Home(), nil
}

// RefuseLinks rejects a symbolic link in the place of the private directory, or of any
// directory from there down to the stack's home.
func (w *Dir) RefuseLinks() error {
	for _, dir := range []string{w.PrivateDir(), filepath.Dir(w.Home()), w.Home()} {
		if dir == w.Own() {
			continue // the stack's own directory may be a link
		}
		if err := privatedir.RefuseLink(dir); err != nil {
			return err
		}
	}
	return nil
}

// LockInit waits until no other init is running in the directory, since instances share the provider
// lock file. It does not wait on a file system without locks.
func (w *Dir) LockInit(ctx context.Context) (unlock func(), err error) {
	home, err := w.makePrivateDir()
	if err != nil {
		return nil, err
	}
	unlock, err = tofu.Lock(ctx, home)
	if err != nil && !errors.Is(err, tofu.ErrInterrupted) {
		return func() {}, nil
	}
	return unlock, err
}
