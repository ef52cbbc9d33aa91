package rules_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/policy"
	"github.com/assize-iac/assize/internal/policy/rules"
	"github.com/assize-iac/assize/internal/support/problem"
)

// ruleWith returns an attribute rule with some of its fields replaced or added; a field
// that is "-" is left out.
func ruleWith(fields ...string) string {
	all := [][2]string{{"id", `"x"`}, {"level", `"deny"`}, {"message", `"m"`}, {"path", `"a.b"`}, {"op", `"eq"`}, {"value", `1`}}
	return composeFields(all, fields)
}

// checkRule returns a rule with a check in place of an operator.
func checkRule(check string, fields ...string) string {
	return composeFields([][2]string{{"id", `"x"`}, {"level", `"deny"`}, {"message", `"m"`}, {"check", `"` + check + `"`}}, fields)
}

func composeFields(all [][2]string, fields []string) string {
	for i := 0; i < len(fields); i += 2 {
		found := false
		for j := range all {
			if all[j][0] == fields[i] {
				all[j][1], found = fields[i+1], true
			}
		}
		if !found {
			all = append(all, [2]string{fields[i], fields[i+1]})
		}
	}
	var parts []string
	for _, f := range all {
		if f[1] != "-" {
			parts = append(parts, `"`+f[0]+`":`+f[1])
		}
	}
	return "[{" + strings.Join(parts, ",") + "}]"
}

// pathError returns package plan's error for a path.
func pathError(path string) string {
	_, err := plan.ParsePath(path)
	return fmt.Sprint(err)
}

const allowedFields = `allowed: actions, address, cause, check, except_type, id, level, message, mode, op, path, required, stack, type, unknown, value, when`

type refusal struct{ name, text, want string }

// invalidFiles are files in JSON with one mistake each.
func invalidFiles() []refusal {
	return []refusal{
		{"unknown field", ruleWith("opp", `"eq"`), `r.json:1:74: rule "x": unknown field "opp"; ` + allowedFields + ` (did you mean "op"?)`},
		{"far from any field", ruleWith("severity", `"high"`), `r.json:1:74: rule "x": unknown field "severity"; ` + allowedFields},
		{"duplicate field", ruleWith("level", `"deny","level":"warn"`), `r.json:1:27: rule "x": duplicate field "level"`},
		{"duplicate key in value", ruleWith("value", `{"a":1,"b":{"c":1,"c":2}}`), `r.json:1:90: rule "x": duplicate key "c" in value`},
		{"no id", ruleWith("id", "-"), `r.json:1:2: rule 1: id is missing`},
		{"id of a wrong type", ruleWith("id", "7"), `r.json:1:8: rule 1: id is a number, want a string`},
		{"empty id", ruleWith("id", `" "`), `r.json:1:8: rule 1: id is empty`},
		{"id of two lines", ruleWith("id", `"a\nb"`), `r.json:1:8: rule 1: id "a\nb" contains a control character`},
		{"no level", ruleWith("level", "-"), `r.json:1:2: rule "x": level is missing; deny or warn`},
		{"unknown level", ruleWith("level", `"error"`), `r.json:1:20: rule "x": level "error" must be one of deny, warn`},
		{"level in capitals", ruleWith("level", `"Deny"`), `r.json:1:20: rule "x": level "Deny" must be one of deny, warn (did you mean "deny"?)`},
		{"level of a wrong type", ruleWith("level", `true`), `r.json:1:20: rule "x": level is a boolean, want a string`},
		{"no message", ruleWith("message", "-"), `r.json:1:2: rule "x": message is missing; explain how to fix a violation`},
		{"empty message", ruleWith("message", `""`), `r.json:1:37: rule "x": message is empty`},
		{"message of a wrong type", ruleWith("message", `null`), `r.json:1:37: rule "x": message is null, want a string`},
		{"both", ruleWith("check", `"no_delete"`), `r.json:1:82: rule "x": op and check cannot be used together`},
		{"neither", ruleWith("op", "-"), `r.json:1:2: rule "x": op or check is required; op tests the attribute at path, check tests the planned actions`},
		{"unknown op", ruleWith("op", `"equals"`), `r.json:1:59: rule "x": op "equals" must be one of exists, absent, eq, ne, in, not_in, matches, not_matches, lt, lte, gt, gte`},
		{"op nearly", ruleWith("op", `"match"`), `r.json:1:59: rule "x": op "match" must be one of exists, absent, eq, ne, in, not_in, matches, not_matches, lt, lte, gt, gte (did you mean "matches"?)`},
		{"op of a wrong type", ruleWith("op", `["eq"]`), `r.json:1:59: rule "x": op is a list, want a string`},
		{"unknown check", checkRule("no_deletes"), `r.json:1:49: rule "x": check "no_deletes" must be one of no_delete, no_replace, no_forget, no_import, max_deletes, module_source, checks_pass, complete_plan, no_invoke, max_monthly_increase (did you mean "no_delete"?)`},
		{"op without path", ruleWith("path", "-"), `r.json:1:2: rule "x": path is missing; op eq needs one, such as tags.owner`},
		{"path of a wrong type", ruleWith("path", `["a"]`), `r.json:1:48: rule "x": path is a list, want a string`},
		{"path that does not parse", ruleWith("path", `"a..b"`), `r.json:1:48: rule "x": ` + pathError("a..b")},
		{"empty path", ruleWith("path", `""`), `r.json:1:48: rule "x": path is empty`},
		{"no value", ruleWith("value", "-"), `r.json:1:2: rule "x": value is missing; op eq needs one`},
		{"null value", ruleWith("value", "null"), `r.json:1:72: rule "x": value is null, which is never compared; use op absent, or op exists`},
		{"exists with a value", ruleWith("op", `"exists"`), `r.json:1:76: rule "x": op exists does not accept "value"; allowed: actions, address, cause, except_type, id, level, message, mode, op, path, stack, type, unknown, when`},
		{"absent with a value", ruleWith("op", `"absent"`), `r.json:1:76: rule "x": op absent does not accept "value"; allowed: actions, address, cause, except_type, id, level, message, mode, op, path, stack, type, unknown, when`},
		{"lte without a number", ruleWith("op", `"lte"`, "value", `"500"`), `r.json:1:73: rule "x": value is a string; op lte needs a number`},
		{"gt with a boolean", ruleWith("op", `"gt"`, "value", `true`), `r.json:1:72: rule "x": value is a boolean; op gt needs a number`},
		{"lt without a value", ruleWith("op", `"lt"`, "value", `-`), `r.json:1:2: rule "x": value is missing; op lt needs a number`},
		{"a number beyond all bounds", ruleWith("op", `"gte"`, "value", `1e999999999`), `r.json:1:73: rule "x": value 1e999999999: a number beyond 1e99999`},
		{"in without a list", ruleWith("op", `"in"`, "value", `"a"`), `r.json:1:72: rule "x": value is a string; op in needs a list of values`},
		{"in with an empty list", ruleWith("op", `"in"`, "value", `[]`), `r.json:1:72: rule "x": value is an empty list; op in needs at least one value`},
		{"not_in with null", ruleWith("op", `"not_in"`, "value", `["a",null]`), `r.json:1:81: rule "x": value is null, which is never compared; use op absent, or op exists`},
		{"matches without a string", ruleWith("op", `"matches"`), `r.json:1:77: rule "x": value is 1; op matches needs a regular expression`},
		{"matches with a list", ruleWith("op", `"matches"`, "value", `["a"]`), `r.json:1:77: rule "x": value is a list; op matches needs a regular expression`},
		{"an expression that does not compile", ruleWith("op", `"matches"`, "value", `"a("`), `r.json:1:77: rule "x": the regular expression "a(" does not compile: missing closing ): a(`},
		{"lookahead", ruleWith("op", `"matches"`, "value", `"^(?!prod)"`), `r.json:1:77: rule "x": the regular expression "^(?!prod)" does not compile: (?! is not in RE2, which does not support lookahead or lookbehind`},
		{"lookbehind", ruleWith("op", `"not_matches"`, "value", `"(?<=a)b"`), `r.json:1:81: rule "x": the regular expression "(?<=a)b" does not compile: (?<=a)b is not in RE2, which does not support lookahead or lookbehind`},
		{"backreference", ruleWith("op", `"matches"`, "value", `"(a)\\1"`), `r.json:1:77: rule "x": the regular expression "(a)\\1" does not compile: \1 is not in RE2, which does not support backreferences`},
		{"a repetition that is too long", ruleWith("op", `"matches"`, "value", `"a{1001}"`), `r.json:1:77: rule "x": the regular expression "a{1001}" does not compile: invalid repeat count: {1001}`},
		{"an empty expression", ruleWith("op", `"matches"`, "value", `""`), `r.json:1:77: rule "x": the regular expression "" does not compile: it is empty, and would match everything`},
		{"unknown unknown", ruleWith("unknown", `"ignore"`), `r.json:1:84: rule "x": unknown "ignore" must be one of allow, deny`},
		{"unknown true", ruleWith("unknown", `true`), `r.json:1:84: rule "x": unknown is a boolean, want a string`},
		{"unknown action", ruleWith("actions", `["create","destroy"]`), `r.json:1:94: rule "x": actions "destroy" must be one of no-op, create, read, update, replace, delete, forget, create,forget, forget,create`},
		{"no actions", ruleWith("actions", `[]`), `r.json:1:84: rule "x": actions is an empty list, which selects nothing; leave it out or name at least one word`},
		{"unknown mode", ruleWith("mode", `"manged"`), `r.json:1:81: rule "x": mode "manged" must be one of managed, data, ephemeral (did you mean "managed"?)`},
		{"empty glob", ruleWith("type", `""`), `r.json:1:81: rule "x": type contains an empty glob`},
		{"empty glob in a list", ruleWith("address", `["a.*",""]`), `r.json:1:91: rule "x": address contains an empty glob`},
		{"no globs", ruleWith("address", `[]`), `r.json:1:84: rule "x": address is an empty list, which selects nothing; leave it out or name at least one glob`},
		{"type of a wrong type", ruleWith("type", `{}`), `r.json:1:81: rule "x": type is an object, want a string or a list of strings`},
		{"type in a list of a wrong type", ruleWith("type", `[1]`), `r.json:1:82: rule "x": type contains a number, want a string`},
		{"a stack that is no object", checkRule("no_delete", "stack", `"prod"`), `r.json:1:69: rule "x": stack must be an object such as {environment: production}; its keys are key, instance, environment or a tag`},
		{"no_delete with a path", checkRule("no_delete", "path", `"a"`), `r.json:1:68: rule "x": check no_delete does not accept "path"; allowed: address, cause, check, except_type, id, level, message, mode, stack, type`},
		{"no_replace with unknown", checkRule("no_replace", "unknown", `"allow"`), `r.json:1:72: rule "x": check no_replace does not accept "unknown"; allowed: address, cause, check, except_type, id, level, message, mode, stack, type`},
		{"no_forget with actions", checkRule("no_forget", "actions", `["forget"]`), `r.json:1:71: rule "x": check no_forget does not accept "actions"; allowed: address, cause, check, except_type, id, level, message, mode, stack, type`},
		{"no_import with a value", checkRule("no_import", "value", `1`), `r.json:1:69: rule "x": check no_import does not accept "value"; allowed: address, cause, check, except_type, id, level, message, mode, stack, type`},
		{"max_deletes without a value", checkRule("max_deletes"), `r.json:1:2: rule "x": value is missing; check max_deletes needs an integer of 0 or greater`},
		{"max_deletes below zero", checkRule("max_deletes", "value", `-1`), `r.json:1:71: rule "x": value is -1; check max_deletes needs an integer of 0 or greater`},
		{"max_deletes and a half", checkRule("max_deletes", "value", `1.5`), `r.json:1:71: rule "x": value is 1.5; check max_deletes needs an integer of 0 or greater`},
		{"max_deletes of a string", checkRule("max_deletes", "value", `"1"`), `r.json:1:71: rule "x": value is a string; check max_deletes needs an integer of 0 or greater`},
		{"max_deletes beyond all bounds", checkRule("max_deletes", "value", `1e30`), `r.json:1:71: rule "x": value is 1e30; check max_deletes needs an integer of 0 or greater`},
		{"module_source without a value", checkRule("module_source"), `r.json:1:2: rule "x": value is missing; check module_source needs a list of regular expressions`},
		{"module_source with an empty list", checkRule("module_source", "value", `[]`), `r.json:1:73: rule "x": value is an empty list, which no module source could match`},
		{"module_source of a number", checkRule("module_source", "value", `[1]`), `r.json:1:73: rule "x": value is a list; check module_source needs a list of regular expressions`},
		{"module_source with a type", checkRule("module_source", "value", `"^a"`, "type", `"a"`), `r.json:1:85: rule "x": check module_source does not accept "type"; allowed: address, check, id, level, message, stack, value`},
		{"every type excepted", checkRule("no_delete", "except_type", `"*"`), `r.json:1:75: rule "x": except_type "*" leaves out every type, so the rule selects nothing`},
		{"checks_pass with a mode", checkRule("checks_pass", "mode", `"data"`), `r.json:1:70: rule "x": check checks_pass does not accept "mode"; allowed: address, check, id, level, message, stack, unknown`},
		{"complete_plan with an address", checkRule("complete_plan", "address", `"a"`), `r.json:1:75: rule "x": check complete_plan does not accept "address"; allowed: check, id, level, message, stack`},
		{"a rule that is not an object", `["no_delete"]`, `r.json:1:2: rule 1: a string, want an object`},
		{"no rules", `[]`, `r.json:1:1: no rules; a policy without rules would pass everything`},
		{"no rules below rules", `{"rules": []}`, `r.json:1:11: no rules; a policy without rules would pass everything`},
		{"rules of a wrong type", `{"rules": {}}`, `r.json:1:11: an object where the list of rules should be; a file of rules is a list of rules, or an object with "rules"`},
		{"another object", `{"format_version": "1.2"}`, `r.json:1:1: "rules" is missing; a file of rules is a list of rules, or an object with "rules"` + "\nr.json:1:2: unknown field \"format_version\"; allowed: $schema, rules"},
		{"rules twice", `{"rules": ` + ruleWith() + `, "rules": []}`, `r.json:1:87: duplicate field "rules"`},
		{"a string", `"rules"`, `r.json:1:1: a string where the list of rules should be; a file of rules is a list of rules, or an object with "rules"`},
		{"empty", " \n", `r.json:1:1: the file is empty`},
		{"not UTF-8", "[\n \"\xff\"]", `r.json:2:3: the file is not UTF-8`},
		{"a comment", "[\n  // c\n]", `r.json:2:3: not JSON: invalid character '/' looking for beginning of value`},
		{"cut short", `[{"id": "x"`, `r.json:1:11: not JSON: unexpected end of JSON input`},
		{"two documents", `[] []`, `r.json:1:4: not JSON: invalid character '[' after top-level value`},
	}
}

func TestLoadRefuses(t *testing.T) {
	t.Parallel()
	for _, test := range invalidFiles() {
		t.Run(test.name, func(t *testing.T) {
			t.Parallel()
			_, err := rules.Load(policySource("r.json", test.text))
			if err == nil {
				t.Fatal("it loads")
			}
			if diff := cmp.Diff(test.want, err.Error()); diff != "" {
				t.Error(diff)
			}
			if problem.Code(err) != api.Invalid || !strings.Contains(problem.Hint(err), "assize policy schema rules") {
				t.Errorf("code %s, hint %q", problem.Code(err), problem.Hint(err))
			}
		})
	}
}

// All errors of a policy are reported at once, in file order.
func TestLoadReportsEverything(t *testing.T) {
	t.Parallel()
	src := policy.Source{Path: "policy", Files: []policy.File{
		{Name: "a.json", Data: []byte(`{
  "rules": [
    {
      "id": "one",
      "levle": "deny",
      "op": "lte",
      "path": "a.",
      "value": "5",
      "message": ""
    },
    {"level": "deny", "check": "no_delete", "message": "é", "path": "a", "op": "eq"}
  ]
}`)},
		{Name: "sub/b.yaml", Data: []byte("- id: one\n  level: warn\n  check: no_delete\n  message: m\n  mode: [managed, call]\n")},
		{Name: "c.toml", Data: []byte("x")},
	}}
	_, err := rules.Load(src)
	want := `policy/a.json:3:5: rule "one": level is missing; deny or warn
policy/a.json:5:7: rule "one": unknown field "levle"; ` + allowedFields + ` (did you mean "level"?)
policy/a.json:7:15: rule "one": ` + pathError("a.") + `
policy/a.json:8:16: rule "one": value is a string; op lte needs a number
policy/a.json:9:18: rule "one": message is empty
policy/a.json:11:5: rule 2: id is missing
policy/a.json:11:32: rule 2: op and check cannot be used together
policy/sub/b.yaml:1:7: rule "one": duplicate id, first used at policy/a.json:4:13
policy/sub/b.yaml:5:19: rule "one": mode "call" must be one of managed, data, ephemeral
policy/c.toml:1:1: unsupported file extension: must be .json, .yaml or .yml`
	if err == nil {
		t.Fatal("it loads")
	}
	if diff := cmp.Diff(want, err.Error()); diff != "" {
		t.Error(diff)
	}
	if err := (rules.Engine{}).Check(src); err == nil || err.Error() != want {
		t.Errorf("Check returned a different error: %v", err)
	}
}

func TestOnlyBuiltPoliciesKeepTypeThatCannotMatch(t *testing.T) {
	t.Parallel()
	plain := policySource("r.yaml", `[{id: r, level: deny, check: no_delete, type: "aws_.*", message: m}]`)
	if _, err := rules.Load(plain); err == nil || !strings.Contains(err.Error(), "can never match a resource type") {
		t.Errorf("got %v", err)
	}
	stored, bundled := plain, plain
	stored.Stored, bundled.Bundle = true, &policy.Bundle{}
	for _, src := range []policy.Source{stored, bundled} {
		if _, err := rules.Load(src); err != nil {
			t.Error(err)
		}
	}
}

func TestLoadRefusesEmptyPolicy(t *testing.T) {
	t.Parallel()
	_, err := rules.Load(policy.Source{Path: "policy"})
	if err == nil || err.Error() != "policy:1:1: no rules; a policy without rules would pass everything" {
		t.Errorf("got %v", err)
	}
}
