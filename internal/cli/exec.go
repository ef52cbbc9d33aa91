package cli

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"strings"
	"syscall"

	"github.com/spf13/cobra"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/checkout"
	"github.com/assize-iac/assize/internal/cli/command"
	"github.com/assize-iac/assize/internal/report/page"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/tofu"
)

const execHelp = `Run a command in each stack's directory, with its tool, backend, workspace, variables
and environment. The stack is initialised first if needed.

COMMAND is a command of the stack's tool, such as console, or any program. The tool's
apply, destroy and refresh are refused. The command's output is not masked.

Several stacks run one at a time, in dependency order, even after a failure. The exit
code is that of the first command that failed.`

func newExecCmd(g *globals) *cobra.Command {
	c := stackSelection{parallel: 1}
	var noInit bool
	cmd := &cobra.Command{
		Use:   "exec [STACK...] -- COMMAND",
		Short: "Run a command with a stack's tool, backend and variables",
		Long:  execHelp,
		Example: `  assize exec app:dev -- console
  assize exec --affected -- validate
  assize exec app:prod -- ./smoke-test.sh`,
		RunE: func(cmd *cobra.Command, args []string) error {
			dash := cmd.ArgsLenAtDash()
			if dash < 0 || dash == len(args) || args[dash] == "" {
				return problem.New(api.Invalid, "no command follows --").WithHint("for example: assize exec app:dev -- console")
			}
			line, err := tofu.ParseCommandLine(args[dash:])
			if err != nil {
				return err
			}
			c.args = args[:dash]
			return g.execEach(cmd.Context(), c, line, !noInit)
		},
	}
	cmd.Flags().StringVarP(&c.dir, "chdir", "C", ".", "run in `DIR`; relative paths start there")
	cmd.Flags().BoolVar(&noInit, "no-init", false, "do not initialise the stack, as after your own init -backend=false")
	c.affectedFlags(cmd)
	c.addFilterFlags(cmd)
	g.addToolFlags(cmd, "var", "var-file", "reconfigure")
	return cmd
}

func (g *globals) execEach(ctx context.Context, c stackSelection, line tofu.CommandLine, initialise bool) error {
	ctx, _, stop := command.WatchInterrupts(ctx)
	defer stop()
	jobs, err := g.openSelected(ctx, c)
	if err != nil {
		return err
	}
	if c.isSingleStack() {
		return g.execIn(ctx, jobs[0], line, initialise)
	}
	return g.forEachJob(ctx, jobs, "the command failed in", func(j *checkout.Job) error {
		fmt.Fprintf(g.Err, "── %s ──\n", page.Visible(j.Key.String()))
		return g.execIn(ctx, j, line, initialise)
	})
}

// forEachJob calls do for each job, even after a failure. Its error has the exit code of the first failure, and lists
// the failed stacks after the words in summary.
func (g *globals) forEachJob(ctx context.Context, jobs []*checkout.Job, summary string, do func(*checkout.Job) error) error {
	var failed []string
	var code int
	for _, j := range jobs {
		if ctx.Err() != nil {
			return problem.New(api.Unavailable, "interrupted before %s", j.Key)
		}
		if err := do(j); err != nil {
			g.printError(err)
			failed, code = append(failed, j.Key.String()), cmp.Or(code, command.ExitCode(err))
		}
	}
	if code == 0 {
		return nil
	}
	return &command.Exit{Code: code, Err: problem.New(api.Unavailable, "%s %s", summary, stack.Abbreviate(failed, 20))}
}

func (g *globals) execIn(ctx context.Context, j *checkout.Job, line tofu.CommandLine, initialise bool) error {
	defer j.Stack.Wrapper.Stop()
	ctx, printer, stop := g.attachJob(ctx, j, true)
	defer stop()
	j.Stack.Console.Terse = true
	if err := j.Stack.PrepareCommand(ctx, line, initialise); err != nil {
		return err
	}

	printer.progress.StartStep("")
	g.warnServerState(ctx, j)
	return j.Stack.RunCommand(ctx, line, g.runInForeground)
}

// runInForeground shares the terminal and the process group with a command, so Ctrl-C reaches it directly.
func (g *globals) runInForeground(cmd *exec.Cmd) error {
	cmd.Stdin, cmd.Stdout, cmd.Stderr = g.In, g.Out, g.Err
	cmd.Env = append(cmd.Env, recordOuterEnviron(cmd.Env))
	signals := make(chan os.Signal, 1)
	signal.Notify(signals, syscall.SIGTERM)
	defer close(signals)
	defer signal.Stop(signals)

	if err := cmd.Start(); err != nil {
		return problem.New(api.NotFound, "cannot run the command: %w", err).WithHint("a relative path starts at %s", cmd.Dir)
	}
	go func() {
		for s := range signals {
			_ = cmd.Process.Signal(s) // ignore the error, because the process may already have ended
		}
	}()

	err := cmd.Wait()
	exit, failed := errors.AsType[*exec.ExitError](err)
	if !failed {
		return err
	}
	if status, ok := exit.Sys().(syscall.WaitStatus); ok && status.Signaled() {
		return &command.Exit{Code: 128 + int(status.Signal())}
	}
	return &command.Exit{Code: exit.ExitCode()}
}

// outerVariable names the environment variable that holds the former values of the variables that assize exec has set.
// If the script calls assize, that call restores them; otherwise another stack would get this stack's workspace and
// data directory.
const outerVariable = "ASSIZE_OUTER_ENV_SECRET"

func recordOuterEnviron(env []string) string {
	former := map[string]*string{}
	for _, entry := range env {
		name, value, _ := strings.Cut(entry, "=")
		if outer, set := os.LookupEnv(name); !set {
			former[name] = nil
		} else if outer != value {
			former[name] = &outer
		}
	}
	for name, outer := range (tofu.Tool{}).Matching(func(name string) bool { return strings.HasPrefix(name, "TF_CLI_ARGS") }) {
		former[name] = &outer
	}
	text, _ := json.Marshal(former) // cannot fail: the map holds only strings
	return outerVariable + "=" + string(text)
}

func restoreOuterEnviron() {
	var former map[string]*string
	if json.Unmarshal([]byte(os.Getenv(outerVariable)), &former) != nil {
		return
	}
	_ = os.Unsetenv(outerVariable) // Unsetenv and Setenv fail only for invalid names
	for name, value := range former {
		if value == nil {
			_ = os.Unsetenv(name)
		} else {
			_ = os.Setenv(name, *value)
		}
	}
}
