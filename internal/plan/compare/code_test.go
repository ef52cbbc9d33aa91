package compare_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/plan/compare"
	"github.com/assize-iac/assize/internal/plan/supplement"
	"github.com/assize-iac/assize/internal/tfconfig"
)

// A tracedPlan is a plan of one resource, with its code.
type tracedPlan struct {
	address, actions, fields string
	code                     string // ";" ends a line; "" leaves the plan untraced
	rest                     string // further members of the plan's JSON
}

func (p tracedPlan) decode(t *testing.T) *plan.Plan {
	change := fmt.Sprintf(`{"address":%q,"change":{"actions":["%s"],%s}}`, p.address, strings.ReplaceAll(p.actions, ",", `","`), p.fields)
	decoded := mustDecode(t, change, p.rest)
	decoded.Supplement.ReadOnly = map[string][]string{"db": {"restorable", "storage.used"}}
	if p.code != "" {
		sources := tfconfig.Sources{"": {"main.tf": []byte(strings.ReplaceAll(p.code, ";", "\n"))}}
		decoded.Supplement.Blocks = supplement.TraceBlocks(decoded, sources)
	}
	return decoded
}

// edit returns the plan with each text replaced by the next.
func (p tracedPlan) edit(pairs ...string) tracedPlan {
	r := strings.NewReplacer(pairs...)
	return tracedPlan{r.Replace(p.address), r.Replace(p.actions), r.Replace(p.fields), r.Replace(p.code), r.Replace(p.rest)}
}

func (p tracedPlan) untraced() tracedPlan {
	p.code = ""
	return p
}

func TestUncoveredCode(t *testing.T) {
	t.Parallel()
	policy := tracedPlan{
		address: "policy.a", actions: "create", fields: `"after":{"name":"a"},"after_unknown":{"id":true,"text":true,"path":true}`,
		code: `locals {;actions = ["read"];other = 1;};resource "policy" "a" {;name = "a";text = jsonencode([local.actions, var.team, bucket.b.arn]);}`,
		rest: `,"variables":{"team":{"value":"red"},"login":{"value":"first"}}`,
	}
	template := policy.edit("jsonencode(", `templatefile("p.tpl", `)
	update := policy.edit("create", "update", `"after":{`, `"before":{"id":"1","name":"b","text":"old","path":"/"},"after":{`)
	output := tracedPlan{
		address: "db.a", actions: "no-op", fields: `"before":{},"after":{}`, code: `output "o" { value = [22, bucket.b.arn] }`,
		rest: `,"output_changes":{"o":{"actions":["create"],"after_unknown":true}}`,
	}
	action := output.edit(`output "o" { value`, `action "a" "b" { config`, `"output_changes":{"o":{"actions":["create"],"after_unknown":true}}`,
		`"action_invocations":[{"address":"action.a.b","type":"a","config_unknown":{"port":true}}]`)
	helper := tracedPlan{
		address: "null_resource.zip", actions: "delete,create",
		fields: `"before":{"id":"id-1","triggers":{"at":"noon"}},"after":{"triggers":{"at":"dusk"}},"after_unknown":{"id":true},"replace_paths":[["triggers"]]`,
		code:   `locals { other = 1 };resource "null_resource" "zip" { triggers = { at = plantimestamp() } }`,
	}
	later := helper.edit("id-1", "id-2", "noon", "dusk", "dusk", "night", `["triggers"]`, `["triggers","at"]`)
	destroyedHelper := helper.edit("delete,create", "delete")
	script := tracedPlan{
		address: "db.a", actions: "create", fields: `"after":{"size":1}`,
		code: `locals { other = 1 };resource "db" "a" {;provisioner "local-exec" { command = "./seed.sh" };}`,
		rest: `,"configuration":{"root_module":{"resources":[{"address":"db.a","provisioners":[{}]}]}}`,
	}
	destroy := tracedPlan{
		address: "db.a", actions: "delete", fields: `"before":{"id":"1","size":10,"replicas":20,"restorable":"noon","storage":[{"used":30,"max":40}]}`,
		code: `resource "db" "a" {;count = 0;lifecycle { ignore_changes = [replicas] };}`,
	}
	resize := tracedPlan{address: "db.a", actions: "update", fields: `"before":{"size":1,"restorable":"noon"},"after":{"size":2,"restorable":"noon"}`}

	unknown, files := compare.Inputs{}, compare.Inputs{SameFiles: true}
	for name, tt := range map[string]struct {
		shown, now tracedPlan
		inputs     compare.Inputs
		covered    bool
	}{
		"the same code":             {policy, policy, unknown, true},
		"other code":                {policy, policy.edit("other = 1", "other = 2"), unknown, true},
		"a wider list":              {policy, policy.edit(`"read"`, `"*"`), sameInputs, false},
		"a wider list, now known":   {policy, policy.edit(`"read"`, `"*"`, `"text":true,`, "", `{"name"`, `{"text":"*","name"`), sameInputs, false},
		"an argument is now set":    {policy, policy.edit(`name = "a"`, `name = "a";path = bucket.b.id`), unknown, false},
		"another variable value":    {policy, policy.edit("red", "blue"), sameInputs, false},
		"an unrelated variable":     {policy, policy.edit("first", "second"), unknown, true},
		"a variable of each job":    {policy, policy.edit("red", "blue"), compare.Inputs{MayDiffer: func(name string) bool { return name == "team" }}, true},
		"a variable from upstream":  {policy.edit(`"team":{"value":"red"},`, ""), policy, unknown, true},
		"a template":                {template, template, files, true},
		"a template may differ":     {template, template, unknown, false},
		"untraced":                  {policy.untraced(), policy, files, false},
		"untraced, other files":     {policy.untraced(), policy, compare.Inputs{SameConfiguration: true}, false},
		"untraced, same code":       {policy.untraced(), policy.edit("first", "second"), sameInputs, true},
		"now untraced":              {policy, policy.untraced(), files, false},
		"now untraced, same code":   {policy, policy.untraced(), sameInputs, true},
		"untraced, other variable":  {policy, policy.untraced().edit("first", "second"), sameInputs, false},
		"only the ID was unknown":   {policy.untraced().edit(`,"text":true,"path":true`, ""), policy.edit(`,"text":true,"path":true`, ""), unknown, true},
		"an update":                 {update, update, unknown, true},
		"an update of other code":   {update, update.edit(`"read"`, `"*"`), unknown, false},
		"the value stays after all": {update, update.edit(`"read"`, `"*"`, `"text":true,`, "", `"after":{`, `"after":{"text":"old",`), unknown, true},
		"another old value":         {update, update.edit(`"old"`, `"newer"`), unknown, false},
		"another old default":       {update, update.edit(`"/"`, `"/team"`), unknown, true},
		"an output":                 {output, output, unknown, true},
		"an output of other code":   {output, output.edit("22", "23"), sameInputs, false},
		"an action":                 {action, action, unknown, true},
		"an action of other code":   {action, action.edit("22", "23"), sameInputs, false},

		"a helper runs again":       {helper, later.edit("other = 1", "other = 2"), unknown, true},
		"a new helper":              {helper.edit("delete,create", "create"), later.edit("delete,create", "create"), unknown, true},
		"a helper of other code":    {helper, later.edit("plantimestamp", "uuid"), sameInputs, false},
		"a helper's new argument":   {helper, later.edit("{ triggers", "{;provisioner \"a\" {};triggers", "} }", "};}"), sameInputs, false},
		"a helper's lost argument":  {helper.edit("{ triggers", "{;provisioner \"a\" {};triggers", "} }", "};}"), later, sameInputs, false},
		"an untraced helper":        {helper.untraced(), later, files, false},
		"no helper":                 {helper.edit("null_resource", "db"), later.edit("null_resource", "db"), sameInputs, false},
		"a helper is destroyed":     {helper, destroyedHelper, sameInputs, false},
		"another helper, destroyed": {destroyedHelper, destroyedHelper.edit("id-1", "id-2"), sameInputs, false},

		"a provisioner":           {script, script.edit("other = 1", "other = 2"), files, true},
		"another command":         {script, script.edit("seed", "wipe"), sameInputs, false},
		"the script may differ":   {script, script, unknown, false},
		"a destroy's provisioner": {script.edit("create", "delete", "after", "before"), script.edit("create", "delete", "after", "before", "seed", "wipe"), sameInputs, false},
		"no provisioner runs":     {script.edit(`"after"`, `"before":{},"after"`, "create", "update"), script.edit(`"after"`, `"before":{},"after"`, "create", "update", "seed", "wipe"), unknown, true},

		"time passes":            {resize, resize.edit("noon", "dusk"), unknown, true},
		"a read-only edit":       {resize, resize.edit(`2,"restorable":"noon"`, `2,"restorable":"dusk"`), unknown, true},
		"time passes, destroyed": {destroy, destroy.edit("noon", "dusk", "30", "31"), unknown, true},
		"scaled, destroyed":      {destroy, destroy.edit("20", "21"), unknown, true},
		"resized, destroyed":     {destroy, destroy.edit("10", "11"), sameInputs, false},
		"a nested argument":      {destroy, destroy.edit("40", "41"), sameInputs, false},
		"without a schema":       {destroy.edit("db", "other"), destroy.edit("db", "other", "noon", "dusk"), sameInputs, false},
	} {
		if found := compare.Uncovered(tt.shown.decode(t), tt.now.decode(t), tt.inputs); found.Equal != tt.covered {
			t.Errorf("%s: covered is %t\n%s", name, found.Equal, renderDiff(t, found))
		}
	}

	found := compare.Uncovered(policy.decode(t), policy.edit(`"read"`, `"*"`).decode(t), unknown)
	if text := renderDiff(t, found); !strings.Contains(text, "text = the code behind it has changed") {
		t.Errorf("the difference does not name the attribute:\n%s", text)
	}
}
