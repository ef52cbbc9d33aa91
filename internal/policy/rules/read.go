package rules

import (
	"fmt"
	"slices"
	"strings"
	"unicode"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/support/strict"
)

// A ruleReader converts one node to a Rule. After an error the rule is invalid, and the loader
// discards it.
type ruleReader struct {
	strict.ObjectReader
	ids   map[string]string // the rule IDs seen so far, shared with the loader
	built bool              // the rule is part of a bundle or a stored policy set, which must still load
}

func (r *ruleReader) readRule(n strict.Node) Rule {
	rule := Rule{Position: fmt.Sprintf("%s:%d:%d", r.File, n.Line, n.Column)}
	if !r.IsObject() {
		return rule
	}
	rule.ID = r.readID(n.Members)
	r.Fields(allFields())
	if v, ok := r.Need("level", "deny or warn"); ok {
		rule.Level = api.Level(r.Word(v, "level", toStrings([]api.Level{api.Deny, api.Warn})))
	}
	if v, ok := r.Need("message", "explain how to fix a violation"); ok {
		rule.Message = strings.TrimSpace(r.Prose(v, "message"))
	}
	r.readSelection(&rule)
	if !r.opOrCheck(&rule) {
		return rule // the remaining fields cannot be read without a valid op or check
	}
	r.reportMisplaced(&rule)
	if rule.Op != "" {
		rule.Actions = widenActions(rule.Actions, rule.Modes)
		rule.Path = r.readPath(&rule)
		rule.When = r.readClauses(&rule)
		if v, ok := r.Got["required"]; ok && v.Kind != strict.Boolean {
			r.Fault(v, "required is %s, want true or false", v.Kind)
		}
		rule.Required = r.Got["required"].Truth
	}
	r.readValue(&rule)
	return rule
}

// readID reads a rule's ID. It runs before the other fields are read, because errors name the rule by its ID. Findings,
// exceptions and counts use the ID too, so it must be unique and a single line.
func (r *ruleReader) readID(members []strict.Member) string {
	i := slices.IndexFunc(members, func(m strict.Member) bool { return m.Key.Text == "id" })
	if i < 0 {
		r.Fault(r.Start, "id is missing")
		return ""
	}
	v := members[i].Value
	id := r.Prose(v, "id")
	switch {
	case id == "":
		return ""
	case strings.ContainsFunc(id, unicode.IsControl):
		r.Fault(v, "id %q contains a control character", id)
		return ""
	}
	r.Called = fmt.Sprintf("rule %q", id)
	if first, dup := r.ids[id]; dup {
		r.Fault(v, "duplicate id, first used at %s", first)
		return id
	}
	r.ids[id] = fmt.Sprintf("%s:%d:%d", r.File, v.Line, v.Column)
	return id
}

// opOrCheck reads the rule's op or check and reports whether it is valid. Having both is an error,
// since one would be ignored.
func (r *ruleReader) opOrCheck(rule *Rule) bool {
	op, hasOp := r.Got["op"]
	check, hasCheck := r.Got["check"]
	switch {
	case hasOp && hasCheck:
		r.Fault(check, "op and check cannot be used together")
	case hasOp:
		rule.Op = Op(r.Word(op, "op", toStrings(Ops())))
	case hasCheck:
		rule.Check = Check(r.Word(check, "check", toStrings(Checks())))
	default:
		r.Fault(r.Start, "op or check is required; op tests the attribute at path, check tests the planned actions")
	}
	return rule.Op != "" || rule.Check != ""
}

// reportMisplaced reports known fields that this rule would ignore.
func (r *ruleReader) reportMisplaced(rule *Rule) {
	allowed := usableFields(rule)
	for _, name := range allFields() {
		if v, ok := r.Got[name]; ok && !slices.Contains(allowed, name) {
			r.Fault(v, "%s does not accept %q; allowed: %s", rule.operatorName(), name, strings.Join(allowed, ", "))
		}
	}
}

// readSelection reads a rule's selectors and its handling of unknown values.
func (r *ruleReader) readSelection(rule *Rule) {
	rule.Stack = r.readStack()
	for _, v := range r.readStrings("type", "glob") {
		if strings.ContainsFunc(v.Text, neverInType) && !r.built {
			r.Fault(v, "type %q can never match a resource type; only * and ? are special, and alternatives are written as a list", v.Text)
		}
		rule.Types = append(rule.Types, plan.NewGlob(v.Text))
	}
	for _, v := range r.readStrings("except_type", "glob") {
		if strings.Trim(v.Text, "*") == "" {
			r.Fault(v, "except_type %q leaves out every type, so the rule selects nothing", v.Text)
		}
		rule.ExceptTypes = append(rule.ExceptTypes, plan.NewGlob(v.Text))
	}
	for _, v := range r.readStrings("address", "glob") {
		rule.Addresses = append(rule.Addresses, plan.NewGlob(v.Text))
	}
	rule.Modes = wordsOf[string](r, "mode", allModes())
	if len(rule.Modes) == 0 {
		rule.Modes = []string{managed}
	}
	rule.Causes = wordsOf[string](r, "cause", allCauses())
	rule.Actions = wordsOf[plan.Action](r, "actions", toStrings(allActions()))
	if v, ok := r.Got["unknown"]; ok {
		rule.AllowUnknown = r.Word(v, "unknown", []string{"allow", "deny"}) == "allow"
	}
}

// neverInType reports whether a character is neither a wildcard nor part of an identifier.
func neverInType(c rune) bool {
	return c <= unicode.MaxASCII && !unicode.IsLetter(c) && !unicode.IsDigit(c) && !strings.ContainsRune("_-*?", c)
}

// wordsOf reads a word or a list of words, each once.
func wordsOf[T ~string](r *ruleReader, name string, allowed []string) []T {
	var out []T
	for _, v := range r.readStrings(name, "word") {
		if w := T(r.Word(v, name, allowed)); w != "" && !slices.Contains(out, w) {
			out = append(out, w)
		}
	}
	return out
}

// readStrings reads a string or a list of them. Neither the list nor a string in
// it may be empty: it would select nothing, and the rule pass everything.
func (r *ruleReader) readStrings(name, what string) []strict.Node {
	v, ok := r.Got[name]
	if !ok {
		return nil
	}
	items := []strict.Node{v}
	if v.Kind == strict.List {
		items = slices.Clone(v.Items)
	} else if v.Kind != strict.Text {
		r.Fault(v, "%s is %s, want a string or a list of strings", name, v.Kind)
		return nil
	}
	if len(items) == 0 {
		r.Fault(v, "%s is an empty list, which selects nothing; leave it out or name at least one %s", name, what)
	}
	return slices.DeleteFunc(items, func(item strict.Node) bool {
		if item.Kind != strict.Text {
			r.Fault(item, "%s contains %s, want a string", name, item.Kind)
		} else if item.Text == "" {
			r.Fault(item, "%s contains an empty %s", name, what)
		}
		return item.Kind != strict.Text || item.Text == ""
	})
}

// readPath parses a rule's path. Package plan rejects malformed paths, which could never match.
func (r *ruleReader) readPath(rule *Rule) plan.Path {
	v, ok := r.Need("path", rule.operatorName()+" needs one, such as tags.owner")
	if !ok || r.Prose(v, "path") == "" {
		return nil
	}
	path, err := plan.ParsePath(v.Text)
	if err != nil {
		r.Fault(v, "%s", err)
	}
	return path
}

func toStrings[T ~string](in []T) []string {
	out := make([]string, len(in))
	for i, w := range in {
		out[i] = string(w)
	}
	return out
}
