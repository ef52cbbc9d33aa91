package preview

import (
	"bytes"
	"context"
	"errors"
	"io"
	"path/filepath"

	"github.com/assize-iac/assize/internal/tofu"
)

// Attach starts the preview provider and returns a session that uses it.
func Attach(session tofu.Session) (tofu.Session, io.Closer, error) {
	provider, err := Serve()
	if err != nil {
		return session, nil, err
	}
	entry, err := provider.Environ(session.Tool().Name, session.Tool().Getenv)
	if err != nil {
		return session, nil, errors.Join(err, provider.Close())
	}
	return session.WithEnv(entry), provider, nil
}

// Show returns the JSON of a plan that was made in a mirror, as if it had been made in root.
func Show(ctx context.Context, session tofu.Session, file, mirror, root string) ([]byte, error) {
	session, provider, err := Attach(session)
	if err != nil {
		return nil, err
	}
	defer provider.Close()
	document, err := session.Show(ctx, file)
	if err != nil {
		return nil, err
	}
	return Native(bytes.ReplaceAll(document, []byte(filepath.ToSlash(mirror)), []byte(filepath.ToSlash(root))))
}
