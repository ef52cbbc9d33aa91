package checkout

import (
	"crypto/sha256"
	"fmt"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/rollout"
)

// This file decides whether a stack's separate plan can replace its plan in the rollout (docs/reference/rollouts.md#resuming).

// An inputsDigest is a salted digest of the code, settings and variables of a plan. States and upstream outputs are
// left out, because the rollout itself changes them.
type inputsDigest struct {
	Salt   string `json:"salt"`
	Digest string `json:"digest"`
}

func digestInputs(b api.Binding) inputsDigest {
	parts := []any{b.Settings, b.Configuration, b.Variables, b.Inputs, b.Modules}
	if b.Unit != nil { // leave out a Terragrunt unit's variables, which hold upstream outputs
		parts = []any{b.Settings, b.Configuration, b.Modules, b.Unit.Files}
	}
	return inputsDigest{Salt: b.Salt, Digest: fmt.Sprintf("%x", sha256.Sum256(fmt.Appendf(nil, "%q", parts)))}
}

// findAwaitedInputs returns the digest of the inputs that the last rollout has planned for the stack and not
// yet applied. It returns the zero value if there are none, and also after a failed apply or a denial, because
// the correction needs different inputs.
func (j *Job) findAwaitedInputs() inputsDigest {
	if !j.standalone {
		return inputsDigest{}
	}
	last, _ := LastRollout(j.Config) // if the last rollout cannot be read, treat it as empty
	result, f := rollout.Find(&last, j.Key), readFootprint(j.Config, j.Key)
	needsCorrection := result.Denied > 0 || result.Apply != nil && result.Status == api.StackFailed
	if f.Rollout != last.ID || !rollout.Unfinished(result) || needsCorrection {
		return inputsDigest{}
	}
	return f.Awaited
}

// hasOtherInputs reports whether a plan was made from other code, settings or variables than the rollout's plan of the stack.
func (j *Job) hasOtherInputs(w api.Warrant) bool {
	f := readFootprint(j.Config, j.Key)
	return f.Rollout == j.record.state.ID && f.Awaited != (inputsDigest{}) && f.Awaited != digestInputs(w.Binding)
}
