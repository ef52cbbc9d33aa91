package job

import (
	"bytes"
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"os"

	"github.com/assize-iac/assize/internal/repo/rootmodule"
)

// encryptPlan generates a separate key for the plan file if OpenTofu is configured to encrypt plans. The policy phase must
// read the plan, but has neither the variables nor the credentials for the configured key
// (docs/concepts/execution.md#encryption).
func (ph *planPhase) encryptPlan() {
	if ph.Tool.Name != "tofu" {
		return
	}
	if ph.stack.Work.EncryptsPlans() {
		ph.planKey = rand.Text() + rand.Text()
		ph.usePlanKey()
	}
}

// usePlanKey makes the tool use the run's key for plan files, if the run has a key. The key is
// named after the run, so that no configuration can redefine it.
func (w *workspace) usePlanKey() {
	if w.planKey == "" {
		return
	}
	settings := rootmodule.WithPlanKey(w.getenv(rootmodule.EncryptionVariable), w.Run, w.planKey)
	w.stack.Env.Export(rootmodule.EncryptionVariable + "=" + settings)
	w.addSecrets([]string{w.planKey})
}

// checkPlanFile refuses a file that is not a plan. The tools also accept a state, or a
// reference to another run, in its place.
func (w *workspace) checkPlanFile(saved []byte) error {
	if w.planKey == "" && bytes.HasPrefix(saved, []byte("PK\x03\x04")) {
		return nil
	}
	var envelope struct {
		Meta    json.RawMessage `json:"meta"`
		Data    string          `json:"encrypted_data"`
		Version string          `json:"encryption_version"`
	}
	decoder := json.NewDecoder(bytes.NewReader(saved))
	decoder.DisallowUnknownFields()
	if w.planKey != "" && decoder.Decode(&envelope) == nil && envelope.Data != "" && !decoder.More() {
		return nil
	}
	return errors.New("the plan file is damaged or was replaced during the plan; start a new run")
}

// prepareReencryption returns a function to call after the apply. That function rewrites a state that the server stores,
// so that the primary encryption method replaces the fallback. An apply without other changes does not achieve this: the
// cloud backend does not write the state, and the local backend keeps the serial, so the server refuses the state.
func (ph *applyPhase) prepareReencryption(ctx context.Context) (func() error, error) {
	if ph.result.OwnBackend || !ph.stack.Work.HasStateFallback() {
		return func() error { return nil }, nil
	}
	before, _, err := ph.stack.Work.PullState(ctx)
	return func() error {
		if err := ph.rewriteUnchangedState(context.WithoutCancel(ctx), before.Serial); err != nil {
			return fmt.Errorf("the plan was applied, but the state may still need its fallback encryption method: %w", err)
		}
		return nil
	}, err
}

// rewriteUnchangedState stores the state as a new version if it still has the given serial.
func (ph *applyPhase) rewriteUnchangedState(ctx context.Context, serial int64) error {
	now, data, err := ph.stack.Work.PullState(ctx)
	if err != nil || now.Lineage == "" || now.Serial != serial {
		return err
	}
	var state map[string]json.RawMessage
	if err := json.Unmarshal(data, &state); err != nil {
		return err
	}
	state["serial"] = fmt.Append(nil, serial+1)
	data, err = json.Marshal(state)
	file := ph.privatePath("rewritten.tfstate")
	defer os.Remove(file)
	if err != nil {
		return err
	}
	if err := os.WriteFile(file, data, 0o600); err != nil {
		return err
	}
	return ph.stack.Session().PushState(ctx, file)
}
