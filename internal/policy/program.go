package policy

import (
	"context"
	"slices"
	"time"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/policy/input"
)

// A Compiler is an [Engine] that separates running a policy from the work that
// needs a decoded plan. Only the [Program] has to run in a confined process, which
// therefore does not decode the plan again.
type Compiler interface {
	Compile(Source) (Program, error)
	// EvaluateWith is [Engine.Evaluate] with a compiled policy. It runs no policy code itself.
	EvaluateWith(Program, Source, *plan.Plan) (api.Verdict, error)
}

// A Program is a compiled policy. It does not depend on [Source.Run], and it is
// not safe for concurrent use.
type Program interface {
	// Contract returns the policy's decision contract, or nil.
	Contract() *api.Contract
	// Eval returns the findings, rule names and notes for one document.
	Eval(Document) (api.Verdict, error)
}

// A Document is the input of one evaluation.
type Document struct {
	JSON            []byte               `json:"-"` // already validated
	UniqueAddresses bool                 // no two resource changes share an address
	Now             time.Time            // zero for the system clock
	Cost            *api.CostEstimate    // for input.run of conftest-style Rego; may be nil
	Stack           *api.InputSubject    // for input.stack of conftest-style Rego; may be nil
	Causes          map[string]api.Cause // for input.causes of Rego, by the key of each change
	HasModules      bool                 // the plan has resources in modules
	Notes           []string             `json:"-"` // the plan's blind spots for the policy
	Copies          input.Copies         `json:"-"` // a decision's input with the possible copies of secrets kept
}

// A Cancellable is an [Engine] whose work can be interrupted.
type Cancellable interface {
	WithContext(context.Context) Engine
}

// WithContext returns engines that stop with an error when ctx ends. Engines
// whose work is bounded by their input are returned unchanged.
func WithContext(ctx context.Context, engines []Engine) []Engine {
	engines = slices.Clone(engines)
	for i, e := range engines {
		if c, ok := e.(Cancellable); ok {
			engines[i] = c.WithContext(ctx)
		}
	}
	return engines
}
