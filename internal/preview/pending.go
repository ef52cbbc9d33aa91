package preview

import (
	"maps"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/repo/scan"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/support/lazy"
	"github.com/assize-iac/assize/internal/support/problem"
)

// Pending holds the planned, unapplied outputs of stacks, by stack key. It can be
// stored as JSON, and contains sensitive values in clear text.
type Pending map[string]PendingStack

// A PendingStack is the state that a stack will write and the outputs in it.
type PendingStack struct {
	State   stack.State `json:"state"`
	Outputs Outputs     `json:"outputs"`
}

// Add records a plan with changes if applying it changes an output or creates the
// stack's first state.
func (p Pending) Add(s stack.Stack, planned *plan.Plan, prior api.State) {
	changed := slices.ContainsFunc(planned.Outputs, func(o plan.Output) bool { return o.Action != plan.NoOp })
	if changed || prior.Lineage == "" {
		p[s.Key.String()] = PendingStack{s.State.Address(), planned.OutputsAfter()}
	}
}

// ReadBy returns the part of p that a stack reads.
func (p Pending) ReadBy(reading scan.Reading) Pending {
	read := map[stack.State]bool{}
	for _, r := range reading.Reads {
		for _, state := range r.States {
			read[state] = true
		}
	}
	out := Pending{}
	for key, s := range p {
		if read[s.State] && s.State != (stack.State{}) {
			out[key] = s
		}
	}
	return out
}

// Keys returns the sorted stack keys.
func (p Pending) Keys() []string { return slices.Sorted(maps.Keys(p)) }

// Upstreams returns the outputs by state, for [Mirror].
func (p Pending) Upstreams() Upstreams {
	out := Upstreams{}
	for _, s := range p {
		out[s.State] = s.Outputs
	}
	delete(out, stack.State{}) // drop the entry of stacks whose state address is not known
	return out
}

// Explain lists the unknown and sensitive outputs, without values.
func (p Pending) Explain() string {
	named := map[string]Outputs{}
	for key, s := range p {
		named[key] = s.Outputs
	}
	return Explain(named)
}

// unavailableValue matches the tools' diagnostics about unknown or sensitive values.
var unavailableValue = lazy.Regexp(`until apply|after apply|not yet known|[Ss]ensitive`)

// Annotate adds [Pending.Explain] as a hint to a failed preview's error, if the tool's output blames an unknown or
// sensitive value.
func (p Pending) Annotate(err error, output string) error {
	_, diagnostics, _ := strings.Cut(output, "Error: ")
	hint := p.Explain()
	if hint == "" || err == nil || problem.Hint(err) != "" || !unavailableValue().MatchString(diagnostics) {
		return err
	}
	return problem.New(problem.Code(err), "%w", err).WithHint("%s", hint)
}
