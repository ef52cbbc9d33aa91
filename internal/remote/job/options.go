package job

import (
	"fmt"
	"slices"
	"strconv"

	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/tofu"
)

// lockTimeout is how long a repository stack waits for its own backend's lock by default.
// Assize's runs queue before they get here, and only the failure shows who holds the lock.
const lockTimeout = "-lock-timeout=30s"

// setOptions adds the defaults of remote runs to the stack's options (docs/reference/tool-options.md).
func (j *job) setOptions() error {
	var defaults tofu.Options
	if j.Repository != nil {
		defaults = append(defaults, lockTimeout)
		// Several plans of a stack can run at once. The apply refuses a plan whose state has changed.
		if j.Phase == run.PhasePlan {
			defaults = append(defaults, "-lock=false")
		}
	}
	if value := j.getenv("TFE_PARALLELISM"); value != "" {
		if n, err := strconv.Atoi(value); err != nil || n < 1 || n > 256 {
			return fmt.Errorf("invalid TFE_PARALLELISM %q: must be between 1 and 256", value)
		}
		defaults = append(defaults, "-parallelism="+value)
	}
	j.stack.Defaults = slices.Concat(defaults, j.stack.Defaults)
	err := j.reserveInitOptions()
	j.reserveMinimalRefresh()
	return err
}

// reserveMinimalRefresh leaves that option to the server in a drift check, and in a repository, whose
// pull requests must not choose it themselves.
func (j *job) reserveMinimalRefresh() {
	if j.Repository == nil && j.Request.Source != run.FromDrift {
		return
	}
	options, _ := j.stack.Session().Effective("plan") // the plan reports invalid ones
	if options.Enabled(tofu.MinimalRefresh, false) && !j.Request.MinimalRefresh && j.Phase == run.PhasePlan && j.Request.Source != run.FromDrift {
		fmt.Fprintln(j.log, "Note: refreshing every object. A minimal refresh needs tool_options.minimal_refresh on the default branch, and skips stacks that were named or have drifted.")
	}
	j.stack.Withheld = append(j.stack.Withheld, tofu.MinimalRefresh)
}

// reserveInitOptions keeps init from bypassing the operator's provider mirror, and an
// upload from choosing another backend.
func (j *job) reserveInitOptions() error {
	options, err := j.stack.Work.Tool().EnvironmentOptions("init")
	if j.Repository == nil {
		j.stack.Withheld = []string{"-backend-config", "-reconfigure"}
	}
	if j.host == nil {
		j.stack.Withheld = append(j.stack.Withheld, "-plugin-dir")
	}
	for _, name := range j.stack.Withheld {
		if len(options.Values(name)) > 0 && j.Phase == run.PhasePlan {
			j.printWarnings("the option " + name + " of init is reserved in remote runs and was ignored")
		}
	}
	return err
}

// lockArguments overrides the lock option where the server holds the state's lock, or
// where nothing will be applied.
func (j *job) lockArguments() []string {
	if !j.result.OwnBackend || j.Request.PlanOnly {
		return []string{"-lock=false"}
	}
	return nil
}
