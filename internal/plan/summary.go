package plan

import (
	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/plan/mark"
)

// Summary counts the plan's changes. Deleting a deposed object counts as a delete. A replacement
// also destroys, but is one object in the blast radius, as is a create that forgets the previous
// object.
func (p *Plan) Summary() api.Summary {
	s := api.Summary{Invoke: len(p.Invocations)}
	for i := range p.Changes {
		c := &p.Changes[i]
		switch c.Action {
		case Create:
			s.Create++
		case Update:
			s.Update++
		case Replace:
			s.Replace++
			s.Destroy++
		case Delete:
			s.Destroy++
		case Forget:
			s.Forget++
		case CreateForget, ForgetCreate:
			s.Create++
			s.Forget++
		case Read:
			s.Read++
		}
		if c.Action != NoOp && c.Action != Read {
			s.BlastRadius++
		}
		if c.Importing != nil {
			s.Import++
		}
		if c.isMoved() {
			s.Move++
		}
	}
	return s
}

// isMoved reports whether the change moves an object to another address. Deposed objects do not count, because they
// move along with the current object.
func (c *Change) isMoved() bool {
	return c.PreviousAddress != "" && c.PreviousAddress != c.Address && c.Deposed == ""
}

// countStats counts entries regardless of action, which distinguishes an empty plan from one without
// changes.
func (p *Plan) countStats() api.Stats {
	s := api.Stats{Resources: len(p.Changes), Deferred: len(p.Deferred)}
	for i := range p.Changes {
		if p.Changes[i].Action == NoOp {
			s.NoOp++
		}
		if mark.Any(p.Changes[i].AfterUnknown) {
			s.Unknown++
		}
	}
	return s
}
