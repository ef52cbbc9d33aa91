package mcp

import (
	"cmp"
	"context"
	"fmt"

	"github.com/modelcontextprotocol/go-sdk/mcp"

	"github.com/assize-iac/assize/internal/support/problem"
)

// An At names the stack that a tool acts on. It is not called Stack: embedded in another struct,
// that name would hide the field from the schema that AI assistants are given.
type At struct {
	Stack string `json:"stack,omitempty" jsonschema:"path or path:instance, relative to the repository root; defaults to the server's working directory"`
}

// A Plan names a saved plan of a stack.
type Plan struct {
	At
	Name string `json:"name,omitempty" jsonschema:"name of the saved plan: letters, digits, - and _; omit to use the stack's default plan"`
}

// A Query is an expression over a state.
type Query struct {
	At
	Expression string `json:"expression" jsonschema:"a CUE expression over resources and outputs, such as: [for r in resources if r.type == \"random_pet\" {r.values.id}]"`
}

// A Fixtures is the argument of an MCP tool call that names a directory of policy tests.
type Fixtures struct {
	Path string `json:"path" jsonschema:"a directory in the repository that contains policy tests"`
}

// A Shown is the result of show_plan.
type Shown struct {
	Outcome
	Digest string `json:"digest,omitempty" jsonschema:"digest of the saved plan file"`
	Owner  string `json:"owner,omitempty" jsonschema:"who made the plan: assistant or person"`
}

// These texts end the description of each MCP tool that starts a plan or an apply.
const (
	planOutlivesCall = " The work continues if this call times out or is cancelled: call plan_status for its result, and do not repeat the call."
	outlivesCall     = " The apply continues if this call times out or is cancelled: call apply_status for its result, and do not repeat the call."
)

// registerTools adds the tools.
func (s *server) registerTools(m *mcp.Server) {
	no := false
	reads := &mcp.ToolAnnotations{ReadOnlyHint: true, OpenWorldHint: &no}
	addTool(m, &mcp.Tool{Name: "check", Annotations: reads,
		Description: "Validate a CUE specification against its provider schemas without planning."}, s.handleCheck)
	addTool(m, &mcp.Tool{Name: "plan", Annotations: &mcp.ToolAnnotations{DestructiveHint: &no},
		Description: "Plan one stack, check the plan against the repository's and this server's policies, and save it. Exit code 5 means that it is denied, or needs a person's override." + planOutlivesCall}, s.handlePlan)
	addTool(m, &mcp.Tool{Name: "show_plan", Annotations: reads,
		Description: "Show the changes and policy findings of a saved plan: yours or a person's, whichever is newer. The plan can then be applied, even if a person made it."}, s.showPlan)
	addTool(m, &mcp.Tool{Name: "apply", Annotations: &mcp.ToolAnnotations{},
		Description: "Apply the plan of a stack that plan or show_plan has last shown you, after checking it against the repository's and this server's policies again. " +
			"A stale plan, or one that neither plan nor show_plan has shown you, is refused (exit code 3)." + outlivesCall}, s.handleApply)
	addTool(m, &mcp.Tool{Name: "plan_rollout", Annotations: &mcp.ToolAnnotations{DestructiveHint: &no},
		Description: "Plan several stacks in dependency order, each against the planned outputs of the others, and check the plans as plan does." + planOutlivesCall}, s.planRollout)
	addTool(m, &mcp.Tool{Name: "apply_rollout", Annotations: &mcp.ToolAnnotations{},
		Description: "Apply or resume the rollout of the last plan_rollout. It stops with exit code 3 at a new plan that needs a review." + outlivesCall}, s.applyRollout)
	addTool(m, &mcp.Tool{Name: "apply_status", Annotations: reads,
		Description: "Wait for the running apply or rollout, and return its result or its latest output. Repeat the call while the status is running. It also returns the result of a finished apply."}, s.applyStatus)
	addTool(m, &mcp.Tool{Name: "apply_interrupt", Annotations: &mcp.ToolAnnotations{IdempotentHint: true},
		Description: "Interrupt the running apply or rollout, as Ctrl-C does, and return as apply_status does. The state is saved, but a resource that is being created can be left tainted."}, s.interruptApply)
	addTool(m, &mcp.Tool{Name: "plan_status", Annotations: reads,
		Description: "Wait for the running plan, plan_rollout or drift, and return its result or its latest output. Repeat the call while the status is running. It also returns a finished one's result, with its whole log on request."}, s.planStatus)
	addTool(m, &mcp.Tool{Name: "plan_interrupt", Annotations: &mcp.ToolAnnotations{IdempotentHint: true, DestructiveHint: &no},
		Description: "Interrupt the running plan, plan_rollout or drift, as Ctrl-C does, and return as plan_status does."}, s.interruptPlan)
	addTool(m, &mcp.Tool{Name: "affected", Annotations: reads,
		Description: "List the stacks that the changes in the checkout affect, by wave and with the reason for each. It plans nothing."}, s.listAffected)
	addTool(m, &mcp.Tool{Name: "drift", Annotations: &mcp.ToolAnnotations{ReadOnlyHint: true},
		Description: "List the resources that were changed outside the configuration, and configuration that is not applied. It saves no plan." + planOutlivesCall}, s.checkDrift)
	addTool(m, &mcp.Tool{Name: "state_query", Annotations: reads,
		Description: "Evaluate a CUE expression over a stack's state. Sensitive values are masked."}, s.handleQuery)
	addTool(m, &mcp.Tool{Name: "graph", Annotations: reads,
		Description: "Show the repository's stacks and their dependencies."}, s.handleGraph)
	addTool(m, &mcp.Tool{Name: "policy_check", Annotations: reads,
		Description: "Check a saved plan against the repository's and this server's policies without applying it. The repository's checks run only in plan and apply."}, s.policyCheck)
	addTool(m, &mcp.Tool{Name: "policy_test", Annotations: reads,
		Description: "Run the policy tests in a directory of the repository."}, s.policyTest)
}

// addTool registers a tool. Its errors include hints. A command that fails sets isError and keeps its
// structured result (docs/reference/mcp.md#results).
func addTool[In any, Out interface{ hasFailed() bool }](m *mcp.Server, t *mcp.Tool, do mcp.ToolHandlerFor[In, Out]) {
	mcp.AddTool(m, t, func(ctx context.Context, req *mcp.CallToolRequest, in In) (*mcp.CallToolResult, Out, error) {
		result, out, err := do(ctx, req, in)
		if hint := problem.Hint(err); hint != "" {
			err = fmt.Errorf("%w; %s", err, hint)
		}
		if err == nil && out.hasFailed() {
			result = &mcp.CallToolResult{IsError: true}
		}
		return result, out, err
	})
}

func (s *server) handleCheck(ctx context.Context, req *mcp.CallToolRequest, in At) (*mcp.CallToolResult, Outcome, error) {
	if err := in.validate(); err != nil {
		return nil, Outcome{}, err
	}
	o, _, err := s.runCommand(ctx, req, command{dir: s.options.Dir, args: in.appendKey([]string{"spec", "check"})})
	return nil, o, err
}

func (s *server) handleGraph(ctx context.Context, req *mcp.CallToolRequest, _ struct{}) (*mcp.CallToolResult, Outcome, error) {
	o, _, err := s.runCommand(ctx, req, command{dir: s.options.Dir, args: []string{"graph"}})
	return nil, o, err
}

func (s *server) handleQuery(ctx context.Context, req *mcp.CallToolRequest, in Query) (*mcp.CallToolResult, Outcome, error) {
	if err := cmp.Or(checkArguments(in.Expression), in.validate()); err != nil {
		return nil, Outcome{}, err
	}
	o, _, err := s.runCommand(ctx, req, command{dir: s.options.Dir, args: in.appendKey([]string{"state", "query", in.Expression})})
	return nil, o, err
}

func (s *server) showPlan(ctx context.Context, req *mcp.CallToolRequest, in Saved) (*mcp.CallToolResult, Shown, error) {
	if err := in.validate(); err != nil {
		return nil, Shown{}, err
	}
	at, err := s.choosePlan(in, preferNewer)
	if err != nil {
		return nil, Shown{Outcome: s.describeFailure(err)}, nil
	}
	o, shown, err := s.runOnPlan(ctx, req, at, "show")
	if err != nil {
		return nil, Shown{}, err
	}
	if o.hasFailed() || len(shown) == 0 {
		return nil, Shown{Outcome: o}, nil
	}
	s.noteShown(shown)
	s.noteReviewed(in.Plan, at)
	return nil, Shown{Outcome: o, Digest: shown[0].Digest, Owner: at.ownerName()}, nil
}

func (s *server) policyCheck(ctx context.Context, req *mcp.CallToolRequest, in Saved) (*mcp.CallToolResult, Outcome, error) {
	if err := cmp.Or(s.policies.verifyCopies(), in.validate()); err != nil {
		return nil, Outcome{}, err
	}
	at, err := s.choosePlan(in, s.preferReviewed(""))
	if err != nil {
		return nil, s.describeFailure(err), nil
	}
	// The output has the policy findings but not the plan's changes, so it does not count as showing the plan to the AI
	// assistant.
	o, _, err := s.runOnPlan(ctx, req, at, append([]string{"policy", "check"}, s.policies.policyFlags()...)...)
	return nil, o, err
}

// runOnPlan runs a command that reads a saved plan with --show.
func (s *server) runOnPlan(ctx context.Context, req *mcp.CallToolRequest, at location, args ...string) (Outcome, []shownPlan, error) {
	if err := at.checkExists(); err != nil {
		return Outcome{}, nil, err
	}
	return s.runCommand(ctx, req, command{dir: at.dir, args: append(args, "--show", at.file), exchange: &Exchange{Stack: at.key, Owner: at.owner}})
}

func (s *server) policyTest(ctx context.Context, req *mcp.CallToolRequest, in Fixtures) (*mcp.CallToolResult, Outcome, error) {
	if err := cmp.Or(checkArguments(in.Path), s.checkDir(in.Path)); err != nil {
		return nil, Outcome{}, err
	}
	o, _, err := s.runCommand(ctx, req, command{dir: s.options.Dir, args: []string{"policy", "test", in.Path}})
	return nil, o, err
}
