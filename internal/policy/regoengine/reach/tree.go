package reach

import (
	"maps"
	"slices"
	"strings"
)

// A Tree describes the parts of one JSON value that a policy can see. Scalars, types and lengths
// are always visible, so a Tree only concerns object members. A nil Tree marks an unused value that
// may be omitted from its object. Trees are immutable.
type Tree struct {
	// Whole means that the policy can see every part of the value, at any depth.
	Whole bool
	// Apart means that the value is compared only with others from the same list, so their equality
	// and order must be preserved.
	Apart bool

	named map[string]*Tree
	each  *Tree // applies to every member and element; the trees in named already include it
}

// Member returns the tree of the named member, if the value is an object.
func (t *Tree) Member(name string) *Tree {
	if t.Whole {
		return t
	}
	if member, ok := t.named[name]; ok {
		return member
	}
	return t.each
}

// Element returns the tree of a list's elements. It is never nil, since an element's existence is
// always visible.
func (t *Tree) Element() *Tree {
	switch {
	case t.Whole:
		return t
	case t.each != nil:
		return t.each
	}
	return &Tree{}
}

// String lists the paths that are read, one per line and in order: * stands for every member or
// element, and ** for everything below.
func (t *Tree) String() string {
	var lines []string
	t.listPaths("input", &lines)
	return strings.Join(lines, "\n")
}

func (t *Tree) listPaths(path string, lines *[]string) {
	if t.Apart {
		path += "!"
	}
	switch {
	case t.Whole:
		*lines = append(*lines, path+".**")
		return
	case t.each == nil && len(t.named) == 0:
		*lines = append(*lines, path)
	}
	if t.each != nil {
		t.each.listPaths(path+".*", lines)
	}
	for _, name := range slices.Sorted(maps.Keys(t.named)) {
		t.named[name].listPaths(path+"."+name, lines)
	}
}

// A node is a Tree under construction: it stands for the values at one path of the input. The
// analysis only ever adds to it.
type node struct {
	whole, apart bool
	named        map[string]*node
	each         *node
	listed       bool     // the node stands for an element of the list whose elements are unique
	unique       []string // the path from this node to that list; nil if the list is not at or below the node
}

func (n *node) memberNode(name string) *node {
	m := n.named[name]
	if m == nil {
		if n.named == nil {
			n.named = map[string]*node{}
		}
		m = &node{}
		if len(n.unique) > 0 && n.unique[0] == name {
			m.unique = n.unique[1:]
		}
		n.named[name] = m
	}
	return m
}

func (n *node) elementNode() *node {
	if n.each == nil {
		n.each = &node{listed: n.unique != nil && len(n.unique) == 0}
	}
	return n.each
}

// buildTree merges nodes for the same value: a member can be reached both by name and by iteration.
func (a *analysis) buildTree(nodes ...*node) *Tree {
	a.steps++
	if a.steps > maxSteps {
		return &Tree{Whole: true}
	}
	t := &Tree{}
	var each []*node
	named := map[string][]*node{}
	for _, n := range nodes {
		if n.whole {
			return &Tree{Whole: true}
		}
		t.Apart = t.Apart || n.apart
		if n.each != nil {
			each = append(each, n.each)
		}
		for name, m := range n.named {
			named[name] = append(named[name], m)
		}
	}
	if len(each) > 0 {
		t.each = a.buildTree(each...)
	}
	t.named = make(map[string]*Tree, len(named))
	for name, members := range named {
		t.named[name] = a.buildTree(slices.Concat(members, each)...)
	}
	return t
}
