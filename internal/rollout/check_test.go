package rollout

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/inventory"
)

func TestCheck(t *testing.T) {
	type stacks = []StackFacts
	a, b, topic := []string{"a"}, []string{"b"}, []string{"topic"}
	destroysTopic := map[string]string{"topic": "aws_sns_topic.orders"}
	sharing := func(changes api.Summary) stacks {
		return stacks{{Key: "a", Applies: true, Changes: changes, StateSharers: b}, {Key: "b", StateSharers: a}}
	}
	moving := stacks{{Key: "a", Applies: true, Destroys: destroysTopic}, {Key: "b", Applies: true, Keeps: topic}}
	breaking := stacks{{Key: "a", Applies: true}, {Key: "b", DependsOn: a, FailedPreview: a}}
	destroying := stacks{{Key: "a", Applies: true, DestroysAll: true}, {Key: "b", DependsOn: a}}
	both := stacks{destroying[0], {Key: "b", DependsOn: a, Applies: true, DestroysAll: true}}
	edit := func(s stacks, change func(stacks)) stacks {
		s = slices.Clone(s)
		change(s)
		return s
	}

	// Each row is a harmful rollout, and one change that makes it harmless.
	tests := []struct {
		name    string
		harmful stacks
		want    string
		correct func(stacks)
	}{
		{"copy destroys, or has its own state", sharing(api.Summary{Create: 1, Destroy: 1}), "shared_state a [b]", func(s stacks) { s[0].StateSharers = nil }},
		{"copy updates, or only adds", sharing(api.Summary{Update: 1}), "shared_state a [b]", func(s stacks) { s[0].Changes = api.Summary{Create: 1} }},
		{"copy forgets, or only reads", sharing(api.Summary{Forget: 1}), "shared_state a [b]", func(s stacks) { s[0].Changes = api.Summary{Read: 1} }},
		{"copy moves, or is not selected", sharing(api.Summary{Move: 1}), "shared_state a [b]", func(s stacks) { s[0].Applies = false }},
		{"naming the copy, or declaring the state", edit(sharing(api.Summary{Replace: 1}), func(s stacks) { s[0].Named = true }),
			"shared_state a [b]", func(s stacks) { s[0].SharesWith = b }},
		{"a copied declaration, or a complete one", edit(sharing(api.Summary{Update: 1}), func(s stacks) { s[0].StateSharers, s[0].SharesWith = []string{"b", "c:dev"}, b }),
			"shared_state a [c:dev]", func(s stacks) { s[0].SharesWith = []string{"b", "c"} }},
		{"both add to one state, or one is unchanged", edit(sharing(api.Summary{Create: 1}), func(s stacks) { s[1].Applies, s[1].Changes.Import = true, 1 }),
			"shared_state a [b]; shared_state b [a]", func(s stacks) { s[1].Changes = api.Summary{} }},

		{"import and destroy, or import and release", moving, "shared_object a [b]", func(s stacks) { s[0].Destroys = nil }},
		{"the same object, or another", moving, "shared_object a [b]", func(s stacks) { s[1].Keeps = []string{"queue"} }},
		{"destroy selected, or only the import", moving, "shared_object a [b]", func(s stacks) { s[0].Applies = false }},
		{"one keeps, or both destroy", moving, "shared_object a [b]", func(s stacks) { s[1].Keeps, s[1].Destroys = nil, destroysTopic }},
		{"kept outside the rollout, or by the stack itself", edit(moving, func(s stacks) { s[1].Applies = false }),
			"shared_object a [b]", func(s stacks) { s[0].Keeps, s[1].Keeps = topic, nil }},
		{"declared by the keeper, or by the destroyer", edit(moving, func(s stacks) { s[1].SharesWith = a }),
			"shared_object a [b]", func(s stacks) { s[0].SharesWith = b }},
		{"unplanned import of the object, or of another", edit(moving, func(s stacks) { s[1] = StackFacts{Key: "b", MayImport: []Import{{"aws_sns_topic", "topic"}}} }),
			"shared_object a [b]", func(s stacks) { s[1].MayImport = []Import{{"aws_sns_topic", "other"}} }},
		{"unknown import of its type, or of another", edit(moving, func(s stacks) { s[1] = StackFacts{Key: "b", MayImport: []Import{{Type: "aws_sns_topic"}}} }),
			"shared_object a [b]", func(s stacks) { s[1].MayImport = []Import{{Type: "aws_sqs_queue"}} }},

		{"upstream by default, or by name", breaking, "broken_reader a [b]", func(s stacks) { s[0].Named = true }},
		{"upstream pending, or applied", breaking, "broken_reader a [b]", func(s stacks) { s[0].Applies = false }},
		{"reader planned alone, or previewed again", edit(breaking, func(s stacks) { s[1].Applies, s[1].Named = true, true }),
			"broken_reader a [b]", func(s stacks) { s[1].FailedPreview = nil }},

		{"dependent in use, or empty", destroying, "remaining_dependent a [b]", func(s stacks) { s[1].Empty = true }},
		{"whole destroy, or targeted", destroying, "remaining_dependent a [b]", func(s stacks) { s[0].DestroysAll = false }},
		{"named, or dependents ignored", edit(destroying, func(s stacks) { s[0].Named = true }), "remaining_dependent a [b]", func(s stacks) { s[0].IgnoreDependents = true }},
		{"dependent's destroy left out, or included", edit(both, func(s stacks) { s[1].Applies = false }), "remaining_dependent a [b]", func(s stacks) { s[1].Applies = true }},
		{"dependent updated, or destroyed", edit(both, func(s stacks) { s[1].DestroysAll = false }), "remaining_dependent a [b]", func(s stacks) { s[1].DestroysAll = true }},
		{"end of a chain, or unrelated", append(slices.Clone(both), StackFacts{Key: "c", DependsOn: b}), "remaining_dependent b [c]", func(s stacks) { s[2].DependsOn = nil }},

		{"last stack refused, or left out", edit(both, func(s stacks) { s[0].Unready = true }), "unready_destroy a []", func(s stacks) { s[0].Applies = false }},
		{"refusal in a destroy, or none", edit(both, func(s stacks) { s[1].Unready = true }),
			"unready_destroy b []", func(s stacks) { s[1].Unready = false }},
		{
			name:    "outdated plan, or one that is not selected",
			harmful: stacks{{Key: "a", Applies: true}, {Key: "b", Applies: true, Unready: true}},
			want:    "outdated_plan b []",
			correct: func(s stacks) { s[1].Applies = false },
		},
		{
			name:    "deletion beside unreadable settings, or a replacement",
			harmful: stacks{{Key: "a", Applies: true, Changes: api.Summary{Destroy: 1}, UnreadableSettings: []string{"b/.assize.yaml"}}},
			want:    "unreadable_settings a []",
			correct: func(s stacks) { s[0].Changes.Replace = 1 },
		},
		{
			name: "import of a destroyed name, or of another",
			harmful: stacks{
				{Key: "a", Applies: true, Names: []inventory.Name{{Key: "orders", Address: "t.a"}}},
				{Key: "b", Applies: true, Names: []inventory.Name{{Key: "orders", Imported: true}}},
			},
			want:    "shared_object a [b]",
			correct: func(s stacks) { s[1].Names = []inventory.Name{{Key: "sales", Imported: true}} },
		},
	}
	describe := func(s stacks) string {
		var lines []string
		for _, v := range Check(s) {
			lines = append(lines, fmt.Sprint(v.Code, " ", v.Stack, " ", v.Others))
		}
		return strings.Join(lines, "; ")
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			for _, s := range []stacks{tt.harmful, edit(tt.harmful, slices.Reverse)} {
				if got := describe(s); got != tt.want {
					t.Errorf("harmful: got %q, want %q", got, tt.want)
				}
			}
			if got := describe(edit(tt.harmful, tt.correct)); got != "" {
				t.Errorf("harmless: got %q", got)
			}
		})
	}
}

func TestDeferrable(t *testing.T) {
	lookup := api.Diagnostic{Summary: "no matching VPC found", Address: `module.a["x.y"].data.aws_vpc.main[0]`}
	invalid := api.Diagnostic{Summary: "invalid CIDR address", Address: "module.data.aws_subnet.a"}
	attribute := api.Diagnostic{Summary: "Unsupported attribute", Detail: `This object does not have an attribute named "zone".`}
	list := func(errors ...api.Diagnostic) []api.Diagnostic { return errors }
	tests := []struct {
		name    string
		failure Failure
		want    bool
	}{
		{"lookup", Failure{Errors: list(lookup)}, true},
		{"lookup of a changed output", Failure{Errors: list(lookup), Previewed: true, Altered: true}, true},
		{"error beside new outputs", Failure{Errors: list(invalid), Previewed: true}, true},
		{"output that cannot be previewed", Failure{Errors: list(attribute)}, true},
		{"output that will not exist", Failure{Errors: list(attribute), Previewed: true}, false},
		{"error beside changed outputs", Failure{Errors: list(lookup, invalid), Previewed: true, Altered: true}, false},
		{"mistake in the text", Failure{Errors: list(lookup, api.Diagnostic{Summary: "Unsupported argument"})}, false},
		{"misspelt attribute", Failure{Errors: list(api.Diagnostic{Summary: "Unsupported attribute",
			Detail: `This object has no argument, nested block, or exported attribute named "nope".`})}, false},
	}
	for _, tt := range tests {
		if got := tt.failure.Deferrable(); got != tt.want {
			t.Errorf("%s: got %v, want %v", tt.name, got, tt.want)
		}
	}
}
