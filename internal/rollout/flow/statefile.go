package flow

import (
	"cmp"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/rollout/hosted"
	"github.com/assize-iac/assize/internal/support/problem"
)

// CheckStateFile refuses to plan a stack whose workspace or backend path no longer names the local state file that the server holds for
// it, because the tool would start from an empty state. It also refuses a change to a state file in Git once the server holds the stack's
// state. held means that the server has a state for the stack, and written is the file from which a run last wrote that state, if any.
func CheckStateFile(m *hosted.Member, held bool, written string) error {
	wanted := hosted.StateFile(m.State)
	if held && m.CommitsState {
		return problem.New(api.Conflict, "this pull request changes %s, but the server holds the state of %s and would ignore that file", wanted, m.Key).
			WithHint("remove the file from Git; if it is newer than the server's state, first upload it with assize state push")
	}
	// If the state was imported, no run has written it yet, so use the file name that the default branch gives.
	if written = cmp.Or(written, m.StateFile); !held || written == "" || written == wanted {
		return nil
	}
	return problem.New(api.Conflict, "the local state of %s would change from %s to %s, but the server holds one state for each stack", m.Key, written, wanted).
		WithHint("restore the workspace and the backend's path, or give the new state a new instance name; to keep the resources, copy the state to that instance with assize state pull and assize state push")
}
