package executor

import (
	"context"
	"time"

	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/worker/attempt"
)

// A Backend creates, observes and deletes the sandboxes in which runners execute. It
// keeps no state in memory that a restart needs: another process with the same settings
// can take over any sandbox. Every method can be repeated.
type Backend interface {
	// Host names the place where the sandboxes live, such as a namespace or a region.
	// Processes whose backends have the same host share its sandboxes and its capacity.
	Host(ctx context.Context) (string, error)

	// Create starts the sandbox's runner at most once, even if a response is lost. If the backend's service assigns its own
	// identifier, Create calls the function record with that identifier before it does anything else in the sandbox. An
	// error with code api.Unavailable retries the attempt, and any other error fails the run. Delete is called after both
	// kinds of error.
	Create(ctx context.Context, s Sandbox, boot attempt.Bootstrap, record func(id string) error) error

	// Wait returns once the runner has stopped, was never started, or cannot start. An error means
	// that the runner's state is unknown.
	Wait(ctx context.Context, s Sandbox) (Exit, error)

	// Delete returns nil only after it has seen that the sandbox does not exist.
	Delete(ctx context.Context, s Sandbox) error
}

// An Interrupter is a [Backend] whose sandboxes no other process can adopt, so that their
// runners must stop when the executor does.
type Interrupter interface {
	// Interrupt asks the runner to stop its tool, and returns nil once the runner has exited.
	Interrupt(ctx context.Context, s Sandbox) error
}

// A DiskChecker is a [Backend] whose sandboxes use this machine's disk.
type DiskChecker interface {
	// CheckDisk returns an error while there is too little space for another sandbox.
	CheckDisk() error
}

// A Sandbox identifies the sandbox of one attempt.
type Sandbox struct {
	Attempt      string    `json:"attempt"`
	Run          string    `json:"run"` // "" once the run is deleted
	Organisation string    `json:"organisation"`
	Phase        run.Phase `json:"phase"`
	Deadline     time.Time `json:"deadline"`     // the backend kills the runner attempt.KillDelay after this time
	ID           string    `json:"id,omitempty"` // the backend's own identifier, as Create has recorded it
}

// An Exit describes a runner that has stopped. It matters only if the runner sent no result.
type Exit struct {
	Reason    string // one sentence for the run's users, with the next step
	Permanent bool   // a retry would end the same way
}
