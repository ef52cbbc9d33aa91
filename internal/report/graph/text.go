package graph

import (
	"fmt"
	"io"
	"strconv"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/report/page"
)

func elementID(kind string, n int) string { return kind + strconv.Itoa(n) }

// depthMax limits the tree's indentation. Deeper nodes start a new tree, or a chain would take
// quadratic space.
const depthMax = 16

// Text draws the dependency trees in apply order, from stacks without dependencies down to their
// dependents. A stack's subtree is drawn only at its first occurrence. The modules with their
// callers and the warnings follow.
func Text(w io.Writer, p Picture, o page.Options) error {
	nodes, arrows := p.buildNodes()
	t := forest{Page: page.New(o), nodes: nodes, under: make([][]arrow, len(nodes)), drawn: make([]bool, len(nodes))}
	roots := make([]bool, len(nodes))
	for i := range nodes {
		roots[i] = nodes[i].stack != nil
	}
	for _, a := range arrows {
		t.under[a.to] = append(t.under[a.to], a)
		roots[a.from] = roots[a.from] && a.kind == api.UsesModule
	}
	for i, is := range roots {
		if is {
			t.writeTree(i)
		}
	}
	t.drawLater()
	for i, n := range nodes { // draw the stacks of dependency cycles, which no root leads to
		if n.stack != nil && len(t.under[i]) > 0 {
			t.later = append(t.later, i)
			t.drawLater()
		}
	}
	t.writeModules()
	if len(nodes) == 0 {
		t.Line(0, "No stacks found.")
	}
	warnings := p.Graph.Warnings
	if p.Affected != nil {
		warnings = p.Affected.Warnings
	}
	for _, warning := range warnings {
		t.Line(0, t.Paint(page.Yellow, "warning: ")+page.Visible(warning))
	}
	_, err := t.WriteTo(w)
	return err
}

type forest struct {
	*page.Page
	nodes []node
	under [][]arrow // by node, the arrows from its dependents
	drawn []bool
	later []int // nodes that were too deep to draw
}

// A treeLine is one line of a tree that is still to be drawn.
type treeLine struct {
	node   int
	kind   api.EdgeKind // the kind of the edge to the parent node; "" for a root
	indent string
	last   bool
	depth  int
}

func (t *forest) drawLater() {
	for ; len(t.later) > 0; t.later = t.later[1:] {
		if i := t.later[0]; !t.drawn[i] {
			t.writeTree(i)
		}
	}
}

func (t *forest) writeTree(root int) {
	work := []treeLine{{node: root}}
	for len(work) > 0 {
		at := work[len(work)-1]
		work = work[:len(work)-1]
		under := t.under[at.node]
		stem, indent := "", ""
		if at.kind != "" {
			stem, indent = at.indent+"├─ ", at.indent+"│  "
			if at.last {
				stem, indent = at.indent+"└─ ", at.indent+"   "
			}
		}
		more := ""
		switch {
		case len(under) == 0:
		case t.drawn[at.node]:
			more, under = "  (above)", nil
		case at.depth == depthMax:
			more, under = "  (below)", nil
			t.later = append(t.later, at.node)
		default:
			t.drawn[at.node] = true
		}
		t.Line(0, stem+t.nodeLabel(t.nodes[at.node], at.kind)+more)
		for i := len(under) - 1; i >= 0; i-- {
			work = append(work, treeLine{under[i].from, under[i].kind, indent, i == len(under)-1, at.depth + 1})
		}
	}
}

func (t *forest) nodeLabel(n node, kind api.EdgeKind) string {
	text := n.name
	if note := n.note(); note != "" {
		text += "  (" + note + ")"
	}
	if kind == api.ReadsState {
		text += "  (reads its state)"
	} else if kind == probable {
		text += "  (probably reads its state)"
	}
	if n.why != nil {
		text += "  " + t.Paint(page.Cyan, "affected: "+n.describeReasons())
	}
	return text
}

// writeModules lists every module with its callers.
func (t *forest) writeModules() {
	title := "modules"
	for i, n := range t.nodes {
		if n.module == nil {
			continue
		}
		if title != "" {
			t.Line(0, "")
			t.Line(0, t.Paint(page.Bold, title))
			title = ""
		}
		t.Line(0, t.nodeLabel(n, ""))
		for j, a := range t.under[i] {
			stem := "├─ "
			if j == len(t.under[i])-1 {
				stem = "└─ "
			}
			t.Line(0, stem+t.nodes[a.from].name)
		}
	}
}

// Affected lists the affected stacks by wave, with the cause for each, and the removed stacks.
func Affected(w io.Writer, a api.Affected, o page.Options) error {
	p := page.New(o)
	stacks := map[string]api.AffectedStack{}
	for _, s := range a.Stacks {
		stacks[s.Key] = s
	}
	for i, wave := range a.Waves {
		p.Line(0, p.Paint(page.Bold, "wave "+strconv.Itoa(i+1)))
		for _, key := range wave {
			p.Line(2, page.Visible(key)+"  "+p.Paint(page.Dim, strings.Join(describeCauses(stacks[key].Via, page.Visible), ", ")))
		}
	}
	for i, s := range a.Blocked {
		if i == 0 {
			p.Line(0, p.Paint(page.Bold, "blocked"))
		}
		p.Line(2, page.Visible(s.Key)+"  "+p.Paint(page.Dim, page.Visible(s.Reason)))
	}
	if len(a.Stacks)+len(a.Blocked) == 0 {
		p.Line(0, "No stack is affected.")
	}
	for _, warning := range a.Warnings {
		p.Line(0, p.Paint(page.Yellow, "warning: ")+page.Visible(warning))
	}
	_, err := p.WriteTo(w)
	return err
}

// describeCauses returns, for each reason, the first cause formatted by show and the number of others.
func describeCauses(via []api.Via, show func(string) string) []string {
	var out []string
	for i := 0; i < len(via); {
		n := 1
		for i+n < len(via) && via[i+n].Reason == via[i].Reason {
			n++
		}
		text := string(via[i].Reason) + " " + show(via[i].From)
		if n > 1 {
			text += fmt.Sprintf(" and %d more", n-1)
		}
		out = append(out, text)
		i += n
	}
	return out
}
