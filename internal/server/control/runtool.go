package control

import (
	"context"
	"errors"
	"io"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/tofu/toolchain/selection"
)

// selectTool decides which tools may execute a run, once the run has left the queue and its starting state is known. If
// no tool may, the result holds a refusal, with which the executor fails the run. It returns nil if the run's tool is
// already chosen.
func (c *Control) selectTool(ctx context.Context, r *postgres.Run) (*selection.Choice, error) {
	if r.Tool.Digest != "" || r.ToolChoice != nil {
		return nil, nil
	}
	in, err := c.toolInput(ctx, r)
	var choice selection.Choice
	if err == nil {
		choice, err = selection.Select(in)
	}
	if code := problem.Code(err); err != nil && (code == api.Invalid || code == api.Conflict) {
		choice = selection.Choice{Refusal: Describe(err)}
	} else if err != nil {
		return nil, err
	}
	return &choice, nil
}

// storeToolChoice stores the result of [Control.selectTool] in the run, and returns the updated run.
func (c *Control) storeToolChoice(ctx context.Context, a postgres.Attempt, r *postgres.Run) (*postgres.Run, error) {
	choice, err := c.selectTool(ctx, r)
	if choice == nil {
		return r, err
	}
	return c.store.ChangeAttempt(ctx, a, func(r *postgres.Run, _ run.Actor) error {
		r.ToolChoice = choice
		return nil
	})
}

func (c *Control) toolInput(ctx context.Context, r *postgres.Run) (in selection.Input, err error) {
	in = selection.Input{Dir: r.Provenance.Source.WorkingDirectory, CLI: r.Request.CLI}
	if r.Tool.Name != "" {
		in.Tool = selection.Claim{Value: r.Tool.Name, Source: "the stack's settings"}
	}
	in.Version = selection.Claim{Value: r.Tool.Version, Source: "the stack's settings"}
	if r.Request.ToolVersion != "" {
		in.Version.Source = "the run's options"
	}
	if r.ToolVersionIsDefault {
		in.Version, in.DefaultVersion = selection.Claim{}, in.Version
	}
	if !r.OfRepositoryStack() {
		in.SetTool = "run `assize stack set " + r.Stack.Name + " --tool %s`"
	}
	settings, err := r.Stack.RunSettings()
	if err != nil {
		return in, err
	}
	if settings.TerraformRelease {
		in.Fallback = selection.Claim{Value: selection.Terraform, Source: "the workspace's terraform-version"}
	}
	if r.Tool.Name == "" {
		if in.State, err = c.stateWriter(ctx, r); err != nil {
			return in, err
		}
	}
	archive, err := c.openRunFile(ctx, r, run.FileConfiguration)
	if err != nil {
		return in, err
	}
	defer archive.Close()
	source := &errorRecorder{Reader: archive}
	if in.Files, err = selection.ReadArchive(source, in.Dir); errors.Is(err, selection.ErrTooLarge) {
		return in, problem.New(api.Invalid, "%w", err)
	}
	return in, source.err // the runner reports a damaged archive
}

// errorRecorder distinguishes a failure of the artifact store from a damaged archive.
type errorRecorder struct {
	io.Reader
	err error
}

func (r *errorRecorder) Read(p []byte) (int, error) {
	n, err := r.Reader.Read(p)
	if err != nil && err != io.EOF {
		r.err = problem.New(api.Unavailable, "cannot read the configuration: %w", err)
	}
	return n, err
}

// stateWriter returns what the server knows about the tool that wrote a stack's current state.
func (c *Control) stateWriter(ctx context.Context, r *postgres.Run) (selection.State, error) {
	version, writer, err := c.store.StateWriter(ctx, r.Stack.ID)
	if err != nil || version == nil {
		return selection.State{}, err
	}
	s := selection.State{Writer: writer, Version: version.Tool, Encrypted: version.Encrypted}
	if writer != "" {
		return s, nil
	}
	d, err := c.detailsOf(ctx, *version)
	s.Providers = selection.Providers(d.Resources)
	return s, err
}
