package regoengine

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/open-policy-agent/opa/v1/ast"
	"github.com/open-policy-agent/opa/v1/topdown"
	"github.com/open-policy-agent/opa/v1/types"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/policy"
	"github.com/assize-iac/assize/internal/policy/regoengine/reach"
	"github.com/assize-iac/assize/internal/support/lazy"
)

// In conftest's style, unrelated rules all add to the set deny, and its value does not say which one
// added a message. This file attributes each message to its definition, so that an exception waives only that one.

// A definition is one "deny contains msg if { ... }".
type definition struct {
	at     *ast.Location
	digest string // digest of the definition's code

	resourceType string // set if the definition can report only on resources of this type
	isAnonymous  bool   // the definition can add findings that have no rule name of their own
}

// traceDefinitions lists the definitions of each rule. If a set has several, each gets a last
// expression that reports the element that it adds.
func (c *compiledPolicy) traceDefinitions() {
	for i := range c.rules {
		r := &c.rules[i]
		bodies := c.findBodies(r.ref)
		for n, body := range bodies {
			r.definitions = append(r.definitions, definition{
				at:           body.Location,
				digest:       digestCode(body.Location.Text),
				resourceType: c.findSoleType(body),
				isAnonymous:  !body.Default && !namesItsResults(body),
			})
			if len(bodies) > 1 && body.Head.RuleKind() == ast.MultiValue {
				report := origins(nil).builtin().Decl.Expr(ast.InternedTerm(i), ast.InternedTerm(n), body.Head.Key.Copy())
				body.Body.Append(report.SetLocation(body.Head.Location))
			}
		}
	}
}

// findBodies returns the compiled definitions of a rule, in the order of their files and lines.
func (c *compiledPolicy) findBodies(ref ast.Ref) (bodies []*ast.Rule) {
	for _, file := range slices.Sorted(maps.Keys(c.compiler.Modules)) {
		for _, r := range c.compiler.Modules[file].Rules {
			if rulePath(r).Equal(ref) {
				bodies = append(bodies, r)
			}
		}
	}
	return bodies
}

// namesItsResults reports whether a definition adds objects with a constant "rule".
func namesItsResults(body *ast.Rule) bool {
	if body.Head.Key == nil {
		return false
	}
	value, _ := body.Head.Key.Value.Find(ast.Ref{ast.InternedTerm("rule")})
	name, _ := value.(ast.String)
	return name != ""
}

// findSoleType returns the resource type to which a definition is certainly limited, or "". Such a
// definition reads nothing of the plan but one loop over its changes, and compares their type with a constant.
func (c *compiledPolicy) findSoleType(body *ast.Rule) string {
	if body.Else != nil || c.countInputReads(body, map[*ast.Rule]bool{}) != 1 {
		return ""
	}
	for i, e := range body.Body {
		element, right := equationSides(e)
		if element == nil || !isChangeLoop(right) {
			continue
		}
		for later := i + 1; later < len(body.Body); later++ {
			if wanted := requiredType(element, body.Body[later:], nil); wanted != nil {
				name, _ := wanted.Value.(ast.String)
				return string(name)
			}
		}
	}
	return ""
}

func isChangeLoop(t *ast.Term) bool {
	loop, isRef := t.Value.(ast.Ref)
	return isRef && isInputLoop(loop) && loop[len(loop)-2].Equal(ast.InternedTerm("resource_changes"))
}

// countInputReads counts the references to the input in a rule, and in the rules that it uses and that are not in seen.
func (c *compiledPolicy) countInputReads(r *ast.Rule, seen map[*ast.Rule]bool) (count int) {
	if seen[r] {
		return 0
	}
	seen[r] = true
	ast.WalkRefs(r, func(ref ast.Ref) bool {
		if ref.HasPrefix(ast.InputRootRef) {
			count++
		}
		return false
	})
	for used := range c.compiler.Graph.Dependencies(r) {
		count += c.countInputReads(used.(*ast.Rule), seen)
	}
	return count
}

// listUnnamed returns the definitions of a rule such as deny, which an exception can name only all at once or by their digests.
func (r rule) listUnnamed() (all []api.Definition) {
	for _, d := range r.definitions {
		if r.exceptionName() == "" && d.isAnonymous {
			all = append(all, api.Definition{Rule: r.id(), RuleID: r.id() + "@" + d.digest, ResourceType: d.resourceType})
		}
	}
	return all
}

// codeToken matches a string, a comment, a word or any other character of Rego.
var codeToken = lazy.Regexp(`"(?:[^"\\\n]|\\.)*"|` + "`[^`]*`" + `|#.*|\w+|\S`)

// layoutTokens are added or removed by opa fmt, also when it converts v0 to v1.
var layoutTokens = []string{"{", "}", "[", "]", ",", ";", "if", "contains"}

// digestCode ignores comments and formatting. Users store the result in their exceptions, so it must never
// change. That is why it is computed from the text and not from OPA's syntax tree.
func digestCode(code []byte) string {
	h := sha256.New()
	for _, token := range codeToken().FindAllString(string(code), -1) {
		if token[0] != '#' && !slices.Contains(layoutTokens, token) {
			fmt.Fprintf(h, "%d:%s", len(token), token)
		}
	}
	return fmt.Sprintf("%x", h.Sum(nil)[:4])
}

// origins maps each element of a rule's set to the indexes of the rule definitions that added it, for one evaluation.
type origins map[element][]int

// An element is one member of a rule's set.
type element struct {
	rule int // index in compiledPolicy.rules
	json string
}

func newElement(rule int, value any) element {
	text, _ := json.Marshal(value) // the value was decoded from JSON, so it always encodes
	return element{rule, string(text)}
}

// builtin returns the Rego built-in that records in o which definition of a rule added each element to the rule's set.
// If o is nil, it records nothing.
func (o origins) builtin() *topdown.Builtin {
	record := func(_ topdown.BuiltinContext, operands []*ast.Term, yield func(*ast.Term) error) error {
		rule, _ := operands[0].Value.(ast.Number).Int()
		body, _ := operands[1].Value.(ast.Number).Int()
		if value, err := ast.JSON(operands[2].Value); err == nil && o != nil {
			if e := newElement(rule, value); !slices.Contains(o[e], body) {
				o[e] = append(o[e], body)
			}
		}
		return yield(ast.InternedTerm(true))
	}
	decl := &ast.Builtin{Name: reach.Origin, Decl: types.NewFunction(types.Args(types.N, types.N, types.A), types.B)}
	return &topdown.Builtin{Decl: decl, Func: record}
}

// attribute sets a finding's rule ID and position from the rule definitions that produced it. indexes selects those
// definitions; empty means all. If several definitions add the same message, the ID names them all, so that an
// exception for one cannot waive another.
func (r rule) attribute(f *api.Finding, indexes []int) {
	var sources []definition
	for i, d := range r.definitions {
		if len(indexes) == 0 || slices.Contains(indexes, i) {
			sources = append(sources, d)
		}
	}
	f.RuleID = f.Rule
	f.Positions = append(f.Positions, formatPosition(sources[0].at))
	if isUnnamed := r.exceptionName() == "" && f.Rule == r.id(); isUnnamed {
		var digests []string
		for _, d := range sources {
			digests = append(digests, d.digest)
		}
		f.RuleID += "@" + strings.Join(dedupeNames(digests), "+")
	}
}

// qualifyDefinitions puts the policy's path before the file of each finding's definition.
func qualifyDefinitions(findings []api.Finding, src policy.Source) {
	isMerged := strings.Contains(src.Path, ",") // a merged policy's files already have their full paths
	for _, f := range findings {
		if f.RuleID == "" || len(f.Positions) == 0 || isMerged {
			continue
		}
		at := &f.Positions[len(f.Positions)-1]
		lineAndColumn := positionSuffix().FindString(*at)
		*at = src.FilePath(policy.File{Name: strings.TrimSuffix(*at, lineAndColumn)}) + lineAndColumn
	}
}

var positionSuffix = lazy.Regexp(`:\d+:\d+$`)
