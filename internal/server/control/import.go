package control

import (
	"context"
	"io"

	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/state"
)

// An Import describes a state from another backend.
type Import struct {
	Source string // where the state comes from, for the audit log
	MD5    string // the MD5 of the state file; "" if not given
	Force  bool   // import even if it is not a successor of the current version
}

// ImportState makes a state from another backend the current version, with its own serial and
// lineage. If it is already current, that version is returned, so imports can be retried. The
// caller needs no lock: the import runs in one transaction, under a lock of its own
// (docs/reference/state.md#import).
func (c *Control) ImportState(ctx context.Context, who identity.Principal, stack string, im Import, body io.Reader) (postgres.StateVersion, error) {
	var v postgres.StateVersion
	w, kept, err := c.receiveImport(ctx, who, stack, im, body)
	if err != nil {
		return v, err
	}
	err = c.UpdateStack(ctx, stack, func(u *postgres.Update) (err error) {
		v, err = u.AdoptState(ctx, who, stack, im.Source, w, kept)
		return err
	})
	if err == nil {
		c.searchWrittenState(ctx, v)
	}
	return v, err
}

// receiveImport checks the permission to import a state, and then stores and validates it.
func (c *Control) receiveImport(ctx context.Context, who identity.Principal, stack string, im Import, body io.Reader) (w state.Write, kept postgres.Kept, err error) {
	if err := c.View(ctx, func(view *postgres.View) error { return view.MayRecoverState(ctx, who, stack) }); err != nil {
		return w, kept, err
	}
	got, err := c.receiveState(ctx, stack, body, StateMax)
	if err != nil {
		return w, kept, err
	}
	w = got.completeWrite(state.Write{MD5: im.MD5, Force: im.Force})
	if reason := got.checkMD5(w.MD5); reason != state.Fits {
		return w, kept, reason.Refusal(nil, w)
	}
	kept, err = c.storeStateDetails(ctx, stack, got, nil)
	return w, kept, err
}
