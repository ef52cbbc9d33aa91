package statemove

import (
	"cmp"
	"slices"

	"github.com/assize-iac/assize/internal/plan"
)

// currentChanges returns a plan's changes to current managed objects, by address.
func currentChanges(p *plan.Plan) map[string]*plan.Change {
	changes := map[string]*plan.Change{}
	for i, c := range p.Changes {
		if c.Mode == "managed" && c.Deposed == "" {
			changes[addressOf(&c).String()] = &p.Changes[i]
		}
	}
	return changes
}

// CheckPlan refuses a plan under which a moving object would not survive, or would exist twice. It also refuses
// changes to the attributes that identify a moving object, because the source stack uses them to recognise the object
// in the destination's state.
func (r *Resolution) CheckPlan(p *plan.Plan) error {
	const later = "keep it as it is for the move, with ignore_changes if necessary, and change it afterwards"
	changes := currentChanges(p)
	for _, t := range r.transfers {
		e, was := t.entry, t.object.attributes()
		if e.Destination != r.key && changes[t.object.name] != nil {
			return e.Errorf("the configuration of %s still has %s, which the entry gives to %s", r.key, t.object.name, e.Destination).
				WithHint("remove it there, or remove the entry if the object is to stay")
		}
		if e.Destination != r.key {
			continue
		}
		c := cmp.Or(changes[t.to.String()], &plan.Change{Action: plan.Delete})
		after, _ := c.After.(map[string]any)
		undeclared := c.Action == plan.Delete || c.Action == plan.Forget
		switch {
		case undeclared && e.From == "":
			return e.Errorf("the configuration of %s does not have %s", r.key, t.to).WithHint("move the whole state first; delete or move that object in a later change")
		case undeclared:
			return e.Errorf("the configuration of %s does not have %s", r.key, t.to).WithHint("declare it there, or give its new address with to")
		case c.Action == plan.Create:
			return e.Errorf("%s cannot find the object %s, and would create it again", r.key, t.to).
				WithHint("give its provider the same account and region as in %s; if it was deleted, apply that stack before the move", e.Source)
		case c.Provider != t.object.provider():
			return e.Errorf("%s has the provider %s in %s, and %s here", t.to, t.object.provider(), e.Source, c.Provider).WithHint("use the same provider source")
		case c.Has("create"):
			return e.Errorf("%s would replace %s while it moves", r.key, t.to).WithHint(later)
		case !isSameObject(was, after) || !hasID(was) && c.Action != plan.NoOp:
			return e.Errorf("%s would change the attributes that identify %s while it moves", r.key, t.to).WithHint(later)
		}
	}
	return nil
}

// IsCreatedBy reports whether a plan of the destination stack creates an object that the entry could move there instead.
func (e Entry) IsCreatedBy(p *plan.Plan) bool {
	return slices.ContainsFunc(p.Changes, func(c plan.Change) bool { return c.Action == plan.Create && covers(e.To, addressOf(&c).String()) })
}

func addressOf(c *plan.Change) Address { return Address{c.Module, c.Type, c.Name, c.Index} }
