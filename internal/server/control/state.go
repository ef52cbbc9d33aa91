package control

import (
	"context"
	"io"
	"time"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/state"
	"github.com/assize-iac/assize/internal/support/problem"
)

// The artifact kinds of a state version. The stack owns them.
const (
	stateKind   = "state"
	detailsKind = "details"
	jsonKind    = "json"
)

const (
	// StateMax is the maximum size of a state, in bytes.
	StateMax = 512 << 20
	// InlineMax is the maximum size in bytes of a state sent inside a document, which is held in
	// memory (docs/reference/state.md#limits).
	InlineMax = 32 << 20
	// uploadTime is the lifetime of an upload URL.
	uploadTime = time.Hour
)

// A StateRequest is a client's description of a version to write.
type StateRequest struct {
	state.Write
	Key          string // lock ID, if the tool supplied one
	Intermediate bool
	Outputs      []byte // the state's outputs as JSON, or nil
	JSON         []byte // the `show -json` representation, or nil

	// FromContents takes the serial, lineage and MD5 from the content. An MD5 that the client did
	// send is still checked.
	FromContents bool
}

func (c *Control) mayWrite(ctx context.Context, who identity.Principal, stack string) error {
	return c.store.Lookup(ctx, func(v *postgres.View) error { return v.MayWriteState(ctx, who, stack) })
}

// WriteState writes a version with its content. The content is stored first, and is quarantined if
// the write is rejected (docs/reference/state.md#quarantine).
func (c *Control) WriteState(ctx context.Context, who identity.Principal, stack string, r StateRequest, body io.Reader, most int64) (postgres.StateVersion, error) {
	var v postgres.StateVersion
	if err := c.mayWrite(ctx, who, stack); err != nil {
		return v, err
	}
	if err := r.Check(); err != nil && !r.FromContents {
		return v, err
	}
	got, err := c.receiveState(ctx, stack, body, most)
	if err != nil {
		return v, err
	}
	if r.FromContents {
		r.Write = got.completeWrite(r.Write)
	}
	if reason := got.checkMD5(r.MD5); reason != state.Fits {
		return v, c.quarantineState(ctx, who, stack, got, r.Write, reason.Refusal(nil, r.Write))
	}
	outputs, err := state.ParseOutputs(r.Outputs)
	if err != nil {
		return v, problem.New(api.Invalid, "invalid state outputs: must be a JSON object of outputs within the size limit")
	}
	kept, err := c.storeStateDetails(ctx, stack, got, outputs)
	if err == nil && len(r.JSON) > 0 && !kept.Encrypted {
		kept.JSON, err = c.putArtifact(ctx, jsonKind, stack, r.JSON)
	}
	if err != nil {
		return v, err
	}
	err = c.UpdateStack(ctx, stack, func(u *postgres.Update) (err error) {
		v, err = u.WriteState(ctx, who, stack, postgres.NewState{Write: r.Write, Key: r.Key, Intermediate: r.Intermediate, Kept: &kept})
		return err
	})
	if err == nil {
		c.searchWrittenState(ctx, v)
	}
	return v, c.quarantineState(ctx, who, stack, got, r.Write, err)
}
