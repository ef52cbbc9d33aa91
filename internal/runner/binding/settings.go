package binding

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"maps"
	"slices"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/runner/hashing"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/state/statemove"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/tfconfig"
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

// bindVariables returns the digests of the current variables, in the same form as in b. That
// is one digest per variable, or a single digest of all sources if b has no Values.
func (bd *Binder) bindVariables(b api.Binding) (digest string, bound map[string]api.BoundVariable, err error) {
	if b.Values == nil {
		digest, err = bd.hashVariableSources(b)
		return digest, nil, err
	}
	digest, bound = bd.sources.Variables.Hash(b)
	return digest, bound, nil
}

// hashVariableSources returns one digest of all variable files and TF_VAR_* entries. It is
// for older warrants, which have no digest per variable.
func (bd *Binder) hashVariableSources(b api.Binding) (string, error) {
	auto, err := bd.work.ListFiles(".", tfconfig.IsAutoVarFile)
	if err != nil {
		return "", err
	}
	h := sha256.New()
	fmt.Fprintf(h, "assize.variables/v1\n%q\n", b.Salt)
	for _, group := range [][]string{auto, b.VarFiles} {
		fmt.Fprintf(h, "%d\n", len(group))
		for _, name := range group {
			if err := bd.hashFile(h, name); err != nil {
				return "", err
			}
		}
	}
	vars := bd.env.AsPlanned(b).Variables()
	for _, name := range slices.Sorted(maps.Keys(vars)) {
		fmt.Fprintf(h, "%q=%q\n", name, vars[name])
	}
	return hashing.Format(h), nil
}
