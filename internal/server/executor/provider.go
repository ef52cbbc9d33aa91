package executor

import (
	"context"
	"io/fs"
	"path/filepath"

	"github.com/assize-iac/assize/internal/attempt"
	"github.com/assize-iac/assize/internal/server/postgres"
)

// mountProviders returns the host paths from which an attempt reads providers.
func (e *Executor) mountProviders(_ context.Context, _ postgres.Attempt, _ *postgres.Run, b *attempt.Bootstrap) (paths []string, err error) {
	if !filepath.IsAbs(b.ProviderMirror) {
		return nil, nil
	}
	paths = []string{b.ProviderMirror}
	err = filepath.WalkDir(b.ProviderMirror, func(path string, entry fs.DirEntry, err error) error {
		if err == nil && entry.Type() == fs.ModeSymlink {
			paths = append(paths, path)
		}
		return err
	})
	return paths, err
}
