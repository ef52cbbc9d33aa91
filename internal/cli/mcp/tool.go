package mcp

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync"

	"github.com/modelcontextprotocol/go-sdk/mcp"

	"github.com/assize-iac/assize/api"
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

// A Fixtures names a policy's tests.
type Fixtures struct {
	Path string `json:"path" jsonschema:"a directory in the repository that contains policy tests"`
}

// A Planned is the result of a plan.
type Planned struct {
	Outcome
	Saved    bool         `json:"saved" jsonschema:"whether the plan was saved and can be applied"`
	Digest   string       `json:"digest,omitempty" jsonschema:"digest of the saved plan file"`
	Policies []string     `json:"policies,omitempty" jsonschema:"the evaluated policies, each with its digest and outcome"`
	Summary  *api.Summary `json:"summary,omitempty"`
}

// registerTools adds the tools.
func (s *server) registerTools(m *mcp.Server) {
	no := false
	reads := &mcp.ToolAnnotations{ReadOnlyHint: true, OpenWorldHint: &no}
	addTool(m, &mcp.Tool{Name: "check", Annotations: reads,
		Description: "Validate a CUE specification against its provider schemas without planning."}, s.handleCheck)
	addTool(m, &mcp.Tool{Name: "plan", Annotations: &mcp.ToolAnnotations{DestructiveHint: &no},
		Description: "Plan one stack, check the plan against the repository's and this server's policies, and save it. Exit code 5 means that it is denied, or needs a person's override."}, s.handlePlan)
	addTool(m, &mcp.Tool{Name: "show_plan", Annotations: reads,
		Description: "Show the changes and policy findings of a saved plan."}, s.showPlan)
	addTool(m, &mcp.Tool{Name: "apply", Annotations: &mcp.ToolAnnotations{},
		Description: "Apply a saved plan after checking it against the repository's and this server's policies again. A stale plan is refused (exit code 3)."}, s.handleApply)
	addTool(m, &mcp.Tool{Name: "plan_rollout", Annotations: &mcp.ToolAnnotations{DestructiveHint: &no},
		Description: "Plan several stacks in dependency order, each against the planned outputs of the others, and check the plans as plan does."}, s.planRollout)
	addTool(m, &mcp.Tool{Name: "apply_rollout", Annotations: &mcp.ToolAnnotations{},
		Description: "Apply or resume the rollout of the last plan_rollout. It stops with exit code 3 at a new plan that needs a review."}, s.applyRollout)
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
	o, err := s.runForStack(ctx, req, in, "spec", "check")
	return nil, o, err
}

func (s *server) handleGraph(ctx context.Context, req *mcp.CallToolRequest, _ struct{}) (*mcp.CallToolResult, Outcome, error) {
	o, err := s.runCommand(ctx, req, s.options.Dir, "graph")
	return nil, o, err
}

func (s *server) handleQuery(ctx context.Context, req *mcp.CallToolRequest, in Query) (*mcp.CallToolResult, Outcome, error) {
	if err := checkArguments(in.Expression); err != nil {
		return nil, Outcome{}, err
	}
	o, err := s.runForStack(ctx, req, in.At, "state", "query", in.Expression)
	return nil, o, err
}

func (s *server) handlePlan(ctx context.Context, req *mcp.CallToolRequest, in Plan) (*mcp.CallToolResult, Planned, error) {
	at, err := s.locatePlan(in)
	if err != nil {
		return nil, Planned{}, err
	}
	s.working.Lock()
	defer s.working.Unlock()
	if err := s.policies.verifyCopies(); err != nil {
		return nil, Planned{}, err
	}
	args := append([]string{"plan"}, s.policies.policyFlags()...)
	if in.Name != "" {
		args = append(args, "--out", at.file)
	}
	o, err := s.runForStack(ctx, req, in.At, args...)
	if err != nil {
		return nil, Planned{}, err
	}
	planned := Planned{Outcome: o}
	if o.ExitCode == 0 {
		err = planned.readWarrant(at.warrant, s.policies)
	}
	return nil, planned, err
}

func (s *server) handleApply(ctx context.Context, req *mcp.CallToolRequest, in Plan) (*mcp.CallToolResult, Outcome, error) {
	at, err := s.locatePlan(in)
	if err != nil {
		return nil, Outcome{}, err
	}
	s.working.Lock()
	defer s.working.Unlock()
	if err := cmp.Or(at.checkExists(), s.policies.verifyCopies()); err != nil {
		return nil, Outcome{}, err
	}
	args := append([]string{"apply", "--unnamed"}, s.policies.policyFlags()...)
	if in.Name != "" {
		args = append(args, at.file)
	}
	o, err := s.runForStack(ctx, req, in.At, args...)
	return nil, o, err
}

func (s *server) showPlan(ctx context.Context, req *mcp.CallToolRequest, in Plan) (*mcp.CallToolResult, Outcome, error) {
	at, err := s.locatePlan(in)
	if err != nil {
		return nil, Outcome{}, err
	}
	if err := at.checkExists(); err != nil {
		return nil, Outcome{}, err
	}
	o, err := s.runCommand(ctx, req, at.dir, "show", "--show", at.file)
	return nil, o, err
}

func (s *server) policyCheck(ctx context.Context, req *mcp.CallToolRequest, in Plan) (*mcp.CallToolResult, Outcome, error) {
	at, err := s.locatePlan(in)
	if err != nil {
		return nil, Outcome{}, err
	}
	if err := cmp.Or(at.checkExists(), s.policies.verifyCopies()); err != nil {
		return nil, Outcome{}, err
	}
	o, err := s.runCommand(ctx, req, at.dir, append([]string{"policy", "check", "--show", at.file}, s.policies.policyFlags()...)...)
	return nil, o, err
}

func (s *server) policyTest(ctx context.Context, req *mcp.CallToolRequest, in Fixtures) (*mcp.CallToolResult, Outcome, error) {
	if err := checkArguments(in.Path); err != nil {
		return nil, Outcome{}, err
	}
	if _, err := s.resolveDir(in.Path); err != nil {
		return nil, Outcome{}, err
	}
	o, err := s.runCommand(ctx, req, s.options.Dir, "policy", "test", in.Path)
	return nil, o, err
}

// runForStack runs a command about a stack: the one that is named, or the directory of the
// server.
func (s *server) runForStack(ctx context.Context, req *mcp.CallToolRequest, in At, args ...string) (Outcome, error) {
	if in.Stack != "" {
		if err := checkArguments(in.Stack); err != nil {
			return Outcome{}, err
		}
		args = append(args, in.Stack)
	}
	return s.runCommand(ctx, req, s.options.Dir, args...)
}

// A saved is the location of a saved plan.
type saved struct{ dir, file, warrant string }

// checkExists returns an error if the plan was not saved.
func (at saved) checkExists() error {
	if _, err := os.Lstat(at.warrant); err != nil {
		return problem.New(api.NotFound, "saved plan not found").WithHint("call the plan tool first; the preview of a dependent stack is in the result of plan_rollout")
	}
	return nil
}

// planName matches a valid name for a saved plan. Paths are not allowed.
var planName = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^[A-Za-z0-9_][A-Za-z0-9_-]{0,63}$`) })

// locatePlan returns a saved plan's location, which is always in its stack's private directory
// (docs/reference/mcp.md#arguments).
func (s *server) locatePlan(in Plan) (saved, error) {
	path, instance, _ := strings.Cut(in.Stack, ":")
	for _, word := range []string{in.Stack, in.Name} {
		if word != "" {
			if err := checkArguments(word); err != nil {
				return saved{}, err
			}
		}
	}
	for _, name := range []string{in.Name, instance} {
		if name != "" && !planName().MatchString(name) {
			return saved{}, problem.New(api.Invalid, "invalid plan or instance name %.80q: must be 1 to 64 letters, digits, - or _, and not start with -", name).
				WithHint("pass a name, not a path")
		}
	}
	dir, err := s.resolveDir(path)
	if err != nil {
		return saved{}, err
	}
	home := s.options.PrivateDir(dir)
	relative := func(name string) string { return strings.TrimPrefix(name, dir+string(filepath.Separator)) }
	if in.Name != "" {
		file := filepath.Join(home, in.Name+".saved")
		return saved{dir: dir, file: relative(file), warrant: file + ".warrant.json"}, nil
	}
	if instance != "" {
		home = filepath.Join(home, "instances", instance)
	}
	at := saved{dir: dir, file: relative(filepath.Join(home, "plan.tfplan")), warrant: filepath.Join(home, "plan.warrant.json")}
	return at, nil
}

// resolveDir resolves a directory in the repository. It rejects one that escapes by its name or through
// a link.
func (s *server) resolveDir(path string) (string, error) {
	if path == "" {
		path = "."
	}
	root, err := os.OpenRoot(s.options.Dir)
	if err != nil {
		return "", problem.New(api.Unavailable, "cannot read the server's working directory: %w", err)
	}
	defer root.Close()
	info, err := root.Stat(filepath.FromSlash(path))
	if err != nil || !info.IsDir() {
		return "", problem.New(api.NotFound, "invalid path %.200q: must be a directory inside the repository", path).WithHint("call the graph tool to list the stacks")
	}
	return filepath.Join(s.options.Dir, filepath.FromSlash(path)), nil
}

// readWarrant extracts the warrant fields that the assistant needs.
func (p *Planned) readWarrant(warrant string, policies *pinned) error {
	data, err := os.ReadFile(warrant)
	if err != nil {
		return problem.New(api.Unavailable, "cannot read the plan's warrant: %w", err)
	}
	var w api.Warrant
	if err := json.Unmarshal(data, &w); err != nil {
		return problem.New(api.Invalid, "cannot parse the plan's warrant: %w", err)
	}
	p.Saved, p.Digest, p.Summary = true, w.Binding.Plan, &w.Summary
	for _, j := range w.Verdicts {
		p.Policies = append(p.Policies, policies.restorePaths(j.Path)+" ("+j.Digest+") "+string(j.Outcome))
	}
	return nil
}
