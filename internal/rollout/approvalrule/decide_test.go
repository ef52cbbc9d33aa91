package approvalrule

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/plan"
)

const testRules = `
approval_rules:
  - id: images
    authors: [Bot, helper]
    stack: {key: "live/*", environment: dev}
    max_changes: 2
    allow:
      - {type: task, actions: replace, path: "containers[*].image"}
      - {type: service, path: [task, "ports.0"], unknown: allow}
      - {type: "q*", except_type: quota, address: "module.jobs.*", actions: [create]}
      - {type: queue, actions: delete}
`

// newChange returns a change that the rule images approves.
func newChange() Change {
	outline := &Outline{Files: []string{"live/app/main.tf"}, Changes: []ResourceChange{
		{Address: "task.a", Type: "task", Action: plan.Replace, Values: []Value{{Path: "containers[0].image"}}}}}
	return Change{Author: "bot", WithoutBase: true, Pushers: Pushers{Logins: []string{"bot"}, Complete: true},
		Code:   Code{Files: []string{"live/app/main.tf"}, Edits: []Edit{{File: "live/app/main.tf", Block: "module.api", Argument: "image"}}},
		Stacks: []Stack{{Key: "live/app", Environment: "dev", Edited: true, Outline: outline}}}
}

func TestDecide(t *testing.T) {
	const approved = "approved images"
	const otherStacks = "not_covered images: the rule's stacks do not include "
	const refused = "needs_review images: "
	adding := func(kind string, action plan.Action, values ...Value) func(*Change) {
		return func(c *Change) {
			o := c.Stacks[0].Outline
			o.Changes = append(o.Changes, ResourceChange{Address: "module.jobs." + kind + ".b", Type: kind, Action: action, Values: values})
		}
	}
	reader := func(s Stack) func(*Change) {
		s.Key, s.Environment = "live/dns", "prod"
		return func(c *Change) { c.Stacks = append(c.Stacks, s) }
	}
	editing := func(kind, argument string) func(*Change) {
		return func(c *Change) {
			c.Code.Edits = append(c.Code.Edits, Edit{File: "live/app/main.tf", Block: kind + ".a", Type: kind, Argument: argument})
		}
	}
	inheriting := func(path string) func(*Change) {
		return func(c *Change) {
			c.Stacks[0].Outline.Causes.Inherited = map[string][]api.InheritedEdit{"module.jobs.service.b": {{Path: path}}}
		}
	}
	both := func(a, b func(*Change)) func(*Change) { return func(c *Change) { a(c); b(c) } }
	const in = refused + "in live/app, "

	for name, tt := range map[string]struct {
		edit  func(*Change)
		want  string
		waits bool
	}{
		"routine":               {edit: func(*Change) {}, want: approved},
		"no facts":              {edit: func(c *Change) { *c = Change{} }, want: "not_covered: the pull request affects no stack"},
		"another author":        {edit: func(c *Change) { c.Author, c.AuthorIsWriter = "ann", true }, want: "not_covered: no rule names the author ann"},
		"no pull request yet":   {edit: func(c *Change) { c.Author, c.Pushers, c.Hypothetical = "", Pushers{}, true }, want: approved},
		"another environment":   {edit: func(c *Change) { c.Stacks[0].Environment = "prod" }, want: otherStacks + "live/app"},
		"no environment":        {edit: func(c *Change) { c.Stacks[0].Environment = "" }, want: otherStacks + "live/app"},
		"another key":           {edit: func(c *Change) { c.Stacks[0].Key = "test/app" }, want: otherStacks + "test/app"},
		"no stack":              {edit: func(c *Change) { c.Stacks = nil }, want: "not_covered: the pull request affects no stack"},
		"no changes":            {edit: func(c *Change) { c.Stacks[0].Outline.Changes = nil }, want: "not_covered images: the plans have no changes, and the rule does not accept no_changes"},
		"no changes left":       {edit: func(c *Change) { c.Stacks[0].Outline.Changes, c.AppliedBefore = nil, true }, want: approved},
		"not planned":           {edit: func(c *Change) { c.Stacks[0].Outline = nil }, want: "undecided images: the plan of live/app is unfinished, or no longer stored"},
		"reader is not planned": {edit: reader(Stack{}), want: "undecided images: the plan of live/dns is unfinished, or no longer stored"},

		"fork":            {edit: func(c *Change) { c.Fork = true }, want: refused + "the pull request comes from a fork"},
		"stacked":         {edit: func(c *Change) { c.OtherBase = "topic" }, want: refused + "the pull request targets topic, from which no stack is applied"},
		"secrets":         {edit: func(c *Change) { c.WithholdsSecrets = true }, want: refused + "the server withholds this repository's secrets until a person approves"},
		"objection":       {edit: func(c *Change) { c.Objectors = []string{"fay"} }, want: refused + "fay has requested changes"},
		"deleted stack":   {edit: func(c *Change) { c.Removed = []string{"old"} }, want: refused + "the stack old is deleted or renamed"},
		"second author":   {edit: func(c *Change) { c.Pushers.Logins = []string{"HELPER", "bot"} }, want: approved},
		"someone pushes":  {edit: func(c *Change) { c.Pushers.Logins = []string{"eve", "bot"} }, want: refused + `"eve" has pushed to the branch`},
		"nameless pusher": {edit: func(c *Change) { c.Pushers.Logins = []string{"bot", ""} }, want: refused + `"" has pushed to the branch`},
		"gap in pushes":   {edit: func(c *Change) { c.Pushers.Complete = false }, want: refused + "the forge does not say who has pushed every commit of the branch"},
		"late push":       {edit: func(c *Change) { c.Pushers = Pushers{Lagging: true} }, want: refused + "the forge does not say who has pushed every commit of the branch", waits: true},

		"denied":        {edit: func(c *Change) { c.Stacks[0].Obstacle = Denied }, want: refused + "live/app " + string(Denied)},
		"pending base":  {edit: func(c *Change) { c.Stacks[0].Obstacle = Pending }, want: refused + "live/app " + string(Pending), waits: true},
		"failed reader": {edit: reader(Stack{Obstacle: Failed}), want: refused + "live/dns has failed"},
		"odd plan":      {edit: func(c *Change) { c.Stacks[0].Outline.Obstacle = "it is odd" }, want: in + "it is odd"},
		"dependent":     {edit: func(c *Change) { c.Stacks[0].UnplannedDependent = "far" }, want: in + "outputs change, and the dependent far is not planned"},

		"unchanged reader":   {edit: reader(Stack{Outline: &Outline{HiddenRead: "x", HiddenEdit: "y"}}), want: approved},
		"reader of outputs":  {edit: reader(Stack{Outline: &Outline{}, ReadsChangedOutputs: true}), want: approved},
		"hidden read":        {edit: reader(Stack{Outline: &Outline{HiddenRead: "x"}, ReadsChangedOutputs: true}), want: refused + "in live/dns, the changed outputs of another stack may change x, which no plan shows"},
		"changed reader":     {edit: reader(Stack{Outline: newChange().Stacks[0].Outline}), want: refused + "the change affects live/dns, which is not one of the rule's stacks"},
		"edited other stack": {edit: reader(Stack{Outline: &Outline{}, Edited: true}), want: refused + "the change affects live/dns, which is not one of the rule's stacks"},

		"allowed unknown":     {edit: adding("service", plan.Update, Value{Path: "task", Unknown: true}), want: approved},
		"inside a path":       {edit: adding("service", plan.Update, Value{Path: "task.revision"}), want: approved},
		"bare index":          {edit: adding("service", plan.Update, Value{Path: "ports[0]"}), want: approved},
		"other index":         {edit: adding("service", plan.Update, Value{Path: "ports[1]"}), want: in + "ports[1] of module.jobs.service.b changes"},
		"second attribute":    {edit: adding("service", plan.Update, Value{Path: "task"}, Value{Path: "role"}), want: in + "role of module.jobs.service.b changes"},
		"whole resource":      {edit: adding("service", plan.Update, Value{}), want: in + "every attribute of module.jobs.service.b changes"},
		"around a path":       {edit: adding("task", plan.Replace, Value{Path: "containers[1]"}), want: in + "containers[1] of module.jobs.task.b changes"},
		"beside a path":       {edit: adding("task", plan.Replace, Value{Path: "containers[0].command"}), want: in + "containers[0].command of module.jobs.task.b changes"},
		"hidden keys":         {edit: both(adding("task", plan.Replace, Value{Path: "containers[0].command"}), func(c *Change) { c.Stacks[0].HidesValues = true }), want: in + "containers of module.jobs.task.b changes"},
		"unknown":             {edit: adding("task", plan.Replace, Value{Path: "containers[0].image", Unknown: true}), want: in + "containers[0].image of module.jobs.task.b is known only after the apply"},
		"sensitive":           {edit: adding("service", plan.Update, Value{Path: "task", Sensitive: true}), want: in + "task of module.jobs.service.b changes, and is sensitive"},
		"tainted":             {edit: adding("task", plan.Replace), want: in + "module.jobs.task.b is replaced, although no allowed attribute changes"},
		"other action":        {edit: adding("service", plan.Replace, Value{Path: "task"}), want: in + "module.jobs.service.b is replaced"},
		"destroy":             {edit: adding("task", plan.Delete), want: in + "module.jobs.task.b is destroyed"},
		"destroy comes first": {edit: both(adding("policy", plan.Create), adding("task", plan.Delete)), want: in + "module.jobs.task.b is destroyed"},
		"inherited excess":    {edit: both(adding("service", plan.Update, Value{Path: "role"}), inheriting("role")), want: in + "role of module.jobs.service.b changes, which is inherited: " + api.Origin{}.Describe()},
		"partly inherited":    {edit: both(adding("service", plan.Update, Value{Path: "role"}, Value{Path: "task"}), inheriting("task")), want: in + "role of module.jobs.service.b changes"},
		"allowed destroy":     {edit: adding("queue", plan.Delete), want: approved},
		"other type":          {edit: adding("policy", plan.Update, Value{Path: "task"}), want: in + "module.jobs.policy.b is updated"},
		"any attribute":       {edit: adding("queue", plan.Create, Value{Path: "name"}), want: approved},
		"unknown, any path":   {edit: adding("queue", plan.Create, Value{Path: "name", Unknown: true}), want: in + "name of module.jobs.queue.b is known only after the apply"},
		"excepted type":       {edit: adding("quota", plan.Create), want: in + "module.jobs.quota.b is created"},
		"other address":       {edit: both(adding("queue", plan.Create), func(c *Change) { c.Stacks[0].Outline.Changes[1].Address = "queue.b" }), want: in + "queue.b is created"},
		"too many":            {edit: both(adding("queue", plan.Create), adding("queue", plan.Delete)), want: refused + "the plans change more than 2 resources (max_changes)"},
		"too many, together":  {edit: func(c *Change) { c.Stacks = slices.Repeat(c.Stacks, 3) }, want: refused + "the plans change more than 2 resources (max_changes)"},

		"odd code":          {edit: func(c *Change) { c.Code.Obstacle = "100% odd" }, want: refused + "100% odd"},
		"hidden edit":       {edit: func(c *Change) { c.Stacks[0].Outline.HiddenEdit = "it hides" }, want: in + "it hides"},
		"unrelated file":    {edit: func(c *Change) { c.Code.Files = append(c.Code.Files, "x.tf") }, want: refused + "the pull request changes x.tf, which is not part of a planned stack"},
		"file of a reader":  {edit: func(c *Change) { c.Stacks[0].Edited = false }, want: refused + "the pull request changes live/app/main.tf, which is not part of a planned stack"},
		"allowed argument":  {edit: editing("task", "containers"), want: approved},
		"new block":         {edit: editing("task", ""), want: approved},
		"any argument":      {edit: editing("queue", "name"), want: approved},
		"dormant argument":  {edit: editing("task", "role"), want: refused + "the pull request edits task.a.role in live/app/main.tf"},
		"dormant resources": {edit: editing("policy", ""), want: refused + "the pull request edits policy.a in live/app/main.tf"},
	} {
		c := newChange()
		tt.edit(&c)
		d := Decide(parseRules(t, testRules), c)
		if got := describeDecision(d); got != tt.want || d.Waits != tt.waits || d.Approves() != (tt.want == approved) {
			t.Errorf("%s: got %q, waits: %t\nwant %q", name, got, d.Waits, tt.want)
		}
		if namesStack := strings.Contains(d.Reason, "in live/app,") || strings.Contains(d.Reason, "live/dns"); namesStack && d.Document("c").Stack == "" {
			t.Errorf("%s: the reason could not be hidden with its stack", name)
		}
	}
}

func TestDecideChoosesARule(t *testing.T) {
	entries := map[string]string{
		"none":    `authors: bot, allow: [{type: other}]`,
		"tags":    `authors: "*", allow: [{type: "*", path: tags}]`,
		"first":   `authors: bot, allow: [{type: task, actions: replace}]`,
		"second":  `authors: bot, allow: [{type: service}]`,
		"both":    `authors: bot, allow: [{type: task, actions: replace}, {type: service}]`,
		"same":    `authors: bot, allow: [{type: task, actions: replace}, {type: service}]`,
		"applies": `authors: bot, auto_apply: true, allow: [{type: task, actions: replace}, {type: service}]`,
		"anyone":  `authors: "*", stack: {instance: blue}, allow: [{type: task, actions: replace}, {type: service}]`,
	}
	for _, tt := range []struct {
		rules string
		edit  func(*Change)
		want  string
		waits bool
	}{
		{rules: "first second", want: "needs_review first"}, // rules do not add up
		{rules: "none second", want: "needs_review second"},
		{rules: "tags none", edit: func(c *Change) { c.AuthorIsWriter = true }, want: "needs_review none"},
		{rules: "first both same", want: "approved both"},
		{rules: "both applies same", want: "approved applies"},
		{rules: "first both", edit: func(c *Change) { c.Stacks = append(c.Stacks, Stack{Key: "b"}) }, want: "undecided both"},
		{rules: "both none", edit: func(c *Change) { c.Pushers = Pushers{Lagging: true} }, want: "needs_review both", waits: true},
		{rules: "anyone", want: "not_covered"},
		{rules: "anyone", edit: func(c *Change) { c.AuthorIsWriter, c.Pushers = true, Pushers{Logins: []string{"ann"}} }, want: "approved anyone"},
		{rules: "anyone", edit: func(c *Change) { c.AuthorIsWriter, c.Stacks[0].Key = true, "live/app:green" }, want: "not_covered"},
	} {
		text := "approval_rules:\n"
		for id := range strings.FieldsSeq(tt.rules) {
			text += fmt.Sprintf("- {id: %s, %s}\n", id, entries[id])
		}
		c := newChange()
		c.Stacks[0].Key += ":blue"
		c.Stacks[0].Outline.Changes = append(c.Stacks[0].Outline.Changes, ResourceChange{Address: "service.a", Type: "service", Action: plan.Update})
		if tt.edit != nil {
			tt.edit(&c)
		}
		d := Decide(parseRules(t, text), c)
		if got, _, _ := strings.Cut(describeDecision(d), ":"); got != tt.want || d.Waits != tt.waits {
			t.Errorf("%s: got %q, waits: %t; want %q", tt.rules, got, d.Waits, tt.want)
		}
	}
}
