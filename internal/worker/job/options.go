package job

import (
	"fmt"
	"slices"
	"strconv"

	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/tofu"
)

// lockTimeout is how long a repository stack waits for its own backend's lock by default. The wait is short, because
// Assize's runs already queue on the server, and the tool names the lock's holder only when it gives up.
const lockTimeout = "-lock-timeout=30s"

// setOptions adds the defaults of remote runs to the stack's options (docs/reference/tool-options.md).
func (w *stackWorkspace) setOptions() error {
	var defaults tofu.Options
	if w.Repository != nil {
		defaults = append(defaults, lockTimeout)
		// The plan takes no lock, so that several plans of a stack can run at once. The apply refuses
		// a plan whose state has changed.
		if w.Phase == run.PhasePlan {
			defaults = append(defaults, "-lock=false")
		}
	}
	if value := w.getenv("TFE_PARALLELISM"); value != "" {
		if n, err := strconv.Atoi(value); err != nil || n < 1 || n > 256 {
			return fmt.Errorf("invalid TFE_PARALLELISM %q: must be between 1 and 256", value)
		}
		defaults = append(defaults, "-parallelism="+value)
	}
	w.stack.Defaults = slices.Concat(defaults, w.stack.Defaults)
	err := w.reserveInitOptions()
	w.reserveMinimalRefresh()
	return err
}

// reserveMinimalRefresh ignores a minimal refresh option in the stack's own options, for drift checks and repository
// stacks. The server alone decides on a minimal refresh for those runs, because a pull request must not choose it.
func (w *stackWorkspace) reserveMinimalRefresh() {
	if w.Repository == nil && w.Request.Source != run.FromDrift {
		return
	}
	// Ignore the error here, because the plan reports any invalid options later.
	options, _ := w.stack.Session().Effective("plan")
	if options.Enabled(tofu.MinimalRefresh, false) && !w.Request.MinimalRefresh && w.Phase == run.PhasePlan && w.Request.Source != run.FromDrift {
		fmt.Fprintln(w.log, "Note: refreshing every object. A minimal refresh needs tool_options.minimal_refresh on the default branch, and skips stacks that were named or have drifted.")
	}
	w.stack.Withheld = append(w.stack.Withheld, tofu.MinimalRefresh)
}

// reserveInitOptions keeps a user's options for init from bypassing the operator's provider mirror. For an uploaded
// configuration, it also keeps them from choosing another backend.
func (w *stackWorkspace) reserveInitOptions() error {
	options, err := w.stack.Work.Tool().EnvironmentOptions("init")
	if w.Repository == nil {
		w.stack.Withheld = []string{"-backend-config", "-reconfigure"}
	}
	if w.host == nil {
		w.stack.Withheld = append(w.stack.Withheld, "-plugin-dir")
	}
	for _, name := range w.stack.Withheld {
		if len(options.Values(name)) > 0 && w.Phase == run.PhasePlan {
			w.printWarnings("the option " + name + " of init is reserved in remote runs and was ignored")
		}
	}
	return err
}

// lockArguments returns -lock=false if the server holds the state's lock, or if the plan will never be applied.
func (w *stackWorkspace) lockArguments() []string {
	if !w.result.OwnBackend || w.Request.PlanOnly {
		return []string{"-lock=false"}
	}
	return nil
}
