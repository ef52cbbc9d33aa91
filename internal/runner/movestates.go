package runner

import (
	"context"
	"encoding/json"
	"io"
	"os"
	"path/filepath"
	"slices"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/problem"
	"github.com/assize-iac/assize/internal/runner/disk"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/tofu"
)

// pullPartnerState returns the state of another stack, with its secrets.
func (s *Stack) pullPartnerState(ctx context.Context, partner *Stack) ([]byte, error) {
	private, err := s.newPrivate()
	if err != nil {
		return nil, err
	}
	defer private.Close()
	if err := s.attachPartner(ctx, partner, private.Path); err != nil {
		return nil, err
	}
	if partner.unit != nil {
		return partner.Session.PullUninitialised(ctx)
	}
	quiet := partner.Session
	quiet.Err = io.Discard
	quiet.Recorder = nil
	if data, err := quiet.PullUninitialised(ctx); err == nil {
		return data, nil
	}

	// The tool reads no state while a module is missing. Elsewhere it cannot notice an outdated backend record.
	partner.Session.Options = append(partner.Session.Options, "-reconfigure")
	if err := s.attachPartner(ctx, partner, private.Path); err != nil {
		return nil, err
	}
	alone, err := partner.isolateState(ctx, private.Path)
	if alone == nil || err != nil {
		return nil, err
	}
	return alone.PullUninitialised(ctx)
}

func (s *Stack) attachPartner(ctx context.Context, partner *Stack, scratch string) error {
	dir, err := os.MkdirTemp(scratch, "")
	if err != nil {
		return err
	}
	if err := partner.AttachState(ctx, dir); err != nil {
		return err
	}

	if own := s.initialisedState(); own.ID != "" && own == partner.initialisedState() {
		return problem.New(api.Conflict, "with this stack's options and variables, it is this stack's state").
			WithHint("give each stack its own state, in its files or its .assize.yaml")
	}
	return nil
}

// isolateState returns a session in the directory scratch, whose only configuration is the stack's
// recorded backend. It returns nil for a local state that does not exist.
func (s *Stack) isolateState(ctx context.Context, scratch string) (*tofu.Session, error) {
	kind, config, err := s.recordedBackend()
	if err != nil {
		return nil, err
	}
	if kind == "local" {
		return s.openStateFile(s.initialisedState().ID, scratch)
	}

	block := map[string]any{kind: config}
	if kind != "cloud" {
		block = map[string]any{"backend": block}
	}
	text, _ := json.Marshal(map[string]any{"terraform": block}) // decoded JSON always encodes
	session := s.Session
	session.Dir = scratch
	session.Variables = nil
	if err := disk.WriteFile(filepath.Join(scratch, "backend.tf.json"), text); err != nil {
		return nil, err
	}
	_, err = session.InitBackend(ctx, nil)
	return &session, err
}

// openStateFile returns a session in the directory scratch for a local state, or nil if there is none.
func (s *Stack) openStateFile(file, scratch string) (*tofu.Session, error) {
	if !filepath.IsAbs(file) {
		file = filepath.Join(s.root, file)
	}
	if info, err := os.Stat(file); err != nil || info.IsDir() {
		return nil, nil
	}
	session := s.Session
	session.Dir = scratch
	session.Variables = nil
	session.Tool.Env = slices.Concat(session.Tool.Environ(), []string{stack.DataDirVariable + "=", workspaceVariable + "="})
	return &session, os.Symlink(file, filepath.Join(scratch, "terraform.tfstate"))
}
