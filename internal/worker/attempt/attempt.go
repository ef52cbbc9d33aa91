// Package attempt defines the protocol between the server and a runner, which executes
// one phase of one run. It does no I/O (docs/architecture.md#runner-protocol).
package attempt

import (
	"encoding/json"
	"time"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/check"
	"github.com/assize-iac/assize/internal/check/checkspec"
	"github.com/assize-iac/assize/internal/gate"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/state/statemove"
	"github.com/assize-iac/assize/internal/tfconfig/codeedit"
	"github.com/assize-iac/assize/internal/tofu/diagnostic"
	"github.com/assize-iac/assize/internal/tofu/toolchain/selection"
)

// Argument is the first command-line argument of a runner process.
const Argument = "__runner"

// Protocol is the version of these types. A server refuses a runner or agent with another one.
const Protocol = 1

// The routes. All are idempotent, so a runner retries after network errors, 408, 429 and
// 5xx. All but SessionRoute take the session token; 401 means that the attempt is over.
const (
	SessionRoute   = "POST /runner/session"       // Session -> Manifest, with the bootstrap token
	HeartbeatRoute = "POST /runner/heartbeat"     // Heartbeat -> Heartbeat
	DownloadRoute  = "GET /runner/files/{name}"   // a file in Manifest.Files
	UploadRoute    = "PUT /runner/files/{name}"   // once per name
	LogRoute       = "PUT /runner/log/{sequence}" // counted from 0; 413 once the log is full
	PinRoute       = "POST /runner/tool"          // PinTool
	GrantRoute     = "POST /runner/grant"         // -> Grant, or 409
	ResultRoute    = "POST /runner/result"        // Result
)

// The time limits for stopping (docs/reference/runs.md#stopping-a-run).
const (
	// StopTime is how long an interrupted tool has to save its state and release its lock
	// before the runner kills it. For an apply it counts from the attempt's deadline.
	StopTime = 5 * time.Minute
	// KillDelay adds the time for the runner to report. Then its sandbox is killed.
	KillDelay = StopTime + time.Minute
)

// Size limits in bytes.
const (
	LogChunkMax = 256 << 10
	LogMax      = 100_000_000 // per phase
	FileMax     = 100_000_000
)

// Bootstrap is the message that an executor writes to a runner's standard input, or to the file that
// follows [Argument].
type Bootstrap struct {
	Server string `json:"server"` // URL
	CA     string `json:"ca"`     // PEM certificates to trust in addition to the system's
	Token  string `json:"token"`
	Tool   string `json:"tool"` // path of the binary; if "", the runner installs it

	ToolStamp  string `json:"tool_stamp,omitempty"` // saves hashing Tool while it is the file that the executor hashed
	Terragrunt string `json:"terragrunt,omitempty"` // path of the executor's; if "", the runner looks for one

	ToolMirror     string `json:"tool_mirror"` // URL, or ""
	ToolKeyring    string `json:"tool_keyring,omitempty"`
	ProviderMirror string `json:"provider_mirror"`         // the operator's directory or URL, or ""
	ProviderCache  string `json:"provider_cache"`          // read-only directory, or ""
	ProviderHost   string `json:"provider_host,omitempty"` // the executor's auto, on or off
	StopReason     string `json:"stop_reason"`             // explains a SIGTERM, or ""

	// RestrictedNetwork says that the sandbox blocks the private addresses that --allow-network does not list.
	RestrictedNetwork bool `json:"restricted_network,omitempty"`

	Env []string `json:"env,omitempty"` // the operator's NAME=VALUE entries for plans and applies
}

// A Session exchanges the bootstrap token for two tokens that the runner generates, so
// that a lost response loses nothing. The first use of the session token revokes the
// bootstrap token, and with it access to the manifest's secrets.
type Session struct {
	Protocol   int    `json:"protocol"`
	Version    string `json:"version"`            // the runner's build
	Digest     string `json:"digest"`             // of the session token, which user code must not see
	ToolDigest string `json:"tool_digest"`        // of the token for state and private modules
	Extracts   bool   `json:"extracts,omitempty"` // the runner accepts Manifest.Extract

	GrantVariables bool `json:"grant_variables,omitempty"` // the runner accepts Grant.Variables
}

// A Manifest describes an attempt. In the policy phase it has no variables or secrets.
type Manifest struct {
	Attempt      string              `json:"attempt"`
	Run          string              `json:"run"`
	Phase        run.Phase           `json:"phase"`
	Deadline     time.Time           `json:"deadline"`     // interrupt the tool; the sandbox is killed after KillDelay
	Organisation string              `json:"organisation"` // name
	Project      string              `json:"project"`      // name
	Stack        string              `json:"stack"`        // name
	StackID      string              `json:"stack_id"`
	Directory    string              `json:"directory"` // in the configuration
	Request      run.Request         `json:"request"`
	Tool         api.Tool            `json:"tool"`
	Files        map[run.File]string `json:"files"` // digests
	Inputs       Inputs              `json:"inputs"`
	Repository   *Repository         `json:"repository,omitempty"`
	ToolChoice   *selection.Choice   `json:"tool_choice,omitempty"`

	// Check is set in the check phase, whose Inputs are only the secrets that it declares.
	Check *checkspec.Spec `json:"check,omitempty"`
	// ChecksFollow is set in the plan phase of a run that has checks after the plan.
	ChecksFollow bool `json:"checks_follow,omitempty"`

	// GrantHasVariables is set in the apply phase of a run that has apply-only variables.
	GrantHasVariables bool `json:"grant_has_variables,omitempty"`

	// LiveRun is another run that may hold the lock which Request.ForceUnlock names.
	LiveRun string `json:"live_run,omitempty"`

	ProviderHost string      `json:"provider_host,omitempty"` // the server's auto, on or off
	HostUse      run.HostUse `json:"host_use,omitempty"`      // of the plan
	// Extract is the digest of a provider. If it is set, a policy attempt only uploads that
	// provider's schema, and another attempt follows (docs/concepts/provider-host.md#shared-schemas).
	Extract string `json:"extract,omitempty"`
}

// A Repository marks the configuration as a whole commit, in which the stack runs with
// its assize.yaml settings (docs/concepts/execution.md#repository-stacks).
type Repository struct {
	Key  string `json:"key"`  // path[:instance]
	Mode string `json:"mode"` // whose env values the plan phase gets: plan, apply or drift
	// Branch is the one that the commit was read from.
	Branch string `json:"branch,omitempty"`
	// LocalStates names the server stack for each local state file that the stack reads,
	// by its path in the commit.
	LocalStates map[string]string `json:"local_states,omitempty"`
	// LocalStacks names the same server stacks by key.
	LocalStacks map[string]string `json:"local_stacks,omitempty"`
	// Moved and PastMoves are as in [run.Membership].
	Moved     []statemove.Entry   `json:"moved,omitempty"`
	PastMoves []statemove.Entry   `json:"past_moves,omitempty"`
	Locations statemove.Locations `json:"locations,omitzero"`
	// SensitiveReads names the outputs that the stack's dependencies declare sensitive.
	SensitiveReads []string `json:"sensitive_reads,omitempty"`
	// FormerInputs names the inputs of a unit that earlier commits gave a sensitive output.
	FormerInputs []string `json:"former_inputs,omitempty"`

	// Only for the plan and apply phases.
	Name          string `json:"name,omitempty"`           // owner/name
	Forge         string `json:"forge,omitempty"`          // URL
	RelaysModules bool   `json:"relays_modules,omitempty"` // in the plan phase; see ModuleRefsRoute
}

// Inputs are the values that a run snapshots when it is created.
type Inputs struct {
	Salt      string     `json:"salt"` // keeps the snapshot's digest from revealing a short secret
	Variables []Variable `json:"variables"`
	SSHKey    string     `json:"ssh_key"`
	// ApplyVariables are never in a manifest; they come with the [Grant].
	ApplyVariables []Variable `json:"apply_variables,omitempty"`
	// Upstream is a preview.Pending, for a plan-only run of a repository stack.
	Upstream json.RawMessage `json:"upstream,omitempty"`
	// Reviewed has the variables of the plan that the replan of a Terragrunt unit is compared with.
	Reviewed map[string]json.RawMessage `json:"reviewed,omitempty"`
	// Changed are the files of the run's pull request. Only a check's manifest has them.
	Changed check.ChangedFiles `json:"changed,omitzero"`
	// Deleted is as in [check.Subject].
	Deleted bool `json:"deleted,omitempty"`
	// FormerDir is the stack's directory in [run.FileBase], if the pull request moves it.
	FormerDir string `json:"former_dir,omitempty"`
	// Ignores are the scanners' comments that the pull request adds. Only a check's manifest has them.
	Ignores check.Ignores `json:"ignores,omitzero"`
	// Credentials identifies the run's credential profiles. If it is set, the runner calls CredentialsRoute.
	Credentials string `json:"credentials,omitempty"`
}

// A Variable is an input variable or an environment variable, after precedence.
type Variable struct {
	Key       string `json:"key"`
	Value     string `json:"value"`
	Env       bool   `json:"env"`
	HCL       bool   `json:"hcl"`
	Sensitive bool   `json:"sensitive"`
	OfRun     bool   `json:"of_run"` // passed with the run, not stored on the stack
	ApplyOnly bool   `json:"apply_only,omitempty"`
}

// A Heartbeat request says whether the runner knows of a cancellation. The server
// responds as soon as that is out of date, and otherwise after ten seconds.
type Heartbeat struct {
	Cancel bool `json:"cancel"`
}

// A Grant lets one attempt start the apply. The runner puts its own observations into
// Facts.Now and asks the gate again.
type Grant struct {
	Facts     gate.Facts `json:"facts"`
	Variables []Variable `json:"variables,omitempty"` // the apply-only ones
}

// A Result ends an attempt.
type Result struct {
	Outcome run.Outcome `json:"outcome"`
	Error   string      `json:"error"`   // one redacted sentence with the next step
	Changes bool        `json:"changes"` // the plan's detailed exit code was 2

	// MessageLength is the number of bytes of Error that precede the next step. Older runners send none.
	MessageLength int `json:"message_length,omitempty"`

	// UpdatesState means that a plan without changes would still update the state's metadata, or run a unit's hooks.
	UpdatesState bool `json:"updates_state,omitempty"`

	// Flags are those that the plan was made with; nil from a runner of an earlier release.
	Flags *plan.Flags `json:"flags,omitempty"`

	// ExtraSteps means that the plan has followed [run.Request.ExtraSteps].
	ExtraSteps bool `json:"extra_steps,omitempty"`
	// LeavesNothing means that the state Repository.Locations.Left has no objects.
	LeavesNothing bool `json:"leaves_nothing,omitempty"`
	// KnowsMoves means that it has followed Repository.Moved.
	KnowsMoves bool `json:"knows_moves,omitempty"`

	OwnBackend bool `json:"own_backend,omitempty"` // the state is not on this server
	Deferred   bool `json:"deferred,omitempty"`    // a preview failed only because of unknown upstream values

	UnusedOutputs []string `json:"unused_outputs,omitempty"` // of the policy phase; see [run.CompareStateReads]

	CodeDiffs []codeedit.Diff `json:"code_diffs,omitempty"` // of the plan phase

	HostUse   run.HostUse `json:"host_use,omitempty"`
	Extracted bool        `json:"extracted,omitempty"` // the attempt has followed Manifest.Extract

	Report diagnostic.Report `json:"report,omitzero"`

	Untouched bool `json:"untouched,omitempty"` // as in [diagnostic.Report]
}
