package preview

import (
	"fmt"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/support/lazy"
	"github.com/assize-iac/assize/internal/tofu"
	"github.com/assize-iac/assize/internal/tofu/diagnostic"
)

// unknownExpansion matches the summaries of errors about a resource's instances, and their argument.
var unknownExpansion = lazy.Regexp(`^Invalid (for_each|count|enabled|import id) (set )?argument`)

const sensitiveOutput = "Output refers to sensitive values"

// A DeferError says that a stack cannot be previewed before its upstreams are applied.
type DeferError struct{ Reason string }

func (e *DeferError) Error() string { return "deferred because " + e.Reason }

// Defers reports whether a failed preview has to wait for its upstreams. It returns false if the preview has an error
// that the real plan would have too (docs/concepts/preview.md#deferred-stacks).
func (p Pending) Defers(diagnostics []tofu.Diagnostic) bool {
	var hasUnknown, hasSensitive bool
	for _, s := range p {
		for _, o := range s.Outputs {
			hasUnknown = hasUnknown || anyMarked(o.AfterUnknown)
			hasSensitive = hasSensitive || anyMarked(o.AfterSensitive)
		}
	}
	for _, d := range diagnostics {
		expands := unknownExpansion().MatchString(d.Summary)
		usesUnknown := expands && strings.Contains(d.Detail, "until apply")
		// A real read of a state drops an output's sensitive mark. A preview keeps some marks (see [markChanges]), and
		// can therefore fail where the real plan would not.
		usesSensitive := d.Summary == sensitiveOutput || expands && strings.Contains(d.Detail, "ensitive")
		if !(hasUnknown && usesUnknown) && !(hasSensitive && usesSensitive) {
			return false
		}
	}
	return len(diagnostics) > 0
}

// An obstacle is an argument that a preview cannot evaluate.
type obstacle struct {
	argument, value string
	block, file     string
	line            int
}

// findObstacles reads the errors of a deferred preview. Each instance of a module repeats them.
func findObstacles(errors []api.Diagnostic) (found []obstacle) {
	for _, d := range errors {
		o := obstacle{argument: "value", value: "a sensitive value", block: diagnostic.Block(d), file: d.File, line: d.Line}
		if m := unknownExpansion().FindStringSubmatch(d.Summary); m != nil {
			o.argument = m[1]
		} else if d.Summary != sensitiveOutput {
			continue
		}
		if strings.Contains(d.Detail, "until apply") {
			o.value = "an unknown value"
		}
		if !slices.Contains(found, o) {
			found = append(found, o)
		}
	}
	return found
}

func (o obstacle) String() string {
	text := o.argument
	if o.block != "" {
		text += " of " + o.block
	}
	if o.file != "" {
		text += fmt.Sprintf(" (%s:%d)", o.file, o.line)
	}
	return text + " uses " + o.value
}

// DeferralReason explains why a preview is deferred. It names the arguments that failed, and the unknown or sensitive
// outputs in p that they may use.
func (p Pending) DeferralReason(errors []api.Diagnostic) string {
	var causes []string
	for _, o := range findObstacles(errors) {
		causes = append(causes, o.String())
	}
	if len(causes) == 0 { // A run reports only a limited number of diagnostics, so the ones that name the cause may be missing.
		causes = []string{"the plan needs an unknown or sensitive value"}
	}
	return "deferred because " + stack.Abbreviate(causes, 3) + "; " + p.Explain()
}

// DeferralWarnings is [Pending.DeferralReason] for a run's report, with one warning for each argument.
func (p Pending) DeferralWarnings(errors []api.Diagnostic) (warnings []api.Diagnostic) {
	for _, o := range findObstacles(errors) {
		warnings = append(warnings, api.Diagnostic{
			Severity: api.SeverityWarning, Step: diagnostic.StepPlan,
			Summary: "Deferred because " + o.argument + " uses " + o.value, Detail: p.Explain(),
			Address: o.block, File: o.file, Line: o.line,
		})
	}
	return warnings
}
