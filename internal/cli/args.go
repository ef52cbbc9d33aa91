package cli

import (
	"context"
	"slices"

	"github.com/spf13/cobra"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/policy/set"
	"github.com/assize-iac/assize/internal/support/problem"
)

// This file validates positional arguments and suggests corrections.

// onePlan reads the command's single plan.
func (g *globals) onePlan(ctx context.Context, cmd *cobra.Command, paths, planFiles []string) (set.Input, error) {
	switch len(paths) + len(planFiles) {
	case 0:
		return set.Input{}, problem.New(api.Invalid, "no plan was named").
			WithHint("tofu plan -out=plan.out && %s --show plan.out", cmd.CommandPath())
	case 1:
		in, err := g.planInputs(ctx, paths, planFiles)
		if err != nil {
			return set.Input{}, err
		}
		return in[0], in[0].Err
	}
	return set.Input{}, problem.New(api.Invalid, "more than one plan was named, and `%s` takes one", cmd.CommandPath()).
		WithHint("see `%s --help`", cmd.CommandPath())
}

// wantWords accepts n arguments followed by an optional stack name. No argument may be empty.
func wantWords(noun string, n int, example string) cobra.PositionalArgs {
	return func(_ *cobra.Command, args []string) error {
		switch {
		case len(args) < n:
			return problem.New(api.Invalid, "missing arguments: expected %s", noun).WithHint("%s", example)
		case len(args) > n+1:
			return problem.New(api.Invalid, "expected %s and at most one stack, got %d arguments", noun, len(args)).WithHint("%s", example)
		case slices.Contains(args, ""):
			return problem.New(api.Invalid, "an argument is empty").WithHint("%s", example)
		}
		return nil
	}
}
