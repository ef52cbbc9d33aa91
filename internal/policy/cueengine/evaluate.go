package cueengine

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"cuelang.org/go/cue/errors"
	"cuelang.org/go/cue/literal"
	"cuelang.org/go/cue/token"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/policy"
)

const (
	// maxFindings is how many violations of one file are described. Of the others
	// only the address is kept, which is all that exceptions need.
	maxFindings = 1000
	// Beyond the first minFindings of each file, descriptions share a budget in bytes: a confined engine's
	// response size is limited.
	minFindings = 100
	extraBytes  = 1 << 20
	// maxMessage limits a message's size in bytes: CUE quotes the values that conflict, and one of
	// them may be the whole list of changes.
	maxMessage = 2000
)

// An outcome is the result of evaluating one file against the document.
type outcome struct {
	found      []violation // all violations in the current part
	violations []violation // from earlier parts; at most maxFindings per part have a message
	total      int
	noted      []string // fields that the policy adds to the document's schema
	matched    map[int]bool
	others     int // the number of other items, such as module calls, that the file examines
}

// A violation is an evaluator error, or a failure that the evaluator misses, which has only a
// message.
type violation struct {
	path      []string // as CUE writes labels; indices count in the whole list
	pos       token.Pos
	offset    int          // of pos in the whole text of its file
	err       errors.Error // nil if not from CUE, or once formatted
	message   string
	positions []string
}

func (o *outcome) addViolation(v violation) { o.found = append(o.found, v) }

// evaluateRule unifies r with the document and requires a concrete result
// (docs/concepts/policy.md#cue). The document comes first: the order decides which
// of two values a message names first.
func (d *document) evaluateRule(r Rule) (outcome, error) {
	o := outcome{matched: map[int]bool{}}
	for p, err := range d.splitParts(r) {
		if err != nil {
			return o, err
		}
		alone := r.Value(p.ctx)
		w := walk{outcome: &o, part: p, rule: &r, alone: alone, leads: map[helperError]bool{}}
		w.walkResult(p.value.Unify(alone), d.data)
		o.renderViolations(p)
		d.countMatches(&r, &o, p)
	}
	sortViolations(o.violations)
	return o, nil
}

// renderViolations formats the first violations in one chunk of the plan's changes. Only the first violations of each
// chunk can be among those that are shown, and the values that they quote are freed with the chunk. Violations outside
// the changes are the same in every chunk, so only the first chunk reports them.
func (o *outcome) renderViolations(p part) {
	o.found = slices.DeleteFunc(o.found, func(v violation) bool {
		_, isChange := changeIndex(v.path)
		return !isChange && p.from > 0
	})
	for i := range o.found {
		o.found[i].offset = p.fileOffset(o.found[i].pos)
	}
	sortViolations(o.found)
	o.found = slices.CompactFunc(o.found, func(a, b violation) bool {
		return a.pos == b.pos && a.err == b.err && a.message == b.message && slices.Equal(a.path, b.path)
	})
	o.total += len(o.found)
	for i, v := range o.found {
		if i < maxFindings {
			v = v.rendered(p)
		}
		v.err = nil
		o.violations = append(o.violations, v)
	}
	o.found = nil
}

// rendered returns a violation with its error formatted as text.
func (v violation) rendered(p part) violation {
	positions := []token.Pos{v.pos}
	if v.err != nil {
		v.message = errors.StringWithConfig(v.err, &errors.Config{OmitPath: true})
		positions = errors.Positions(v.err)
	}
	v.message, v.err = pathLabel(v.path)+v.message, nil
	for _, pos := range positions {
		if pos.IsValid() {
			v.positions = append(v.positions, p.formatPosition(pos))
		}
	}
	return v
}

// sortViolations sorts violations into the order in which CUE prints them.
func sortViolations(all []violation) {
	slices.SortStableFunc(all, func(a, b violation) int {
		return cmp.Or(comparePos(a, b), slices.Compare(a.path, b.path))
	})
}

// comparePos sorts violations without a position first, as CUE does.
func comparePos(a, b violation) int {
	switch {
	case !a.pos.IsValid() && !b.pos.IsValid():
		return 0
	case !a.pos.IsValid():
		return -1
	case !b.pos.IsValid():
		return 1
	}
	return cmp.Or(strings.Compare(a.pos.Filename(), b.pos.Filename()), cmp.Compare(a.offset, b.offset))
}

// shiftIndex converts a change's index in a chunk to its index in the whole list.
func shiftIndex(path []string, from int) []string {
	if n, ok := changeIndex(path); ok && from > 0 {
		path = slices.Clone(path)
		path[1] = strconv.Itoa(n + from)
	}
	return path
}

// changeIndex returns N for a path that starts with changes.N.
func changeIndex(path []string) (int, bool) {
	n, ok := listIndex(path)
	return n, ok && path[0] == "changes"
}

// listIndex returns N for a path that starts with NAME.N.
func listIndex(path []string) (int, bool) {
	if len(path) < 2 {
		return 0, false
	}
	n, err := strconv.Atoi(path[1])
	return n, err == nil && n >= 0
}

func pathLabel(path []string) string {
	if len(path) == 0 {
		return ""
	}
	return strings.Join(path, ".") + ": "
}

// buildFindings converts violations to findings, all at deny level.
func (d *document) buildFindings(r Rule, o outcome) []api.Finding {
	var out []api.Finding
	overflow := map[string]int{}
	for i, v := range o.violations {
		if i >= maxFindings || i >= minFindings && d.described > extraBytes {
			e, _ := d.entryAt(v.path)
			overflow[e.address]++
			continue
		}
		f := api.Finding{Rule: r.Name, Level: api.Deny, Message: d.safeMessage(v.message), Positions: v.positions}
		if d.isSensitive(v.path) {
			f.Message = d.safeMessage(pathLabel(v.path) + "conflicts with the policy (the value is sensitive)")
		}
		f.Path = d.attributePath(v.path)
		if e, ok := d.entryAt(v.path); ok {
			f.Address, f.Deposed, f.Action, f.Path = e.address, e.deposed, e.action, d.attributePath(v.path[2:])
		}
		d.described += len(f.Message) + len(f.Address) + len(strings.Join(f.Positions, ""))
		out = append(out, f)
	}
	if len(overflow) > 0 {
		out = append(out, policy.Overflow(r.Name, overflow))
	}
	return out
}

// An entry is a finding's subject: a change or another item with an address. If it has no action,
// policy.Evaluate looks up that of a change.
type entry struct{ address, deposed, action string }

// entryAt returns the change, or other item with an address, into which a path in the plan document leads.
func (d *document) entryAt(path []string) (entry, bool) {
	n, ok := listIndex(path)
	switch {
	case !ok:
	case path[0] == "changes" && n < len(d.doc.Changes):
		return entry{address: d.plan.Changes[n].Address, deposed: d.doc.Changes[n].Deposed}, true
	case path[0] == "deferred" && n < len(d.doc.Deferred):
		c := d.doc.Deferred[n]
		return entry{d.plan.Deferred[n].Address, c.Deposed, c.Action}, true
	case path[0] == "modules" && n < len(d.doc.Modules):
		// A finding on a module has the address of the module call (docs/reference/rules.md#checks).
		return entry{address: d.doc.Modules[n].Addr, action: "config"}, true
	case path[0] == "invocations" && n < len(d.doc.Invocations):
		return entry{address: d.doc.Invocations[n].Addr}, true
	case path[0] == "checks" && n < len(d.doc.Checks):
		return entry{address: d.doc.Checks[n].Addr}, true
	}
	return entry{}, false
}

// changeAt returns the change that a path leads into, or nil.
func (d *document) changeAt(path []string) *api.Change {
	if n, ok := changeIndex(path); ok && n < len(d.doc.Changes) {
		return &d.doc.Changes[n]
	}
	return nil
}

// attributePath writes a path of CUE labels in the syntax of plan.ParsePath. A policy can use a secret
// as a label, so labels are searched for secrets before they are escaped.
func (d *document) attributePath(path []string) string {
	out := parseSteps(path)
	for i := range out {
		out[i].Key = d.mask(out[i].Key)
	}
	return out.String()
}

// parseSteps parses CUE labels, in which a numeric key is quoted and an index is not.
func parseSteps(path []string) plan.Path {
	var out plan.Path
	for _, label := range path {
		step := plan.Step{Kind: plan.Key, Key: label}
		if n, err := strconv.Atoi(label); err == nil {
			step = plan.Step{Kind: plan.Index, Index: n, Key: label}
		} else if text, err := literal.Unquote(label); err == nil {
			step.Key = text
		}
		out = append(out, step)
	}
	return out
}
