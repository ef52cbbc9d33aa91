package regoengine

import (
	"fmt"
	"slices"
	"strings"

	"github.com/agnivade/levenshtein"
	"github.com/open-policy-agent/opa/v1/ast"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/policy"
	"github.com/assize-iac/assize/internal/policy/regoengine/reach"
)

// planWrappers are the input keys under which other platforms put the plan: HCP
// Terraform and env0, Scalr, and Spacelift.
var planWrappers = []string{"plan", "tfplan", "terraform"}

// The keys that some version of OpenTofu or Terraform writes in a plan's JSON. Most are optional.
var (
	planKeys = []string{
		"action_invocations", "applyable", "checks", "complete", "condition_results", "configuration",
		"deferred_action_invocations", "deferred_changes", "errored", "format_version", "output_changes",
		"planned_values", "prior_state", "proposed_unknown", "relevant_attributes", "resource_changes",
		"resource_drift", "terraform_version", "timestamp", "variables",
	}
	resourceKeys = []string{
		"action_reason", "address", "change", "deposed", "index", "index_unknown", "mode", "module_address",
		"name", "previous_address", "provider_name", "type",
	}
	changeKeys = []string{
		"actions", "after", "after_identity", "after_sensitive", "after_unknown", "before", "before_identity",
		"before_sensitive", "generated_config", "importing", "replace_paths",
	}
	optionalDecisionKeys = []string{"action_invocations"}
)

// anyKey stands for a path step that is not a constant string.
const anyKey = "[_]"

// A docPath is a path below input or data, starting with one of those two names.
type docPath []string

func (p docPath) String() string {
	var text strings.Builder
	for i, step := range p {
		switch {
		case i == 0 || step == anyKey:
			text.WriteString(step)
		case ast.IsVarCompatibleString(step):
			text.WriteString("." + step)
		default:
			fmt.Fprintf(&text, "[%q]", step)
		}
	}
	return text.String()
}

func (p docPath) hasPrefix(prefix docPath) bool {
	return len(prefix) <= len(p) && slices.Equal(p[:len(prefix)], prefix)
}

// isPlanLocation reports whether p is a path at which one of the known input layouts has the plan or a state.
func (p docPath) isPlanLocation() bool {
	return len(p) > 1 && p[0] == "input" && (p[1] == "values" || slices.Contains(planWrappers, p[1]) || slices.Contains(planKeys, p[1]))
}

// isStateKey reports whether p is a top-level key that only a state has.
func (p docPath) isStateKey() bool {
	return len(p) == 2 && p[0] == "input" && slices.Contains([]string{"values", "lineage", "serial"}, p[1])
}

// A layout describes the input that a policy receives.
type layout struct {
	root     bool     // the plan document's keys are at the top level of the input
	wrappers []string // keys that hold the whole document
	combined bool     // the input is a list of {path, contents}
	keys     []string // top-level keys that the document may have
	facts    map[string]any
	stack    bool // input.stack describes the planned stack
	causes   bool // input.causes says why each change is in the plan
}

// inPlan returns the part of an input path that lies inside the document.
func (l layout) inPlan(p docPath) (rest []string, ok bool) {
	switch {
	case len(p) < 2:
		return nil, false
	case l.combined:
		if len(p) > 2 && p[1] == anyKey && p[2] == "contents" {
			return p[3:], true
		}
		return nil, false
	case slices.Contains(l.wrappers, p[1]):
		return p[2:], true
	}
	return p[1:], l.root && slices.Contains(l.keys, p[1])
}

// suppliesPath reports whether the input can have a value at p.
func (l layout) suppliesPath(p docPath) bool {
	if rest, ok := l.inPlan(p); ok {
		return len(rest) == 0 || rest[0] == anyKey || slices.Contains(l.keys, rest[0])
	}
	switch {
	case len(p) < 2:
		return true
	case p[1] != anyKey:
		return containsPath(l.facts, p[1:])
	case len(p) == 2:
		return true
	case l.combined:
		return p[2] == "path" || p[2] == anyKey
	}
	return p[2] != "contents"
}

// containsPath reports whether doc can have a value at path. A null is the user's way
// of saying that everything below it is absent on purpose.
func containsPath(doc any, path []string) bool {
	if len(path) == 0 || path[0] == anyKey || doc == nil {
		return true
	}
	object, _ := doc.(map[string]any)
	member, ok := object[path[0]]
	return ok && containsPath(member, path[1:])
}

// unknownField reports whether a path inside a plan asks a resource change for a
// field that no tool writes.
func unknownField(rest []string) bool {
	if len(rest) < 3 || rest[0] != "resource_changes" || rest[2] == anyKey {
		return false
	}
	if rest[2] == "change" && len(rest) > 3 {
		return rest[3] != anyKey && !slices.Contains(changeKeys, rest[3])
	}
	return !slices.Contains(resourceKeys, rest[2])
}

// A binding is the layout of a policy's input, with the notes or the error about data that the policy reads and that
// this layout does not supply.
type binding struct {
	layout
	seen  *reach.Tree // the part of the input that the policy can observe
	notes []string
	err   error
	// dependsOnKeys is set if extra top-level keys in a document could change the binding.
	dependsOnKeys bool
}

// bindingFor returns the binding for a document. Pipelines add keys to plans with
// jq, so a key that no tool writes is missing only if this document lacks it too.
func (c *compiledPolicy) bindingFor(doc policy.Document) (*binding, error) {
	keys := planKeys
	if c.contract != nil {
		keys = optionalDecisionKeys
	} else if b := c.bindInput(keys, doc); !b.dependsOnKeys || b.combined {
		return b, b.err
	}
	actual, err := topLevelKeys(doc.JSON)
	if err != nil {
		return nil, err
	}
	b := c.bindInput(dedupeNames(slices.Concat(keys, actual)), doc)
	return b, b.err
}

// bindInput returns the binding for documents with the given top-level keys, and with the optional parts that doc has.
func (c *compiledPolicy) bindInput(keys []string, doc policy.Document) *binding {
	hasCost, hasStack := doc.Cost != nil, doc.Stack != nil
	id := fmt.Sprint(hasCost, hasStack, strings.Join(keys, "\x00"))
	if b := c.bindings[id]; b != nil {
		return b
	}
	b := &binding{layout: layout{root: true, keys: keys}, seen: &reach.Tree{Whole: true}}
	c.bindings[id] = b
	shape := c.options.InputShape
	if c.contract == nil {
		b.facts, b.combined = c.facts, c.options.Combine
		if hasCost { // an empty placeholder; each document supplies its own cost estimate
			b.facts = withCost(c.facts, &api.CostEstimate{})
		}
		if slices.Contains(planWrappers, shape) {
			b.root, b.wrappers = false, []string{shape}
		}
	}
	a := c.analyseGaps(b.layout)
	b.dependsOnKeys = slices.ContainsFunc(a.gaps, func(g *gap) bool { return g.path[0] == "input" })
	if hasStack && !b.combined && b.lacksKey(a, stackKey) {
		b.stack, b.facts = true, withStack(b.facts, nil)
		a = c.analyseGaps(b.layout)
	}
	if !b.combined && b.lacksKey(a, causesKey) {
		b.causes = true
		b.facts = withCauses(b.facts, nil)
		a = c.analyseGaps(b.layout)
	}
	for shape == "" && c.contract == nil && !b.combined && b.widenLayout(a) {
		a = c.analyseGaps(b.layout)
	}
	b.notes = a.gapNotes()
	if a.blocker != nil {
		b.err = evaluationError("the policy reads %s, which is not supplied (%s)", a.blocker.path, formatPosition(a.blocker.at)).
			WithHint("%s", c.missingPathHint(a.blocker.path, b.layout))
	}
	if c.contract == nil {
		b.seen = reach.Of(c.compiler, c.query, b.changesPath()...)
	}
	return b
}

// widenLayout adds to the layout one wrapper key under which the policy looks for the plan, and reports whether it
// found such a key. A policy that has a fallback and already finds the plan needs no further copy of it.
func (l *layout) widenLayout(a *analysis) bool {
	for _, g := range a.gaps {
		if g.path[0] != "input" || g.foreign || a.readsPlan && g != a.blocker && !g.constant {
			continue
		}
		if key := g.path[1]; slices.Contains(planWrappers, key) && !slices.Contains(l.wrappers, key) {
			l.root, l.wrappers = l.root && a.readsPlan, append(l.wrappers, key)
			return true
		}
	}
	return false
}

// changesPath returns the path of the list of resource changes in the input.
func (l layout) changesPath() []string {
	if l.root {
		return []string{"resource_changes"}
	}
	return []string{l.wrappers[0], "resource_changes"}
}

// missingPathHint returns the hint for a missing path.
func (c *compiledPolicy) missingPathHint(p docPath, l layout) string {
	rest, inPlan := l.inPlan(p)
	switch {
	case p[0] == "data":
		return "supply it with --data FILE (data: in assize.yaml, unless the command names the policy) or add the folder that defines it; " +
			"if it is optional, set it to null or read it in a rule that has a default"
	case c.contract != nil:
		return "`assize policy input PLAN.json` prints the input of a decision"
	case slices.Contains(p, costKey):
		return "input.run.cost_estimate has prior_monthly_cost, proposed_monthly_cost and delta_monthly_cost, " +
			"and needs a successful check with format: infracost; see docs/reference/cost.md"
	case l.stack && p[1] == stackKey:
		return "input.stack has id and metadata, such as input.stack.metadata.environment; for other keys, supply all of it with --facts FILE"
	case l.isForeign(p):
		return "that key belongs to another kind of input, such as a state or HCL, so the rule can never fire on a plan; " +
			"read input.resource_changes, or supply the key with --facts FILE"
	case inPlan:
		return fmt.Sprintf("plans have no key %q%s", rest[0], suggestKey(rest[0]))
	case l.combined:
		return "with --combine each plan is at input[_].contents; remove the flag to evaluate plans one by one"
	case p[1] == anyKey:
		return "this policy expects several plans at once: use `assize policy check --combine`"
	case p.isPlanLocation() && p[1] != "values":
		return "remove --input-shape (input_shape: in assize.yaml) to have the shape detected"
	case suggestKey(p[1]) != "":
		return fmt.Sprintf("plans have no key %q%s", p[1], suggestKey(p[1]))
	}
	return fmt.Sprintf("supply it with --facts FILE (facts: in assize.yaml, unless the command names the policy), a JSON or YAML object with the key %q; "+
		"if it is optional, set it to null or read it with object.get", p[1])
}

func suggestKey(key string) string {
	for _, known := range planKeys {
		if levenshtein.ComputeDistance(key, known) <= 2 {
			return "; did you mean " + known + "?"
		}
	}
	return ""
}
