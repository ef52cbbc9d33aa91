package cli

import (
	"cmp"
	"io"
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/checkout"
	"github.com/assize-iac/assize/internal/report"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/tofu/diagnostic"
)

// quietNotes collects the policy notes that --quiet would hide, to print each once for
// all its stacks. Its zero value is empty.
type quietNotes struct {
	mu     sync.Mutex
	stacks map[string][]string // the stacks that have each note, by the note's text
}

// watchJob records the notes of a job. Call it after setting j.Emit.
func (q *quietNotes) watchJob(j *checkout.Job) {
	next := j.Emit
	j.Emit = func(event checkout.Event) error {
		if e, ok := event.(checkout.Evaluated); ok && e.Blocked == "" {
			q.addNotes(j.Key.String(), listQuietNotes(e.Verdicts))
		}
		return next(event)
	}
}

func (q *quietNotes) addNotes(key string, notes []string) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.stacks == nil {
		q.stacks = map[string][]string{}
	}
	for _, note := range notes {
		q.stacks[note] = append(q.stacks[note], key)
	}
}

// flush prints the notes and forgets them. No job may be running.
func (q *quietNotes) flush(w io.Writer) {
	for _, note := range slices.Sorted(maps.Keys(q.stacks)) {
		keys := slices.Compact(slices.Sorted(slices.Values(q.stacks[note])))
		report.Problem(w, "note", note+" ("+stack.Abbreviate(keys, 5)+")")
	}
	q.stacks = nil
}

// listQuietNotes returns the notes that --quiet still prints about verdicts that do not block.
func listQuietNotes(verdicts []api.Verdict) []string {
	notes := report.CoverageNotes(verdicts)
	for _, v := range verdicts {
		name := strings.TrimPrefix(v.Path, "./")
		for _, note := range describeExcepted(v.Findings) {
			notes = append(notes, name+": "+note)
		}

		counted := slices.DeleteFunc(slices.Clone(v.Findings), func(f api.Finding) bool { return f.Excepted })
		switch {
		case v.Enforcement != api.Advisory || v.Outcome != api.Failed || len(counted) == 0:
		case v.Engine == api.Checks && counted[0].Rule == "check-error":
			reason, _, _ := strings.Cut(counted[0].Message, "\n")
			notes = append(notes, name+": the advisory check failed: "+reason)
		default:
			notes = append(notes, name+": "+problem.Count(len(counted), "advisory finding", "advisory findings")+", hidden by --quiet")
		}
	}
	return notes
}

// printHiddenWarnings summarises the warnings that --quiet has hidden for a single stack: it names the tool's warnings
// and counts those of policies. A rollout prints both in its closing lines instead.
func printHiddenWarnings(w io.Writer, verdicts []api.Verdict, output diagnostic.Report) {
	var summaries []string
	for _, d := range output.WithoutErrors().Diagnostics {
		text := d.Summary
		if position := report.DiagnosticPosition(d); position != "" {
			text += " (" + position + ")"
		}
		if !slices.Contains(summaries, text) {
			summaries = append(summaries, text)
			report.Problem(w, "warning", text)
		}
	}

	count := 0
	for _, v := range verdicts {
		// Skip a failed advisory policy, because listQuietNotes already counts its findings.
		if v.Enforcement == api.Advisory && v.Outcome == api.Failed {
			continue
		}
		for _, f := range v.Findings {
			if f.Level == api.Warn && !f.Excepted {
				count++
			}
		}
	}
	if count > 0 {
		report.Problem(w, "note", problem.Count(count, "policy warning", "policy warnings")+", hidden by --quiet")
	}
}

// describeExcepted returns one line for the findings of each rule that share an exception.
func describeExcepted(findings []api.Finding) (lines []string) {
	type waiver struct{ rule, terms string }
	addresses := map[waiver][]string{}
	for _, f := range findings {
		if f.Excepted {
			w := waiver{rule: f.RuleName(), terms: cmp.Or(report.ExceptionNote(f), "excepted")}
			addresses[w] = append(addresses[w], cmp.Or(f.Address, "the plan"))
		}
	}

	for w, all := range addresses {
		slices.Sort(all)
		lines = append(lines, w.rule+": "+stack.Abbreviate(slices.Compact(all), 3)+": "+w.terms)
	}
	slices.Sort(lines)
	return lines
}
