// Package planflags combines the flags that select what a plan covers, from the command line, the
// settings and TF_CLI_ARGS (docs/reference/tool-options.md).
package planflags

import (
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/plan/secret"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/tofu"
)

// Arguments returns the flags as command-line arguments, the form in which a warrant stores them.
func Arguments(f plan.Flags) []string {
	args := []string{}
	if f.Destroy {
		args = append(args, "-destroy")
	}
	if f.RefreshOnly {
		args = append(args, "-refresh-only")
	}
	for _, address := range f.Targets {
		args = append(args, "-target="+address)
	}
	for _, address := range f.Exclude {
		args = append(args, "-exclude="+address)
	}
	if f.Invoke != "" {
		args = append(args, "-invoke="+f.Invoke)
	}
	if f.MinimalRefresh {
		args = append(args, tofu.MinimalRefresh)
	}
	if f.SkipRefresh {
		args = append(args, "-refresh=false")
	}
	for _, address := range f.Replace {
		args = append(args, "-replace="+address)
	}
	return args
}

// Of parses the flags that a plan's binding stores. It rejects an unknown flag, which might make the plan partial.
func Of(b api.Binding) (plan.Flags, error) {
	f := plan.Flags{Options: b.Options, Unrefreshed: b.Unrefreshed, Moves: b.Moves, Reads: ReadsOf(b)}
	for _, arg := range b.Flags {
		name, value, _ := strings.Cut(arg, "=")
		switch name {
		case "-destroy":
			f.Destroy = true
		case "-refresh-only":
			f.RefreshOnly = true
		case "-target":
			f.Targets = append(f.Targets, value)
		case "-exclude":
			f.Exclude = append(f.Exclude, value)
		case "-invoke":
			f.Invoke = value
		case "-refresh":
			f.SkipRefresh = value == "false"
		case tofu.MinimalRefresh:
			f.MinimalRefresh = true
		case "-replace":
			f.Replace = append(f.Replace, value)
		default:
			return plan.Flags{}, problem.New(api.Stale, "the warrant names a flag that this version does not know: %s", name).
				WithAction(problem.Plan.Action())
		}
	}
	return f, nil
}

// ReadsOf returns the [plan.Flags.Reads] that a binding records.
func ReadsOf(b api.Binding) secret.Declarations {
	return secret.Declarations{Sensitive: b.SensitiveReads, Passed: b.UnknownReads, Presumed: b.PresumedReads}
}
