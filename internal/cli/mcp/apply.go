package mcp

import (
	"cmp"
	"context"

	"github.com/modelcontextprotocol/go-sdk/mcp"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/support/lazy"
	"github.com/assize-iac/assize/internal/support/problem"
)

// An Apply names the saved plan to apply.
type Apply struct {
	Saved
	Wait
	Digest string `json:"digest,omitempty" jsonschema:"the digest that plan or show_plan returned; only that plan is applied. Required for a plan that was shown before this server started"`
}

var digestForm = lazy.Regexp(`^sha256:[0-9a-f]{64}$`)

func (s *server) handleApply(ctx context.Context, req *mcp.CallToolRequest, in Apply) (*mcp.CallToolResult, Progress, error) {
	if err := cmp.Or(in.validate(), checkWait(in.Seconds)); err != nil {
		return nil, Progress{}, err
	}
	if in.Digest != "" && !digestForm().MatchString(in.Digest) {
		return nil, Progress{}, problem.New(api.Invalid, "invalid digest %.80q: must be sha256: and 64 hexadecimal digits", in.Digest).
			WithHint("pass the digest from the result of plan or show_plan")
	}
	if err := s.takeTurn(ctx, applyRun, cmp.Or(in.Stack, ".")); err != nil {
		return nil, Progress{}, err
	}
	defer s.endTurn()

	at, err := s.choosePlan(in.Saved, s.preferReviewed(in.Digest))
	if err != nil {
		return nil, finishedWith(s.describeFailure(err)), nil
	}
	if err := cmp.Or(at.checkExists(), s.policies.verifyCopies()); err != nil {
		return nil, Progress{}, err
	}
	exchange := &Exchange{Stack: at.key, Owner: at.owner, Allowed: s.listShown()}
	switch {
	case in.Digest != "":
		exchange.Allowed = []string{in.Digest}
	case at.owner == stack.Person && in.Owner == "" && !s.hasReviewed(at):
		exchange.Allowed = nil // the assistant may have seen this plan earlier, but now means its own, which is missing
	}
	args := append([]string{"apply", "--unnamed"}, s.policies.policyFlags()...)
	if in.Name != "" {
		args = append(args, at.file)
	}
	result, err := s.startRun(ctx, req, &run{kind: applyRun, stack: at.key}, command{args: in.appendKey(args), exchange: exchange}, in.Wait)
	return nil, result.Progress, err
}

func (s *server) applyStatus(ctx context.Context, req *mcp.CallToolRequest, in Status) (*mcp.CallToolResult, Progress, error) {
	result, err := s.rejoinRun(ctx, req, applyRun, in, false)
	return nil, result.Progress, err
}

func (s *server) interruptApply(ctx context.Context, req *mcp.CallToolRequest, in Followup) (*mcp.CallToolResult, Progress, error) {
	result, err := s.rejoinRun(ctx, req, applyRun, Status{Followup: in}, true)
	return nil, result.Progress, err
}
