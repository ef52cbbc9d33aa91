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
		{
			name:    "copy destroys, or has its own state",
			harmful: sharing(api.Summary{Create: 1, Destroy: 1}),
			want:    "shared_state a [b]",
			correct: func(s stacks) { s[0].StateSharers = nil },
		},
		{
			name:    "a former reader is left out, or selected",
			harmful: stacks{{Key: "a", Applies: true, AwaitedReaders: b}, {Key: "b"}},
			want:    "former_reader a [b]",
			correct: func(s stacks) { s[1].Included = true },
		},
		{
			name:    "a former reader is unknown, or its dependency is left out too",
			harmful: stacks{{Key: "a", Applies: true, AwaitedReaders: b}},
			want:    "former_reader a [b]",
			correct: func(s stacks) { s[0].Applies = false },
		},
		{
			name:    "copy updates, or only adds",
			harmful: sharing(api.Summary{Update: 1}),
			want:    "shared_state a [b]",
			correct: func(s stacks) { s[0].Changes = api.Summary{Create: 1} },
		},
		{
			name:    "copy forgets, or only reads",
			harmful: sharing(api.Summary{Forget: 1}),
			want:    "shared_state a [b]",
			correct: func(s stacks) { s[0].Changes = api.Summary{Read: 1} },
		},
		{
			name:    "copy moves, or is not selected",
			harmful: sharing(api.Summary{Move: 1}),
			want:    "shared_state a [b]",
			correct: func(s stacks) { s[0].Applies = false },
		},
		{name: "naming the copy, or declaring the state", harmful: edit(sharing(api.Summary{Replace: 1}), func(s stacks) { s[0].Named = true }),
			want: "shared_state a [b]", correct: func(s stacks) { s[0].SharesWith = b }},
		{
			name:    "a copied declaration, or a complete one",
			harmful: edit(sharing(api.Summary{Update: 1}), func(s stacks) { s[0].StateSharers, s[0].SharesWith = []string{"b", "c:dev"}, b }),
			want:    "shared_state a [c:dev]",
			correct: func(s stacks) { s[0].SharesWith = []string{"b", "c"} },
		},
		{
			name:    "both add to one state, or one is unchanged",
			harmful: edit(sharing(api.Summary{Create: 1}), func(s stacks) { s[1].Applies, s[1].Changes.Import = true, 1 }),
			want:    "shared_state a [b]; shared_state b [a]",
			correct: func(s stacks) { s[1].Changes = api.Summary{} },
		},

		{name: "import and destroy, or import and release", harmful: moving, want: "shared_object a [b]", correct: func(s stacks) { s[0].Destroys = nil }},
		{name: "the same object, or another", harmful: moving, want: "shared_object a [b]", correct: func(s stacks) { s[1].Keeps = []string{"queue"} }},
		{name: "destroy selected, or only the import", harmful: moving, want: "shared_object a [b]", correct: func(s stacks) { s[0].Applies = false }},
		{
			name:    "one keeps, or both destroy",
			harmful: moving,
			want:    "shared_object a [b]",
			correct: func(s stacks) { s[1].Keeps, s[1].Destroys = nil, destroysTopic },
		},
		{name: "kept outside the rollout, or by the stack itself", harmful: edit(moving, func(s stacks) { s[1].Applies = false }),
			want: "shared_object a [b]", correct: func(s stacks) { s[0].Keeps, s[1].Keeps = topic, nil }},
		{name: "declared by the keeper, or by the destroyer", harmful: edit(moving, func(s stacks) { s[1].SharesWith = a }),
			want: "shared_object a [b]", correct: func(s stacks) { s[0].SharesWith = b }},
		{
			name:    "unplanned import of the object, or of another",
			harmful: edit(moving, func(s stacks) { s[1] = StackFacts{Key: "b", MayImport: []Import{{"aws_sns_topic", "topic"}}} }),
			want:    "shared_object a [b]",
			correct: func(s stacks) { s[1].MayImport = []Import{{"aws_sns_topic", "other"}} },
		},
		{
			name:    "unknown import of its type, or of another",
			harmful: edit(moving, func(s stacks) { s[1] = StackFacts{Key: "b", MayImport: []Import{{Type: "aws_sns_topic"}}} }),
			want:    "shared_object a [b]",
			correct: func(s stacks) { s[1].MayImport = []Import{{Type: "aws_sqs_queue"}} },
		},

		{
			name:    "a suspected move by default, or by name",
			harmful: stacks{{Key: "a", Applies: true, Changes: api.Summary{Destroy: 1}, MayMoveTo: []string{"b"}}},
			want:    "undeclared_move a [b]",
			correct: func(s stacks) { s[0].Named = true },
		},
		{name: "upstream by default, or by name", harmful: breaking, want: "broken_reader a [b]", correct: func(s stacks) { s[0].Named = true }},
		{name: "upstream pending, or applied", harmful: breaking, want: "broken_reader a [b]", correct: func(s stacks) { s[0].Applies = false }},
		{name: "reader planned alone, or previewed again", harmful: edit(breaking, func(s stacks) { s[1].Applies, s[1].Named = true, true }),
			want: "broken_reader a [b]", correct: func(s stacks) { s[1].FailedPreview = nil }},

		{name: "dependent in use, or empty", harmful: destroying, want: "remaining_dependent a [b]", correct: func(s stacks) { s[1].Empty = true }},
		{name: "whole destroy, or targeted", harmful: destroying, want: "remaining_dependent a [b]", correct: func(s stacks) { s[0].DestroysAll = false }},
		{
			name:    "named, or dependents ignored",
			harmful: edit(destroying, func(s stacks) { s[0].Named = true }),
			want:    "remaining_dependent a [b]",
			correct: func(s stacks) { s[0].IgnoreDependents = true },
		},
		{
			name:    "dependent's destroy left out, or included",
			harmful: edit(both, func(s stacks) { s[1].Applies = false }),
			want:    "remaining_dependent a [b]",
			correct: func(s stacks) { s[1].Applies = true },
		},
		{
			name:    "dependent updated, or destroyed",
			harmful: edit(both, func(s stacks) { s[1].DestroysAll = false }),
			want:    "remaining_dependent a [b]",
			correct: func(s stacks) { s[1].DestroysAll = true },
		},
		{
			name:    "end of a chain, or unrelated",
			harmful: append(slices.Clone(both), StackFacts{Key: "c", DependsOn: b}),
			want:    "remaining_dependent b [c]",
			correct: func(s stacks) { s[2].DependsOn = nil },
		},

		{
			name:    "last stack refused, or left out",
			harmful: edit(both, func(s stacks) { s[0].Unready = true }),
			want:    "unready_destroy a []",
			correct: func(s stacks) { s[0].Applies = false },
		},
		{name: "refusal in a destroy, or none", harmful: edit(both, func(s stacks) { s[1].Unready = true }),
			want: "unready_destroy b []", correct: func(s stacks) { s[1].Unready = false }},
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
		{name: "lookup", failure: Failure{Errors: list(lookup)}, want: true},
		{name: "lookup of a changed output", failure: Failure{Errors: list(lookup), Previewed: true, Altered: true}, want: true},
		{name: "error beside new outputs", failure: Failure{Errors: list(invalid), Previewed: true}, want: true},
		{name: "output that cannot be previewed", failure: Failure{Errors: list(attribute)}, want: true},
		{name: "output that will not exist", failure: Failure{Errors: list(attribute), Previewed: true}, want: false},
		{name: "error beside changed outputs", failure: Failure{Errors: list(lookup, invalid), Previewed: true, Altered: true}, want: false},
		{name: "mistake in the text", failure: Failure{Errors: list(lookup, api.Diagnostic{Summary: "Unsupported argument"})}, want: false},
		{name: "misspelt attribute", failure: Failure{Errors: list(api.Diagnostic{Summary: "Unsupported attribute",
			Detail: `This object has no argument, nested block, or exported attribute named "nope".`})}, want: false},
	}
	for _, tt := range tests {
		if got := tt.failure.Deferrable(); got != tt.want {
			t.Errorf("%s: got %v, want %v", tt.name, got, tt.want)
		}
	}
}
