package web

import (
	"slices"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/report"
	"github.com/assize-iac/assize/internal/report/review"
	"github.com/assize-iac/assize/internal/server/postgres"
)

// A runDiagnostic is an error or a warning on the run page.
type runDiagnostic struct {
	Title, Position, Body string
	Open                  bool
}

// A runReport is what the tool reported about a run.
type runReport struct {
	Errors, Warnings []runDiagnostic
	Omitted          int

	Apply   *api.ApplyResult
	Tally   string
	Partial []resourceGroup // the resources of an apply that did not finish, grouped by outcome
}

// A resourceGroup lists the resources with one outcome.
type resourceGroup struct {
	Title, Tone string
	Count       int
	excerpt[string]
}

const openErrors = 3 // the number of errors that the run page shows expanded; the rest are collapsed

func reportOf(x *postgres.Run) runReport {
	r := runReport{Omitted: x.Report.Omitted, Apply: x.Report.Apply}
	for _, d := range x.Report.Diagnostics {
		shown := runDiagnostic{Title: report.DiagnosticTitle(d), Position: report.DiagnosticPosition(d), Body: report.DiagnosticBody(d)}
		if d.Severity == api.SeverityError {
			shown.Open = len(r.Errors) < openErrors
			r.Errors = append(r.Errors, shown)
		} else {
			r.Warnings = append(r.Warnings, shown)
		}
	}
	if r.Apply == nil {
		return r
	}
	add := func(title, tone string, l api.AddressList) {
		if l.Count > 0 {
			r.Partial = append(r.Partial, resourceGroup{title, tone, l.Count, excerpt[string]{l.Addresses, l.Count - len(l.Addresses)}})
		}
	}
	r.Tally = report.ApplyTally(*r.Apply)
	if r.Apply.Failed.Count+r.Apply.NotStarted.Count > 0 {
		add("Failed", "bad", r.Apply.Failed)
		add("Not started", "warn", r.Apply.NotStarted)
		add("Done", "good", r.Apply.Done)
	}
	return r
}

// failedChecks returns the check blocks and conditions that did not pass.
func failedChecks(items []review.Item) (failed []review.Item) {
	for _, it := range items {
		if slices.Contains(it.Kinds, "check") {
			failed = append(failed, it)
		}
	}
	return failed
}
