package servercmd

import (
	"cmp"
	"context"
	"encoding/base64"
	"fmt"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/cli/command"
	"github.com/assize-iac/assize/internal/report"
	"github.com/assize-iac/assize/internal/report/page"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/support/httpbind"
	"github.com/assize-iac/assize/internal/support/manual"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/tofu/diagnostic/ansi"
)

func newRunCmd(g *globals) *cobra.Command {
	return command.NewGroup("run", "Start, review and approve runs on a server",
		newRunListCmd(g), newRunShowCmd(g), newRunLogsCmd(g), newRunAttemptsCmd(g), newRunStartCmd(g), newRunApproveCmd(g), newRunOverrideCmd(g),
		newRunDiscardCmd(g), newRunCancelCmd(g), newRunCommentCmd(g), newRunRecoverCmd(g), newRunPauseCmd(g), newRunResumeCmd(g),
		newRunEvidenceCmd(g), newRunPublicKeyCmd(g))
}

// runCommand builds a command whose one argument is a run's ID or URL.
func (g *globals) runCommand(a commandSpec, do func(context.Context, *connection, v1.Run) error) *cobra.Command {
	first, _, _ := strings.Cut(a.example, "\n")
	a.site, a.args = true, command.RequireOneArg("run", strings.TrimSpace(first))
	a.do = func(ctx context.Context, r *connection, args []string) error {
		var found v1.Run
		err := r.Ask(ctx, v1.ShowRun{Run: strings.Replace(path.Base(args[0]), "run-", "run_", 1)}, &found)
		switch {
		case err == nil:
			return do(ctx, r, found)
		case problem.Code(err) == api.NotFound:
			return problem.New(api.NotFound, "run %q not found, or you do not have access", args[0]).WithHint("assize run list")
		}
		return err
	}
	return g.newCommand(a)
}

func newRunListCmd(g *globals) *cobra.Command {
	var statuses []string
	var limit uint16
	var flags selectionFlags
	cmd := g.newCommand(commandSpec{use: "list [STACK]", short: "List runs, newest first", args: cobra.MaximumNArgs(1),
		example: "  assize run list --status needs_approval\n  assize run list network-prod",
		do: func(ctx context.Context, r *connection, args []string) (err error) {
			var s v1.Stack
			var in string
			if len(args) == 1 && flags.isGiven() {
				return problem.New(api.Invalid, "--environment, --project, --tag and --pattern cannot be combined with a stack").WithHint("omit the stack, or the flags")
			}
			if len(args) == 1 {
				s, err = r.findStack(ctx, args[0])
			} else {
				in, err = r.ResolveOrganisation(ctx)
			}
			if err != nil {
				return err
			}
			selection, err := flags.resolve(ctx, r)
			if err != nil {
				return err
			}
			status := strings.Join(statuses, ",")
			runs, err := listItems[v1.Run](ctx, r, int(limit), func(p v1.Paging) httpbind.Request {
				if in != "" {
					return v1.ListOrganisationRuns{Organisation: in, Status: status, StackFilter: selection.Filter(), Paging: p}
				}
				return v1.ListRuns{Stack: s.ID, Status: status, Paging: p}
			})
			if err != nil {
				return err
			}
			switch {
			case len(runs) > 0:
			case flags.isGiven():
				g.noteEmptySelection(ctx, r, in, selection)
			case len(args) == 1 && status == "":
				report.Problem(g.Err, "note", "an apply that runs outside the server is not a run; for the history of the state, run assize state versions "+problem.ShellWord(args[0]))
			}
			return printTable(g, r, runs, "ID,STACK,STATUS,CHANGES,CREATED,BY", func(x v1.Run) []string {
				return []string{x.ID, x.StackName, x.Status, runChanges(x), command.FormatTime(x.Created), x.Creator.Name}
			})
		}})
	cmd.Flags().StringSliceVar(&statuses, "status", nil, "list only runs with one of these comma-separated `STATUSES`")
	cmd.Flags().Uint16Var(&limit, "limit", 20, "list at most `N` runs; 0 lists all")
	flags.addTo(cmd)
	return cmd
}

func runChanges(x v1.Run) string {
	switch {
	case x.Summary == nil:
		return ""
	case *x.Summary != api.Summary{}:
		return page.Tally(*x.Summary)
	case x.Drifted > 0:
		return page.Plural(x.Drifted, "drifted object")
	case x.HasChanges:
		return "outputs or state only"
	}
	return "none"
}

func newRunShowCmd(g *globals) *cobra.Command {
	return g.runCommand(commandSpec{use: "show RUN", short: "Show a run's status, policy results and blockers", long: "RUN is an ID, or the URL that tofu prints.",
		example: "  assize run show RUN"}, g.showRun)
}

func (g *globals) showRun(ctx context.Context, r *connection, x v1.Run) error {
	if r.JSON {
		return page.JSON(g.Out, x)
	}
	var checks v1.RunPolicy
	if err := r.Ask(ctx, v1.ShowRunPolicy{Run: x.ID}, &checks); err != nil {
		return err
	}
	p := page.New(g.PageOptions())
	field := func(name, value string) {
		if value != "" {
			p.Line(2, fmt.Sprintf("%-9s %s", name, page.Visible(manual.WithCommands(value))))
		}
	}
	p.Line(0, page.Visible(x.ID+": "+x.Status))
	field("stack", x.StackName)
	field("started", command.FormatTime(x.Created)+" by "+x.Creator.Name+" ("+x.Operation+")")
	field("message", x.Message)
	field("commit", x.Commit)
	field("targets", strings.Join(x.Targets, ", "))
	field("excluded", strings.Join(x.Exclude, ", "))
	field("tool", strings.TrimSpace(x.Tool.Name+" "+x.Tool.Version))
	field("changes", runChanges(x))
	field("plan", x.PlanDigest)
	field("url", x.URL)
	showPolicyResults(checks, field)
	for _, e := range x.Events {
		if e.Comment != "" || slices.Contains([]string{"approved", "cancel_requested", "force_canceled", "discarded"}, e.Action) {
			field("history", strings.TrimSuffix(fmt.Sprintf("%s %s by %s: %s", command.FormatTime(e.At), e.Action, e.By.Name, e.Comment), ": "))
		}
	}
	field("timings", report.TimingsLine(x.Timings))
	field("waiting", describeWait(x))
	field("error", x.Error)
	if x.Apply != nil {
		field("resources", report.ApplyTally(*x.Apply))
	}
	for _, b := range x.Blockers {
		field("blocked", b.Message)
		field("next", b.Hint)
	}
	for _, link := range problem.RefusalLinks(x.Blockers) {
		field("see", link)
	}
	if run.Stage(x.Status).Reviewable() {
		var planned v1.RunChanges
		err := r.Ask(ctx, v1.ShowRunChanges{Run: x.ID}, &planned)
		listRunChanges(p, x.ID, planned.Changes, err)
	}
	for i, line := range report.ResultLines(x.Diagnostics, x.DiagnosticsOmitted, x.Apply) {
		if i == 0 {
			p.Line(0, "")
		}
		p.Line(2, line)
	}
	_, err := p.WriteTo(g.Out)
	return err
}

// showPolicyResults calls field with a label and a text for each line of a run's policy verdicts and findings.
func showPolicyResults(checks v1.RunPolicy, field func(name, value string)) {
	for _, result := range checks.Results {
		if v := result.Verdict; v != nil {
			outcome := string(v.Outcome)
			for _, o := range checks.Overrides {
				if o.Result == result.ResultDigest {
					outcome = "failed, overridden until " + o.Expires
				}
			}
			field("policy", fmt.Sprintf("%s (%s): %s", v.Path, v.Enforcement, outcome))
			field("", report.JoinOutput(v.Engine, v.Error))
		}
		for _, g := range report.GroupByRule(result.Findings) {
			f := g.Findings[0]
			level := string(f.Level)
			if f.Excepted {
				level = "excepted"
			}
			if g.IsSingle() {
				field("", fmt.Sprintf("%s %s %s: %s", level, f.RuleName(), f.Address, report.JoinOutput(f.Engine, f.Message)+f.PositionSuffix()))
			} else {
				field("", fmt.Sprintf("%s %s %s", level, f.RuleName(), report.JoinOutput(f.Engine, g.Summary())))
				for _, line := range g.DetailLines() {
					field("", "  "+line)
				}
			}
			field("", report.ExceptionNote(f))
		}
	}
}

// describeWait returns the reason why a run waits. For a plan that is queued for an agent pool, it gives a reason even before
// the server has noticed that an agent is missing.
func describeWait(x v1.Run) string {
	if x.Waiting == "" && x.AgentPool != "" && run.Stage(x.Status) == run.StagePlanQueued {
		return "for an agent of the stack's pool"
	}
	return x.Waiting
}

func newRunAttemptsCmd(g *globals) *cobra.Command {
	return g.runCommand(commandSpec{use: "attempts RUN", short: "List where each phase of a run executed", example: "  assize run attempts RUN"},
		func(ctx context.Context, r *connection, x v1.Run) error {
			var all v1.Attempts
			if err := r.Ask(ctx, v1.ListAttempts{Run: x.ID}, &all); err != nil {
				return err
			}
			never := new(time.Time)
			return printTable(g, r, all.Items, "ID,PHASE,STATUS,ON,STARTED,CLEANED", func(a v1.Attempt) []string {
				return []string{a.ID, a.Phase, cmp.Or(a.Outcome, a.Status), cmp.Or(a.Agent, a.Host), command.FormatTime(*cmp.Or(a.Started, never)), command.FormatTime(*cmp.Or(a.Cleaned, never))}
			})
		})
}

func newRunLogsCmd(g *globals) *cobra.Command {
	var follow bool
	var phases []string
	cmd := g.runCommand(commandSpec{use: "logs RUN", short: "Print a run's plan and apply logs", example: "  assize run logs RUN --follow",
		long: "With --follow, wait until the run ends or needs review. The exit code is then 5\nif policy denied it, and 1 if it ended in another way than applied or finished."},
		func(ctx context.Context, r *connection, x v1.Run) error {
			if follow {
				return g.followRun(ctx, r, x, phases)
			}
			for _, phase := range phases {
				if err := g.printRunLog(ctx, r, v1.ReadRunLog{Run: x.ID, Phase: phase}, nil); err != nil {
					return err
				}
			}
			return nil
		})
	cmd.Flags().BoolVarP(&follow, "follow", "f", false, "wait for new output")
	cmd.Flags().StringSliceVar(&phases, "phase", []string{"plan", "apply"}, "print only the log of `PHASE`")
	return cmd
}

// printRunLog prints one phase of a run's log in whole lines. It removes control codes, because user code writes the log. With
// q.Wait, it calls idle after each wait that brought no output.
func (g *globals) printRunLog(ctx context.Context, r *connection, q v1.ReadRunLog, idle func()) error {
	var pending string
	for done := false; !done; {
		var part v1.RunLog
		if err := r.pollServer(ctx, q, &part); err != nil {
			return err
		}
		text, err := base64.StdEncoding.DecodeString(part.Base64)
		if err != nil {
			return err
		}
		q.Offset, done, pending = part.Next, part.Done || !q.Wait && len(text) == 0, pending+string(text)
		if !done && len(text) == 0 {
			idle()
		}
		end := strings.LastIndexByte(pending, '\n') + 1
		if done {
			end = len(pending)
		}
		var out []byte
		for line := range strings.Lines(ansi.Strip(pending[:end])) {
			out = append(out, page.Visible(strings.ReplaceAll(strings.TrimRight(line, "\r\n"), "\t", "    "))+"\n"...)
		}
		pending = pending[end:]
		if r.JSON {
			err = page.JSONLine(g.Out, part)
		} else {
			_, err = g.Out.Write(page.Disarm(out))
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// pollServer sends a read request, and retries for up to ten minutes while the server is unavailable. Runs
// continue during such an outage.
func (r *connection) pollServer(ctx context.Context, in httpbind.Request, out any) error {
	for try, start := 0, time.Now(); ; try++ {
		err := r.Ask(ctx, in, out)
		if err == nil || problem.Code(err) != api.Unavailable || ctx.Err() != nil || time.Since(start) > 10*time.Minute {
			return err
		}
		if try == 0 {
			fmt.Fprintln(r.g.Err, "assize: warning: the server is unavailable; the run continues. Retrying.")
		}
		time.Sleep(time.Second)
	}
}

// followRun prints logs until the run ends or waits for a person, then shows the run.
func (g *globals) followRun(ctx context.Context, r *connection, x v1.Run, phases []string) (err error) {
	var waiting string
	explain := func(x v1.Run) {
		if x.Waiting != "" && x.Waiting != waiting {
			fmt.Fprintln(g.Err, "assize: waiting:", page.Visible(x.Waiting))
		}
		waiting = x.Waiting
	}
	explain(x)
	explainSilence := func() {
		var now v1.Run
		// Ignore an error here, because the next read of the run's log reports it.
		if r.Ask(ctx, v1.ShowRun{Run: x.ID}, &now) == nil {
			explain(now)
		}
	}
	await := func(while ...run.Stage) {
		for err == nil && run.Stage(x.Status).In(while...) {
			q := v1.ShowRun{Run: x.ID, While: x.Status}
			x = v1.Run{}
			err = r.pollServer(ctx, q, &x)
			explain(x)
		}
	}
	beforeApply := []run.Stage{run.StageQueued, run.StagePlanQueued, run.StagePlanning, run.StageChecking, run.StageApplyQueued}
	for _, phase := range phases {
		if phase == "apply" {
			await(beforeApply...)
		}
		if err == nil {
			err = g.printRunLog(ctx, r, v1.ReadRunLog{Run: x.ID, Phase: phase, Wait: !run.Stage(x.Status).Reviewable()}, explainSilence)
		}
	}
	await(append(beforeApply, run.StageApplying)...)
	if err != nil {
		return err
	}
	if err := g.showRun(ctx, r, x); err != nil {
		return err
	}
	switch stage := run.Stage(x.Status); {
	case stage == run.StageDenied:
		return &command.Exit{Code: command.ExitPolicy}
	case stage.Reviewable() || stage.In(run.StageApplied, run.StageFinished):
		return nil
	}
	return problem.New(api.Invalid, "run %s ended with status %s", x.ID, x.Status)
}
