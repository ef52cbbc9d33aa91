package cueengine

import (
	"fmt"
	"slices"
	"strconv"
)

// maxNotes limits the notes for one file.
const maxNotes = 20

// authorNotes returns warnings for the author about ways in which the policy passes or fails
// unintentionally.
func (d *document) authorNotes(r Rule, o outcome) []string {
	var out []string
	for _, path := range o.noted {
		out = append(out, fmt.Sprintf("%s adds %s, which the plan document does not have: it forbids nothing", r.Self, path))
	}
	if idiom := d.guardIdiom(o); idiom != "" {
		out = append(out, idiom)
	}
	if o.total == 0 {
		out = append(out, r.LooseFields()...)
	}
	if o.total == 0 && d.unknown {
		out = append(out, d.unknownValueNotes(r)...)
	}
	slices.Sort(out)
	out = slices.Compact(out)
	out = out[:min(len(out), maxNotes)]
	for i := range out {
		out[i] = d.safeMessage(out[i])
	}
	return out
}

// unknownValueNotes reports where r overlooks this plan's unknown values.
func (d *document) unknownValueNotes(r Rule) (out []string) {
	for _, b := range r.UnsafeGuards() {
		for i := range d.doc.Changes {
			side := d.doc.Changes[i].After
			if b.Path[0] == "before" {
				side = d.doc.Changes[i].Before
			}
			if meetsUnknown(side, b.Path[1:], b.Below) {
				out = append(out, fmt.Sprintf("%s: %s does not see a value that is known only after apply, and this plan has some: "+
					"write the allowed set as a constraint", Position(b.Pos), b.What))
				break
			}
		}
	}
	return out
}

// meetsUnknown reports whether there is an unknown value along path or, if below is set, beneath it.
func meetsUnknown(v any, path []string, below bool) bool {
	if m, ok := v.(map[string]any); ok && isMarker(m) {
		return true
	}
	if len(path) == 0 && !below {
		return false
	}
	isAny := len(path) == 0 || path[0] == Any
	rest := path[min(1, len(path)):]
	switch v := v.(type) {
	case map[string]any:
		for k, e := range v {
			if (isAny || k == path[0]) && meetsUnknown(e, rest, below) {
				return true
			}
		}
	case []any:
		for i, e := range v {
			if (isAny || strconv.Itoa(i) == path[0]) && meetsUnknown(e, rest, below) {
				return true
			}
		}
	}
	return false
}

// guardIdiom returns a note if a policy fails on changes that have no `after` value. No-ops and deletes have none, so
// any attribute that the policy requires of them is missing.
func (d *document) guardIdiom(o outcome) string {
	for _, v := range o.violations {
		c := d.changeAt(v.path)
		if c == nil || len(v.path) < 3 || v.path[2] != "after" || c.After != nil {
			continue
		}
		return fmt.Sprintf("%s has no after, because its action is %s: guard attribute rules with type: string, action: string, "+
			`if type == %q && (action == "create" || action == "update" || action == "replace") {...}`, c.Addr, c.Action, c.Type)
	}
	return ""
}
