package checkout

import (
	"crypto/sha256"
	"fmt"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/rollout"
)

// This file tells whether a stack's separate plan does the work of its plan in the rollout (docs/reference/rollouts.md#resuming).

// An inputsDigest stands for the code, settings and variables of a plan. States and upstream outputs are
// left out, because the rollout itself changes them.
type inputsDigest struct {
	Salt   string `json:"salt"`
	Digest string `json:"digest"`
}

func digestInputs(b api.Binding) inputsDigest {
	parts := []any{b.Settings, b.Configuration, b.Variables, b.Inputs, b.Modules}
	if b.Unit != nil { // its variables hold upstream outputs
		parts = []any{b.Settings, b.Configuration, b.Modules, b.Unit.Files}
	}
	return inputsDigest{Salt: b.Salt, Digest: fmt.Sprintf("%x", sha256.Sum256(fmt.Appendf(nil, "%q", parts)))}
}

// findAwaitedInputs returns the inputs that the last rollout has planned for the stack and not applied, or the
// zero value. After a failure or a denial there are none, because the correction needs others.
func (j *Job) findAwaitedInputs() inputsDigest {
	if !j.standalone {
		return inputsDigest{}
	}
	last, _ := LastRollout(j.Config.Root) // without one, nothing is pending
	result, f := rollout.Find(&last, j.Key), readFootprint(j.Config.Root, j.Key)
	needsCorrection := result.Denied > 0 || result.Apply != nil && result.Status == api.StackFailed
	if f.Rollout != last.ID || !rollout.Unfinished(result) || needsCorrection {
		return inputsDigest{}
	}
	return f.Awaited
}

// hasOtherInputs reports whether a plan was made from other inputs than the rollout awaits.
func (j *Job) hasOtherInputs(w api.Warrant) bool {
	f := readFootprint(j.Config.Root, j.Key)
	return f.Rollout == j.record.state.ID && f.Awaited != (inputsDigest{}) && f.Awaited != digestInputs(w.Binding)
}
