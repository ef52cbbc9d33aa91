package control

import (
	"context"
	"crypto/rand"
	"io"
	"time"

	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/server/artifact"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/state"
)

// Uploads holds the secrets in a version's upload URLs. Only their digests are stored.
type Uploads struct{ State, JSON string }

// BeginState creates a pending state version. For an existing version, it allows the upload to be repeated.
func (c *Control) BeginState(ctx context.Context, who identity.Principal, stack string, r StateRequest) (postgres.StateVersion, Uploads, error) {
	n := postgres.NewState{Write: r.Write, Key: r.Key, Intermediate: r.Intermediate}
	var err error
	if len(r.Outputs) > 0 { // store nothing for a caller without write permission
		if err = c.mayWrite(ctx, who, stack); err == nil {
			n.Details, n.Outputs, err = c.storeOutputs(ctx, stack, r.Outputs)
		}
	}
	if err != nil {
		return postgres.StateVersion{}, Uploads{}, err
	}
	secrets := Uploads{State: rand.Text() + rand.Text(), JSON: rand.Text() + rand.Text()}
	expires := time.Now().Add(uploadTime)
	n.Uploads = []postgres.Upload{
		{Digest: artifact.Digest([]byte(secrets.State)), Body: stateKind, Expires: expires},
		{Digest: artifact.Digest([]byte(secrets.JSON)), Body: jsonKind, Expires: expires},
	}
	var v postgres.StateVersion
	err = c.UpdateStack(ctx, stack, func(u *postgres.Update) (err error) {
		v, err = u.WriteState(ctx, who, stack, n)
		return err
	})
	return v, secrets, err
}

// PutState stores the state sent to the upload URL with this secret, and finalises the version before returning
// (docs/reference/state.md#uploads).
func (c *Control) PutState(ctx context.Context, secret string, body io.Reader) error {
	var v postgres.StateVersion
	var kind string
	late := c.store.Lookup(ctx, func(view *postgres.View) (err error) {
		v, kind, err = view.AuthenticateUpload(ctx, artifact.Digest([]byte(secret)))
		return err
	})
	if v.ID == "" {
		return late
	}
	who := v.Writer
	if kind == jsonKind {
		if late != nil {
			return late
		}
		return c.putJSON(ctx, who, v, body)
	}
	got, err := c.receiveState(ctx, v.Stack, body, StateMax)
	if err != nil {
		return err
	}
	w := state.Write{Serial: v.Serial, Lineage: v.Lineage, MD5: v.MD5}
	if reason := got.checkMD5(v.MD5); reason != state.Fits {
		late = reason.Refusal(nil, w)
	}
	if late == nil {
		late = c.finalizeStateVersion(ctx, who, v, got)
	}
	return c.quarantineState(ctx, who, v.Stack, got, w, late)
}

func (c *Control) finalizeStateVersion(ctx context.Context, who identity.Principal, v postgres.StateVersion, got receivedState) error {
	d, err := c.readDetails(ctx, v.Stack, v.Details)
	if err != nil {
		return err
	}
	kept, err := c.storeStateDetails(ctx, v.Stack, got, d.Outputs)
	if err != nil {
		return err
	}
	var finalized postgres.StateVersion
	err = c.UpdateStack(ctx, v.Stack, func(u *postgres.Update) (err error) {
		finalized, err = u.FinalizeState(ctx, who, v.Stack, v.ID, kept)
		return err
	})
	if err == nil {
		c.searchWrittenState(ctx, finalized)
	}
	return err
}

// putJSON accepts the tool's JSON form of a state. For an encrypted state it is read and discarded,
// since it holds in clear text the data that the encryption protects.
func (c *Control) putJSON(ctx context.Context, who identity.Principal, v postgres.StateVersion, body io.Reader) error {
	limited := &limit{from: body, left: StateMax, over: TooLarge()}
	if v.Encrypted || v.Status == state.Discarded {
		_, err := io.Copy(io.Discard, limited)
		return err
	}
	name, _, err := c.addArtifact(ctx, jsonKind, v.Stack, limited)
	if err != nil {
		return err
	}
	return c.UpdateStack(ctx, v.Stack, func(u *postgres.Update) error {
		return u.SetStateJSON(ctx, who, v.ID, postgres.Kept{JSON: name.Digest})
	})
}
