package cli

import (
	"bytes"
	"crypto/rand"
	"os"
	"strconv"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/repo"
	"github.com/assize-iac/assize/internal/report"
	drawing "github.com/assize-iac/assize/internal/report/board"
	"github.com/assize-iac/assize/internal/report/graph"
	"github.com/assize-iac/assize/internal/report/page"
)

const summaryVariable = "GITHUB_STEP_SUMMARY"

// summaryPath returns the file of a GitHub Actions step's summary, or "" elsewhere.
func summaryPath() string {
	if !inActions() {
		return ""
	}
	return os.Getenv(summaryVariable)
}

// appendSummary adds Markdown to the job summary, if there is one, and links its references to the manual.
func (g *globals) appendSummary(markdown string) error {
	const linksMax = 4 << 10 // the number of bytes by which the links may lengthen the text
	return appendStepFile(summaryVariable, "%s", g.ManualSite().LinkMarkdown(markdown, len(markdown)+linksMax))
}

// writeJobSummary adds the status of a rollout's stacks to the job summary, if there is one.
func (g *globals) writeJobSummary(r api.Rollout) error {
	if summaryPath() == "" {
		return nil
	}
	var summary bytes.Buffer
	if err := drawing.Summary(&summary, r); err != nil {
		return err
	}
	return g.appendSummary(summary.String())
}

// handOn writes the affected stacks to the GitHub Actions job outputs and summary
// (docs/concepts/stacks.md#github-actions). Outside GitHub Actions it writes nothing.
func (g *globals) handOn(e *repo.Repository, a api.Affected) error {
	if !inActions() {
		return nil
	}
	var problems []string
	for _, p := range e.Scan.Problems {
		problems = append(problems, p.Message)
	}
	if summaryPath() != "" {
		var summary bytes.Buffer
		if err := graph.Summary(&summary, a, problems); err != nil {
			return err
		}
		if err := g.appendSummary(summary.String()); err != nil {
			return err
		}
	}
	path := os.Getenv("GITHUB_OUTPUT")
	if path == "" || len(problems) > 0 {
		return nil // after a scan problem, write no job matrix, because a partial one would silently skip stacks
	}
	if n := len(a.Stacks); n > graph.MatrixMax {
		report.Problem(g.Err, "warning", "the matrix has "+page.Plural(n, "job")+", but GitHub Actions allows at most "+strconv.Itoa(graph.MatrixMax)+"; split it by wave")
	}
	var outputs bytes.Buffer
	if err := graph.Outputs(&outputs, a, withSelectedTools(e, a), "assize-"+rand.Text()); err != nil {
		return err
	}
	return repo.AppendFile(path, outputs.Bytes())
}
