package runner

import (
	"context"

	"github.com/assize-iac/assize/internal/statemove"
)

// StateUpdate says why a saved plan without changes must be applied all the same, or
// returns "" (docs/guides/runs.md#plans-that-only-update-the-state).
func (s *Stack) StateUpdate(ctx context.Context, saved []byte) (string, error) {
	if statemove.NeedsApply(s.Moves.Planned(), s.Work.Key()) { // the review describes them itself
		return "", nil
	}
	// The tool does not reveal which method decrypted the state.
	if s.Work.HasStateFallback() {
		return "The plan changes no resources, but the state's encryption has a fallback method. " +
			"Apply the plan to encrypt the state with the primary method, and only then remove the fallback.", nil
	}
	if updates, err := s.Session.UpdatesState(ctx, saved); err != nil || !updates {
		return "", err
	}
	return "The plan changes no resources, but applying it updates their metadata in the state, " +
		"such as their provider configuration, dependencies, create_before_destroy or schema version, or drops those that no longer exist. Later plans rely on that.", nil
}
