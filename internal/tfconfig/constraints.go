package tfconfig

import (
	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"
)

// A ConstraintEdit is a changed version constraint in required_providers.
type ConstraintEdit struct {
	Source        string // as in [ShortProviderSource]
	Before, After string // "" if the entry has no constraint
}

// A requirement is one entry of required_providers.
type requirement struct {
	source, version string
	rest            string // the code of everything but a literal version
}

// DiffConstraints returns the version constraints that differ between two versions of a file. It returns nil
// if required_providers differs in anything else, such as a source or an added entry.
func DiffConstraints(name string, before, after []byte) (edits []ConstraintEdit) {
	old, now := listRequirements(name, before), listRequirements(name, after)
	for _, local := range sortedUnion(old, now) {
		was, is := old[local], now[local]
		if was.source != is.source || was.rest != is.rest {
			return nil
		}
		if was.version != is.version {
			edits = append(edits, ConstraintEdit{Source: is.source, Before: was.version, After: is.version})
		}
	}
	return edits
}

func listRequirements(name string, text []byte) map[string]requirement {
	all := map[string]requirement{}
	body, _ := Parse(text, name) // the caller has checked the syntax
	for _, settings := range FindBlocks(body, "terraform") {
		for _, block := range FindBlocks(settings.Body, "required_providers") {
			attributes, _ := block.Body.JustAttributes()
			for local, a := range attributes {
				all[local] = readRequirement(local, a.Expr, func(at hcl.Range) string { return normalise(name, string(at.SliceBytes(text))) })
			}
		}
	}
	return all
}

func readRequirement(local string, e hcl.Expression, codeAt func(hcl.Range) string) requirement {
	r := requirement{source: readProviderSource(local, e)}
	object, isObject := e.(*hclsyntax.ObjectConsExpr)
	if !isObject {
		var isLiteral bool
		if r.version, isLiteral = LiteralString(e); !isLiteral {
			r.rest = codeAt(e.Range())
		}
		return r
	}
	for _, item := range object.Items {
		if version, isLiteral := LiteralString(item.ValueExpr); isLiteral && literalKey(item) == "version" && r.version == "" {
			r.version = version
		} else {
			r.rest += codeAt(hcl.RangeBetween(item.KeyExpr.Range(), item.ValueExpr.Range()))
		}
	}
	return r
}
