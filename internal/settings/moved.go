package settings

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/assize-iac/assize/internal/state/statemove"
)

// movedMax bounds the entries of moved in a directory, and those of an instance.
const movedMax = 1000

// A Move is one entry under moved.
type Move struct{ Stack, From, To Text }

func (r *reader) readMoves() (moves []Move) {
	if r.shape != nil {
		e := r.withShape("moved")
		e.readMove()
		e.shape.Schema["required"] = []string{"stack"}
		r.shape.Set("moved", map[string]any{"type": "array", "maxItems": movedMax, "items": e.shape.Schema})
	}
	items := r.readItems("moved")
	if len(items) > movedMax {
		r.Fault(r.Got["moved"], "moved has %d entries; the limit is %d", len(items), movedMax)
	}

	for i, item := range items {
		e := newReader(r.Diagnostics, r.File, r.keyPath(fmt.Sprint("moved: entry ", i+1)), item)
		if !e.IsObject() {
			continue
		}
		e.Fields([]string{"stack", "from", "to"})
		m := e.readMove()
		if m.Stack.Value == "" {
			e.Fault(item, "stack is required")
		}
		if v, set := e.Got["from"]; set && m.From.Value == "" { // an empty from must not be taken to mean the whole stack
			e.Fault(v, "from is empty; to move the whole stack, leave it out")
		}
		moves = append(moves, m)
	}
	return moves
}

func (r *reader) readMove() Move {
	return Move{r.readTemplate("stack", wrongOwnKey), r.readTemplate("from", statemove.WrongAddress), r.readTemplate("to", statemove.WrongAddress)}
}

// resolveMoves concatenates the moved entries of all settings levels. It does not resolve their source stacks to full
// keys.
func (r *resolver) resolveMoves() {
	render := func(t Text, check func(string) string) string {
		if t.Value == "" {
			return ""
		}
		return strings.Join(r.renderList("moved", []Text{t}, check), "")
	}
	for _, layer := range r.layers {
		for _, m := range layer.Moved {
			e := statemove.Entry{Source: render(m.Stack, wrongOwnKey), From: render(m.From, statemove.WrongAddress), Position: m.Stack.At.String()}
			e.To = cmp.Or(render(m.To, statemove.WrongAddress), e.From)
			if wrong := statemove.WrongPair(e.From, e.To); wrong != "" {
				r.reportFault(m.To, "moved", wrong)
			}
			r.e.Moved = append(r.e.Moved, e)
		}
	}
}
