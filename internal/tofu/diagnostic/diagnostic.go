// Package diagnostic reads errors, warnings and an apply's progress from the human-readable
// output of OpenTofu, Terraform and hooks, and limits what is stored of them
// (docs/reference/runs.md#errors-and-warnings). It does no I/O.
package diagnostic

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/redact"
)

// The steps of a run in which OpenTofu or Terraform prints diagnostics. Any other value of a diagnostic's Step is the name
// of a hook.
const (
	StepInit  = "init"
	StepPlan  = "plan"
	StepApply = "apply"
)

// The values of a diagnostic's Code, which let callers recognise a diagnostic without reading its text.
const (
	UnitSkipped = "unit_skipped" // a Terragrunt unit's exclude block applies
	UnitFailed  = "unit_failed"  // Terragrunt itself has failed, and the summary quotes it
	InputFailed = "input_failed"
	NoVaultRole = "no_vault_role"

	// A server's runner adds a warning with the code OutputsUnchanged or OutputsNew if a plan against the planned
	// outputs of upstream stacks fails, although the stack uses no existing output that changes.
	OutputsUnchanged = "outputs_unchanged" // every upstream output that the stack uses stays the same
	OutputsNew       = "outputs_new"       // every upstream output that the stack uses stays the same or is new
)

// HasCode reports whether a diagnostic has one of the codes.
func HasCode(all []api.Diagnostic, codes ...string) bool {
	return slices.ContainsFunc(all, func(d api.Diagnostic) bool { return slices.Contains(codes, d.Code) })
}

// AppliedBut starts the error message of a step, such as a hook, that fails after the apply has completed.
const AppliedBut = "the plan was applied, but "

// A Report holds the diagnostics of a run, the result of its apply and its timings.
type Report struct {
	Diagnostics []api.Diagnostic  `json:"diagnostics,omitempty"` // errors come before warnings
	Omitted     int               `json:"omitted,omitempty"`
	Apply       *api.ApplyResult  `json:"apply,omitempty"`
	Timings     *api.Timings      `json:"timings,omitempty"`
	Sections    []api.HookSection `json:"sections,omitempty"`

	// Untouched means that the run was allowed to start its apply, but has certainly changed no resource.
	Untouched bool `json:"untouched,omitempty"`
}

// IsZero reports whether r holds nothing.
func (r Report) IsZero() bool {
	return len(r.Diagnostics) == 0 && r.Omitted == 0 && r.Apply == nil && r.Timings == nil && len(r.Sections) == 0 && !r.Untouched
}

// Merge returns the contents of r followed by those of a later report. The result has no size limit, so call [Report.Limit]
// on it.
func (r Report) Merge(later Report) Report {
	return Report{slices.Concat(r.Diagnostics, later.Diagnostics), r.Omitted + later.Omitted, cmp.Or(later.Apply, r.Apply), addTimings(r.Timings, later.Timings),
		slices.Concat(r.Sections, later.Sections), later.Untouched}
}

// Errors returns the diagnostics that are not warnings.
func (r Report) Errors() []api.Diagnostic {
	return slices.DeleteFunc(slices.Clone(r.Diagnostics), func(d api.Diagnostic) bool { return !isError(d) })
}

// WithoutErrors returns r with its warnings but none of its errors. It is for a command whose failure does not fail the run.
func (r Report) WithoutErrors() Report {
	r.Diagnostics = slices.DeleteFunc(slices.Clone(r.Diagnostics), isError)
	return r
}

// Redact returns r with redact applied to every text that can contain a value.
func (r Report) Redact(redact func(string) string) Report {
	redact = withEncoded(redact)
	r.Diagnostics = slices.Clone(r.Diagnostics)
	for i, d := range r.Diagnostics {
		r.Diagnostics[i] = redactDiagnostic(d, redact)
	}
	r.Sections = slices.Clone(r.Sections)
	for i, s := range r.Sections {
		r.Sections[i].Text = redact(s.Text)
	}
	if r.Apply != nil {
		a := *r.Apply
		for _, list := range []*api.AddressList{&a.Done, &a.Failed, &a.NotStarted} {
			list.Addresses = slices.Clone(list.Addresses)
			for i, address := range list.Addresses {
				list.Addresses[i] = redactKeys(address, redact)
			}
		}
		a.Outputs = slices.Clone(a.Outputs)
		for i, o := range a.Outputs {
			a.Outputs[i].Value = redact(o.Value)
		}
		r.Apply = &a
	}
	return r
}

// withEncoded returns a masking function that applies mask, and also masks each encoded word, such as base64, whose decoded
// text mask would change.
func withEncoded(mask func(string) string) func(string) string {
	return func(text string) string {
		return redact.Encoded(mask(text), "(sensitive)", func(decoded string) bool { return mask(decoded) != decoded })
	}
}

func redactDiagnostic(d api.Diagnostic, mask func(string) string) api.Diagnostic {
	d.Summary, d.Detail, d.Snippet, d.Address = mask(d.Summary), mask(d.Detail), mask(d.Snippet), redactKeys(d.Address, mask)
	return d
}

// redactKeys redacts the instance keys of a resource address. The rest of an address consists of names from the code, which
// hold no values.
func redactKeys(address string, redact func(string) string) string {
	return instanceKey().ReplaceAllStringFunc(address, func(key string) string { return "[" + redact(key[1:len(key)-1]) + "]" })
}

func isError(d api.Diagnostic) bool { return d.Severity == api.SeverityError }

func isHook(step string) bool { return step != StepInit && step != StepPlan && step != StepApply }

// quoteMax is the length of the summary in a [Report.Quote], in bytes.
const quoteMax = 200

// Quote returns the first error on one line, or "" if there is none.
func (r Report) Quote() string {
	if len(r.Diagnostics) == 0 || !isError(r.Diagnostics[0]) {
		return ""
	}
	d := r.Diagnostics[0]
	if isHook(d.Step) {
		// The run's error already names the hook, so quote the last line of the hook's output.
		return clipText(strings.TrimSpace(d.Detail[strings.LastIndexByte(d.Detail, '\n')+1:]), quoteMax)
	}
	text := clipText(d.Summary, quoteMax)
	if d.File != "" {
		text += fmt.Sprintf(" (%s:%d)", d.File, d.Line)
	}
	return text
}
