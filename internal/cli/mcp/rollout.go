package mcp

import (
	"cmp"
	"context"
	"slices"

	"github.com/modelcontextprotocol/go-sdk/mcp"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/problem"
)

// selectionMax bounds the keys and patterns of one call.
const selectionMax = 1000

// A Selection chooses the stacks of a rollout.
type Selection struct {
	Stacks []string `json:"stacks,omitempty" jsonschema:"keys or patterns, such as **:dev; ** selects all. Omit to plan the stacks that the changes affect"`
	Base   string   `json:"base,omitempty" jsonschema:"a Git revision; only the stacks affected since it are planned"`
	Skip   []string `json:"skip,omitempty" jsonschema:"keys or patterns to leave out"`
}

func (in Selection) arguments() (args []string, _ error) {
	words := slices.Concat(in.Stacks, in.Skip, []string{cmp.Or(in.Base, "HEAD")})
	if len(in.Stacks)+len(in.Skip) > selectionMax {
		return nil, problem.New(api.TooLarge, "a call can name at most %d stacks", selectionMax).WithHint("use a pattern")
	}

	if in.Base != "" {
		args = append(args, "--base", in.Base)
	} else if len(in.Stacks) == 0 {
		args = append(args, "--affected")
	}
	for _, pattern := range in.Skip {
		args = append(args, "--skip", pattern)
	}
	// Repeat the key, because a single key would plan the stack alone instead of starting a rollout.
	if len(args) == 0 && len(in.Stacks) == 1 {
		args = append(args, in.Stacks[0])
	}
	return append(args, in.Stacks...), checkArguments(words...)
}

func (s *server) planRollout(ctx context.Context, req *mcp.CallToolRequest, in Selection) (*mcp.CallToolResult, Outcome, error) {
	if err := s.takeTurn(ctx); err != nil {
		return nil, Outcome{}, err
	}
	defer s.endTurn()
	s.rollout = ""

	args, errArguments := in.arguments()
	before, errRecord := s.options.LastRollout()
	if err := cmp.Or(errArguments, errRecord, s.policies.verifyCopies()); err != nil {
		return nil, Outcome{}, err
	}
	args = slices.Concat([]string{"plan"}, s.policies.policyFlags(), args)
	o, shown, err := s.runCommand(ctx, req, command{dir: s.options.Dir, args: args, exchange: &Exchange{}})
	if err != nil {
		return nil, Outcome{}, err
	}
	s.noteShown(shown)
	if after, _ := s.options.LastRollout(); after != before {
		s.rollout = after
	}
	return nil, o, nil
}

// applyRollout never applies a rollout that the assistant has not seen, such as a person's destroy.
func (s *server) applyRollout(ctx context.Context, req *mcp.CallToolRequest, in Wait) (*mcp.CallToolResult, Applied, error) {
	if err := checkWait(in.Seconds); err != nil {
		return nil, Applied{}, err
	}
	if err := s.takeApplyTurn(ctx, ""); err != nil {
		return nil, Applied{}, err
	}
	defer s.endTurn()

	last, err := s.options.LastRollout()
	exchange := &Exchange{Rollout: s.rollout, Allowed: s.listShown()}
	if err := cmp.Or(err, s.policies.verifyCopies(), exchange.CheckRollout(last)); err != nil {
		return nil, Applied{}, err
	}
	result, err := s.runApply(ctx, req, append([]string{"apply", "--all"}, s.policies.policyFlags()...), exchange, in)
	return nil, result, err
}

// CheckRollout refuses to apply the rollout with this ID, unless the assistant has planned it.
func (e *Exchange) CheckRollout(id string) error {
	if id == "" || id != e.Rollout {
		return problem.New(api.Stale, "the last call of plan_rollout did not make the current rollout").WithHint("call plan_rollout, and review its result")
	}
	return nil
}
