// Package graph renders the dependency graph and the affected stacks as text, DOT,
// Mermaid, JSON, HTML and GitHub Actions output. Names come from pull requests,
// so every format escapes them.
package graph

import (
	"io"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/report/page"
)

// A Picture is a graph with each stack's position and the affected stacks.
type Picture struct {
	Graph    api.Graph
	Waves    [][]string    // the keys of all stacks, grouped by apply wave; if nil, the HTML format derives the waves from the edges
	Affected *api.Affected // the stacks that a change affects; nil if the graph is not compared with an earlier commit
}

// A Format is an output format for a graph.
type Format struct {
	Name  string
	Write func(io.Writer, Picture, page.Options) error
}

// Formats lists every format, in the order of the documentation.
func Formats() []Format {
	return []Format{
		{"text", Text},
		{"dot", DOT},
		{"mermaid", Mermaid},
		{"json", JSON},
		{"html", HTML},
	}
}

// JSON writes the graph without the affected stacks.
func JSON(w io.Writer, p Picture, _ page.Options) error { return page.JSON(w, p.Graph) }

// A node is a stack or a module of a picture.
type node struct {
	id     string // a generated identifier, such as s0 or m0, that does not depend on the node's name
	name   string // the name to display, with invisible characters escaped
	stack  *api.Stack
	module *api.StackModule
	why    *api.AffectedStack // why the change affects the stack; nil if the stack is not affected
}

// An arrow is an edge between two node indexes.
type arrow struct {
	from, to int
	kind     api.EdgeKind
}

// probable is the kind of arrow for a stack that probably, but not certainly, reads another stack's state.
const probable = api.ReadsState + " probable"

// buildNodes returns the stacks followed by the modules, and the edges between them.
func (p Picture) buildNodes() ([]node, []arrow) {
	why := map[string]*api.AffectedStack{}
	if p.Affected != nil {
		for i, s := range p.Affected.Stacks {
			why[s.Key] = &p.Affected.Stacks[i]
		}
		for _, s := range p.Affected.Blocked {
			why[s.Key] = &api.AffectedStack{Key: s.Key, Reasons: []api.Reason{"blocked by a cycle"}}
		}
	}
	var nodes []node
	stacks, modules := map[string]int{}, map[string]int{}
	for i := range p.Graph.Stacks {
		s := &p.Graph.Stacks[i]
		stacks[s.Key] = len(nodes)
		nodes = append(nodes, node{id: elementID("s", i), name: page.Visible(s.Key), stack: s, why: why[s.Key]})
	}
	for i := range p.Graph.Modules {
		m := &p.Graph.Modules[i]
		modules[m.Key] = len(nodes)
		nodes = append(nodes, node{id: elementID("m", i), name: page.Visible(m.Key), module: m})
	}
	var arrows []arrow
	for _, e := range p.Graph.Edges {
		from, isStack := stacks[e.From]
		to := stacks[e.To]
		if e.Kind == api.UsesModule {
			to = modules[e.To]
		}
		if e.Probable {
			e.Kind = probable
		}
		if isStack {
			arrows = append(arrows, arrow{from, to, e.Kind})
		}
		// A directory that is both a stack and a module has two nodes. Draw its module calls from the module's node
		// too.
		if m, ok := modules[e.From]; ok && e.Kind == api.UsesModule {
			arrows = append(arrows, arrow{m, to, e.Kind})
		}
	}
	return nodes, arrows
}

// note returns the annotation shown next to a node's name.
func (n node) note() string {
	switch {
	case n.stack == nil:
		if n.module.Kind == "local" {
			return ""
		}
		return n.module.Kind
	case n.stack.External:
		return "another repository"
	case n.stack.Excluded:
		return "excluded"
	case n.stack.Unknown:
		return "unknown"
	}
	return ""
}

// describeReasons describes why a node is affected.
func (n node) describeReasons() string {
	if n.why == nil {
		return ""
	}
	text := ""
	for i, r := range n.why.Reasons {
		if i > 0 {
			text += ", "
		}
		text += string(r)
	}
	return text
}
