package attempt

import (
	"time"

	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/tofu/toolchain/selection"
)

// OwnershipTime is how long a worker keeps its attempts after its last poll. After that, another worker can adopt them.
const OwnershipTime = 40 * time.Second

// CapacityMax limits the sandboxes of one host.
const CapacityMax = 1000

// A Worker is a server replica or an agent that supervises sandboxes.
type Worker struct {
	Protocol int    `json:"protocol"`
	Version  string `json:"version"`
	Name     string `json:"name,omitempty"` // the name, if the worker is an agent
	Process  string `json:"process"`        // identifies the process that owns the worker's attempts
	Host     string `json:"host"`           // workers with the same host share sandboxes and capacity
	// Placement is the worker's platform or region. A run continues only in the placement in which it was planned.
	Placement string `json:"placement"`
	Capacity  int    `json:"capacity"`
	Timeout   int    `json:"timeout"` // the time limit of one attempt, in seconds
}

// Progress is the changing part of an [Assignment]. The server answers a waiting [Poll] as soon as the progress changes.
type Progress struct {
	Attempt  string `json:"attempt"`
	Run      string `json:"run,omitempty"` // "" once the run is deleted
	Ended    bool   `json:"ended,omitzero"`
	Preserve bool   `json:"preserve,omitzero"` // keep the sandbox until the uncertain run is recovered
	Stopped  bool   `json:"stopped,omitzero"`  // the worker has reported that nothing runs in the sandbox
}

// An Assignment is an attempt whose sandbox a worker supervises.
type Assignment struct {
	Progress
	Organisation string    `json:"organisation"`
	Phase        run.Phase `json:"phase"`
	Deadline     time.Time `json:"deadline"`
	Sandbox      string    `json:"sandbox"`
	New          bool      `json:"new"` // this poll has claimed the attempt, with the token of Poll.Digest
}

// Assignments is the response to a [Poll].
type Assignments struct {
	Items []Assignment `json:"items"`
}

// A Poll asks for a worker's assignments. The server responds once they differ from Known, or after ten seconds. It claims
// at most one new attempt for each Digest, so the worker can repeat a poll whose response was lost.
type Poll struct {
	Worker   Worker     `json:"worker"`
	Digest   string     `json:"digest,omitempty"` // the digest of the next bootstrap token
	Known    []Progress `json:"known,omitempty"`
	Draining bool       `json:"draining,omitzero"` // neither claim nor adopt attempts
	NoWait   bool       `json:"no_wait,omitzero"`
}

// Route returns the HTTP method and path of the request.
func (Poll) Route() string { return "POST /agent/poll" }

// Leave hands a worker's attempts over to the other workers of its host.
type Leave struct {
	Worker Worker `json:"worker"`
}

// Route returns the HTTP method and path of the request.
func (Leave) Route() string { return "POST /agent/leave" }

// An Event is a step in the life of a sandbox.
type Event string

// The events that a worker reports for a sandbox.
const (
	Created Event = "created" // Report.Detail is the backend's identifier of the sandbox
	Lost    Event = "lost"    // no result will come; Detail is the reason
	Failed  Event = "failed"  // like Lost, no result will come, but a retry would not help
	Stopped Event = "stopped" // the sandbox is preserved, and still uses capacity
	Vacated Event = "vacated" // the sandbox's files are preserved, but it uses no capacity
	Deleted Event = "deleted"
)

// A Report tells the server of an event in an attempt's sandbox. It has no effect unless Process owns the attempt.
type Report struct {
	Attempt string `json:"attempt"`
	Process string `json:"process"`
	Event   Event  `json:"event"`
	Detail  string `json:"detail,omitempty"`
}

// Route returns the HTTP method and path of the request.
func (Report) Route() string { return "POST /agent/events" }

// A Pin identifies the exact OpenTofu or Terraform binary of a run. Until it has a digest, it holds only the name and
// version that the stack asks for.
type Pin struct {
	Name    string `json:"name"`
	Version string `json:"version"`
	Digest  string `json:"digest"`
	Archive string `json:"archive,omitempty"` // checksum of the release, if it was downloaded
}

// PinTool records the exact tool that an attempt has resolved, which every later attempt of the run must use.
type PinTool struct {
	Attempt string `json:"attempt"`
	Pin
	Platform string `json:"platform"`
}

// Route returns the HTTP method and path of the request.
func (PinTool) Route() string { return "POST /agent/tool" }

// Requirements list the dependencies that a worker mounts in a local sandbox.
type Requirements struct {
	Tool      Pin      `json:"tool"`
	Providers []string `json:"providers"` // the digests of the provider packages

	Choice *selection.Choice `json:"choice,omitempty"` // the allowed tools and versions, until Tool has a digest
}

// ShowRequirements gets an attempt's [Requirements].
type ShowRequirements struct {
	Attempt string `json:"attempt"`
}

// Route returns the HTTP method and path of the request.
func (ShowRequirements) Route() string { return "POST /agent/requirements" }

// OpenProvider downloads a package of an attempt's [Requirements].
type OpenProvider struct {
	Attempt string `json:"attempt"`
	Digest  string `json:"digest"`
}

// Route returns the HTTP method and path of the request.
func (OpenProvider) Route() string { return "POST /agent/provider" }
