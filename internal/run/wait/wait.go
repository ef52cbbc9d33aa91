// Package wait explains why a remote run is waiting. The command line, the output of tofu and terraform, pull request
// comments and the web UI all show its messages.
package wait

import (
	"cmp"
	"time"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/support/problem"
)

// A Cause is a condition of the scheduler that a run does not meet. Metrics use it as a label.
type Cause string

// These are the reasons for which a run can wait.
const (
	Locked     Cause = "lock"      // a user or a token holds the stack
	RunAhead   Cause = "run_ahead" // another run holds the stack
	Held       Cause = "surviving_state"
	Paused     Cause = "pause"
	DiskLow    Cause = "disk"
	Stopping   Cause = "stopping_run"
	Agent      Cause = "agent"
	Actions    Cause = "actions"
	Busy       Cause = "capacity"
	NoExecutor Cause = "no_executor"
	Starting   Cause = "sandbox_start"
)

// A Wait is the reason why a run does not go on, with the next step. It is zero if there is none.
type Wait struct {
	Cause   Cause
	Message string
	Hint    string
}

func (w Wait) String() string { return problem.Join(w.Message, w.Hint) }

// Facts describe a run that needs its stack's lock or a sandbox.
type Facts struct {
	Stack  string // the stack's name
	Key    string // the stack's key in its repository, or ""
	Waited time.Duration

	NeedsLock bool
	Lock      *Lock // nil if the stack is free

	Held        bool       // the stack is held, because a state that is newer than the restored database has survived
	Pauses      []v1.Pause // the pauses that stop the run's next phase
	StorageLow  bool       // the server has no room for results
	StoppingRun string     // ID of a canceled run of the stack that may hold a backend's lock
	Claimed     bool       // an executor has taken the run, but its runner has not connected
	Placement   string     // the kind of executor that planned the run and must continue it, or ""

	Pool           *Pool // nil unless agents execute the run
	InActions      bool
	Dispatched     bool // a workflow run has been requested from GitHub
	OthersRun      bool // the executors that could take the run are busy with other runs
	Full           bool // every sandbox of this replica is in use
	SandboxDiskLow bool // the server is low on disk space for sandboxes
}

// A Lock is the lock or reservation of a stack.
type Lock struct {
	Holder, Reason string
	Run            run.Stage // the stage of the run that holds the lock, if the holder is a run
	Expires        time.Time // when a reservation expires
}

// A Pool describes the agent pool of a waiting run. Only the agents that can execute that run count as online or
// draining.
type Pool struct {
	Name                          string
	AllowsStack, Online, Draining bool
}

// A free executor normally takes a run within usualDelay. If no executor has taken the run after longDelay, none is
// expected to.
const (
	usualDelay = 5 * time.Second
	longDelay  = 30 * time.Second
)

// Explain returns the first obstacle in a run's way, or nothing if the run is about to go on.
func Explain(f Facts) Wait {
	switch {
	case f.NeedsLock:
		return f.explainLock()
	case f.Claimed && f.Waited < longDelay:
		return Wait{}
	case f.Claimed:
		return Wait{Starting, "the run's sandbox has not connected yet", "see the log of its server or agent; a pod may lack a node or its image"}
	case f.Held:
		return Wait{Held, "stack " + f.Stack + " is held: a state that is newer than the restored database has survived",
			"a maintainer or owner must review `assize state surviving list`, then run `assize state surviving adopt " + f.Stack + "` or discard it"}
	case len(f.Pauses) > 0:
		message, hint := describePauses(f.Pauses)
		return Wait{Paused, message, hint}
	case f.StorageLow && !f.Dispatched:
		return Wait{DiskLow, "the server's disk is nearly full", "ask the operator to free space"}
	case f.StoppingRun != "":
		return Wait{Stopping, "run " + f.StoppingRun + " of this stack is still stopping", "follow it with `assize run show " + f.StoppingRun + "`"}
	case f.Pool != nil:
		return f.explainPool()
	case f.InActions:
		return f.explainActions()
	}
	return f.explainServer()
}

// IsStuck reports whether a run needs attention: it waits for a person, or has queued for five minutes.
func IsStuck(f Facts) bool {
	isLong := f.Waited >= 5*time.Minute
	switch Explain(f).Cause {
	case "":
		return false
	case Busy, Actions, Starting, Stopping:
		return isLong
	case RunAhead:
		return isLong || f.Lock.Run.Reviewable() || f.Lock.Run == run.StageUncertain
	}
	return true
}

func (f Facts) explainLock() Wait {
	l := f.Lock
	if l == nil {
		return Wait{}
	}
	w := Wait{Cause: RunAhead, Message: "stack " + cmp.Or(f.Key, f.Stack) + " is locked by " + l.Holder}
	if !l.Expires.IsZero() {
		w.Message += " until " + l.Expires.UTC().Format(time.RFC3339)
	}
	w.Message += quoteReason(l.Reason)
	switch {
	case l.Run == run.StageUncertain:
		w.Hint = "its apply was interrupted; run `assize run recover " + l.Holder + "`"
	case l.Run.Reviewable():
		w.Hint = "it waits for a review; approve it, or run `assize run discard " + l.Holder + "`"
	case l.Run != "":
		w.Hint = "wait for that run, or follow it with `assize run show " + l.Holder + "`"
	default:
		w.Cause, w.Hint = Locked, "ask the holder to run `assize stack unlock "+f.Stack+"`; a maintainer can add `--force`"
	}
	return w
}

func (f Facts) explainPool() Wait {
	p := f.Pool
	switch {
	case !p.AllowsStack:
		return Wait{Agent, "agent pool " + p.Name + " no longer allows this stack", "allow it or cancel the run"}
	case !p.Online && p.Draining:
		return Wait{Agent, "the agents of pool " + p.Name + " are stopping or short of disk space", "see their logs"}
	case !p.Online && f.Placement != "":
		return Wait{Agent, "no " + f.Placement + " agent of pool " + p.Name + " is online", "start one with: assize agent"}
	case !p.Online:
		return Wait{Agent, "no agent of pool " + p.Name + " is online", "start one with: assize agent"}
	case f.Waited >= longDelay:
		return Wait{Agent, "no agent of pool " + p.Name + " has taken the run yet", "if all are busy, add one with: assize agent"}
	}
	return Wait{}
}

func (f Facts) explainActions() Wait {
	switch {
	case f.Waited < longDelay:
		return Wait{}
	case f.Dispatched:
		return Wait{Actions, "the run's GitHub Actions job has not started", "see the repository's Actions page; the job may need a runner or a reviewer"}
	}
	return Wait{Actions, "no GitHub Actions job has been requested for the run yet", "if that lasts over a minute, ask the operator to check the server's log"}
}

func (f Facts) explainServer() Wait {
	const hint = "ask the operator to check `--run-capacity`, `--executor` and the server's log"
	switch {
	case f.SandboxDiskLow:
		return Wait{DiskLow, "the disk of the server's sandboxes is nearly full", "ask the operator to free space"}
	case f.OthersRun && (f.Full || f.Waited >= usualDelay):
		return Wait{Busy, "other runs occupy the server's sandboxes", "it starts when one is free; the operator can raise `--run-capacity`"}
	case f.Waited < longDelay:
		return Wait{}
	case f.Placement != "":
		return Wait{NoExecutor, "no server with the executor " + f.Placement + ", which planned the run, has taken it", hint}
	}
	return Wait{NoExecutor, "no server has taken the run, although none is busy", hint}
}
