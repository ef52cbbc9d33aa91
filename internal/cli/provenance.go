package cli

import (
	"github.com/spf13/cobra"

	"github.com/assize-iac/assize/internal/checkout"
	"github.com/assize-iac/assize/internal/policy"
	"github.com/assize-iac/assize/internal/repo"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/stack"
)

// provenanceFlags supply the run details that a plan does not contain
// (docs/reference/decision.md#run-details); a server knows them, but locally the user must pass them.
type provenanceFlags struct{ checkout.Provenance }

// resolveRun returns the run details for policies, for a command that reads a plan from a file. dir is taken as the
// plan's stack.
func (f *provenanceFlags) resolveRun(dir string) (policy.Run, error) {
	run, err := f.Resolve(dir)
	run.Stack = describeDirectory(dir)
	return run, err
}

// describeDirectory returns the stack key and the environment that assize.yaml gives a directory. Without a usable
// assize.yaml, it returns the directory's path and the default environment.
func describeDirectory(dir string) policy.Stack {
	unconfigured := policy.Stack{Key: repo.PathInCheckout(dir), Environment: settings.DefaultEnvironment}
	cfg, found, err := repo.FindConfig(dir)
	if err != nil || !found {
		return unconfigured
	}
	path, err := cfg.RelativeDir(dir)
	if err != nil {
		return unconfigured
	}
	declared, _, err := cfg.Effective(stack.Key{Path: path})
	if err != nil {
		return unconfigured
	}
	return policy.Stack{Key: path, Environment: declared.Environment}
}

// provenanceFlagNames returns the flags that a warrant remembers, in the order of the help.
func provenanceFlagNames() []string {
	return []string{"kind", "commit", "repository", "working-directory", "stack-id", "metadata"}
}

// forgottenNames returns the flags that must be repeated at apply time: secrets do not belong in a
// warrant, and limits are not plan inputs.
func forgottenNames() []string { return []string{"secret-env", "bound"} }

func (f *provenanceFlags) addFlags(cmd *cobra.Command) {
	flags := cmd.Flags()
	flags.StringVar(&f.Kind, "kind", "", "run kind: manual, tracked or speculative (default manual)")
	flags.StringVar(&f.Commit, "commit", "", "the exact commit `SHA` of a tracked or speculative run")
	flags.StringVar(&f.Repository, "repository", "", "repository `ID` at the Git host (default for a manual run: a cfg_ ID from the plan's digest)")
	flags.StringVar(&f.Directory, "working-directory", "", "the stack's directory in the repository (default: its path in the checkout)")
	flags.StringVar(&f.StackID, "stack-id", "", "stack ID that policies see (default: its directory)")
	flags.StringArrayVar(&f.Metadata, "metadata", nil, "stack metadata that policies see, `KEY=VALUE` (repeatable; key, instance and environment are set by default)")
	flags.StringArrayVar(&f.SecretEnv, "secret-env", nil, "refuse an input or a verdict that holds the value of the environment variable `NAME` (repeatable)")
	flags.StringArrayVar(&f.Bounds, "bound", nil, "raise a limit of the policy input: `NAME=N`, such as nodes=200000 (repeatable)")
}
