package regoengine

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/open-policy-agent/opa/v1/ast"
	"github.com/open-policy-agent/opa/v1/topdown"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/policy"
	"github.com/assize-iac/assize/internal/support/problem"
)

const (
	// builtinErrorRule is the rule of the warnings that --builtin-errors warn gives.
	builtinErrorRule = "builtin-error"
	// maxTraceEvents bounds the search for the resource behind a built-in error.
	maxTraceEvents = 2_000_000
)

// A failedCall is a built-in call in the policy's text that failed at least once.
type failedCall struct {
	builtin   string
	at        *ast.Location
	count     int
	traced    bool
	addresses []string // of the resources in scope at the first failure
}

// message describes the failed built-in call. It omits OPA's error text, which may quote part of a secret, and a part
// cannot be redacted.
func (f *failedCall) message() string {
	return fmt.Sprintf("%s failed on a value of %s (%s)", f.builtin, cmp.Or(strings.Join(f.addresses, " or "), "the plan"), formatPosition(f.at))
}

// reportBuiltinErrors turns failed built-in calls into an error, or into one
// warning per call if the user asked for that.
func (c *compiledPolicy) reportBuiltinErrors(failures []topdown.Error, e evaluation) (warnings []api.Finding, err error) {
	if len(failures) == 0 {
		return nil, nil
	}
	warn := c.options.BuiltinErrors == policy.BuiltinErrorsWarn && c.contract == nil
	if !warn {
		failures = failures[:1]
	}
	calls := c.traceFailures(failures, e)
	if !warn {
		hint := "test the value first, for example with is_string, is_number or json.is_valid"
		if c.contract == nil {
			hint += "; --builtin-errors warn (builtin_errors: warn in assize.yaml) treats the call as undefined, as conftest does"
		}
		return nil, evaluationError("%s", calls[0].message()).WithHint("%s", hint)
	}
	for _, call := range calls {
		f := api.Finding{Engine: api.Rego, Rule: builtinErrorRule, Level: api.Warn}
		f.Message = fmt.Sprintf("%s; %s treated as undefined", call.message(), problem.Count(call.count, "call was", "calls were"))
		if len(call.addresses) == 1 {
			f.Address = call.addresses[0]
		}
		warnings = append(warnings, f)
	}
	return warnings, nil
}

// traceFailures groups failures by call and evaluates again with a tracer to find
// their resources. Tracing is too slow to leave on for the first run.
func (c *compiledPolicy) traceFailures(failures []topdown.Error, e evaluation) (calls []*failedCall) {
	t := &failureTracer{
		input: e.input, capabilities: c.compiler.Capabilities(), cancel: topdown.NewCancel(),
		calls: map[*ast.Location]*failedCall{},
	}
	for _, f := range failures {
		if t.calls[f.Location] == nil {
			name, _, _ := strings.Cut(f.Message, ":")
			if !isBuiltin(name) {
				name = "a built-in"
			}
			t.calls[f.Location] = &failedCall{builtin: name, at: f.Location}
			calls = append(calls, t.calls[f.Location])
		}
		t.calls[f.Location].count++
	}
	t.pending = len(calls)
	e.tracer, e.cancel = t, t.cancel
	_, _, _ = c.run(e) // only the trace matters: the tracer cancels this run, and the first result stands
	return calls
}

// A failureTracer finds the resources that are in scope when a call fails.
type failureTracer struct {
	input        ast.Value
	capabilities *ast.Capabilities
	cancel       topdown.Cancel
	calls        map[*ast.Location]*failedCall
	pending      int
	events       int
	stack        []topdown.Event // the Enter events of the active bodies
}

func (*failureTracer) Enabled() bool               { return true }
func (*failureTracer) Config() topdown.TraceConfig { return topdown.TraceConfig{} }

func (t *failureTracer) TraceEvent(event topdown.Event) {
	t.events++
	if t.events > maxTraceEvents || t.pending == 0 {
		t.cancel.Cancel()
		return
	}
	if event.Op == topdown.EnterOp {
		t.stack = append(t.stack[:t.findQuery(event.ParentID)+1], event)
	}
	expr, ok := event.Node.(*ast.Expr)
	if !ok || event.Op != topdown.EvalOp {
		return
	}
	call := t.calls[expr.Location]
	if call == nil || call.traced || !t.callFails(event, expr) {
		return
	}
	call.traced = true
	t.pending--
	for i := t.findQuery(event.QueryID); i >= 0 && len(call.addresses) == 0; i-- {
		call.addresses = t.addressesIn(t.stack[i])
	}
}

func (t *failureTracer) findQuery(queryID uint64) int {
	return slices.IndexFunc(t.stack, func(e topdown.Event) bool { return e.QueryID == queryID })
}

// callFails repeats a call, because trace events do not tell an error from false.
func (t *failureTracer) callFails(event topdown.Event, expr *ast.Expr) bool {
	if !expr.IsCall() {
		return false
	}
	builtin := topdown.GetBuiltin(expr.Operator().String())
	if builtin == nil {
		return false
	}
	var operands []*ast.Term
	for _, operand := range expr.Operands() {
		operands = append(operands, event.Plug(operand))
	}
	ctx := topdown.BuiltinContext{Context: context.Background(), Location: expr.Location, Capabilities: t.capabilities, Cancel: t.cancel}
	return builtin(ctx, operands, func(*ast.Term) error { return nil }) != nil
}

// addressesIn returns the addresses of the resources that a body has bound.
func (t *failureTracer) addressesIn(body topdown.Event) (addresses []string) {
	add := func(v ast.Value) {
		if _, ok := v.(ast.Object); !ok {
			return
		}
		found, _ := v.Find(ast.Ref{ast.StringTerm("address")})
		if address, ok := found.(ast.String); ok {
			addresses = append(addresses, string(address))
		}
	}
	ast.WalkTerms(body.Node, func(term *ast.Term) bool {
		value := body.Plug(term).Value
		add(value)
		if ref, ok := value.(ast.Ref); ok && ref.HasPrefix(ast.InputRootRef) {
			for end := 2; end <= len(ref); end++ {
				found, _ := t.input.Find(ref[1:end])
				add(found)
			}
		}
		return false
	})
	return dedupeNames(addresses)
}
