package rollout

import (
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/plan/planjson"
	"github.com/assize-iac/assize/internal/tofu/diagnostic"
)

// A Failure is a plan that failed while a dependency had unapplied changes.
type Failure struct {
	Errors    []api.Diagnostic
	Previewed bool // the plan read planned upstream outputs
	Altered   bool // an upstream plan changes or removes an existing output that the stack may use
}

// Deferrable reports whether applying a stack's dependency could correct the stack's failed plan, so that the plan can
// be put off until then (docs/concepts/preview.md#deferred-stacks). If the dependency's plan alters existing outputs,
// the new values may be the cause, and applying them would break this stack. In that case only failed data source
// lookups are deferrable.
func (f Failure) Deferrable() bool {
	return !slices.ContainsFunc(f.Errors, func(d api.Diagnostic) bool {
		// Applying the dependency cannot correct these errors in a preview: a preview knows every output's name, and
		// the stack would already have been deferred if a count were unknown.
		certain := f.Previewed && slices.Contains([]string{"Unsupported attribute", "Invalid count argument", "Invalid for_each argument"}, d.Summary)
		unrelated := isStaticError(d) || diagnostic.IsLockConflict(d) || diagnostic.MissingPlugin(d) != ""
		brokenByOutput := f.Altered && !isLookupError(d)
		return unrelated || certain || brokenByOutput
	})
}

// isLookupError recognises an error that a provider returned for a data source.
func isLookupError(d api.Diagnostic) bool {
	isData, _ := parseAddress(d.Address)
	return isData
}

// parseAddress returns the mode and the type of a resource.
func parseAddress(address string) (isData bool, kind string) {
	names := strings.Split(planjson.WithoutKeys(address), ".")
	if len(names) < 2 {
		return false, ""
	}
	return len(names)%2 == 1 && names[len(names)-3] == "data", names[len(names)-2]
}

// isStaticError recognises the tools' errors about the configuration's own text, which no
// apply can correct.
func isStaticError(d api.Diagnostic) bool {
	if diagnostic.Code(d) == diagnostic.UnitFailed {
		return isStaticUnitError(d.Summary, d.Detail)
	}
	unknownAttribute := strings.HasPrefix(d.Detail, "This object has no argument, nested block, or exported attribute")
	return unknownAttribute || d.Code == diagnostic.InputFailed || slices.Contains([]string{
		"Backend configuration changed", "Failed to query available provider packages", "Inconsistent dependency lock file", "Unreadable module directory",
		"Call to unknown function", "Invalid data source", "Invalid reference", "Invalid resource type", "Missing required argument",
		"No value for required variable", "Reference to undeclared input variable", "Reference to undeclared local value",
		"Reference to undeclared module", "Reference to undeclared resource", "Unsupported argument", "Unsupported block type",
	}, d.Summary)
}

// isStaticUnitError recognises Terragrunt's errors about a source, or about an expression that reads nothing from the
// cloud. If an unknown output can cause such an error, the runner defers the stack itself.
func isStaticUnitError(cause, detail string) bool {
	mentions := func(text string) bool { return strings.Contains(cause+detail, text) }
	if slices.ContainsFunc([]string{"resolving dependency ", `function "run_cmd"`, `function "sops_`, `function "get_aws_`}, mentions) {
		return false
	}
	return strings.Contains(cause, ".hcl:") || mentions("downloading source url ")
}

// AltersOutputs reports whether a plan changes or removes an output that exists.
func AltersOutputs(p *plan.Plan) bool {
	return slices.ContainsFunc(p.Outputs, func(o plan.Output) bool { return o.Action != plan.NoOp && o.Action != plan.Create })
}
