package cli

import (
	"fmt"
	"os"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/cli/habit"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/report/page"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/support/problem"
)

const logHelp = `Show the applies, imports and state edits run on a stack from this checkout. Each has
a start and an end entry; a killed one has only the start. Entries are hash-chained
in the stack's .assize/log. The tool's output is in .assize/logs.

Exit code: 3 if the log was modified.`

func newLogCmd(g *globals) *cobra.Command {
	var at stackRef
	var json bool
	cmd := &cobra.Command{
		Use:   "log [STACK]",
		Short: "Show a stack's local audit log",
		Long:  logHelp,
		Example: `  assize log
  assize log infra/network:prod --json`,
		Args: cobra.MaximumNArgs(1),
		RunE: func(_ *cobra.Command, args []string) error {
			j, err := at.withArgs(args).openJob(g, settings.Plan)
			if problem.Code(err) == api.NotFound && len(args) == 1 {
				return problem.New(api.NotFound, "%w", err).WithHint("name one of the stacks that `assize stacks` lists; %s", habit.SearchChanges)
			}
			if err != nil {
				return err
			}
			entries, err := j.Stack.Entries()
			if err != nil {
				return err
			}
			if len(entries) == 0 && !holdsConfiguration(j.Stack.Dir()) {
				fmt.Fprintln(g.Err, "This directory is not a stack. Name one: assize log STACK")
				return nil
			}
			return printLog(g, entries, json)
		},
	}
	cmd.Flags().StringVarP(&at.dir, "chdir", "C", ".", "run in `DIR`")
	cmd.Flags().BoolVar(&json, "json", false, "print one JSON entry per line")
	return cmd
}

func printLog(g *globals, entries []identity.Entry, json bool) error {
	if len(entries) == 0 {
		fmt.Fprintln(g.Err, "Nothing has been applied to this stack from here.")
	}
	for _, e := range entries {
		if json {
			line, err := e.Encode()
			if err != nil {
				return err
			}
			if _, err := fmt.Fprintf(g.Out, "%s\n", line); err != nil {
				return err
			}
			continue
		}
		why := ""
		if reason := e.Detail["reason"]; reason != "" {
			why = ": " + reason
		}
		if reason := e.Detail["emergency"]; reason != "" {
			why += "  EMERGENCY: " + reason
		}
		fmt.Fprintf(g.Out, "%s  %-7s  %s  %s%s\n", e.At.Format(time.RFC3339), describeOutcome(e), page.Visible(describeAction(e)), page.Visible(e.Principal.Name), page.Visible(why))
	}
	return nil
}

// describeOutcome returns the outcome of an audit log entry. A successful apply is called "applied", as in a rollout's
// status.
func describeOutcome(e identity.Entry) string {
	if e.Action == "apply" && e.Outcome == "done" {
		return string(api.StackApplied)
	}
	return e.Outcome
}

// describeAction describes an entry's action. An applied plan is identified by its run.
func describeAction(e identity.Entry) string {
	if e.Action == "apply" {
		return e.Object
	}
	what := e.Action + " " + e.Object
	if to := e.Detail["to"]; to != "" {
		what += " to " + to
	}
	return what
}

// registerLabels adds the flags for caller-supplied plan labels. Labels are unverified, so rules on
// them enforce nothing.
func registerLabels(cmd *cobra.Command, l *plan.Labels) {
	cmd.Flags().StringVar(&l.Actor, "actor", "", "actor for the plan document and the log (default in the log: the current user)")
	cmd.Flags().StringVar(&l.Reason, "reason", "", "reason for the plan document and the log")
	cmd.Flags().StringVar(&l.TraceID, "trace-id", "", "external trace `ID` for the plan document and the log")
}

// commandLine returns the command line without values that may be secrets.
func commandLine() string {
	var words []string
	hide := false
	for _, arg := range os.Args {
		name, value, assigned := strings.Cut(arg, "=")
		switch {
		case hide:
			name, _, _ = strings.Cut(arg, "=")
			arg, hide = name+"=...", false
		case arg == "--var" || arg == "-var":
			hide = true
		case assigned && (name == "--var" || name == "-var"):
			variable, _, _ := strings.Cut(value, "=")
			arg = name + "=" + variable + "=..."
		}
		words = append(words, strings.TrimSpace(quoteAll(arg)))
	}
	return strings.Join(words, " ")
}
