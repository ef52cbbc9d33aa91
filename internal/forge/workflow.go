package forge

import (
	"context"
	"errors"
)

// ErrRejected is returned for a dispatch that would fail again.
var ErrRejected = errors.New("GitHub rejected the dispatch")

// Workflows is a [Client] whose forge has GitHub Actions.
type Workflows interface {
	Client
	// Dispatch starts a workflow. The run's ID is 0 if the forge does not report it.
	Dispatch(ctx context.Context, file, ref string, inputs map[string]any) (run int64, err error)
	// Conclusion returns how a workflow run ended, "" until then, or [ErrNotFound].
	Conclusion(ctx context.Context, run int64) (string, error)
}
