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
	"github.com/assize-iac/assize/internal/plan/cause"
	"github.com/assize-iac/assize/internal/plan/codeedit"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/state/statemove"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/tofu/diagnostic"
	"github.com/assize-iac/assize/internal/tofu/toolchain/selection"
)

// Argument is the first command-line argument of a runner process.
const Argument = "__runner"

// Protocol is the version of the runner protocol. A server refuses a runner or an agent with another version. During a
// rolling upgrade, runners reach the replicas of both releases, so a new version would fail their runs.
const Protocol = 1

// Revision counts the compatible changes of the protocol that a server relies on. A server refuses a runner with a lower
// revision, and accepts a higher one. Raise it if a runner would do harm by ignoring a new field.
const Revision = 1

// The routes that a runner calls. All are idempotent, so a runner retries after network errors, 408, 429 and 5xx. Every
// route but SessionRoute takes the session token, and 401 means that the attempt is over.
const (
	SessionRoute   = "POST /runner/session"       // sends a Session with the bootstrap token; returns a Manifest
	HeartbeatRoute = "POST /runner/heartbeat"     // sends and returns a Heartbeat
	DownloadRoute  = "GET /runner/files/{name}"   // downloads a file that Manifest.Files lists
	UploadRoute    = "PUT /runner/files/{name}"   // uploads a file, once per name
	LogRoute       = "PUT /runner/log/{sequence}" // sends a log chunk, numbered from 0; 413 once the log is full
	PinRoute       = "POST /runner/tool"          // sends a PinTool, which fixes the run's exact tool binary
	GrantRoute     = "POST /runner/grant"         // asks for permission to apply; returns a Grant, or 409
	ResultRoute    = "POST /runner/result"        // sends a Result
)

// The time limits for stopping (docs/reference/runs.md#stopping-a-run).
const (
	// StopTime is how long an interrupted tool has to save its state and release its lock
	// before the runner kills it. For an apply it counts from the attempt's deadline.
	StopTime = 5 * time.Minute
	// KillDelay is how long after the attempt's deadline its sandbox is killed. It is StopTime plus a minute in which the
	// runner reports its result.
	KillDelay = StopTime + time.Minute
)

// Size limits in bytes.
const (
	LogChunkMax = 256 << 10
	LogMax      = 100_000_000 // the log of one phase
	FileMax     = 100_000_000
)

// Bootstrap is the message that an executor writes to a runner's standard input, or to the file that
// follows [Argument].
type Bootstrap struct {
	Server string `json:"server"` // the server's URL
	CA     string `json:"ca"`     // PEM certificates to trust in addition to the system's
	Token  string `json:"token"`
	Tool   string `json:"tool"` // path of the binary; if "", the runner installs it

	ToolStamp  string `json:"tool_stamp,omitempty"` // lets the runner skip hashing Tool if the file is unchanged
	Terragrunt string `json:"terragrunt,omitempty"` // path of Terragrunt; if "", the runner looks for it

	ToolMirror     string `json:"tool_mirror"` // URL, or ""
	ToolKeyring    string `json:"tool_keyring,omitempty"`
	ProviderMirror string `json:"provider_mirror"`         // the operator's directory or URL, or ""
	ProviderCache  string `json:"provider_cache"`          // read-only directory, or ""
	ProviderHost   string `json:"provider_host,omitempty"` // the executor's mode: auto, on or off
	StopReason     string `json:"stop_reason"`             // the error to report after a SIGTERM, or ""

	// RestrictedNetwork says that the sandbox blocks the private addresses that --allow-network does not list.
	RestrictedNetwork bool `json:"restricted_network,omitempty"`

	Env []string `json:"env,omitempty"` // the operator's NAME=VALUE entries for plans and applies
}

// A Session is a runner's first request, which exchanges the bootstrap token for a session token and a token for the tool.
// The runner generates both tokens and sends their digests, so it can repeat the request after a lost response. The first
// use of the session token revokes the bootstrap token, and with it access to the manifest's secrets.
type Session struct {
	Protocol   int    `json:"protocol"`
	Revision   int    `json:"revision,omitempty"`
	Version    string `json:"version"`            // the runner's build
	Digest     string `json:"digest"`             // the digest of the session token, which user code must not see
	ToolDigest string `json:"tool_digest"`        // the digest of the token for state and private modules
	Extracts   bool   `json:"extracts,omitempty"` // the runner accepts Manifest.Extract

	// GrantVariables stands for revision 1 in the last release, which has no Revision field.
	GrantVariables bool `json:"grant_variables,omitempty"`
}

// IsOutdated reports whether the runner lacks a part of the protocol that the server relies on.
func (s Session) IsOutdated() bool {
	if s.Revision == 0 && s.GrantVariables {
		s.Revision = 1
	}
	return s.Revision < Revision
}

// A Manifest tells a runner what to do in one attempt. In the policy phase it has no variables or secrets.
type Manifest struct {
	Attempt      string              `json:"attempt"`
	Run          string              `json:"run"`
	Phase        run.Phase           `json:"phase"`
	Deadline     time.Time           `json:"deadline"`     // when the tool is interrupted; the sandbox is killed KillDelay later
	Organisation string              `json:"organisation"` // the organisation's name
	Project      string              `json:"project"`      // the project's name
	Stack        string              `json:"stack"`        // the stack's name
	StackID      string              `json:"stack_id"`
	Directory    string              `json:"directory"` // the stack's directory in the configuration
	Request      run.Request         `json:"request"`
	Tool         api.Tool            `json:"tool"`
	Files        map[run.File]string `json:"files"` // the digest of each file
	Inputs       Inputs              `json:"inputs"`
	Repository   *Repository         `json:"repository,omitempty"`
	ToolChoice   *selection.Choice   `json:"tool_choice,omitempty"`

	// Check is the check to run in the check phase. In that phase, the only secrets in Inputs are
	// those that the check declares.
	Check *checkspec.Spec `json:"check,omitempty"`
	// ChecksFollow is set in the plan phase of a run that has checks after the plan.
	ChecksFollow bool `json:"checks_follow,omitempty"`

	// GrantHasVariables is set in the apply phase of a run that has apply-only variables.
	GrantHasVariables bool `json:"grant_has_variables,omitempty"`

	// LiveRun is another run of the stack that may hold the state lock that Request.ForceUnlock asks to release.
	LiveRun string `json:"live_run,omitempty"`

	ProviderHost string      `json:"provider_host,omitempty"` // the server's mode: auto, on or off
	HostUse      run.HostUse `json:"host_use,omitempty"`      // whether the plan used the provider host
	// Extract is the digest of a provider. If it is set, a policy attempt only uploads that
	// provider's schema, and another attempt follows (docs/concepts/provider-host.md#shared-schemas).
	Extract string `json:"extract,omitempty"`
}

// A Repository is set in a [Manifest] if the configuration is a whole commit of a repository, not an upload. The stack
// then runs with its assize.yaml settings (docs/concepts/execution.md#repository-stacks).
type Repository struct {
	Key  string `json:"key"`  // path[:instance]
	Mode string `json:"mode"` // which of the stack's env settings the plan phase uses: plan, apply or drift
	// Branch is the branch that the commit was read from.
	Branch string `json:"branch,omitempty"`
	// LocalStates maps the path, in the commit, of each local backend's state file that the stack reads to the stack
	// under which the server stores that state.
	LocalStates map[string]string `json:"local_states,omitempty"`
	// LocalStacks maps the key of each stack whose local backend's state this stack reads to the stack under which the
	// server stores that state.
	LocalStacks map[string]string `json:"local_stacks,omitempty"`
	// Dependencies are the keys of the stacks whose states the run may read.
	Dependencies []string `json:"dependencies,omitempty"`
	// DependencyStates has the addresses of those states by key, as far as they are known.
	DependencyStates map[string]stack.State `json:"dependency_states,omitempty"`
	// PastMoves are the earlier moves of objects between states that concern the stack, as in [run.Membership].
	PastMoves []statemove.Entry `json:"past_moves,omitempty"`

	run.StackInputs

	// The remaining fields are set only in the plan and apply phases.
	Name  string `json:"name,omitempty"`  // the repository's owner/name
	Forge string `json:"forge,omitempty"` // the forge's URL
	// RelaysModules says that the server relays private Git modules; see ModuleRefsRoute. It is set only in the plan phase.
	RelaysModules bool `json:"relays_modules,omitempty"`
}

// Inputs are the values that a run snapshots when it is created.
type Inputs struct {
	Salt      string     `json:"salt"` // keeps the snapshot's digest from revealing a short secret
	Variables []Variable `json:"variables"`
	SSHKey    string     `json:"ssh_key"`
	// ApplyVariables are the apply-only variables. They are never in a manifest; the runner gets them with the [Grant].
	ApplyVariables []Variable `json:"apply_variables,omitempty"`
	// ForPullRequests names the sensitive input variables that unapproved pull requests got too. It is never in a manifest.
	ForPullRequests []string `json:"for_pull_requests,omitempty"`
	// Upstream holds the planned, unapplied outputs of upstream stacks, as the JSON of a preview.Pending. Only a plan-only
	// run of a repository stack has them.
	Upstream json.RawMessage `json:"upstream,omitempty"`
	// Reviewed is set when a Terragrunt unit is planned again. It holds the variables of the earlier, reviewed plan, with
	// which the new plan is compared.
	Reviewed map[string]json.RawMessage `json:"reviewed,omitempty"`
	// Changed lists the files that the run's pull request changes. Checks need it, and a plan traces their edits.
	Changed check.ChangedFiles `json:"changed,omitzero"`
	// Deleted means that the pull request deletes the stack, as in [check.Subject].
	Deleted bool `json:"deleted,omitempty"`
	// FormerDir is the stack's directory in [run.FileBase], if the pull request moves it.
	FormerDir string `json:"former_dir,omitempty"`
	// Ignores are the comments that the pull request adds to silence scanners. Only a check's manifest has them.
	Ignores check.Ignores `json:"ignores,omitzero"`
	// Credentials identifies the run's credential profiles. If it is set, the runner calls CredentialsRoute.
	Credentials string `json:"credentials,omitempty"`
}

// A Variable is an input variable or an environment variable of a run, after the server has applied
// the rules of precedence.
type Variable struct {
	Key       string `json:"key"`
	Value     string `json:"value"`
	Env       bool   `json:"env"`
	HCL       bool   `json:"hcl"`
	Sensitive bool   `json:"sensitive"`
	OfRun     bool   `json:"of_run"` // passed with the run, not stored on the stack
	ApplyOnly bool   `json:"apply_only,omitempty"`
}

// A Heartbeat is a long poll for the run's cancellation. The request says whether the runner knows of a cancellation. The
// server responds as soon as that knowledge is out of date, and otherwise after ten seconds.
type Heartbeat struct {
	Cancel bool `json:"cancel"`
}

// A Grant is the server's permission for one attempt to start the apply. The runner puts the digests that it has observed
// into Facts.Now, and then evaluates the gate again.
type Grant struct {
	Facts     gate.Facts `json:"facts"`
	Variables []Variable `json:"variables,omitempty"` // the apply-only variables
}

// A Result is the runner's final report to the server, which ends the attempt.
type Result struct {
	Outcome run.Outcome `json:"outcome"`
	Error   string      `json:"error"`   // one redacted sentence with the next step
	Changes bool        `json:"changes"` // the plan's detailed exit code was 2

	// MessageLength is the length in bytes of the message at the start of Error; the rest of Error is
	// advice.
	MessageLength int `json:"message_length,omitempty"`

	// UpdatesState means that a plan without changes would still update the state's metadata, or run a unit's hooks.
	UpdatesState bool `json:"updates_state,omitempty"`

	// Flags are the options that the plan was made with.
	Flags *plan.Flags `json:"flags,omitempty"`

	// A runner sets these to true, because the last release's replicas refuse some plans without them.
	ExtraSteps bool `json:"extra_steps,omitempty"`
	KnowsMoves bool `json:"knows_moves,omitempty"`

	// LeavesNothing means that the stack's state has a new location, and the state in the former location
	// (Repository.Locations.Left) has no objects.
	LeavesNothing bool `json:"leaves_nothing,omitempty"`

	OwnBackend bool `json:"own_backend,omitempty"` // the state is not on this server
	Deferred   bool `json:"deferred,omitempty"`    // a preview failed only because of unknown upstream values

	UnusedOutputs []string `json:"unused_outputs,omitempty"` // set in the policy phase; see [run.CompareStateReads]

	CodeDiffs []codeedit.Diff `json:"code_diffs,omitempty"` // the code edits behind the plan's unknown values

	Reach *cause.Reach `json:"reach,omitempty"` // what the pull request's edits can change

	HostUse   run.HostUse `json:"host_use,omitempty"`
	Extracted bool        `json:"extracted,omitempty"` // the attempt has handled Manifest.Extract

	Report diagnostic.Report `json:"report,omitzero"`

	Untouched bool `json:"untouched,omitempty"` // the apply has changed nothing, as in [diagnostic.Report]
}

// Failure returns the message and the hint of the result's error.
func (r Result) Failure() problem.Notice { return problem.SplitAt(r.Error, r.MessageLength) }
