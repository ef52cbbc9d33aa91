package unit

import (
	"context"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/repo/rootmodule"
	"github.com/assize-iac/assize/internal/repo/scan"
	"github.com/assize-iac/assize/internal/runner/terragrunt/unitmarks"
	"github.com/assize-iac/assize/internal/tofu"
	"github.com/assize-iac/assize/internal/tofu/toolchain"
	"github.com/assize-iac/assize/internal/tofu/toolchain/selection"
)

// None takes the place of a [Unit] in a stack that Terragrunt does not run.
type None struct{}

// Plan has the tool plan directly.
func (None) Plan(ctx context.Context, session tofu.Session, file string, args []string) (bool, error) {
	return session.Plan(ctx, file, args)
}

// Without Terragrunt, nothing runs before or after the tool.

func (None) Start(context.Context, []string) error { return nil }
func (None) Continue() error                       { return nil }
func (None) FinishPlan(string) error               { return nil }
func (None) CheckApply(plan.Flags, string) error   { return nil }
func (None) Finish(context.Context, error)         {}
func (None) LateHookError(string, string) error    { return nil }
func (None) Stop()                                 {}
func (None) Leave()                                {}

// Without Terragrunt, no output is captured, and hints name the tool's own command.

func (None) CaptureOutput(session tofu.Session) tofu.Session { return session }
func (None) WrapConsole(console tofu.Console) tofu.Console   { return console }
func (None) UserCommand() string                             { return "" }

// A stack that is not a unit has no Terragrunt hooks, inputs or cache.

func (None) HasHooks() bool                              { return false }
func (None) AtCommand() bool                             { return false }
func (None) HookUpdate() (string, error)                 { return "", nil }
func (None) Warnings() []Warning                         { return nil }
func (None) SensitiveUses() unitmarks.Uses               { return unitmarks.Uses{} }
func (None) SetFormerInputs([]string)                    {}
func (None) PinVolatile(rootmodule.Values)               {}
func (None) FindRegeneratedFile(_, _ api.Binding) string { return "" }
func (None) RefuseCachedState() error                    { return nil }

// Without Terragrunt, a plan is bound to no additional files.

func (None) Origin() *api.BoundUnit                   { return nil }
func (None) Hash(api.Binding) (*api.BoundUnit, error) { return nil, nil }
func (None) IsVolatileFile(string) bool               { return false }
func (None) AddWatched(*scan.Watched)                 {}
func (None) OriginalPaths(name string) []string       { return []string{name} }

// Without Terragrunt, no terraform_binary or TG_TF_PATH selects the tool.

func (None) IdentifyProgram(context.Context) error { return nil }
func (None) NamedTool() selection.Claim            { return selection.Claim{} }
func (None) FindProgram(context.Context, toolchain.Local, selection.Choice) (tofu.Tool, error) {
	return tofu.Tool{}, nil
}
