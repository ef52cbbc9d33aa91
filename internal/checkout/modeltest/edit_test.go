//go:build integration && unix

package modeltest

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
)

// edit changes a stack's configuration. An edit that does not fit does nothing, so that any
// line can be dropped from a history.
func (w *world) edit(verb, key string, args []string) {
	c := w.stacks[key]
	if c == nil {
		return
	}

	switch verb {
	case "set": // STACK RESOURCE VALUE
		c.setValue(args[0], expression{literal: args[1]})
	case "read": // STACK RESOURCE UPSTREAM OUTPUT
		if upstream := w.stacks[args[1]]; upstream != nil && slices.Index(w.order, upstream.state) < slices.Index(w.order, c.state) {
			c.setValue(args[0], expression{state: upstream.state, output: args[2]})
		}
	case "replace": // STACK RESOURCE
		if r, ok := c.resources[args[0]]; ok {
			r.generation++
			c.resources[args[0]] = r
		}
	case "remove": // STACK RESOURCE
		c.removeResource(args[0])
	case "forget": // STACK RESOURCE
		c.removeResource(args[0])
		c.forgotten[args[0]] = true
	case "move": // STACK RESOURCE DESTINATION
		w.moveResource(key, args[0], args[1])
	case "declare-move": // STACK RESOURCE DESTINATION
		w.declareMove(key, args[0], args[1])
	case "drop-moves": // STACK
		c.moved = slices.DeleteFunc(c.moved, func(m move) bool { return w.isVoid(key, m) })
	case "output": // STACK OUTPUT VALUE
		c.outputs[args[0]] = expression{literal: args[1]}
	case "output-id": // STACK OUTPUT RESOURCE
		if _, ok := c.resources[args[1]]; ok {
			c.outputs[args[0]] = expression{idOf: args[1]}
		}
	case "remove-output": // STACK OUTPUT
		delete(c.outputs, args[0])
	case "copy": // STACK DESTINATION
		w.addStack(args[0], c.clone())
	case "inputs": // STACK
		c.inputs = true
	case "own-state": // STACK
		c.state = key
		must(os.RemoveAll(filepath.Join(w.root, key, ".terraform"))) // the real tool refuses an edited backend until it is reconfigured
	default:
		panic("unknown step " + verb)
	}
}

func (c *config) setValue(name string, value expression) {
	r := c.resources[name]
	r.value = value
	c.resources[name] = r
	delete(c.forgotten, name)
}

// moveResource adds an import block to the destination, but no removed block to the source.
func (w *world) moveResource(from, name, to string) {
	o, exists := w.objectsOf(from)[name]
	if !exists || w.stacks[to] == nil || w.holds(to, o.id) || w.keeps(to, o.id) {
		return
	}

	w.stacks[from].removeResource(name)
	w.stacks[to].resources[fmt.Sprint("moved", len(w.history))] = resource{expression{literal: o.value}, o.generation, o.id}
}

func (w *world) holds(key, id string) bool {
	for _, o := range w.objectsOf(key) {
		if o.id == id {
			return true
		}
	}
	return false
}

// nextCorrection returns an edit that corrects one mistake in the configuration, or nil if there is none.
func (w *world) nextCorrection() []string {
	for _, key := range w.order {
		if slices.ContainsFunc(w.stacks[key].moved, func(m move) bool { return w.isVoid(key, m) }) {
			return []string{"drop-moves", key}
		}
		if w.stacks[key].state != key {
			return []string{"own-state", key}
		}
	}

	for _, key := range w.order {
		c, objects := w.stacks[key], w.objectsOf(key)
		keptElsewhere := func(id string) bool {
			return slices.ContainsFunc(w.order, func(other string) bool { return other != key && w.keeps(other, id) })
		}

		for _, name := range sortedKeys(objects) {
			if !c.forgotten[name] && !w.hasMoves() && keptElsewhere(objects[name].id) {
				return []string{"forget", key, name}
			}
		}
		for _, name := range sortedKeys(c.resources) {
			r := c.resources[name]
			if e := r.value; e.state != "" && w.stacks[e.state].outputs[e.output] == (expression{}) {
				return []string{"set", key, name, "blue"}
			}

			imports := r.importID != "" && objects[name].id == ""
			if imports && (w.objects[r.importID].id == "" || keptElsewhere(r.importID)) {
				return []string{"remove", key, name}
			}
		}
	}
	return nil
}
