package servercmd

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/cli/command"
	"github.com/assize-iac/assize/internal/report/page"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/support/problem"
)

func newRunRecoverCmd(g *globals) *cobra.Command {
	var q v1.RecoverRun
	cmd := g.runCommand(commandSpec{use: "recover RUN", short: "Resolve an apply whose result is unknown",
		long:    "Without flags, print what is known and the steps to take. With --reason and\n--state-version, mark the run as failed and release the stack's lock.",
		example: "  assize run recover RUN"},
		func(ctx context.Context, r *connection, x v1.Run) error {
			switch {
			case x.Status != string(run.StageUncertain):
				return problem.New(api.Conflict, "run %s needs no recovery: its status is %s", x.ID, x.Status)
			case q != v1.RecoverRun{}:
				q.Run = x.ID
				return g.changeRun(ctx, r, q)
			case r.JSON:
				return g.showRun(ctx, r, x)
			}
			return g.printRecoverySteps(ctx, r, x)
		})
	cmd.Flags().StringVar(&q.Reason, "reason", "", "record `TEXT` about what you checked")
	cmd.Flags().StringVar(&q.StateVersion, "state-version", "", "`ID` of the current state version, which you have checked")
	cmd.Flags().BoolVar(&q.ImportEmergencyState, "import-emergency-state", false, "make the state that the apply could not save current")
	return cmd
}

func (g *globals) printRecoverySteps(ctx context.Context, r *connection, x v1.Run) error {
	var current v1.StateVersion
	if err := r.Ask(ctx, v1.CurrentState{Stack: x.Stack}, &current); err != nil && problem.Code(err) != api.NotFound {
		return err
	}
	p, number := page.New(g.PageOptions()), 0
	step := func(text string, commands ...string) {
		number++
		p.Line(0, fmt.Sprintf("%d. %s", number, text))
		for _, c := range commands {
			p.Line(5, page.Visible(c))
		}
	}
	saved, finish := "It saved no state.", "assize run recover "+x.ID+" --reason TEXT"
	if current.ID != x.StateBefore {
		saved = fmt.Sprintf("It last saved state at %s (serial %d).", command.FormatTime(current.Created), current.Serial)
	}
	p.Line(0, page.Visible(fmt.Sprintf("The apply of %s (%s) may be incomplete. %s", x.StackName, runChanges(x), saved)))
	p.Line(0, "")
	step("See which changes had started, and check them at your provider:", "assize run logs "+x.ID+" --phase apply")
	if current.ID != "" {
		finish += " --state-version " + current.ID
		step("Note the objects that exist but are missing from the state:", "assize state pull "+x.StackName)
	}
	if x.EmergencyState != "" {
		finish += " [--import-emergency-state]"
		step("Review the state that the tool could not save. User code could have written it:", "assize state quarantine pull "+x.EmergencyState)
	}
	step("Discard queued runs that must not start yet:", "assize run list "+x.StackName+" --status queued")
	step("Release the lock:", finish)
	step("Add import blocks for the missing objects, and plan again.")
	_, err := p.WriteTo(g.Out)
	return err
}
