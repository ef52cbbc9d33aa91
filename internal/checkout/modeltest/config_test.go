//go:build integration && unix

package modeltest

import (
	"fmt"
	"maps"
	"slices"
	"strings"
)

const (
	resourceType = "cloud_object"
	provider     = "registry.example.com/example/cloud"
)

// An expression is a literal, the ID of a resource, or an output of another state.
type expression struct {
	literal       string
	idOf          string
	state, output string
}

func (e expression) String() string {
	switch {
	case e.idOf != "":
		return resourceType + "." + e.idOf + ".id"
	case e.state != "":
		return "data.terraform_remote_state." + label(e.state) + ".outputs." + e.output
	}
	return fmt.Sprintf("%q", e.literal)
}

// A resource is updated if its value changes, and replaced if its generation does.
type resource struct {
	value      expression
	generation int
	importID   string
}

// A config is the configuration of one stack.
type config struct {
	state     string // named after the stack that used it first
	resources map[string]resource
	outputs   map[string]expression
	forgotten map[string]bool // by removed blocks
	inputs    bool            // it reads outputs through the inputs setting
	moved     []move
}

func newConfig(state string) *config {
	return &config{state, map[string]resource{}, map[string]expression{}, map[string]bool{}, false, nil}
}

func (c *config) clone() *config {
	return &config{c.state, maps.Clone(c.resources), maps.Clone(c.outputs), maps.Clone(c.forgotten), c.inputs, slices.Clone(c.moved)}
}

// reads returns the states that the configuration reads.
func (c *config) reads() []string {
	states := map[string]bool{}
	for _, r := range c.resources {
		if r.value.state != "" {
			states[r.value.state] = true
		}
	}
	return sortedKeys(states)
}

// removeResource also replaces the references to the resource.
func (c *config) removeResource(name string) {
	delete(c.resources, name)
	for output, e := range c.outputs {
		if e.idOf == name {
			c.outputs[output] = expression{literal: "none"}
		}
	}
}

// String returns the stack's main.tf.
func (c *config) String() string {
	var b strings.Builder
	fmt.Fprintf(&b, "terraform {\n  backend \"local\" { path = %q }\n", statePath(c.state))
	fmt.Fprintf(&b, "  required_providers {\n    cloud = { source = %q }\n  }\n}\n", provider)

	for _, state := range c.reads() {
		if c.inputs {
			break
		}
		fmt.Fprintf(&b, "data \"terraform_remote_state\" %q {\n  backend = \"local\"\n  config = { path = %q }\n}\n", label(state), statePath(state))
	}
	for _, name := range sortedKeys(c.resources) {
		r := c.resources[name]
		value := r.value.String()
		if c.inputs && r.value.state != "" {
			fmt.Fprintf(&b, "variable %q { type = string } # %s of %s\n", name, r.value.output, r.value.state)
			value = "var." + name
		}
		fmt.Fprintf(&b, "resource %q %q {\n  value = %s\n  generation = %d\n  lifecycle { ignore_changes = [capacity] }\n}\n", resourceType, name, value, r.generation)
		if r.importID != "" {
			fmt.Fprintf(&b, "import {\n  to = %s.%s\n  id = %q\n}\n", resourceType, name, r.importID)
		}
	}
	for _, name := range sortedKeys(c.forgotten) {
		fmt.Fprintf(&b, "removed {\n  from = %s.%s\n  lifecycle { destroy = false }\n}\n", resourceType, name)
	}
	for _, name := range sortedKeys(c.outputs) {
		fmt.Fprintf(&b, "output %q { value = %s }\n", name, c.outputs[name])
	}
	return b.String()
}

// settings returns the stack's .assize.yaml.
func (c *config) settings() string {
	var entries []string
	for _, name := range sortedKeys(c.resources) {
		if e := c.resources[name].value; c.inputs && e.state != "" {
			entries = append(entries, fmt.Sprintf("%s: {stack: %s, output: %s}", name, e.state, e.output))
		}
	}
	return "inputs: {" + strings.Join(entries, ", ") + "}\n" + c.movedSetting()
}

func label(state string) string { return strings.ReplaceAll(state, "/", "_") }

func stateOfLabel(label string) string { return strings.ReplaceAll(label, "_", "/") }

// statePath is relative to any stack, because all are two levels below the root.
func statePath(state string) string { return "../../states/" + label(state) + ".tfstate" }

func sortedKeys[V any](m map[string]V) []string { return slices.Sorted(maps.Keys(m)) }
