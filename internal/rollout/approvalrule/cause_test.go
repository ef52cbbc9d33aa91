package approvalrule

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/settings"
)

const causeRules = `
approval_rules:
  - id: limits
    authors: bot
    max_changes: 2
    allow:
      - {type: role, actions: [update, replace], path: [limit, tags]}
      - {type: queue, actions: [create, delete]}
`

const inheritingEntries = `
      - {type: role, actions: [update, replace], path: tags, inherited: allow}
      - {type: queue, actions: create, inherited: allow}
`

func TestRuleApprovesOnlyOwnChanges(t *testing.T) {
	outside := api.Origin{Source: api.SourceOutside}
	adding := func(kind string, action plan.Action, values []Value, inherited ...string) func(*Change) {
		return func(c *Change) {
			o := c.Stacks[0].Outline
			o.Changes = append(o.Changes, ResourceChange{Address: kind + ".b", Type: kind, Action: action, Values: values})
			for _, path := range inherited {
				o.Causes.Inherited = appendAt(o.Causes.Inherited, kind+".b", []api.InheritedEdit{{Path: path, Origin: outside}})
			}
		}
	}
	deferring := func(values ...Value) func(*Change) {
		return func(c *Change) {
			adding("policy", plan.Update, values)(c)
			c.Stacks[0].Outline.Causes.Deferred = map[string][]string{"policy.b": {"text"}}
		}
	}
	all := func(edits ...func(*Change)) func(*Change) {
		return func(c *Change) {
			for _, edit := range edits {
				edit(c)
			}
		}
	}
	uncompared := func(base BasePlan) func(*Change) {
		return func(c *Change) {
			c.Stacks[0].Outline.Causes.Compared = false
			c.Stacks[0].Base = base
		}
	}
	reader := func(causes Causes) func(*Change) {
		return func(c *Change) { c.Stacks = append(c.Stacks, Stack{Key: "dns", Outline: &Outline{Causes: causes}}) }
	}
	withOutput := func(c *Change) { c.Stacks[0].Outline.Causes.Outputs = []string{"url"} }
	limit, tag := Value{Path: "limit"}, Value{Path: "tags.Owner"}
	text := Value{Path: "text", Unknown: true}

	tests := []struct {
		name       string
		edit       func(*Change)
		want       string // a part of the decision
		inheriting string // the same with inheritingEntries, if it differs
	}{
		{name: "own", edit: all(), want: "approved"},
		{name: "before the base's plan", edit: uncompared(BaseAwaited), want: "undecided [db]"},
		{name: "a failed base", edit: uncompared(BaseFailed), want: "the plan of the base branch has failed"},
		{name: "an applied stack", edit: uncompared(BaseNeedless), want: "approved"},
		{name: "a forecast", edit: all(uncompared(BaseAwaited), func(c *Change) { c.WithoutBase = true }), want: "approved"},
		{name: "an unchanged reader", edit: reader(Causes{}), want: "approved"},
		{name: "a reader's outputs", edit: reader(Causes{ChangesOutputs: true}), want: "undecided [dns]"},
		{name: "a reader's deferred source", edit: reader(Causes{Deferred: map[string][]string{"policy.b": {"text"}}}), want: "undecided [dns]"},
		{name: "drift", edit: adding("role", plan.Update, []Value{limit}, "limit"), want: "the change of limit of role.b is inherited: undoes a change made outside"},
		{name: "drift before the base's plan", edit: all(uncompared(BaseAwaited), adding("role", plan.Update, []Value{limit}, "limit")), want: "limit of role.b is inherited"},
		{name: "a tag", edit: adding("role", plan.Update, []Value{limit, tag}, "tags.Owner"), want: "of tags.Owner of role.b is inherited", inheriting: "approved"},
		{name: "a hidden tag", edit: all(adding("role", plan.Update, []Value{tag}, "tags.Owner"), func(c *Change) { c.Stacks[0].HidesValues = true }),
			want: "of tags of role.b is inherited", inheriting: "approved"},
		{name: "a tag and more", edit: adding("role", plan.Update, []Value{limit, tag}, "tags.Owner", "limit"), want: "is inherited", inheriting: "limit of role.b is inherited"},
		{name: "a tainted object", edit: adding("role", plan.Replace, []Value{tag}, ""), want: "the change of role.b is inherited"},
		{name: "a create", edit: adding("queue", plan.Create, []Value{{Path: "name"}}, ""), want: "the change of queue.b is inherited", inheriting: "approved"},
		{name: "a destroy", edit: adding("queue", plan.Delete, nil, ""), want: "the change of queue.b is inherited"},
		{name: "drift outside the rule", edit: adding("role", plan.Update, []Value{{Path: "login"}}, "login"), want: "login of role.b changes, which is inherited: undoes a change made outside."},
		{name: "an own edit outside the rule", edit: adding("role", plan.Update, []Value{limit, {Path: "login"}}, "limit"), want: "login of role.b changes."},
		{name: "an own destroy", edit: all(adding("disk", plan.Delete, nil), adding("key", plan.Delete, nil)), want: "disk.b is destroyed."},
		{name: "the first excess", edit: all(adding("disk", plan.Create, nil), adding("key", plan.Create, nil)), want: "disk.b is created."},
		{name: "the worst excess", edit: all(adding("file", plan.Create, nil, ""), adding("disk", plan.Delete, nil, "")), want: "disk.b is destroyed, which is inherited: "},
		{name: "an output", edit: withOutput, want: "the output url is inherited"},
		{name: "an output that may follow", edit: all(withOutput, adding("queue", plan.Create, nil, "")), want: "is inherited", inheriting: "approved"},
		{name: "an unapplied base", edit: func(c *Change) { c.Stacks[0].BaseUnapplied = true }, want: string(Pending), inheriting: "approved"},
		{name: "a record that lags", edit: func(c *Change) { c.Stacks[0].BaseUnapplied, c.Stacks[0].Outline.Causes.BaseIsEmpty = true, true }, want: "approved"},
		{name: "a record that may lag", edit: all(uncompared(BaseAwaited), func(c *Change) { c.Stacks[0].BaseUnapplied = true }), want: "undecided [db]"},
		{name: "an unapplied base and a denial", edit: func(c *Change) { c.Stacks[0].BaseUnapplied, c.Stacks[0].Obstacle = true, Denied }, want: string(Denied)},
		{name: "a deferred source", edit: all(adding("role", plan.Update, []Value{tag}), deferring(text)), want: "approved"},
		{name: "an unconfirmed source", edit: all(deferring(text), uncompared(BaseAwaited)), want: "undecided [db]"},
		{name: "a deferred source and an edit", edit: deferring(text, Value{Path: "name", Unknown: true}), want: "policy.b is updated"},
		{name: "a known edit inside a deferred value", edit: deferring(Value{Path: "text.a"}), want: "policy.b is updated"},
		{name: "a deferred source and a tainted object", edit: all(deferring(text), adding("role", plan.Replace, nil)), want: "role.b is replaced"},
	}
	for _, tc := range tests {
		for text, want := range map[string]string{causeRules: tc.want, causeRules + inheritingEntries: cmp.Or(tc.inheriting, tc.want)} {
			root, err := settings.ParseRoot("assize.yaml", []byte(text))
			if err != nil {
				t.Fatal(err)
			}
			c := newChange()
			c.WithoutBase = false
			c.Stacks[0].Key = "db"
			c.Stacks[0].Outline.Causes.Compared = true
			c.Stacks[0].Outline.Changes = []ResourceChange{{Address: "role.a", Type: "role", Action: plan.Update, Values: []Value{limit}}}
			tc.edit(&c)
			changes := slices.Clone(c.Stacks[0].Outline.Changes)
			d := Decide(root.ApprovalRules.Value, c)
			if got := fmt.Sprint(d.Outcome, " ", d.AwaitsBase, " ", d.Reason, "."); !strings.Contains(got, want) {
				t.Errorf("%s, with inherited changes allowed %t: got %q, want %q", tc.name, text != causeRules, got, want)
			}
			if fmt.Sprint(changes) != fmt.Sprint(c.Stacks[0].Outline.Changes) {
				t.Errorf("%s: the decision has changed the stored outline", tc.name)
			}
		}
	}
}

func TestDescribeCausesSparesRecurringHelpers(t *testing.T) {
	inherited := api.Cause{Kind: api.CauseInherited, Edits: []api.InheritedEdit{{}}}
	p := &plan.Plan{Changes: []plan.Change{
		{Address: "null_resource.a", Mode: "managed", Type: "null_resource", Action: plan.Create, Actions: []string{"create"}},
		{Address: "null_resource.b", Mode: "managed", Type: "null_resource", Action: plan.Create, Actions: []string{"create"}},
		{Address: "null_resource.c", Mode: "managed", Type: "null_resource", Action: plan.Delete, Actions: []string{"delete"}},
		{Address: "queue.own", Mode: "managed", Type: "queue", Action: plan.Create, Actions: []string{"create"}},
		{Address: "queue.other", Mode: "managed", Type: "queue", Action: plan.Create, Actions: []string{"create"}},
	}}
	found := plan.Causes{Changes: map[string]api.Cause{"null_resource.a": inherited, "null_resource.b": inherited, "null_resource.c": inherited, "queue.other": inherited}}
	list := func() []string { return slices.Sorted(maps.Keys(describeCauses(p.WithCauses(&found)).Inherited)) }
	if got, want := list(), []string{"null_resource.c", "queue.other"}; !slices.Equal(got, want) {
		t.Errorf("before the base's plan: got %v, want %v", got, want)
	}
	found.Compared = true
	found.Recurring = map[string]bool{"null_resource.a": true}
	if got, want := list(), []string{"null_resource.b", "null_resource.c", "queue.other"}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestDescribeCausesKeepsDeferredAttributes(t *testing.T) {
	p := &plan.Plan{Changes: []plan.Change{{Address: "policy.a", Action: plan.Update}, {Address: "policy.b", Action: plan.Update}}}
	got := describeCauses(p.WithCauses(&plan.Causes{Deferred: map[string][]string{"policy.a": {"text"}}})).Deferred
	if len(got) != 1 || !slices.Equal(got["policy.a"], []string{"text"}) {
		t.Errorf("got %v, want only the text of policy.a", got)
	}
}
