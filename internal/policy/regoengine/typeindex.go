package regoengine

import (
	"fmt"
	"maps"
	"slices"

	"github.com/open-policy-agent/opa/v1/ast"
	"github.com/open-policy-agent/opa/v1/topdown"
	"github.com/open-policy-agent/opa/v1/types"

	"github.com/assize-iac/assize/internal/policy/regoengine/reach"
)

// Most rules scan every change for one resource type:
//
//	r = input.resource_changes[i]; r.type = "aws_s3_bucket"
//
// addTypeIndex puts a lookup before each such loop that binds i to the matching
// positions only. The original expressions stay, so the results and their order are
// the same.
func addTypeIndex(c *ast.Compiler) {
	x := &typeIndexer{compiler: c}
	for _, m := range c.Modules {
		for _, first := range m.Rules {
			for r := first; r != nil; r = r.Else {
				dropComprehensionIndex(c, r)
				r.Body = x.rewriteBody(r.Body, r.Head.Args)
			}
		}
	}
}

// dropComprehensionIndex detaches OPA's index from a comprehension that starts a
// function. OPA would build it for all arguments on every call, and use it once.
func dropComprehensionIndex(c *ast.Compiler, r *ast.Rule) {
	if len(r.Head.Args) == 0 || len(r.Body) == 0 {
		return
	}
	if left, right := equationSides(r.Body[0]); left != nil && c.ComprehensionIndex(right) != nil {
		r.Body[0].Operands()[1] = new(*right) // the index is keyed by pointer
	}
}

type typeIndexer struct {
	compiler *ast.Compiler
	lookups  int
}

// rewriteBody returns body with lookups added. The terms in bound always have a value.
func (x *typeIndexer) rewriteBody(body ast.Body, bound []*ast.Term) ast.Body {
	var out []*ast.Expr
	for i, e := range body {
		left, right := equationSides(e)
		if left != nil {
			x.rewriteComprehension(right, bound)
			if loop, ok := right.Value.(ast.Ref); ok && isInputLoop(loop) {
				out = append(out, x.lookupExprs(loop, requiredType(left, body[i+1:], bound), e.Location)...)
			}
		}
		out = append(out, e)
	}
	return ast.NewBody(out...)
}

func (x *typeIndexer) rewriteComprehension(t *ast.Term, bound []*ast.Term) {
	if x.compiler.ComprehensionIndex(t) != nil {
		return // OPA evaluates an indexed comprehension once, with its outer variables unbound, so leave it as it is
	}
	switch c := t.Value.(type) {
	case *ast.ArrayComprehension:
		c.Body = x.rewriteBody(c.Body, bound)
	case *ast.SetComprehension:
		c.Body = x.rewriteBody(c.Body, bound)
	}
}

// lookupExprs returns the expressions that bind a loop's variable, or none without a type.
func (x *typeIndexer) lookupExprs(loop ast.Ref, wanted *ast.Term, at *ast.Location) []*ast.Expr {
	if wanted == nil {
		return nil
	}
	x.lookups++
	list, last := ast.VarTerm(fmt.Sprintf("$list%d", x.lookups)), len(loop)-1
	return []*ast.Expr{
		ast.Equality.Expr(list, ast.NewTerm(loop[:last:last])).SetLocation(at),
		typeLookup(false).Decl.Expr(list, wanted, loop[last]).SetLocation(at),
	}
}

// equationSides returns both sides of a plain unification, or nil.
func equationSides(e *ast.Expr) (left, right *ast.Term) {
	if !e.IsEquality() || e.Negated || len(e.With) > 0 {
		return nil, nil
	}
	return e.Operand(0), e.Operand(1)
}

// isInputLoop reports whether ref is a constant input path followed by one variable.
func isInputLoop(ref ast.Ref) bool {
	last := len(ref) - 1
	_, isVar := ref[last].Value.(ast.Var)
	return last > 1 && isVar && ref.HasPrefix(ast.InputRootRef) && ref[:last].IsGround()
}

// requiredType returns the value that element.type must equal. It looks only at the
// field comparisons that follow directly, because skipping those cannot hide an error.
func requiredType(element *ast.Term, rest ast.Body, bound []*ast.Term) *ast.Term {
	for _, e := range rest {
		left, right := equationSides(e)
		if left == nil {
			break
		}
		field, _ := left.Value.(ast.Ref)
		if len(field) != 2 || !field[0].Equal(element) || !ast.IsScalar(right.Value) && !slices.ContainsFunc(bound, right.Equal) {
			break
		}
		if field[1].Equal(ast.InternedTerm("type")) {
			return right
		}
	}
	return nil
}

// typeLookup returns the built-in behind the lookups, for one evaluation. It yields
// the keys of the elements that may have a type.
func typeLookup(unindexed bool) *topdown.Builtin {
	indexes := map[*ast.Array]map[ast.String][]*ast.Term{}
	call := func(_ topdown.BuiltinContext, operands []*ast.Term, yield func(*ast.Term) error) error {
		var keys []*ast.Term
		switch list := operands[0].Value.(type) {
		case *ast.Array:
			if indexes[list] == nil {
				indexes[list] = positionsByType(list)
			}
			wanted, _ := operands[1].Value.(ast.String)
			keys = indexes[list][wanted]
			if unindexed {
				keys = slices.Concat(slices.Collect(maps.Values(indexes[list]))...)
			}
		case ast.Object:
			keys = list.Keys()
		case ast.Set:
			keys = list.Slice()
		}
		for _, key := range keys {
			if err := yield(key); err != nil {
				return err
			}
		}
		return nil
	}
	decl := &ast.Builtin{Name: reach.Hint, Decl: types.NewFunction(types.Args(types.A, types.A), types.A), Relation: true}
	return &topdown.Builtin{Decl: decl, Func: call}
}

// positionsByType groups the indexes of a list by each element's "type" field. Elements whose type is not a string are
// grouped under "".
func positionsByType(list *ast.Array) map[ast.String][]*ast.Term {
	positions, path := map[ast.String][]*ast.Term{}, ast.Ref{ast.InternedTerm("type")}
	for i := range list.Len() {
		value, _ := list.Elem(i).Value.Find(path)
		name, _ := value.(ast.String)
		positions[name] = append(positions[name], ast.InternedTerm(i))
	}
	return positions
}
