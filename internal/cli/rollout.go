package cli

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"sync"

	"github.com/spf13/cobra"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/checkout"
	"github.com/assize-iac/assize/internal/cli/command"
	"github.com/assize-iac/assize/internal/repo"
	"github.com/assize-iac/assize/internal/report"
	"github.com/assize-iac/assize/internal/report/page"
	"github.com/assize-iac/assize/internal/rollout"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/support/problem"
)

// A rolloutCommand presents a command over several stacks. It is the [checkout.Observer].
type rolloutCommand struct {
	checkout.Rollout
	g           *globals
	choice      stackSelection
	json        bool
	force       <-chan struct{} // closed by the second Ctrl-C
	interrupted context.Context // ends at the first Ctrl-C; used for prompts
	hints       applyOptions    // for the commands that hints suggest
	secrets     []string        // masked in the output of every stack
	stateKey    string          // encrypts a state that must be printed; "" prints it as it is

	board  *board // nil unless stacks are running
	kind   api.RolloutKind
	prompt sync.Mutex // held during a prompt while there is no progress display (board)

	// planning is true while the stacks are planned. An apply gets no overview of the changes, because it replans only
	// some stacks.
	planning   bool
	continues  bool // an apply follows the plan, so errors from the repository scan are reported after the apply
	printsNext bool // the command's output ends with a hint for the user's next step
	overview   overview
	diffs      printedDiffs
	closing    closing
	notes      quietNotes
	publish    func([]api.StackResult, *overview) // reports the outcome elsewhere; may be nil
	// explain, if not nil, replaces the usual hints, which suggest commands for a local checkout.
	explain func(*checkout.Job, *api.StackResult, error) error
}

// withRollout scans the repository and calls do with an interruptible context.
func (g *globals) withRollout(ctx context.Context, c stackSelection, json bool, do func(context.Context, *rolloutCommand) error) error {
	ctx, force, stop := command.WatchInterrupts(ctx)
	defer stop()
	cfg, err := g.loadSettings(c.dir)
	if err != nil {
		return &command.Exit{Code: command.ExitPolicy, Err: err}
	}
	g.printWarnings(relativeKeyWarning(cfg, c.dir, c.args))
	if c.deployed {
		c.includeDeployed(cfg)
	}
	cfg.Destroying = c.destroys != nil && c.destroys(cfg)
	cfg.External.AddOptions(cfg.Root, g.tool)
	// A reader of a destroyed stack may have been applied with a --var that this command does not have.
	cfg.External.Defaults = cfg.Destroying && (len(c.args) > 0 || c.narrows())
	repository, err := repo.Load(ctx, cfg)
	if err != nil {
		return err
	}
	if cfg.Destroying {
		if err := c.refuseRelativePatterns(repository); err != nil {
			return err
		}
	}
	r := &rolloutCommand{g: g, choice: c, json: json, force: force, interrupted: ctx}
	r.Rollout = checkout.Rollout{Driver: g.newDriver(), Repository: repository, BaseRef: c.base, Parallel: c.parallel, Observer: r}
	defer r.Close()
	return do(ctx, r)
}

// lockForPolicies locks the rollout's record for a command that evaluates policies. It fails first if the pattern of a
// configured policy, check or exception misses its stacks, unless the command names its own policies.
func (r *rolloutCommand) lockForPolicies(policies command.PolicyFlags) error {
	isFormerCommit := policies.Trusted != nil && r.Repository.Config.Destroying // nobody can correct its patterns any more
	if err := r.Repository.PatternErr; err != nil && !policies.Explicit() && !isFormerCommit {
		return &command.Exit{Code: command.ExitPolicy, Err: err}
	}
	return r.Lock()
}

func (r *rolloutCommand) Progress(e api.RolloutEvent) {
	if e.Event == "begin" {
		r.board, r.kind = r.g.newBoard(r.json), e.Rollout.Kind
	}
	if e.Result != nil {
		e.Result = new(r.g.withOwnerFlags(*e.Result))
	}
	r.board.showEvent(e)
}

func (r *rolloutCommand) Attach(j *checkout.Job, output io.Writer) {
	// A drift check usually runs as a scheduled job, so its log counts as published.
	j.PublicLog = r.publish != nil || r.kind == api.RolloutDrift
	if j.HidesOutput() {
		fmt.Fprintln(output, "The tool's output is not shown, because this log is public. To show it, set plan_output: full.")
		output = io.Discard
	}
	printer := &jobPrinter{job: j, look: r.g.ReportOptions()}
	if !r.json {
		printer.closing = r.closing.outputOf(j.Key.String())
		*printer.closing = stackOutput{out: output}
		output = printer.closing
	}

	console := &j.Stack.Console
	console.Out, console.Err = output, output
	console.Plain = r.g.isColorless(r.g.Out)
	console.Terse = true
	console.Force = r.force
	j.Stack.Variables.Prompt = r.g.variablePrompter(r.interrupted, j, r.pauseOutput)
	j.Stack.Rescue = r.g.stateRescuer(j, r.stateKey, r.pauseOutput)
	j.Emit = func(event checkout.Event) error {
		if w, ok := event.(checkout.Waiting); ok && r.board != nil {
			printWait(r.board.lineWriter(), j.Key.String(), w)
		}
		return printer.printEvent(event)
	}
	if len(r.secrets) > 0 {
		j.Stack.Secrets.Mask(r.secrets...)
	}
	if r.choice.quiet && !r.json {
		r.notes.watchJob(j)
	}
	if published := summaryPath() != "" || r.publish != nil; published || r.printsOverview() {
		r.overview.watchJob(j, r.planning, published)
	}
}

// pauseOutput suspends output until resume is called, so that a prompt can use the terminal. The check before a destroy
// can prompt before the progress display (the board) exists.
func (r *rolloutCommand) pauseOutput() (resume func()) {
	if r.board != nil {
		return r.board.pauseOutput()
	}
	r.prompt.Lock()
	return r.prompt.Unlock
}

func (r *rolloutCommand) printsOverview() bool {
	return r.planning && !r.json && !r.choice.quiet
}

func (r *rolloutCommand) Explain(j *checkout.Job, result *api.StackResult, err error) error {
	err = r.addHints(j, result, err)
	r.closing.outputOf(j.Key.String()).endJob(j, err)
	return err
}

// addHints adds a stack's next steps to its result and error, as commands that work from the user's directory.
func (r *rolloutCommand) addHints(j *checkout.Job, result *api.StackResult, err error) error {
	if r.explain != nil {
		return r.explain(j, result, err)
	}
	o := r.hints
	o.at = stackRef{r.choice.dir, j.Key.String()}
	if result.NeedsOverride {
		result.Hint = overrideCommandLine("", o.at) + "; then assize apply"
		if r.continues { // assize destroy discards its plans, so an override needs new saved plans
			result.Hint = "to override it, plan the same stacks with assize plan --destroy; then " + result.Hint
		}
	}
	flags := o.at.commandArgs()
	if r.kind == api.RolloutDestroy {
		flags = " --destroy" + flags
	}
	return renderReplan(flags, o.explainOverrides(err))
}

func (r *rolloutCommand) Done(result api.StackResult, output []byte) {
	r.closing.outputOf(result.Stack).hint = result.Hint
	switch {
	case !worthReading(result, r.choice.quiet && !r.json):
	case r.printsOverview():
		r.diffs.printOutput(r.board.lineWriter(), result.Stack, output)
	default:
		printStackOutput(r.board.lineWriter(), result.Stack, output)
	}
}

// finishRollout prints the summary and returns the worst stack's exit code
// (docs/reference/exit-codes.md#several-stacks).
func (r *rolloutCommand) finishRollout(result api.Rollout, err error) error {
	if !r.continues {
		r.g.summarizeScanProblems(r.Repository.Scan.Problems)
	}
	if r.board != nil {
		err = errors.Join(err, r.stopBoard(result))
	}
	var scanErr error
	if err == nil {
		scanErr = r.reportRepository(result)
	}
	if r.board != nil {
		err = errors.Join(err, r.reportResults(result))
	}

	if err := cmp.Or(err, scanErr); err != nil {
		return err
	}
	if code := rollout.Exit(result.Stacks); code != 0 {
		return &command.Exit{Code: code}
	}
	return nil
}

// stopBoard ends the display of progress, and lists the changes that stacks share.
func (r *rolloutCommand) stopBoard(result api.Rollout) error {
	r.g.annotated = !r.json // unless it prints JSON, the progress display has already annotated the failures for GitHub Actions
	r.notes.flush(r.board.lineWriter())
	r.board.stop()
	if !r.printsOverview() {
		return nil
	}
	return r.overview.printChanges(r.g.Out, r.g.PageOptions(), result.Stacks, r.choice.dir)
}

// reportRepository prints the warnings and errors of the scan.
func (r *rolloutCommand) reportRepository(result api.Rollout) error {
	keys := slices.DeleteFunc(r.Repository.Keys(), func(k stack.Key) bool { return rollout.Find(&result, k).Status == "" })
	for _, warning := range r.Repository.WarningsFor(keys...) {
		if slices.Contains(rollout.ListRisks(r.Repository.Notices), warning) {
			report.Problem(r.g.Err, "CAUTION", warning)
		} else {
			r.g.printWarnings(warning)
		}
	}
	if r.continues {
		return nil
	}
	return r.g.finishScan(r.Repository, nil)
}

// reportResults prints and publishes the results, and forgets them, because an apply may follow.
func (r *rolloutCommand) reportResults(result api.Rollout) error {
	err := errors.Join(r.printClosing(result), r.g.writeJobSummary(result), r.overview.writeJobSummary(r.g, result.Stacks, r.choice.quiet))
	if r.publish != nil {
		r.publish(result.Stacks, &r.overview)
	}
	r.board, r.planning = nil, false
	r.overview = overview{withheld: r.overview.withheld, inPipeline: r.overview.inPipeline}
	r.closing, r.diffs = closing{}, printedDiffs{}
	return err
}

// finishEmpty ends a command that has no stack to work on.
func (r *rolloutCommand) finishEmpty(message string) error {
	if !r.json {
		fmt.Fprintln(r.g.Out, r.g.addOwnerFlag(message))
	}
	return r.finishRollout(api.Rollout{}, nil)
}

// worthReading reports whether to show a stack's tool and policy output: it has changes, findings
// or errors. In quiet mode only failures are shown (docs/reference/rollouts.md#output).
func worthReading(r api.StackResult, quiet bool) bool {
	if quiet {
		return !r.Status.Good()
	}
	return r.Status != api.StackUnchanged || r.Denied+r.Warned > 0
}

// printWait says at once why a stack waits, because the stack's own output is held until it ends.
func printWait(w io.Writer, key string, wait checkout.Waiting) {
	line := key + ": " + wait.Reason
	if wait.URL != "" {
		line += "; the run is at " + wait.URL
	}
	fmt.Fprintf(w, "%s\n", page.Disarm([]byte(page.Visible(line))))
}

// printStackOutput prints a stack's output as one block, which is collapsible in GitHub Actions.
func printStackOutput(w io.Writer, key string, output []byte) {
	output = bytes.TrimSpace(output)
	if len(output) == 0 {
		return
	}
	begin, end := "── "+key+" ──", ""
	if inActions() {
		begin, end = "::group::"+key, "::endgroup::"
	}
	fmt.Fprintf(w, "%s\n%s\n%s\n", begin, output, end)
}

// refuseFlags rejects single-stack flags when several stacks may be selected.
func refuseFlags(cmd *cobra.Command, names ...string) error {
	for _, name := range names {
		if cmd.Flags().Changed(name) {
			return problem.New(api.Invalid, "--%s requires a single stack", name).
				WithHint("name the stack, or go to its directory")
		}
	}
	return nil
}
