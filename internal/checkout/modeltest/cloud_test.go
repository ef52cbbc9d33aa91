//go:build integration && unix

package modeltest

import (
	"fmt"
	"maps"
	"slices"
)

// unknown is a value that only the apply determines.
const unknown = "(known after apply)"

type object struct {
	id, value  string
	generation int
}

type outputs = map[string]string

// A state with serial 0 does not exist.
type state struct {
	serial  int
	objects map[string]object // by resource name
	outputs outputs
}

// A cloud holds objects and states, and plans and applies as the tools do.
type cloud struct {
	objects  map[string]object // by ID
	states   map[string]state
	released map[string]bool // IDs that a removed block took out of a state
	created  int
}

type change struct {
	name          string
	action        string // no-op, create, update, replace, delete or forget
	importing     bool
	before, after object
}

func (c change) destroys() bool { return c.action == "delete" || c.action == "replace" }

func (c change) writes() bool {
	return c.action == "create" || c.action == "update" || c.action == "replace"
}

func (c change) hasEffect() bool { return c.action != "no-op" || c.importing }

type plan struct {
	number    int // in the order of their making
	stack     string
	config    *config
	destroy   bool
	invokes   bool               // it runs the action, and changes nothing
	prior     state              // refreshed
	read      map[string]outputs // by state
	previewed map[string]outputs // the planned outputs among them
	passed    map[string]outputs // as variables
	changes   []change
	outputs   outputs

	staged string // the copy of the state that it was made against, if any

	madeBy  *command
	applied bool
}

func (p *plan) hasChanges() bool {
	return p.invokes || slices.ContainsFunc(p.changes, change.hasEffect) || !maps.Equal(p.prior.outputs, p.outputs)
}

// A diagnostic is an error in the tools' format.
type diagnostic struct{ summary, detail string }

func (d diagnostic) Error() string { return "\nError: " + d.summary + "\n\n" + d.detail + "\n" }

// computePlan completes p, given its configuration, direction and previewed outputs.
func (c *cloud) computePlan(p *plan) error {
	p.prior = c.refresh(p.config.state)
	if p.staged != "" {
		p.prior.objects = c.findObjects(p.staged)
	}
	if p.invokes {
		p.outputs = p.prior.outputs
		return nil
	}
	if err := c.readStates(p); err != nil {
		return err
	}

	for _, name := range sortedKeys(p.prior.objects) {
		_, declared := p.config.resources[name]
		switch {
		case p.config.forgotten[name]:
			p.changes = append(p.changes, change{name: name, action: "forget", before: p.prior.objects[name]})
		case p.destroy || !declared:
			p.changes = append(p.changes, change{name: name, action: "delete", before: p.prior.objects[name]})
		}
	}
	if p.destroy {
		return nil
	}

	planned := map[string]object{}
	for _, name := range sortedKeys(p.config.resources) {
		ch, err := c.planResource(p, name)
		if err != nil {
			return err
		}
		p.changes = append(p.changes, ch)
		planned[name] = ch.after
	}
	p.outputs = evaluateOutputs(p.config, planned)
	return nil
}

func (c *cloud) refresh(name string) state {
	s := c.states[name]
	s.objects = map[string]object{}
	for resource, stored := range c.states[name].objects {
		if current, exists := c.objects[stored.id]; exists {
			s.objects[resource] = current
		}
	}
	return s
}

func (c *cloud) readStates(p *plan) error {
	p.read = map[string]outputs{}
	for _, name := range p.config.reads() {
		switch planned, previewed := p.previewed[name]; {
		case p.passed != nil:
			p.read[name] = p.passed[name]
		case previewed:
			p.read[name] = planned
		case c.states[name].serial > 0:
			p.read[name] = c.states[name].outputs
		case !p.destroy:
			return diagnostic{"Unable to find remote state", "No stored state was found for " + name + "."}
		}
	}
	return nil
}

func (c *cloud) planResource(p *plan, name string) (change, error) {
	r := p.config.resources[name]
	value := r.value.literal
	if r.value.state != "" {
		if value = p.read[r.value.state][r.value.output]; value == "" {
			return change{}, missingOutput(name, r.value)
		}
	}

	before, exists := p.prior.objects[name]
	importing := !exists && r.importID != ""
	if importing {
		if before, exists = c.objects[r.importID]; !exists {
			return change{}, diagnostic{"Cannot import non-existent remote object", "There is no " + r.importID + "."}
		}
	}

	ch := change{name, "no-op", importing, before, object{before.id, value, r.generation}}
	switch {
	case !exists:
		ch.action, ch.after.id = "create", unknown
	case before.generation != r.generation:
		ch.action, ch.after.id = "replace", unknown
	case before.value != value:
		ch.action = "update"
	}
	return ch, nil
}

func missingOutput(resource string, e expression) error {
	const detail = "  on main.tf line 12, in resource %q %q:\n  12:   value = %s\n\nThis object does not have an attribute named %q."
	return diagnostic{"Unsupported attribute", fmt.Sprintf(detail, resourceType, resource, e, e.output)}
}

func evaluateOutputs(c *config, objects map[string]object) outputs {
	values := outputs{}
	for name, e := range c.outputs {
		values[name] = e.literal
		if e.idOf != "" {
			values[name] = objects[e.idOf].id
		}
	}
	return values
}

// applyChanges makes some or all of a plan's changes, and leaves the outputs as they are.
func (c *cloud) applyChanges(p *plan, changes []change) {
	s := state{p.prior.serial + 1, maps.Clone(p.prior.objects), p.prior.outputs}
	for _, ch := range changes {
		if ch.destroys() {
			delete(c.objects, ch.before.id)
		}
		if ch.action == "forget" {
			c.released[ch.before.id] = true
		}
		if ch.after.id == unknown {
			c.created++
			ch.after.id = fmt.Sprintf("obj-%017x", c.created)
		}
		if ch.writes() {
			c.objects[ch.after.id] = ch.after
		}

		delete(s.objects, ch.name)
		if ch.after.id != "" {
			s.objects[ch.name] = ch.after
		}
	}
	c.states[p.config.state] = s
}

func (c *cloud) applyPlan(p *plan) {
	c.applyChanges(p, p.changes)
	if p.invokes {
		return
	}

	s := c.states[p.config.state]
	s.outputs = nil
	if !p.destroy {
		s.outputs = evaluateOutputs(p.config, s.objects)
	}
	c.states[p.config.state] = s
}
