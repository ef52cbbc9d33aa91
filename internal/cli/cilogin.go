package cli

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/ci"
	"github.com/assize-iac/assize/internal/ci/login"
	"github.com/assize-iac/assize/internal/ci/workflow"
	"github.com/assize-iac/assize/internal/cli/command"
	"github.com/assize-iac/assize/internal/report/page"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/worker/actions"
)

const ciLoginHelp = `Export an environment's variables and one of its two logins to the later steps of a job.
For dev, it reads DEV_VARIABLES, DEV_SECRETS, and the variables that start with
DEV_SECRET_ and with DEV_PLAN_ or DEV_APPLY_. It sets up the OIDC logins that they name.

In GitHub Actions it writes to $GITHUB_ENV. Elsewhere it prints shell commands for eval,
which contain no secret. A token that would expire is renewed until the job ends.`

const (
	renewalCommand = "renew-token"
	envFileName    = "GITHUB_ENV"
)

func newCILoginCmd(g *globals) *cobra.Command {
	const example = "assize ci login dev --for plan"
	var purpose string
	cmd := &cobra.Command{
		Use:     "login ENVIRONMENT",
		Short:   "Export an environment's variables and credentials to a job",
		Long:    ciLoginHelp,
		Example: "  " + example,
		Args:    command.RequireOneArg("environment", example),
		RunE: func(cmd *cobra.Command, args []string) error {
			return logInJob(cmd.Context(), g, args[0], login.Purpose(purpose))
		},
	}
	cmd.Flags().StringVar(&purpose, "for", string(login.Plan), "the job's `WORK`: plan, apply or plan-and-apply")
	return cmd
}

func logInJob(ctx context.Context, g *globals, environment string, purpose login.Purpose) error {
	if err := workflow.CheckName(environment); err != nil {
		return err
	}
	l, err := login.Read(os.Environ(), environment, purpose)
	if err != nil {
		return err
	}
	if l.OnGitHub() && os.Getenv(envFileName) == "" {
		return problem.New(api.Invalid, "%s is not set, so no later step would get the variables", envFileName).WithHint("run this command as a step of a job")
	}
	fmt.Fprint(g.Out, l.MaskCommands())

	for _, warning := range l.Warnings {
		g.printWarnings(warning)
	}

	stored := l.Describe()
	expiring, err := l.ConnectClouds(ctx, chooseTokenSource())
	if err != nil {
		return err
	}
	l.Set(ci.PlainVariable, l.PlainLines())
	l.Set(ci.MaskedVariable, l.SecretInputs())
	fmt.Fprintf(g.Err, "Variables of %s: %s\n", environment, page.Visible(stored))

	if subject := l.FindSubject(ctx, chooseTokenSource()); subject != "" {
		l.Set(ci.SubjectVariable, subject)
		fmt.Fprintf(g.Err, "OIDC subject: %s\n", page.Disarm([]byte(page.Visible(subject))))
	}

	if err := exportLogin(g, l); err != nil {
		return err
	}
	if expiring == nil {
		return nil
	}
	return startRenewal(expiring.Path)
}

// exportLogin passes the login's variables to the later commands of the job.
func exportLogin(g *globals, l *login.Login) error {
	if !l.OnGitHub() {
		commands, err := l.ShellCommands()
		fmt.Fprint(g.Out, commands)
		return err
	}
	if os.Getenv(ci.StartedVariable) == "" { // GitHub does not tell a job when it has started
		l.Set(ci.StartedVariable, g.Now().UTC().Format(time.RFC3339))
	}
	return appendStepFile(envFileName, "%s", l.EnvFile())
}

func chooseTokenSource() login.TokenSource {
	if login.InAzurePipelines(os.Getenv) {
		return login.AzurePipelinesTokens(os.Getenv)
	}
	return actions.RequestToken
}

// startRenewal leaves a process that renews a token for all later steps. The runner ends it with the job.
func startRenewal(tokenPath string) error {
	self, err := os.Executable()
	if err != nil {
		return err
	}
	// The renewal process inherits the ignored signal, and so survives when the CI step's terminal closes.
	signal.Ignore(syscall.SIGHUP)
	renewal := exec.Command(self, "ci", renewalCommand, tokenPath)
	if err := renewal.Start(); err != nil {
		return fmt.Errorf("cannot start the renewal of the OIDC token: %w", err)
	}
	return renewal.Process.Release()
}

func newCIRenewalCmd() *cobra.Command {
	return &cobra.Command{
		Use:    renewalCommand + " FILE",
		Short:  "Renew a job's OIDC token until its file is deleted",
		Hidden: true,
		Args:   cobra.ExactArgs(1),
		Run: func(cmd *cobra.Command, args []string) {
			login.TokenFile{Path: args[0], Request: chooseTokenSource()}.KeepRenewing(cmd.Context(), time.Tick(time.Second))
		},
	}
}
