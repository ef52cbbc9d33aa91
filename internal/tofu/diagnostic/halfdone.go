package diagnostic

import (
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
)

// A Step says how far a failed apply got with a resource's change. An [api.ApplyResult] stores it as a suffix of the
// resource's address. Runs stored by earlier releases have these suffixes, so their text never changes.
type Step string

// The steps of a resource's change after which an apply can fail.
const (
	StepComplete  Step = " (its change is complete; a postcondition or an action failed)"
	StepDestroyed Step = " (destroyed; its replacement is not complete)"
	StepCreated   Step = " (created; the old object is not destroyed)"
	StepImported  Step = " (imported; its change is not started)"
)

// DecodeSteps returns, by address, the steps that a failed apply has made for the resources whose changes it did not finish.
func DecodeSteps(a *api.ApplyResult) map[string]Step {
	steps := map[string]Step{}
	for _, entry := range slices.Concat(a.Failed.Addresses, a.NotStarted.Addresses) {
		for _, step := range []Step{StepComplete, StepDestroyed, StepCreated, StepImported} {
			if address, found := strings.CutSuffix(entry, string(step)); found {
				steps[address] = step
			}
		}
	}
	return steps
}
