package cli

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/checkout"
	"github.com/assize-iac/assize/internal/cli/command"
	"github.com/assize-iac/assize/internal/cli/credentials"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/repo/git"
	"github.com/assize-iac/assize/internal/report"
	"github.com/assize-iac/assize/internal/report/page"
	reportshow "github.com/assize-iac/assize/internal/report/show"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/tofu"
)

func (g *globals) newDriver() *checkout.Driver {
	event, _ := git.ReadEvent(os.Getenv) // an unreadable event names no visibility
	return &checkout.Driver{Engines: g.Engines, Now: g.Now, Environ: os.Environ(), Options: g.tool, ExitCode: command.ExitCode, FindToken: credentials.FindTofuToken, ReportPlan: g.reportPlan,
		Request: g.describeRequest(), AskServer: g.askServerForApply,
		MayBePublic: event.InCI && event.Visibility != git.Private, OpenLog: event.Visibility == git.Public,
		Tools: tofu.Digests{Persistent: true}, Named: g.selection.namedKeys(), OneStack: g.selection.isSingleStack(), IgnoreDependents: g.selection.ignoreDependents}
}

// A jobPrinter prints a job's events to the streams that its tool writes to.
type jobPrinter struct {
	job      *checkout.Job
	look     report.Options
	progress *command.Progress      // nil in a rollout
	document func(*plan.Plan) error // prints a new plan; may be nil
	held     *heldOutput            // nil without --quiet
	closing  *stackOutput           // nil unless a rollout prints the denial at its end
}

// attachJob connects the job of a single-stack command to the terminal and its signals.
// With json, standard output is reserved for the result.
func (g *globals) attachJob(ctx context.Context, j *checkout.Job, json bool) (context.Context, *jobPrinter, func()) {
	ctx, force, stop := command.WatchInterrupts(ctx)
	p := &jobPrinter{job: j, look: g.ReportOptions(), progress: command.NewProgress(g.Err, g.Out, filepath.Base(j.Stack.Dir()))}
	out := g.Out
	if json {
		out, p.look = g.Err, report.Options{}
	}
	console := &j.Stack.Console
	console.Out, console.Err = p.progress.WrapWriter(out), p.progress.WrapWriter(g.Err)
	console.Plain = g.isColorless(out)
	console.Force = force
	console.Terse = console.Terse || g.exchange != nil
	j.Stack.Variables.Prompt = g.variablePrompter(ctx, j, p.progress.Pause)
	j.Stack.Rescue = g.stateRescuer(j, "", p.progress.Pause)
	j.Stack.Step, j.Emit = p.progress.StartStep, p.printEvent
	return ctx, p, func() {
		p.progress.Stop()
		stop()
	}
}

// heldOutput collects a job's output in place of its streams.
type heldOutput struct {
	text      bytes.Buffer
	out, errs io.Writer
	verdicts  []api.Verdict // the verdicts of the last policy evaluation that blocked nothing
}

func (p *jobPrinter) holdOutput() {
	console := &p.job.Stack.Console
	p.held = &heldOutput{out: console.Out, errs: console.Err}
	console.Out, console.Err = &p.held.text, &p.held.text
}

// releaseOutput restores the streams. It prints any held output if the job has failed, and otherwise only its warnings in brief.
func (p *jobPrinter) releaseOutput(failure error) {
	if p.held == nil {
		return
	}
	console := &p.job.Stack.Console
	console.Out, console.Err = p.held.out, p.held.errs
	if failure != nil {
		_, _ = p.held.text.WriteTo(console.Out) // ignore a write error, because the job's failure is reported anyway
		return
	}
	printHiddenWarnings(console.Err, p.held.verdicts, p.job.Stack.Report())
}

func (p *jobPrinter) printEvent(event checkout.Event) error {
	session := p.job.Stack.Session() // print through the session's streams, which also write to the stack's log
	out, errs := session.Out(), session.Err()
	switch e := event.(type) {
	case checkout.Warning:
		if p.held != nil {
			errs = p.held.errs
		}
		report.Problem(errs, "warning", string(e))
	case checkout.Planned:
		if p.document != nil {
			return p.document(e.Plan)
		}
		if err := reportshow.Inherited(out, e.Plan, page.Options{Color: p.look.Color}); err != nil {
			return err
		}
		return reportshow.CodeDiffs(out, e.Plan, e.CodeDiffs, page.Options{Color: p.look.Color})
	case checkout.Evaluated:
		var denial strings.Builder
		if err := printVerdicts(out, &denial, withSourceLines(p.job, e.Verdicts), e.Overrides, p.look); err != nil {
			return err
		}
		if e.Blocked != "" && p.job != nil {
			if err := report.ExceptionEntries(&denial, e.Verdicts, p.job.Key.String()); err != nil {
				return err
			}
		}
		if p.held != nil && e.Blocked == "" {
			p.held.verdicts = e.Verdicts
			for _, note := range listQuietNotes(e.Verdicts) {
				report.Problem(p.held.errs, "note", note)
			}
		}
		return p.printDenial(denial.String(), e.Blocked)
	case checkout.NotEvaluated:
		if e.CloudRun {
			fmt.Fprintf(out, "Only the server's policies, if any, checked the plan: %s.\n", e.Reason)
		} else {
			fmt.Fprintf(out, "The plan was not checked against policy: %s.\n", e.Reason)
		}
	case checkout.Compared:
		if !e.Difference.Equal {
			fmt.Fprint(out, "\nDifferences between the reviewed plan (first) and the new plan (second):\n")
			return reportshow.Diff(out, e.Difference, reportshow.Options{})
		}
		fmt.Fprint(out, "\nPlanned again: the new plan matches the reviewed plan.\n")
	case checkout.Applying:
		if p.progress != nil { // hide the status line, because the tool reports its own progress during an apply
			p.progress.StartStep("")
			p.job.Stack.Step = nil
		}
	case checkout.Applied:
		if p.held != nil {
			out = p.held.out
		}
		fmt.Fprintf(out, "\nApplied the plan created at %s%s. [txn %s]\n", e.Warrant.Created, describePolicies(e.Result.Policies, len(e.Result.Overrides)), e.Warrant.Run)
	}
	return nil
}

// printDenial prints the blocking findings, if there are any, and what they prevented.
func (p *jobPrinter) printDenial(text string, blocked run.Phase) error {
	write := func() error {
		_, err := io.WriteString(p.job.Stack.Session().Err(), text)
		return err
	}
	if p.closing != nil {
		return p.closing.captureDenial(write)
	}

	switch blocked {
	case run.PhasePlan:
		text += "\nno plan file was written\n"
	case run.PhaseApply:
		text += "\nnothing was applied\n"
	}
	return write()
}

// describePolicies describes the evaluated policies and how many were overridden.
func describePolicies(verdicts []api.Verdict, overridden int) string {
	if len(verdicts) == 0 {
		return ""
	}
	by := ", checked against " + problem.Count(countPolicyVerdicts(verdicts), "policy", "policies")
	if overridden == 0 {
		return by
	}
	return by + ", and " + problem.Count(overridden, "policy was overridden", "policies were overridden")
}
