// Package job is the runner process of a remote run. It executes one phase inside a
// sandbox and talks to the server with the protocol of package attempt (docs/concepts/execution.md).
package job

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"syscall"
	"time"

	"github.com/assize-iac/assize/internal/plan/secret"
	"github.com/assize-iac/assize/internal/repo/rootmodule"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/runner"
	"github.com/assize-iac/assize/internal/support/redact"
	"github.com/assize-iac/assize/internal/tofu"
	"github.com/assize-iac/assize/internal/tofu/diagnostic"
	"github.com/assize-iac/assize/internal/tofu/toolchain"
	"github.com/assize-iac/assize/internal/worker/attempt"
	"github.com/assize-iac/assize/internal/worker/job/vault"
)

// The reasons for interrupting a phase of a run.
var (
	errCanceled = errors.New("the run was canceled")
	errTimeout  = withAdvice(errors.New("the phase exceeded its time limit"), "split the stack or ask the operator to raise the limit")
	errStopped  = errors.New("the runner was stopped")
)

// An uncertainError marks a failure after which the attempt's outcome is unknown. The server then retries the attempt or,
// once it has granted the apply, keeps the stack locked.
type uncertainError struct{ error }

// A job is one attempt in progress. It has only the data that every phase needs. Each phase is a type
// of its own; see [job.executePhase].
type job struct {
	attempt.Manifest
	boot   attempt.Bootstrap
	host   *Host // the CI job that runs the attempt; nil in a sandbox
	server *client
	work   string // the runner's own directory
	stack  *runner.Stack

	spool   *spooledLog
	log     *redact.Writer // redacts text on its way to spool
	secrets *redact.Set    // the log's mask: the set of secrets that it redacts

	// [job.addSecrets] builds the log's mask from the secrets in the next three fields and from the run's inputs.
	redacted        []string       // the secrets that the attempt has created or received
	declaredSecrets secret.Catalog // the values of the configuration's sensitive variables

	vaultSessions []*vault.Session

	granted bool // the server has granted the apply
	result  attempt.Result
}

// Main executes one attempt in the current directory. It reads the bootstrap document from standard input, or from the
// file that the second argument names. It returns 0 if the server has received a result, even a failed one.
func Main() int {
	if err := serveAttempt(); err != nil {
		fmt.Fprintln(os.Stderr, "assize runner:", err)
		return 1
	}
	return 0
}

func serveAttempt() (err error) {
	j, in := &job{}, os.Stdin
	if len(os.Args) > 2 {
		if in, err = os.Open(os.Args[2]); err != nil {
			return err
		}
		defer in.Close()
	}
	if err := json.NewDecoder(io.LimitReader(in, 4<<20)).Decode(&j.boot); err != nil {
		return errors.New("invalid bootstrap document: only a server starts this command")
	}
	if j.work, err = syscall.Getwd(); err != nil {
		return err
	}
	if err := j.trustBundle(); err != nil {
		return err
	}
	return j.run()
}

// run executes the attempt and reports its result.
func (j *job) run() (err error) {
	if err := ProtectProcess(); err != nil {
		return fmt.Errorf("cannot protect the runner's memory: %w", err)
	}
	j.stack = runner.New(tofu.Tool{}, "")
	j.stack.Console.Stopwatch = diagnostic.NewStopwatch(time.Now)
	j.stack.Console.Recorder = &diagnostic.Recorder{Secrets: func() *redact.Set { return j.secrets }}
	if j.server, j.Manifest, err = connectServer(j.boot); err != nil {
		return err
	}
	if j.spool, err = newLog(j.work, j.server); err != nil {
		return err
	}
	j.addSecrets(nil)
	ctx := j.watchAttempt()
	err = j.executePhase(ctx)
	j.stack.Wrapper.Stop()
	j.logOutOfVault()
	j.markDeferred(err)
	// If the log could not be stored, the attempt does not succeed, because a plan whose log was lost must not be
	// approved.
	if lost := cmp.Or(j.log.Close(), j.spool.Close()); lost != nil && err == nil && !j.granted {
		err = uncertainError{fmt.Errorf("cannot store the log: %w", lost)}
	}
	j.result.Outcome, err = j.classifyOutcome(err, context.Cause(ctx))
	if err == errStopped && j.boot.StopReason != "" {
		err = errors.New(j.boot.StopReason)
	}
	j.result.Error, j.result.MessageLength = describeError(j.addAdvice(err), j.secrets)
	j.result.Report = j.result.Report.Merge(j.stack.Report())
	return j.server.callAPI(attempt.ResultRoute, j.result, nil)
}

// useStack replaces the job's stack. The new stack takes over the old stack's console, with its log and diagnostics.
func (j *job) useStack(s *runner.Stack) {
	s.Console = j.stack.Console
	j.stack = s
}

// addSecrets rebuilds the log's mask from the run's known secrets and the extra ones. Once the configuration is installed,
// text that the configuration itself shows in clear is not masked (docs/reference/plans.md#sensitive-values).
func (j *job) addSecrets(extra []string) {
	if j.log != nil {
		_ = j.log.Close() // Ignore the error, because the log is buffered on disk, and a write to that buffer never fails.
	}

	j.redacted = append(j.redacted, extra...)
	secrets := j.Inputs.Secrets().With(j.declaredSecrets)
	if j.stack.Work.ToolDir() != "" && len(secrets.Texts())+len(j.redacted) > 0 {
		configuration := rootmodule.ReadClearText(j.stack.Work.ToolDir(), j.Tool.Name)
		secrets = secrets.ExceptLiterals(configuration.Literals).Keeping(configuration.Names)
	}
	j.secrets = secrets.With(secret.Given(j.redacted...)).With(secret.Given(j.boot.Token, j.server.token, j.server.toolToken)).ForLog()
	j.secrets = j.stack.Secrets.Extend(j.secrets)

	var to io.Writer = j.spool
	if j.host != nil {
		to = io.MultiWriter(to, j.host.Log)
	}
	j.log = j.secrets.Writer(to)
	j.stack.Console.Out, j.stack.Console.Err = j.log, j.log
}

// executePhase installs the tool if the phase needs it, and runs the phase that the manifest names.
func (j *job) executePhase(ctx context.Context) error {
	if j.Extract != "" {
		return (&schemaPhase{job: j, digest: j.Extract}).execute(ctx)
	}
	if j.boot.Tool == "" {
		stop := j.stack.Console.Stopwatch.Start(diagnostic.Download)
		err := j.installTool(ctx)
		stop()
		if errors.Is(err, toolchain.ErrUnavailable) && j.host == nil {
			return uncertainError{err}
		} else if err != nil {
			return err
		}
	}
	switch j.Phase {
	case run.PhasePlan:
		return (&planPhase{stackWorkspace: newStackWorkspace(j)}).execute(ctx)
	case run.PhasePolicy:
		defer j.stack.Console.Stopwatch.Start(diagnostic.Policy)()
		return (&renderPhase{workspace: newWorkspace(j)}).execute(ctx)
	case run.PhaseCheck:
		defer j.stack.Console.Stopwatch.Start(diagnostic.Policy)()
		return (&checkPhase{workspace: newWorkspace(j)}).execute(ctx)
	case run.PhaseApply:
		return (&applyPhase{stackWorkspace: newStackWorkspace(j)}).execute(ctx)
	}
	return fmt.Errorf("unknown phase %q", j.Phase)
}

// classifyOutcome returns the outcome of a phase and the error to report.
func (j *job) classifyOutcome(err, interruption error) (run.Outcome, error) {
	switch {
	case isDiskError(interruption) && !j.granted && !errors.Is(err, tofu.ErrLockLeft):
		// If the sandbox ran short of disk space, even a successful phase fails, because the sandbox may have deleted
		// some of the plan's files to free space.
		return run.OutcomeFailed, interruption
	case err == nil:
		return run.OutcomeSucceeded, nil
	case errors.As(err, new(uncertainError)):
		return run.OutcomeUncertain, err
	// Fail the run without a retry, which would only fail on the state lock that the interrupted tool has left.
	case interruption != nil && j.Repository != nil && errors.Is(err, tofu.ErrLockLeft):
		return run.OutcomeFailed, fmt.Errorf("%v, and then %w", interruption, err)
	case interruption == errCanceled:
		return run.OutcomeCanceled, interruption
	case !j.granted && interruption == errStopped && j.host == nil:
		// Retry the attempt if its sandbox was stopped. An attempt in a CI job gets no retry, because the job may have
		// been canceled.
		return run.OutcomeUncertain, interruption
	case !j.granted && interruption == nil && j.server.outages.Load() > 0:
		return run.OutcomeUncertain, err // the tool may have failed only because the server was unreachable
	case interruption == nil && errors.Is(err, tofu.ErrKilled):
		return run.OutcomeFailed, withAdvice(err, "it may have exceeded the sandbox's memory limit")
	}
	return run.OutcomeFailed, cmp.Or(interruption, err)
}
