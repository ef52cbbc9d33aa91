package reach

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/open-policy-agent/opa/v1/ast"
)

// A value is the set of a term's possible values at evaluation. The zero value is a term that is
// never defined.
type value struct {
	inputNodes []*node              // the input's values at these paths
	composites []*composite         // lists, objects and sets that the policy makes
	scalars    map[string]ast.Value // constants, by source text
	other      bool                 // the term may also have some other value, which does not depend on the input
}

// A composite is a list, object or set that a policy builds from other values. When it is created, markCompared is
// called on its keys.
type composite struct {
	set      bool
	list     bool             // the value is a list literal, so members has all its elements
	shown    bool             // already visited by markWhole
	compared bool             // already visited by markCompared
	members  map[string]value // keyed by each member's index or name, as written in the policy
	rest     value            // the possible values of any member or element that is not in members
}

var other = value{other: true}

func scalarValue(v ast.Value) value {
	return value{scalars: map[string]ast.Value{v.String(): v}}
}

func nodeValue(n *node) value { return value{inputNodes: []*node{n}} }

func compositeValue(c composite) value { return value{composites: []*composite{&c}} }

func unionValues(values ...value) (u value) {
	for _, v := range values {
		for _, n := range v.inputNodes {
			if !slices.Contains(u.inputNodes, n) {
				u.inputNodes = append(u.inputNodes, n)
			}
		}
		for _, c := range v.composites {
			if !slices.Contains(u.composites, c) {
				u.composites = append(u.composites, c)
			}
		}
		if len(v.scalars) > 0 && u.scalars == nil {
			u.scalars = map[string]ast.Value{}
		}
		maps.Copy(u.scalars, v.scalars)
		u.other = u.other || v.other
	}
	return u
}

// isScalar reports whether v is a scalar constant from the policy.
func (v value) isScalar() bool {
	return len(v.inputNodes) == 0 && len(v.composites) == 0 && !v.other
}

// cacheKey returns a string for v such that two values with the same string are the same value.
func (v value) cacheKey() string {
	var b strings.Builder
	fmt.Fprintf(&b, "%v %q", v.other, slices.Sorted(maps.Keys(v.scalars)))
	for _, n := range v.inputNodes {
		fmt.Fprintf(&b, " %p", n)
	}
	for _, c := range v.composites {
		fmt.Fprintf(&b, " %p", c)
	}
	return b.String()
}

// pathElements returns the elements of a list that is written out.
func (v value) pathElements() (steps []value, ok bool) {
	if len(v.composites) != 1 || !v.composites[0].list || len(v.inputNodes) > 0 || len(v.scalars) > 0 || v.other {
		return nil, false
	}
	for i := range len(v.composites[0].members) {
		steps = append(steps, v.composites[0].members[strconv.Itoa(i)])
	}
	return steps, true
}

// atKey returns the value of v at a constant key or index.
func (v value) atKey(key ast.Value) value {
	var out []value
	for _, n := range v.inputNodes {
		if name, ok := key.(ast.String); ok {
			out = append(out, nodeValue(n.memberNode(string(name))))
		} else {
			out = append(out, nodeValue(n.elementNode())) // JSON member names are strings, so any other key is a list index
		}
	}
	for _, c := range v.composites {
		if member, ok := c.members[key.String()]; ok {
			out = append(out, member)
		}
		out = append(out, c.rest)
	}
	if v.other {
		out = append(out, other)
	}
	return unionValues(out...)
}

// anyMember returns any member or element of v, and marks the existence of all of them as visible.
func (v value) anyMember() value {
	var out []value
	for _, n := range v.inputNodes {
		out = append(out, nodeValue(n.elementNode()))
	}
	for _, c := range v.composites {
		out = append(out, c.rest)
		for _, member := range c.members {
			out = append(out, member)
		}
	}
	if v.other {
		out = append(out, other)
	}
	return unionValues(out...)
}

// inSets returns the possible elements of the sets in v.
func (v value) inSets() (u value) {
	for _, c := range v.composites {
		if c.set {
			u = unionValues(u, c.rest)
		}
	}
	return u
}

// anyKey returns the possible keys or indices of v; a set's keys are its elements.
func (v value) anyKey() value { return unionValues(other, v.inSets()) }

// markWhole marks all of v's possible values as entirely visible.
func (v value) markWhole() {
	for _, n := range v.inputNodes {
		n.whole = true
	}
	for _, c := range v.composites {
		if c.shown {
			continue
		}
		c.shown = true
		c.rest.markWhole()
		for _, member := range c.members {
			member.markWhole()
		}
	}
}

// markCompared marks the parts of the input that are needed to distinguish and order any two of v's possible values.
// Elements of the input's list of unique elements need only stay distinct, even when they are wrapped in otherwise
// identical values. Any other input value is marked as wholly visible. Scalars are always visible, so comparing with a
// scalar needs no mark.
func (v value) markCompared() {
	switch {
	case len(v.inputNodes)+len(v.composites) == 0:
	case v.other || len(v.inputNodes)+len(v.composites) > 1:
		v.markWhole()
	case len(v.inputNodes) == 1 && v.inputNodes[0].listed:
		v.inputNodes[0].apart = true
	case len(v.inputNodes) == 1:
		v.markWhole()
	case !v.composites[0].compared:
		c := v.composites[0]
		c.compared = true
		c.rest.markCompared()
		for _, member := range c.members {
			member.markCompared()
		}
	}
}

// markEquality marks the data needed to compare v and w for equality or order.
func markEquality(v, w value) {
	if !v.isScalar() && !w.isScalar() {
		unionValues(v, w).markCompared()
	}
}

// compareKey marks the data needed to look up a key in v. Keys in the input are scalars, but sets
// and objects built by the policy can have any value as a key.
func (v value) compareKey(key value) {
	markEquality(key, v.inSets())
	for _, c := range v.composites {
		if !c.set {
			key.markWhole()
		}
	}
	if v.other {
		key.markWhole()
	}
}
