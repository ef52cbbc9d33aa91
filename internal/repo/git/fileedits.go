package git

import (
	"context"
	"strings"
)

// A ChangedFile is a path that differs between two commits.
type ChangedFile struct {
	Name          string
	Before, After []byte // nil if the file is missing, or was not read
	Unread        bool
}

// ReadEdits returns the paths that differ between two commits. It reads the two versions of at most limit files that wanted
// accepts. It reads no link, submodule or very large file, and no file whose mode changes.
func (m *Mirror) ReadEdits(ctx context.Context, from, to string, wanted func(name string) bool, limit int) ([]ChangedFile, error) {
	found, err := m.listFileEdits(ctx, from, to)
	edits := make([]ChangedFile, len(found))
	for i, e := range found {
		edits[i] = ChangedFile{Name: e.name, Unread: true}
		if e.regular && wanted(e.name) && len(found) <= limit {
			before, hasBefore := m.readVersion(ctx, e.before)
			after, hasAfter := m.readVersion(ctx, e.after)
			edits[i] = ChangedFile{Name: e.name, Before: before, After: after, Unread: !hasBefore || !hasAfter}
		}
	}
	if err == nil {
		err = ctx.Err()
	}
	return edits, err
}

// readVersion is [Mirror.readBlob], but accepts the ID by which Git says that a file is missing.
func (m *Mirror) readVersion(ctx context.Context, object string) ([]byte, bool) {
	if strings.Trim(object, "0") == "" {
		return nil, true
	}
	return m.readBlob(ctx, object)
}
