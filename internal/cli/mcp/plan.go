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

// A NewPlan names the plan to make.
type NewPlan struct {
	Plan
	Wait
}

// A Planned is the result of plan, plan_rollout or drift.
type Planned struct {
	Progress
	Saved     *bool        `json:"saved,omitempty" jsonschema:"for plan: whether the plan was saved and can be applied"`
	Digest    string       `json:"digest,omitempty" jsonschema:"digest of the saved plan file"`
	Policies  []string     `json:"policies,omitempty" jsonschema:"the evaluated policies, each with its digest and outcome"`
	Summary   *api.Summary `json:"summary,omitempty"`
	ForPerson string       `json:"for_person,omitempty" jsonschema:"the command with which a person reviews and applies these plans; a plain assize apply does not use them"`
	Drifted   *bool        `json:"drifted,omitempty" jsonschema:"for drift: whether a stack has drifted; absent if the check failed"`
}

func (p Planned) hasFailed() bool { return p.Drifted == nil && p.Progress.hasFailed() }

// personCommand starts the command with which a person reviews and applies the assistant's plans.
const personCommand = "assize apply --assistant "

func (s *server) handlePlan(ctx context.Context, req *mcp.CallToolRequest, in NewPlan) (*mcp.CallToolResult, Planned, error) {
	if err := cmp.Or(in.validate(), checkWait(in.Seconds)); err != nil {
		return nil, Planned{}, err
	}
	if err := s.takeTurn(ctx, planRun, cmp.Or(in.Stack, ".")); err != nil {
		return nil, Planned{}, err
	}
	defer s.endTurn()

	at, err := s.locatePlan(in.Plan, stack.Assistant)
	if err != nil {
		return nil, Planned{Progress: finishedWith(s.describeFailure(err)), Saved: new(false)}, nil
	}
	if err := s.policies.verifyCopies(); err != nil {
		return nil, Planned{}, err
	}
	s.noteReviewed(in.Plan, at)

	args := append([]string{"plan"}, s.policies.policyFlags()...)
	forPerson := personCommand
	if in.Name != "" {
		args = append(args, "--out", at.file)
		forPerson += problem.ShellWord(at.file) + " "
	}
	describe := func(result *Planned, shown []shownPlan) {
		result.Saved = new(len(shown) > 0 && *result.ExitCode == 0)
		if len(shown) == 0 {
			return
		}
		result.Digest = shown[0].Digest
		result.Summary = &shown[0].Summary
		result.ForPerson = forPerson + problem.ShellWord(cmp.Or(in.Stack, at.key))
		for _, verdict := range shown[0].Policies {
			result.Policies = append(result.Policies, s.policies.restorePaths(verdict))
		}
	}
	c := command{args: in.appendKey(args), exchange: &Exchange{Stack: at.key, Owner: stack.Assistant}}
	result, err := s.startRun(ctx, req, &run{kind: planRun, stack: at.key, describe: describe}, c, in.Wait)
	return nil, result, err
}

func (s *server) planStatus(ctx context.Context, req *mcp.CallToolRequest, in Status) (*mcp.CallToolResult, Planned, error) {
	result, err := s.rejoinRun(ctx, req, planRun, in, false)
	return nil, result, err
}

func (s *server) interruptPlan(ctx context.Context, req *mcp.CallToolRequest, in Followup) (*mcp.CallToolResult, Planned, error) {
	result, err := s.rejoinRun(ctx, req, planRun, Status{Followup: in}, true)
	return nil, result, err
}

// A DriftCheck chooses the stacks to check for drift.
type DriftCheck struct {
	Stacks []string `json:"stacks,omitempty" jsonschema:"keys or patterns, such as **:prod. Omit to check every stack or, if the server runs below the repository's root, the stack in its working directory"`
	Skip   []string `json:"skip,omitempty" jsonschema:"keys or patterns to leave out"`
	Wait
}

// exitDrifted is the exit code of assize drift if a stack has drifted.
const exitDrifted = 2

func (s *server) checkDrift(ctx context.Context, req *mcp.CallToolRequest, in DriftCheck) (*mcp.CallToolResult, Planned, error) {
	args, err := s.listDriftArguments(in)
	if err := cmp.Or(checkWait(in.Seconds), err); err != nil {
		return nil, Planned{}, err
	}
	if err := s.takeTurn(ctx, planRun, ""); err != nil {
		return nil, Planned{}, err
	}
	defer s.endTurn()

	describe := func(result *Planned, _ []shownPlan) {
		if code := *result.ExitCode; code == 0 || code == exitDrifted {
			result.Drifted = new(code == exitDrifted)
		}
	}
	result, err := s.startRun(ctx, req, &run{kind: planRun, describe: describe}, command{args: args}, in.Wait)
	return nil, result, err
}

// listDriftArguments returns the command line of a drift check, which must not leave the server's working directory.
func (s *server) listDriftArguments(in DriftCheck) ([]string, error) {
	if err := checkSelection(in.Stacks, in.Skip); err != nil {
		return nil, err
	}
	args := slices.Concat([]string{"drift"}, skipFlags(in.Skip), in.Stacks)
	_, errBelowRoot := s.options.LastRollout()
	if errBelowRoot == nil {
		if len(in.Stacks) == 0 {
			args = append(args, "--all")
		}
		return args, nil
	}

	if slices.ContainsFunc(in.Stacks, stack.IsPattern) {
		return nil, problem.New(api.Refused, "a pattern could select stacks outside the server's working directory").WithHint("name each stack by its key")
	}
	if len(in.Stacks) == 0 {
		found, err := s.options.FindStack("", stack.Assistant)
		return append(args, found.Key), err
	}
	for _, key := range in.Stacks {
		if _, err := s.options.FindStack(key, stack.Assistant); err != nil {
			return nil, err
		}
	}
	return args, nil
}
