package cli

import (
	"context"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/cli/command"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/report"
	"github.com/assize-iac/assize/internal/report/page"
	"github.com/assize-iac/assize/internal/runner"
	"github.com/assize-iac/assize/internal/runner/disk"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/state/document"
)

// This file implements direct state edits. No policy evaluates them, so each is logged and makes
// earlier saved plans stale (docs/reference/spec.md#inspect-and-edit-state).

// A stateEdit is a requested state change.
type stateEdit struct {
	at     stackRef
	labels plan.Labels
	action string   // the command's words without assize
	words  []string // the command's arguments, in a form that is safe to display
	to     string   // the new name, for state mv
	stack  *runner.Stack
}

func newStateMvCmd(g *globals) *cobra.Command {
	e := stateEdit{action: "state mv"}
	cmd := &cobra.Command{
		Use:   "mv FROM TO [STACK]",
		Short: "Move a resource to a new address in the state",
		Long: `Change a resource's address in a stack's state without changing the resource. In a
specification, FROM and TO are CUE paths; set $from on the resource instead to make
the move part of a plan.

The change is not checked against policies. It is recorded in "assize log" and makes
existing saved plans stale.`,
		Example: `  assize state mv web.front web.back
  assize state mv aws_instance.a 'aws_instance.b[0]' infra/network:prod --reason 'switch to count'`,
		Args: wantWords("two addresses", 2, "assize state mv web.front web.back"),
		RunE: func(cmd *cobra.Command, args []string) error {
			e.at.key = command.OptionalArg(args, 2)
			return e.run(cmd.Context(), g, func(s *document.State) (runner.Edit, error) { return e.resolveMove(s, args[0], args[1]) }, e.printMoved)
		},
	}
	e.addFlags(g, cmd)
	return cmd
}

// resolveMove resolves the source and destination to the tool's addresses.
func (e *stateEdit) resolveMove(s *document.State, from, to string) (runner.Edit, error) {
	address, err := findAddress(s, from)
	if err != nil {
		return nil, err
	}
	e.words, e.to = []string{s.Shown(from), s.Shown(to)}, s.Shown(to)
	if e.stack.Specified() {
		found, err := s.Find(from)
		if err != nil {
			return nil, err
		}
		if to, err = found.Renamed(to); err != nil {
			return nil, err
		}
	}
	return e.stack.Move(address, to), nil
}

func (e *stateEdit) printMoved(g *globals, now string) {
	fmt.Fprintf(g.Out, "Moved %s to %s%s.\n", page.Visible(e.words[0]), page.Visible(e.to), now)
	if !e.stack.Specified() {
		return
	}
	if _, err := e.toolAddress(e.to); err != nil {
		report.Problem(g.Err, "warning", fmt.Sprintf("%s is not in the specification: the next plan will destroy it unless you declare it", e.to))
	}
	report.Problem(g.Err, "hint", fmt.Sprintf("to make a move part of a policy-checked plan, set $from: %q in %s instead", e.words[0], e.to))
}

func newStateRmCmd(g *globals) *cobra.Command {
	e := stateEdit{action: "state rm"}
	var dryRun bool
	cmd := &cobra.Command{
		Use:   "rm ADDRESS... [STACK]",
		Short: "Remove a resource from the state without destroying it",
		Long: `Remove a resource from a stack's state. The resource still exists but is no longer
managed. In a specification, ADDRESS is a CUE path.

The change is not checked against policies. It is recorded in "assize log" and makes
existing saved plans stale.`,
		Example: `  assize state rm web.front
  assize state rm module.old infra/network:prod --reason 'handed over to the data team'`,
		Args: addressArgs(1, "assize state rm web.front"),
		RunE: func(cmd *cobra.Command, args []string) error {
			names := e.at.takeStack(args, 1)
			if dryRun {
				return g.readState(cmd.Context(), e.at, func(s *document.State) error { return listObjects(g.Out, s, names, "Would remove ") })
			}
			return e.run(cmd.Context(), g, func(s *document.State) (runner.Edit, error) {
				addresses, err := findAddresses(s, names)
				for _, name := range names {
					e.words = append(e.words, s.Shown(name))
				}
				return e.stack.Forget(addresses...), err
			}, e.printRemoved)
		},
	}
	e.addFlags(g, cmd)
	cmd.Flags().BoolVar(&dryRun, "dry-run", false, "list the resources instead of removing them")
	return cmd
}

func (e *stateEdit) printRemoved(g *globals, now string) {
	names, kept, them := strings.Join(e.words, ", "), "The resource was", "it"
	if len(e.words) > 1 {
		kept, them = "The resources were", "them"
	}
	fmt.Fprintf(g.Out, "Removed %s from the state%s. %s not destroyed.\n", page.Visible(names), now, kept)
	where := "configuration"
	if e.stack.Specified() {
		where = "specification"
	}
	report.Problem(g.Err, "hint", fmt.Sprintf("also remove %s from the %s, or the next plan will create %s again", names, where, them))
}

func (e *stateEdit) addFlags(g *globals, cmd *cobra.Command) {
	g.addToolFlags(cmd, "var", "var-file", "lock", "lock-timeout", "input", "no-color")
	cmd.Flags().StringVarP(&e.at.dir, "chdir", "C", ".", "work in `DIR`")
	registerLabels(cmd, &e.labels)
	g.addEmergencyFlag(cmd)
}

// run edits a stack's state. prepare builds the edit, and printResult reports the result and
// the new serial.
func (e *stateEdit) run(ctx context.Context, g *globals, prepare func(*document.State) (runner.Edit, error), printResult func(*globals, string)) error {
	if err := e.at.requireStack(); err != nil {
		return err
	}
	j, err := e.at.openJob(g, settings.Apply)
	if err != nil {
		return err
	}
	if err := g.newDriver().Admit(ctx, j.Config, []stack.Key{j.Key}, "", nil)[j.Key]; err != nil {
		return err
	}
	e.stack = j.Stack
	ctx, w, stop := g.attachJob(ctx, j, false)
	defer stop()
	e.stack.Console.Terse = true
	e.stack.Spec.ReuseTags()
	if err := e.stack.ResolveTool(ctx); err != nil {
		return err
	}
	state, err := e.stack.State(ctx)
	if err != nil {
		return err
	}
	change, err := prepare(state)
	if err != nil {
		return err
	}
	var now *api.State
	err = j.Audit(e.logEntry(), e.labels, func() (err error) {
		if err := j.NoteStateEdit(); err != nil {
			return err
		}
		now, err = e.stack.Edit(ctx, change)
		return err
	})
	if err != nil {
		return err
	}
	w.progress.StartStep("")
	printResult(g, serialOf(now))
	return nil
}

// serialOf describes the state's serial, if known.
func serialOf(s *api.State) string {
	if s == nil || s.Lineage == "" {
		return ""
	}
	return fmt.Sprintf(" (state serial %d)", s.Serial)
}

// logEntry returns the edit's log entry. Its arguments are safe to show, unlike those on the command
// line, where an instance key or ID can be a secret.
func (e *stateEdit) logEntry() identity.Entry {
	detail := map[string]string{"command": "assize " + e.action + quoteAll(e.words...) + quoteAll(e.at.key) + inDir(e.at.dir)}
	detail["commit"], detail["to"] = disk.Commit(e.stack.Dir()), e.to
	object := e.words[0]
	if e.action == "state rm" {
		object = strings.Join(e.words, ", ")
	}
	return identity.Entry{Action: e.action, Object: object, Detail: detail}
}
