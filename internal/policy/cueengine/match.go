package cueengine

import (
	"cuelang.org/go/cue"
	"cuelang.org/go/cue/ast"
)

// countMatches counts the changes in p that r examines, so that a vacuous pass is recognisable
// (docs/concepts/policy.md#outcomes): if a template is entirely under guards, a change counts when
// a guard admits it. The guards are instrumented in a copy of the policy, so that this cannot
// change the verdict.
func (d *document) countMatches(r *Rule, o *outcome, p part) {
	seen := r.Watched()
	for _, name := range seen.Lists {
		switch have := d.data[name].(type) {
		case []any:
			o.others += len(have)
		case map[string]any:
			o.others += len(have)
		}
	}
	if seen.Guarded != nil && !seen.Every && r.guardsByKind() {
		d.matchKinds(seen.Guarded, o, p)
		return
	}
	var result cue.Value
	if seen.Guarded != nil && !seen.Every {
		result = p.value.Unify(p.ctx.BuildFile(seen.Guarded))
	}
	for i := range p.count {
		if seen.Every || seen.Guarded != nil && isMarked(result, i) {
			o.matched[p.from+i] = true
		}
	}
}

// guardsByKind reports whether r's outermost guards read only mode, type and action.
func (r *Rule) guardsByKind() bool {
	ok := r.Elementwise() && !r.hasHelpers
	ast.Walk(r.file, func(n ast.Node) bool {
		_, isLet := n.(*ast.LetClause)
		ok = ok && !isLet
		guard, isGuard := n.(*ast.Comprehension)
		if !isGuard {
			return true
		}
		for _, clause := range guard.Clauses {
			ast.Walk(clause, nil, func(n ast.Node) {
				if id, isIdent := n.(*ast.Ident); isIdent && id.Name != "mode" && id.Name != "type" && id.Name != "action" {
					ok = false
				}
			})
		}
		return false
	}, nil)
	return ok
}

// matchKinds evaluates the guards once for each mode, type and action in p, instead of
// evaluating every change a second time.
func (d *document) matchKinds(guarded *ast.File, o *outcome, p part) {
	policy, matched := p.ctx.BuildFile(guarded), map[[3]string]bool{}
	for i := p.from; i < p.from+p.count; i++ {
		c := &d.doc.Changes[i]
		kind := [3]string{c.Mode, c.Type, c.Action}
		if _, known := matched[kind]; !known {
			sample := map[string]any{"changes": []any{map[string]string{"mode": c.Mode, "type": c.Type, "action": c.Action}}}
			matched[kind] = isMarked(p.ctx.Encode(sample).Unify(policy), 0)
		}
		if matched[kind] {
			o.matched[i] = true
		}
	}
}

// isMarked reports whether the policy examined change i, that is, the change has the [Marker] or an error.
func isMarked(result cue.Value, i int) bool {
	change := result.LookupPath(cue.MakePath(cue.Str("changes"), cue.Index(i)))
	return change.Err() != nil || change.LookupPath(cue.MakePath(cue.Def(Marker))).Exists()
}
