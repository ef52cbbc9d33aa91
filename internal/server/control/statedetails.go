package control

import (
	"context"
	"encoding/json"
	"io"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/server/artifact"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/state"
	"github.com/assize-iac/assize/internal/support/problem"
)

// details are the outputs and resources of a state version. They are stored separately, so that they can be served
// without reading the state file.
type details struct {
	Outputs   []state.Output   `json:"outputs"`
	Resources []state.Resource `json:"resources"`
}

// storeOutputs stores the outputs that a client sends before the state. They contain secrets, so they go in an
// encrypted artifact.
func (c *Control) storeOutputs(ctx context.Context, stack string, text []byte) (digest string, count int, err error) {
	outputs, err := state.ParseOutputs(text)
	if err != nil {
		return "", 0, problem.New(api.Invalid, "invalid state outputs: must be a JSON object of outputs within the size limit")
	}
	digest, err = c.storeDetails(ctx, stack, details{Outputs: outputs})
	return digest, len(outputs), err
}

func (c *Control) storeDetails(ctx context.Context, stack string, d details) (string, error) {
	if len(d.Outputs) == 0 && len(d.Resources) == 0 {
		return "", nil
	}
	text, err := json.Marshal(d)
	if err != nil {
		return "", problem.New(api.Invalid, "cannot encode the state outputs")
	}
	return c.putArtifact(ctx, detailsKind, stack, text)
}

// detailsOf returns the outputs and resources of a state version. If a small state was uploaded without these details,
// they are parsed from the state file.
func (c *Control) detailsOf(ctx context.Context, v postgres.StateVersion) (details, error) {
	if v.Details != "" || v.Encrypted || v.Size > artifact.Small {
		return c.readDetails(ctx, v.Stack, v.Details)
	}
	r, err := c.openArtifact(ctx, artifact.Name{Kind: stateKind, Owner: v.Stack, Digest: v.Artifact})
	if err != nil {
		return details{}, err
	}
	defer r.Close()
	contents, err := state.Read(r)
	return details{Outputs: contents.Outputs, Resources: contents.Resources}, err
}

// readDetails reads an artifact written by storeDetails.
func (c *Control) readDetails(ctx context.Context, stack, digest string) (details, error) {
	var d details
	if digest == "" {
		return d, nil
	}
	r, err := c.openArtifact(ctx, artifact.Name{Kind: detailsKind, Owner: stack, Digest: digest})
	if err != nil {
		return d, err
	}
	defer r.Close()
	text, err := io.ReadAll(r)
	if err != nil {
		return d, err
	}
	if err := json.Unmarshal(text, &d); err != nil {
		return d, problem.New(api.Internal, "cannot decode the stored state details")
	}
	return d, nil
}

// storeStateDetails stores a state's details. Outputs sent by the client take precedence over those in the
// content, which may be encrypted. Output values of an encrypted state are not stored
// (docs/reference/state.md#outputs).
func (c *Control) storeStateDetails(ctx context.Context, stack string, got receivedState, outputs []state.Output) (postgres.Kept, error) {
	d := details{Outputs: outputs, Resources: got.Resources}
	if len(outputs) == 0 {
		d.Outputs = got.Outputs
	}
	if got.Encrypted {
		d.Outputs = state.Conceal(d.Outputs)
	}
	var digest string
	var err error
	if len(outputs) > 0 || got.size > artifact.Small {
		digest, err = c.storeDetails(ctx, stack, d)
	}
	k := postgres.Kept{Artifact: got.digest, Size: got.size, Details: digest, Outputs: len(d.Outputs), Resources: got.Managed,
		Format: got.Format, Tool: got.Tool, Encrypted: got.Encrypted}
	return k, err
}
