package cli

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/assize-iac/assize/internal/cli/command"
	"github.com/assize-iac/assize/internal/report"
	"github.com/assize-iac/assize/internal/report/page"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/support/lazy"
	"github.com/assize-iac/assize/internal/support/problem"
)

// This file reports the failures that belong to no stack's result to GitHub Actions
// (docs/reference/rollouts.md#output).

func inActions() bool { return os.Getenv("GITHUB_ACTIONS") == "true" }

// reportFailure annotates and summarizes the error that ends a command with a job summary.
func (g *globals) reportFailure(cmd *cobra.Command, err error) {
	code := command.ExitCode(err)
	if !inActions() || code == command.ExitDone || code == command.ExitUnknown || !cmd.HasParent() ||
		cmd.Parent() != cmd.Root() && cmd.Parent().Name() != "ci" ||
		!slices.Contains([]string{"plan", "apply", "destroy", "drift", "affected"}, cmd.Name()) {
		return
	}
	title := cmd.CommandPath() + " failed"
	if _, applied := errors.AsType[*run.AfterApplyError](err); applied {
		title = "The plan was applied, but a later step failed"
	}
	if err.Error() != "" {
		g.annotateError(title, err)
		g.summarizeErrors(title, []error{err})
	} else if !g.annotated {
		g.annotateError(title, fmt.Errorf("exit code %d; the reasons are in the job summary and this step's log", code))
	}
}

var errorPosition = lazy.Regexp(`^([^:\n]+):(\d{1,9})[:,]`)

// annotateError prints err as a GitHub Actions annotation. It writes to standard error, because standard output may be
// JSON; the Actions runner reads both streams.
func (g *globals) annotateError(title string, err error) {
	if !inActions() {
		return
	}
	file, line := "", 0
	if m := errorPosition().FindStringSubmatch(err.Error()); m != nil && !strings.Contains(m[1], " ") {
		file = m[1]
		line, _ = strconv.Atoi(m[2]) // cannot fail: the pattern matches at most nine digits
	}
	fmt.Fprint(g.Err, page.FileAnnotation("error", file, line, title, problem.Line(err)))
	g.annotated = true
}

// summarizeScanProblems warns that stacks are missing from the results that follow.
func (g *globals) summarizeScanProblems(problems []*problem.Error) {
	var errs []error
	for _, p := range problems {
		errs = append(errs, p)
	}
	g.summarizeErrors("assize failed: "+page.Plural(len(errs), "error")+" in the repository; stacks that cannot be read are left out", errs)
}

// summarizeErrors adds a list of errors to the job summary, if there is one.
func (g *globals) summarizeErrors(title string, errs []error) {
	const room, each = 32 << 10, 2000 // the limit of the whole list in bytes, and of each error in characters
	if summaryPath() == "" || len(errs) == 0 {
		return
	}
	var items []string
	for _, err := range errs {
		items = append(items, "<li>"+page.Code(strings.Join(page.Paragraphs(problem.Line(err)), " "), each)+"</li>\n")
	}
	var list strings.Builder
	left := page.Fit(&list, items, room)
	err := g.appendSummary(fmt.Sprintf("\n### %s\n\n<ul>\n%s</ul>\n\n", title, list.String()))
	if left > 0 {
		if err == nil {
			err = appendStepFile(summaryVariable, "There is no room for %s; all are in this step's log.\n\n", page.Plural(left, "more error"))
		}
	}
	if err != nil {
		report.Problem(g.Err, "warning", "cannot write the job summary: "+err.Error())
	}
}
