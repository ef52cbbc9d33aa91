// Package cause decides why each change is in a plan: a pull request causes it, or it is inherited
// (docs/concepts/causes.md). An edit is inherited if it overwrites drift, or if the base's own plan has it too. [Find]
// compares with that plan if there is one, and otherwise infers it from the edited code. The package does no I/O.
package cause

import (
	"encoding/json"
	"slices"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/plan/compare"
)

// Evidence is what is known besides the plan itself. With none, only the edits that overwrite drift have a known cause.
type Evidence struct {
	Reach   *Reach     `json:"reach,omitempty"` // nil if the edits are not known, or there is no pull request
	History History    `json:"history,omitzero"`
	Base    *plan.Plan `json:"-"` // the plan of the base branch from the same state, or nil
}

// Encode returns the evidence for [api.Binding], or nil if it says nothing about a pull request.
func (e Evidence) Encode() json.RawMessage {
	if e.Reach == nil {
		return nil
	}
	text, _ := json.Marshal(e) // it holds only plain values
	return text
}

// Decode reads the result of [Evidence.Encode]. Anything else is no evidence.
func Decode(text json.RawMessage) (e Evidence) {
	if json.Unmarshal(text, &e) != nil {
		return Evidence{}
	}
	return e
}

// Find returns the causes of a plan's changes. The plan needs its flags and its supplement.
func Find(p *plan.Plan, e Evidence) *plan.Causes {
	causes := &plan.Causes{Changes: map[string]api.Cause{}, Compared: e.Base != nil}
	if p.Flags.Destroy {
		return causes
	}
	f := newFinder(p, e)
	for _, c := range f.changes {
		if cause := f.findCause(c); cause.Kind != api.CauseUnknown || cause.Source != "" || len(cause.Edits) > 0 {
			causes.Changes[c.Key()] = cause
		}
	}
	causes.Deferred = f.listDeferred()
	if e.Base != nil {
		causes.BaseIsEmpty = isEmpty(e.Base)
		causes.Recurring = f.listRecurring()
		causes.Outputs = f.listInheritedOutputs()
	}
	return causes
}

// An edit is one settable value that a change edits. With an empty path, it is the creation, destruction or replacement itself.
type edit = compare.AttributeEdit

// A change is a changed resource with its edits, of which it has at least one.
type change struct {
	*plan.Change
	edits []edit
}

type finder struct {
	Evidence
	plan    *plan.Plan
	changes []change

	drift       map[string]drift        // by address
	baseChanges map[string]*plan.Change // by key
	keys        keyIndex
	hasObjects  bool // the state is not empty
	blocks      plan.Configuration
}

func newFinder(p *plan.Plan, e Evidence) *finder {
	p = p.WithoutGuesses()
	f := &finder{Evidence: e, plan: p, drift: indexDrift(p), baseChanges: map[string]*plan.Change{}}
	f.keys = keyIndex{instances: map[string]bool{}, members: map[string]bool{}}
	for i := range p.Changes {
		c := &p.Changes[i]
		f.hasObjects = f.hasObjects || c.Before != nil
		_, drifted := f.drift[c.Address]
		if !c.HasCause() || e.Reach == nil && e.Base == nil && !drifted {
			continue
		}
		edits := listEdits(p, c)
		f.changes = append(f.changes, change{c, edits})
		for _, e := range edits {
			f.keys.add(c, e.Path)
		}
	}
	if e.Reach != nil {
		f.blocks = p.Configuration()
	}
	if e.Base != nil {
		for i := range e.Base.Changes {
			f.baseChanges[e.Base.Changes[i].Key()] = &e.Base.Changes[i]
		}
	}
	return f
}

func listEdits(p *plan.Plan, c *plan.Change) (edits []edit) {
	if c.Action == plan.Update || c.Action == plan.Replace {
		edits = compare.ListEdits(p, c)
	}
	isUnforced := c.Action == plan.Replace && len(c.ReplacePaths) == 0 // tainted, triggered or requested
	if len(edits) == 0 || isUnforced || isRefactored(c) {
		edits = append(edits, edit{})
	}
	return edits
}

func isRefactored(c *plan.Change) bool {
	return c.Importing != nil || c.PreviousAddress != "" && c.PreviousAddress != c.Address || c.Has("forget")
}

// A verdict is the cause of one edit.
type verdict struct {
	kind   api.CauseKind
	origin api.Origin
}

var own = verdict{kind: api.CauseOwn}

// findCause combines the causes of a change's edits. A change is the pull request's if any of them is.
func (f *finder) findCause(c change) api.Cause {
	var inherited []api.InheritedEdit
	var unknown *verdict
	isOwn := false
	for _, e := range c.edits {
		switch v := f.judgeEdit(c, e); v.kind {
		case api.CauseInherited:
			inherited = append(inherited, api.InheritedEdit{Path: e.Path.String(), Origin: v.origin})
			isOwn = isOwn || f.altersInherited(c, e, v)
		case api.CauseOwn:
			isOwn = true
		default:
			unknown = &v
		}
	}
	switch {
	case isOwn:
		return api.Cause{Kind: api.CauseOwn, Edits: inherited}
	case unknown != nil:
		return api.Cause{Kind: api.CauseUnknown, Origin: unknown.origin, Edits: inherited}
	}
	// Undoing a change made outside is what a reviewer most needs to know.
	first := max(slices.IndexFunc(inherited, func(e api.InheritedEdit) bool { return e.Source == api.SourceOutside }), 0)
	return api.Cause{Kind: api.CauseInherited, Origin: inherited[first].Origin, Edits: inherited}
}

func (f *finder) judgeEdit(c change, e edit) verdict {
	switch {
	case f.overwritesDrift(c.Change, e.Path):
		return verdict{api.CauseInherited, api.Origin{Source: api.SourceOutside}}
	case f.Base != nil:
		return f.compareEdit(c, e)
	case f.Reach != nil:
		return f.inferEdit(c, e)
	}
	return verdict{kind: api.CauseUnknown}
}

// altersInherited reports whether the pull request has a part in the result of an inherited edit: it gives a drifted
// attribute a new value, or edits the block of an object that would be created anyway.
func (f *finder) altersInherited(c change, e edit, v verdict) bool {
	switch {
	case f.Reach == nil || c.After == nil:
		return false
	case len(e.Path) == 0:
		return c.Action == plan.Create && f.isCertain(f.Reach.linkOfAny(c.Change)&^ReadsState, c, e)
	}
	attribute := e.Path[0].Key
	return v.origin.Source == api.SourceOutside && f.isCertain(f.Reach.linkOf(c.Change, attribute), c, e) && !f.restoresDrifted(c.Change, attribute)
}

// overlaps reports whether one path leads to the other.
func overlaps(a, b plan.Path) bool {
	n := min(len(a), len(b))
	return slices.Equal(a[:n], b[:n])
}
