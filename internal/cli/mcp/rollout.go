package mcp

import (
	"cmp"
	"context"
	"slices"

	"github.com/modelcontextprotocol/go-sdk/mcp"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/support/problem"
)

// selectionMax bounds the keys and patterns of one call.
const selectionMax = 1000

// A Selection chooses the stacks of a rollout.
type Selection struct {
	Stacks []string `json:"stacks,omitempty" jsonschema:"keys or patterns, such as **:dev; ** selects all. Omit for the stacks that the changes affect"`
	Base   string   `json:"base,omitempty" jsonschema:"a Git revision; only the stacks affected since it are selected"`
	Skip   []string `json:"skip,omitempty" jsonschema:"keys or patterns to leave out"`
}

// A NewRollout is the rollout to plan.
type NewRollout struct {
	Selection
	Wait
}

func checkSelection(stacks, skip []string) error {
	if len(stacks)+len(skip) > selectionMax {
		return problem.New(api.TooLarge, "a call can name at most %d stacks", selectionMax).WithHint("use a pattern")
	}
	return checkArguments(slices.Concat(stacks, skip)...)
}

func skipFlags(patterns []string) (args []string) {
	for _, pattern := range patterns {
		args = append(args, "--skip", pattern)
	}
	return args
}

func (in Selection) validate() error {
	return cmp.Or(checkSelection(in.Stacks, in.Skip), checkArguments(cmp.Or(in.Base, "HEAD")))
}

// listFlags returns the flags of --base and --skip.
func (in Selection) listFlags() []string {
	if in.Base == "" {
		return skipFlags(in.Skip)
	}
	return append(skipFlags(in.Skip), "--base", in.Base)
}

func (in Selection) listPlanArguments() []string {
	args := in.listFlags()
	if in.Base == "" && len(in.Stacks) == 0 {
		args = append(args, "--affected")
	}
	// Repeat the key, because a single key would plan the stack alone instead of starting a rollout.
	if len(args) == 0 && len(in.Stacks) == 1 {
		args = append(args, in.Stacks[0])
	}
	return append(args, in.Stacks...)
}

func (s *server) listAffected(ctx context.Context, req *mcp.CallToolRequest, in Selection) (*mcp.CallToolResult, Outcome, error) {
	if err := in.validate(); err != nil {
		return nil, Outcome{}, err
	}
	o, _, err := s.runCommand(ctx, req, command{dir: s.options.Dir, args: slices.Concat([]string{"affected"}, in.listFlags(), in.Stacks)})
	return nil, o, err
}

func (s *server) planRollout(ctx context.Context, req *mcp.CallToolRequest, in NewRollout) (*mcp.CallToolResult, Planned, error) {
	if err := cmp.Or(in.validate(), checkWait(in.Seconds)); err != nil {
		return nil, Planned{}, err
	}
	if err := s.takeTurn(ctx, planRun, ""); err != nil {
		return nil, Planned{}, err
	}
	defer s.endTurn()

	before, errRecord := s.options.LastRollout()
	if err := cmp.Or(errRecord, s.policies.verifyCopies()); err != nil {
		return nil, Planned{}, err
	}
	r := &run{kind: planRun}
	r.describe = func(result *Planned, shown []shownPlan) {
		if len(shown) > 0 {
			result.ForPerson = personCommand + "--all"
		}
		s.noteRollout(r, before)
	}
	s.mu.Lock()
	s.rollout = ""
	s.unreadRollout = r
	clear(s.reviewed)
	s.mu.Unlock()

	args := slices.Concat([]string{"plan"}, s.policies.policyFlags(), in.listPlanArguments())
	result, err := s.startRun(ctx, req, r, command{args: args, exchange: &Exchange{Owner: stack.Assistant}}, in.Wait)
	return nil, result, err
}

// noteRollout lets the assistant apply the rollout that r has planned, when it first gets the result of its latest
// plan_rollout. before is the ID of the rollout that r was to replace.
func (s *server) noteRollout(r *run, before string) {
	after, _ := s.options.LastRollout() // without a readable rollout, there is nothing to apply
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.unreadRollout != r {
		return
	}
	s.unreadRollout = nil
	if after != before {
		s.rollout = after
	}
}

// applyRollout never applies a rollout that the assistant has not seen, such as that of an earlier session.
func (s *server) applyRollout(ctx context.Context, req *mcp.CallToolRequest, in Wait) (*mcp.CallToolResult, Progress, error) {
	if err := checkWait(in.Seconds); err != nil {
		return nil, Progress{}, err
	}
	if err := s.takeTurn(ctx, applyRun, ""); err != nil {
		return nil, Progress{}, err
	}
	defer s.endTurn()

	last, err := s.options.LastRollout()
	exchange := &Exchange{Owner: stack.Assistant, Allowed: s.listShown()}
	s.mu.Lock()
	exchange.Rollout = s.rollout
	s.mu.Unlock()
	if err := cmp.Or(err, s.policies.verifyCopies(), exchange.CheckRollout(last)); err != nil {
		return nil, Progress{}, err
	}
	c := command{args: append([]string{"apply", "--all"}, s.policies.policyFlags()...), exchange: exchange}
	result, err := s.startRun(ctx, req, &run{kind: applyRun}, c, in)
	return nil, result.Progress, err
}

// CheckRollout refuses to apply the rollout with this ID, unless the assistant has planned it.
func (e *Exchange) CheckRollout(id string) error {
	if id == "" || id != e.Rollout {
		return problem.New(api.Stale, "the last call of plan_rollout did not make the current rollout").WithHint("call plan_rollout, and review its result; after a time-out, plan_status returns that result")
	}
	return nil
}
