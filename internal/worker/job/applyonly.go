package job

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/assize-iac/assize/internal/repo/rootmodule"
	"github.com/assize-iac/assize/internal/runner"
	"github.com/assize-iac/assize/internal/runner/terragrunt/unitmarks"
	"github.com/assize-iac/assize/internal/tofu"
	"github.com/assize-iac/assize/internal/worker/attempt"
)

// awaitsVariables reports whether the apply still lacks its apply-only variables, which arrive with
// the server's grant. Until then, the stack uses the plan's env settings, because the apply's settings
// may name an identity that needs those variables.
func (w *stackWorkspace) awaitsVariables() bool { return w.GrantHasVariables && !w.granted }

// prepareWithVariables repeats [applyPhase.prepareApply] with the apply-only variables that the server has just sent.
// Adding the variables to the prepared workspace would not be enough: they can change the options, the backend and
// Terragrunt's inputs, which must all be verified again (docs/reference/secrets.md#apply-only-variables).
func (ph *applyPhase) prepareWithVariables(ctx context.Context, variables []attempt.Variable, document []byte) (*runner.Saved, error) {
	variables = ph.dropPlannedVariables(variables)
	if err := ph.discardWorkspace(); err != nil {
		return nil, fmt.Errorf("cannot clear the working directory for the apply-only variables: %w", err)
	}

	ph.Inputs = ph.Inputs.WithGranted(variables)
	ph.addSecrets(nil)
	fmt.Fprintln(ph.log, "The apply is granted. Preparing it again with the apply-only variables...")
	return ph.prepareApply(ctx, document)
}

// dropPlannedVariables removes the apply-only values of input variables that are not ephemeral, with a warning. OpenTofu
// would let such a value replace a default that the plan was made with.
func (ph *applyPhase) dropPlannedVariables(variables []attempt.Variable) (kept []attempt.Variable) {
	module := ph.stack.Work.Module()
	for _, v := range variables {
		name, prefixed := strings.CutPrefix(v.Key, rootmodule.EnvPrefix)
		if declared, ok := module.Variables[name]; ok && v.Env == prefixed && !declared.Ephemeral {
			ph.reportWarning("The apply uses the plan's value of "+name, "To give an input variable an apply-only value, declare it with ephemeral = true.")
			continue
		}
		kept = append(kept, v)
	}
	return kept
}

// discardWorkspace undoes [applyPhase.prepareApply], but keeps the downloaded tool and providers.
func (ph *applyPhase) discardWorkspace() error {
	ph.stack.Wrapper.Stop()
	ph.useStack(runner.New(tofu.Tool{}, ""))
	ph.module = nil
	ph.sensitive = unitmarks.Uses{}
	ph.edited = nil
	ph.local = localState{}
	ph.unit = unitRecord{}
	ph.result.OwnBackend = false

	for _, dir := range []string{configDir, checkoutDir, privateDir} {
		if err := os.RemoveAll(filepath.Join(ph.work, dir)); err != nil {
			return err
		}
	}
	return nil
}
