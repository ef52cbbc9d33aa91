package binding

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/runner/hashing"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/state/statemove"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/tofu"
)

// SettingsDigest returns the digest of the stack's assize.yaml settings for all modes. The tool,
// its version and backend settings from the environment are bound separately.
func (bd *Binder) SettingsDigest(salt string) (string, error) {
	e := bd.work.Settings
	text, err := json.Marshal(struct {
		Path, Instance, Workspace string
		BackendConfig, VarFiles   []string
		Env                       map[string]settings.PerMode
		Scope                     []string          `json:",omitempty"`
		Inputs                    []stack.Input     `json:",omitempty"`
		Moved                     []statemove.Entry `json:",omitempty"`
	}{e.Path, e.Instance, e.Workspace, e.BackendConfig, e.VarFiles, e.Env, tofu.Options(e.ToolOptions).Of(tofu.Scope), e.Inputs, e.Moved})
	if err != nil {
		return "", problem.New(api.Internal, "cannot encode the settings: %w", err)
	}
	h := sha256.New()
	fmt.Fprintf(h, "assize.settings/v1\n%q\n%s\n", salt, text)
	return hashing.Format(h), nil
}
