package agent

import (
	"bytes"
	"crypto/rand"
	"encoding/json"
	"errors"

	"github.com/assize-iac/assize/internal/rootmodule"
)

// encryptPlan gives a plan that OpenTofu is configured to encrypt a key of its own. The
// policy phase must read the plan, but has neither the variables nor the credentials
// for the configured key (docs/execution.md#encryption).
func (j *job) encryptPlan() {
	if j.Tool.Name != "tofu" {
		return
	}
	if j.stack.Module().PlanEncrypted || rootmodule.EncryptsPlans(j.session.Tool.Getenv(rootmodule.EncryptionVariable)) {
		j.planKey = rand.Text() + rand.Text()
		j.usePlanKey()
	}
}

// usePlanKey makes the tool use the run's key for plan files, if there is one. The key is
// named after the run, so that no configuration can redefine it.
func (j *job) usePlanKey() {
	if j.planKey == "" {
		return
	}
	tool := &j.session.Tool
	settings := rootmodule.WithPlanKey(tool.Getenv(rootmodule.EncryptionVariable), j.Run, j.planKey)
	tool.Env = append(tool.Env, rootmodule.EncryptionVariable+"="+settings)
	j.redact([]string{j.planKey})
}

// checkPlanFile refuses a file that is not a plan. The tools also accept a state, or a
// reference to another run, in its place.
func (j *job) checkPlanFile(saved []byte) error {
	if j.planKey == "" && bytes.HasPrefix(saved, []byte("PK\x03\x04")) {
		return nil
	}
	var envelope struct {
		Meta    json.RawMessage `json:"meta"`
		Data    string          `json:"encrypted_data"`
		Version string          `json:"encryption_version"`
	}
	decoder := json.NewDecoder(bytes.NewReader(saved))
	decoder.DisallowUnknownFields()
	if j.planKey != "" && decoder.Decode(&envelope) == nil && envelope.Data != "" && !decoder.More() {
		return nil
	}
	return errors.New("the plan file is damaged or was replaced during the plan; start a new run")
}
