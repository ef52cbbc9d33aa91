package settings

import (
	"slices"
	"strings"

	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/support/lazy"
	"github.com/assize-iac/assize/internal/support/strict"
	"github.com/assize-iac/assize/internal/tfconfig"
)

const (
	// AnyAuthor, as the author of an [ApprovalRule], stands for every user with write access.
	AnyAuthor = "*"
	// RuleChangesMax is the highest max_changes of an [ApprovalRule].
	RuleChangesMax     = 1000
	ruleChangesDefault = 20
)

// An ApprovalRule names changes that need no review by a person (docs/reference/approval-rules.md). Its JSON is stored.
type ApprovalRule struct {
	ID         string              `json:"id"`
	Authors    []string            `json:"authors"`
	Stack      map[string][]string `json:"stack,omitempty"` // globs for the key, instance or environment; each name must match
	Allow      []Allowance         `json:"allow"`
	MaxChanges int                 `json:"max_changes"`
	AutoApply  bool                `json:"auto_apply,omitempty"`

	Providers []string `json:"providers,omitempty"` // globs of the sources of providers that may be updated
	Modules   []string `json:"modules,omitempty"`   // globs of the sources of modules that may be updated although they have hidden code
	Outputs   []string `json:"outputs,omitempty"`   // globs of the outputs that may change by themselves
	Accept    []Extra  `json:"accept,omitempty"`
	MaxStep   string   `json:"max_step,omitempty"` // [PatchStep] or [MinorStep]; "" for any change of a version

	ForgeReview bool     `json:"forge_review,omitempty"` // Assize's account gives one approval that the forge requires
	Notify      []string `json:"notify,omitempty"`       // the logins and teams that a failed automatic apply mentions
}

// The values of [ApprovalRule.MaxStep].
const (
	PatchStep = "patch"
	MinorStep = "minor"
)

// An Extra is a kind of change that needs a person unless an [ApprovalRule] accepts it.
type Extra string

// The extras.
const (
	NoChanges        Extra = "no_changes"        // plans without changes
	Markdown         Extra = "markdown"          // Markdown that no stack, hook or check reads
	TerragruntInputs Extra = "terragrunt_inputs" // var files and literal inputs of units
)

// Accepts reports whether the rule opts in to a kind of change.
func (rule ApprovalRule) Accepts(e Extra) bool { return slices.Contains(rule.Accept, e) }

// An Allowance is one kind of change that an [ApprovalRule] allows. Its selectors are those of a policy rule.
type Allowance struct {
	Types        []string      `json:"types"`
	ExceptTypes  []string      `json:"except_types,omitempty"`
	Addresses    []string      `json:"addresses,omitempty"` // empty for every address
	Actions      []plan.Action `json:"actions"`
	Paths        []string      `json:"paths,omitempty"` // as in [plan.ParsePath]; empty for every attribute
	AllowUnknown bool          `json:"allow_unknown,omitempty"`

	AllowInherited bool `json:"allow_inherited,omitempty"` // the pull request need not cause the change
}

var ruleID = lazy.Regexp(`^[A-Za-z0-9][\w.-]{0,63}$`)

func (r *reader) readApprovalRules(apply ApplyPolicy) (all Positioned[[]ApprovalRule]) {
	const key = "approval_rules"
	if r.shape != nil {
		e := r.withShape(key)
		e.readApprovalRule(apply)
		e.shape.Schema["required"] = []string{"id", "authors"}
		r.shape.Set(key, map[string]any{"type": "array", "maxItems": entriesMax, "items": e.shape.Schema})
	}
	for i, item := range r.readBoundedItems(key) {
		entry := r.entryReader(key, i, item, "id", "authors", "stack", "allow", "max_changes", "auto_apply", "forge_review", "notify",
			"providers", "modules", "outputs", "accept", "max_step")
		rule := entry.readApprovalRule(apply)
		entry.requireKeys("id", "authors")
		if _, hasAllow := entry.Got["allow"]; !hasAllow {
			entry.checkUseful(rule)
		}
		if rule.ID != "" && slices.ContainsFunc(all.Value, func(other ApprovalRule) bool { return other.ID == rule.ID }) {
			entry.Fault(entry.Got["id"], "duplicate id %q", rule.ID)
		}
		all.Value = append(all.Value, rule)
		all.At = r.positionOf(r.Got[key])
	}
	return all
}

func (r *reader) readApprovalRule(apply ApplyPolicy) ApprovalRule {
	rule := ApprovalRule{ID: r.readOptional("id").Value}
	if v := r.Got["id"]; v.Kind == strict.Text && !ruleID().MatchString(rule.ID) {
		r.Fault(v, "invalid id %q: must have 1 to 64 letters, digits, dots, dashes and underscores", strict.Cut(rule.ID))
	}
	for _, v := range r.readSelector("authors") {
		if v.Text != AnyAuthor && !forgeLogin().MatchString(v.Text) {
			r.Fault(v, `invalid author %q: must be a login such as "renovate[bot]", or "*" for everyone with write access`, strict.Cut(v.Text))
		}
		rule.Authors = append(rule.Authors, v.Text)
	}

	names := []string{"key", "instance", "environment"}
	selector := r.childReader("stack", names...)
	for _, name := range names {
		if globs := textsOf(selector.readSelector(name)); len(globs) > 0 {
			if rule.Stack == nil {
				rule.Stack = map[string][]string{}
			}
			rule.Stack[name] = globs
		}
	}

	selector.requireKeys()
	if v, ok := r.Got["stack"]; ok && len(v.Members) == 0 {
		r.Fault(v, "stack is empty; name a key, an instance or an environment, or remove it to select every stack")
	}

	rule.Allow = r.readAllowances()
	r.readExtras(&rule)
	rule.MaxChanges = r.readCount("max_changes", ruleChangesDefault, 1).Value
	if rule.MaxChanges > RuleChangesMax {
		r.Fault(r.Got["max_changes"], "max_changes is %d; the limit is %d", rule.MaxChanges, RuleChangesMax)
	}
	rule.AutoApply = r.readFlag("auto_apply", false).Value
	if rule.AutoApply && apply.Mode.Value == "on_merge" {
		r.Fault(r.Got["auto_apply"], "auto_apply cannot be combined with apply.mode: on_merge, where the merge starts the apply; remove one")
	}
	rule.ForgeReview = r.readFlag("forge_review", false).Value
	if rule.ForgeReview && apply.AutoMerge.Value == "off" {
		r.Fault(r.Got["forge_review"], "forge_review approves just before the automatic merge, so it needs apply.auto_merge; set that, or remove forge_review")
	}
	rule.Notify = r.readContacts(rule.AutoApply)
	return rule
}

// checkUseful reports a rule without allow that could approve nothing.
func (r *reader) checkUseful(rule ApprovalRule) {
	switch {
	case len(rule.Outputs) > 0:
	case len(rule.Providers)+len(rule.Modules) == 0:
		r.Fault(r.Start, "allow is required, unless the rule has providers, modules or outputs")
	case !rule.Accepts(NoChanges):
		r.Fault(r.Start, "the rule allows no change of a resource, so it approves nothing; add accept: no_changes, or allow")
	}
}

func (r *reader) readExtras(rule *ApprovalRule) {
	for _, v := range r.readSelector("providers") {
		if !strings.ContainsAny(v.Text, "/*") {
			r.Fault(v, "providers: invalid entry %q: must be a source such as hashicorp/aws, or a glob of one", strict.Cut(v.Text))
		}
		rule.Providers = append(rule.Providers, tfconfig.ShortProviderSource(v.Text))
	}
	rule.Modules = textsOf(r.readSelector("modules"))
	rule.Outputs = textsOf(r.readSelector("outputs"))
	for _, v := range r.readSelector("accept") {
		rule.Accept = append(rule.Accept, Extra(r.Word(v, "accept", []string{string(NoChanges), string(Markdown), string(TerragruntInputs)})))
	}
	rule.MaxStep = r.readWord("max_step", "", PatchStep, MinorStep).Value
}

func (r *reader) readContacts(autoApply bool) (names []string) {
	for _, v := range r.readSelector("notify") {
		name := strings.TrimPrefix(v.Text, "@")
		if !forgeTeam().MatchString(name) {
			r.Fault(v, "notify: invalid entry %q: must be a login, or a team such as acme/platform", strict.Cut(v.Text))
		}
		names = append(names, name)
	}
	if len(names) > 0 && !autoApply {
		r.Fault(r.Got["notify"], "notify is for failures of automatic applies, so it needs auto_apply: true")
	}
	return names
}

func (r *reader) readAllowances() (all []Allowance) {
	if r.shape != nil {
		e := r.withShape("approval_rules.allow")
		e.readAllowance()
		e.shape.Schema["required"] = []string{"type"}
		r.shape.Set("allow", map[string]any{"type": "array", "minItems": 1, "maxItems": entriesMax, "items": e.shape.Schema})
	}
	if v := r.Got["allow"]; v.Kind == strict.List && len(v.Items) == 0 {
		r.Fault(v, "allow is empty, so the rule approves nothing; add an entry or remove the rule")
	}
	for i, item := range r.readBoundedItems("allow") {
		entry := r.entryReader("allow", i, item, "type", "except_type", "address", "actions", "path", "unknown", "inherited")
		all = append(all, entry.readAllowance())
		entry.requireKeys("type")
	}
	return all
}

func (r *reader) readAllowance() Allowance {
	a := Allowance{Types: textsOf(r.readSelector("type")), ExceptTypes: textsOf(r.readSelector("except_type")), Addresses: textsOf(r.readSelector("address"))}
	for _, v := range r.readSelector("actions") {
		a.Actions = append(a.Actions, plan.Action(r.Word(v, "actions", []string{"create", "update", "replace", "delete"})))
	}
	if len(a.Actions) == 0 {
		a.Actions = []plan.Action{plan.Update}
	}
	destroys := slices.Contains(a.Actions, plan.Replace) || slices.Contains(a.Actions, plan.Delete)
	if destroys && slices.ContainsFunc(a.Types, func(glob string) bool { return strings.ContainsAny(glob, "*?") }) {
		r.Fault(r.Got["type"], "a replace or delete needs its types named in full, without * or ?")
	}

	for _, v := range r.readSelector("path") {
		if _, err := plan.ParsePath(v.Text); err != nil {
			r.Fault(v, "%s", err)
		}
		a.Paths = append(a.Paths, v.Text)
	}
	if len(a.Paths) > 0 && slices.Contains(a.Actions, plan.Delete) {
		r.Fault(r.Got["path"], "path cannot limit a delete; give the delete an entry of its own")
	}
	a.AllowUnknown = r.readWord("unknown", "deny", "allow", "deny").Value == "allow"
	a.AllowInherited = r.readWord("inherited", "deny", "allow", "deny").Value == "allow"
	return a
}

// readSelector reads a string or a list of strings. An empty selector is an error, because it would select everything.
func (r *reader) readSelector(name string) []strict.Node {
	list := textsSchema()
	list["minItems"], list["maxItems"] = 1, entriesMax
	r.shape.Set(name, map[string]any{"oneOf": []any{map[string]any{"type": "string", "minLength": 1}, list}})
	v, ok := r.Got[name]
	if !ok {
		return nil
	}
	items := []strict.Node{v}
	if v.Kind == strict.List {
		items = slices.Clone(r.readBoundedItems(name))
	}
	if len(items) == 0 {
		r.Fault(v, "%s is an empty list; name at least one", name)
	}
	return slices.DeleteFunc(items, func(item strict.Node) bool { return r.Prose(item, name) == "" })
}

func (r *reader) readBoundedItems(name string) []strict.Node {
	items := r.readItems(name)
	if len(items) > entriesMax {
		r.Fault(r.Got[name], "%s has %d entries; the limit is %d", name, len(items), entriesMax)
	}
	return items
}

// requireKeys reports the required keys that an object lacks. It also reports a key without a value, which
// elsewhere counts as absent, because an absent selector would select everything.
func (r *reader) requireKeys(required ...string) {
	for _, m := range r.Start.Members {
		if m.Value.Kind == strict.Null {
			r.Fault(m.Key, "%s has no value", m.Key.Text)
		}
	}
	for _, name := range required {
		if _, ok := r.Got[name]; !ok {
			r.Fault(r.Start, "%s is required", name)
		}
	}
}

func textsOf(nodes []strict.Node) (texts []string) {
	for _, n := range nodes {
		texts = append(texts, n.Text)
	}
	return texts
}
