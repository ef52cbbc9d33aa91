package planflags

import (
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/runner/disk"
	"github.com/assize-iac/assize/internal/runner/workdir"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/tofu"
)

// Resolve returns the flags of a new plan. It combines the given flags with the options from
// the settings, TF_CLI_ARGS and the command line (docs/reference/tool-options.md).
func Resolve(work *workdir.Dir, given plan.Flags) (plan.Flags, error) {
	options, err := work.Session().Effective("plan")
	if err != nil {
		return given, err
	}
	added, err := Scope(work, options)
	if err != nil {
		return given, err
	}
	f := given
	f.Targets = Union(added.Targets, f.Targets)
	f.Exclude = Union(added.Exclude, f.Exclude)
	if work.Mode != settings.Drift { // a drift check always compares the configuration with the real objects
		f.Destroy = f.Destroy || added.Destroy
		f.RefreshOnly = f.RefreshOnly || added.RefreshOnly
		f.Replace = Union(added.Replace, f.Replace)
		f.SkipRefresh = (f.SkipRefresh || added.SkipRefresh) && !f.RefreshOnly
	}
	refreshesAll := work.Mode == settings.Drift || f.Destroy || f.RefreshOnly || f.Invoke != ""
	f.MinimalRefresh = options.Enabled(tofu.MinimalRefresh, f.MinimalRefresh) && !refreshesAll && !f.SkipRefresh
	if len(f.Exclude) > 0 && work.Tool().Name == "terraform" {
		return f, problem.New(api.Invalid, "Terraform has no -exclude option").WithHint("use --target instead, or OpenTofu 1.9 or later")
	}
	if err := checkInvoke(f, work.Tool().Name); err != nil {
		return f, err
	}
	forInit, err := work.Session().Effective("init")
	f.Options = options.Of(tofu.Execution).Without("-upgrade")
	if forInit.Enabled("-upgrade", false) {
		f.Options = append(f.Options, "-upgrade")
	}
	return f, err
}

// checkInvoke refuses an -invoke that the tool could not plan. Terraform reports some of these cases as its own bug.
func checkInvoke(f plan.Flags, tool string) error {
	switch {
	case f.Invoke == "":
		return nil
	case tool != "terraform":
		return problem.New(api.Invalid, "OpenTofu has no actions to invoke").WithHint("--invoke needs Terraform 1.14 or later; select it with the setting tool")
	case f.Destroy || len(f.Targets)+len(f.Replace) > 0:
		return problem.New(api.Invalid, "--invoke cannot be combined with -destroy, -target or -replace").
			WithHint("remove that option, also from TF_CLI_ARGS, and plan its change separately")
	}
	return nil
}

// Repeat returns the flags for repeating an earlier plan. The new plan must cover the same
// objects, so only execution options such as -parallelism are taken from the current environment.
func Repeat(work *workdir.Dir, earlier plan.Flags) (plan.Flags, error) {
	options, err := work.Session().Effective("plan")
	earlier.Options = options.Of(tofu.Execution).Without("-upgrade")
	return earlier, err
}

// Scope returns the flags in options that select the objects that a plan covers.
func Scope(work *workdir.Dir, options tofu.Options) (f plan.Flags, err error) {
	f = plan.Flags{
		Destroy: options.Enabled("-destroy", false), RefreshOnly: options.Enabled("-refresh-only", false),
		SkipRefresh: !options.Enabled("-refresh", true), Replace: options.Values("-replace"),
	}
	if f.Targets, err = optionAddresses(work, options, "-target"); err == nil {
		f.Exclude, err = optionAddresses(work, options, "-exclude")
	}
	return f, err
}

// optionAddresses returns the addresses of an option such as -target, including the lines of
// the files that -target-file names.
func optionAddresses(work *workdir.Dir, options tofu.Options, name string) ([]string, error) {
	addresses := options.Values(name)
	for _, file := range options.Values(name + "-file") {
		data, err := disk.ReadRegular(work.ResolvePath(file))
		if err != nil {
			return nil, err
		}
		for line := range strings.Lines(string(data)) {
			if line = strings.TrimSpace(line); line != "" && !strings.HasPrefix(line, "#") {
				addresses = append(addresses, line)
			}
		}
	}
	return addresses, nil
}

// Union returns each item of the lists once, in order.
func Union(lists ...[]string) (all []string) {
	for _, item := range slices.Concat(lists...) {
		if !slices.Contains(all, item) {
			all = append(all, item)
		}
	}
	return all
}

// CheckApplyOptions refuses options in TF_CLI_ARGS_apply, such as -target, that the plan's
// flags lack. The tools would silently ignore such options for a saved plan.
func CheckApplyOptions(work *workdir.Dir, planned plan.Flags) error {
	options, err := work.Session().EnvironmentOptions("apply")
	if err != nil {
		return err
	}
	requested, err := Scope(work, options.Compact())
	requested.SkipRefresh = false // an apply of a saved plan never refreshes
	if extra := tofu.Options(Arguments(requested)).Except(Arguments(planned)); len(extra) > 0 {
		return problem.New(api.Invalid, "TF_CLI_ARGS_apply has %s, but the plan is made without it", extra[0]).
			WithHint("add it to TF_CLI_ARGS_plan too, or remove it")
	}
	return err
}

// Defaults returns the options that a stack's commands get unless TF_CLI_ARGS or the
// caller overrides them. A drift check writes nothing, so it does not compete for the lock.
func Defaults(e settings.Effective, mode settings.Mode) tofu.Options {
	if mode == settings.Drift {
		return append(tofu.Options{"-lock=false"}, e.ToolOptions...)
	}
	return slices.Clone(e.ToolOptions)
}
