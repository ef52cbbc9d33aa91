package actions

import (
	"cmp"
	"context"
	"crypto/rand"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/identity/mint"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/tofu/toolchain"
	"github.com/assize-iac/assize/internal/worker/attempt"
	"github.com/assize-iac/assize/internal/worker/job"
)

// Execute performs a run's queued apply, or its plan, policy and check phases.
func (c Client) Execute(ctx context.Context, id, mode string, log io.Writer) (r attempt.JobRun, err error) {
	claim := attempt.Claim{Run: id, Mode: mode, Job: rand.Text()}
	schemas := job.Schemas{}
	for {
		result, err := c.runAttempt(ctx, claim, schemas, log)
		if err == nil {
			err = c.Call(ctx, attempt.ShowRun{Run: id}, &r)
		}
		if err != nil || result.Outcome != run.OutcomeSucceeded || !r.Stage.In(run.StagePlanQueued, run.StageChecking) {
			r.Error = cmp.Or(r.Error, result.Error)
			return r, err
		}
	}
}

func (c Client) runAttempt(ctx context.Context, claim attempt.Claim, schemas job.Schemas, log io.Writer) (result attempt.Result, err error) {
	// A plan can contain absolute paths, so every job uses the same working directory.
	temp := cmp.Or(os.Getenv("RUNNER_TEMP"), os.TempDir())
	key, err := toolchain.ReadKeyring(os.Getenv("ASSIZE_TOOL_KEYRING"))
	if err != nil {
		return result, problem.New(api.Invalid, "invalid ASSIZE_TOOL_KEYRING: %w", err)
	}
	tools := toolchain.Options{Dir: filepath.Join(temp, "assize-tools"), Mirror: os.Getenv("ASSIZE_TOOL_MIRROR"), Keyring: key,
		Warn: func(text string) { fmt.Fprintf(log, "Warning: %s\n", text) }}
	host := job.Host{Dir: filepath.Join(temp, "assize-run"), Log: io.Discard, Tools: toolchain.New(tools), Schemas: schemas}
	if err := os.Mkdir(host.Dir, 0o700); err != nil {
		return result, problem.New(api.Invalid, "cannot create the working directory: %w", err).WithHint("execute one run per job")
	}
	keep := false
	defer func() {
		if !keep {
			// Ignore the error, because GitHub's runner empties RUNNER_TEMP, which holds this directory, in any case.
			_ = os.RemoveAll(host.Dir)
		}
	}()
	token := mint.RunToken()
	claim.Digest = token.Digest()
	var r attempt.JobRun
	if err := c.Call(ctx, claim, &r); err != nil {
		return result, err
	}
	if r.ShowLog && r.Stage != run.StageChecking {
		// Suspend GitHub Actions' workflow commands until this random token is printed, so that the tool's output
		// cannot be read as such commands.
		resume := rand.Text()
		fmt.Fprintf(log, "::stop-commands::%s\n", resume)
		defer fmt.Fprintf(log, "\n::%s::\n", resume)
		host.Log = log
	}
	ca, _ := os.ReadFile(c.Server.CA) // the CA file is optional, and the request above has checked it
	result, err = host.Execute(attempt.Bootstrap{Server: c.Server.URL, CA: string(ca), Token: token.Reveal()})
	// Keep the working directory if the apply's outcome is uncertain, because it may hold a state that was not saved.
	keep = r.Stage == run.StageApplyQueued && result.Outcome == run.OutcomeUncertain
	return result, err
}
