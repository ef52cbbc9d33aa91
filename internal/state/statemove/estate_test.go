package statemove

import (
	"slices"
	"strings"
	"testing"

	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/plan/estatetest"
)

// readRecorded returns a recorded plan, after replacing pairs of texts in its JSON.
func readRecorded(t *testing.T, name string, replacements ...string) *plan.Plan {
	t.Helper()
	p, err := plan.Decode([]byte(strings.NewReplacer(replacements...).Replace(string(estatetest.Plan(t, name)))))
	if err != nil {
		t.Fatal(err)
	}
	return p
}

func TestRecordedQueues(t *testing.T) {
	const entry = "moved: [{stack: live/dev/data, from: module.emails.aws_sqs_queue.this}]"
	dropped := TurnoverOf(estatetest.Data, readRecorded(t, "data-drop-queue"))
	for _, tt := range []struct {
		name, plan, stack string
		moves             bool
	}{
		{name: "production adds another queue", plan: "prod-data-add-queue", stack: estatetest.ProdData},
		{name: "dev adds another queue", plan: "app-own-arn", stack: estatetest.App},
		{name: "production adds the same queue", plan: "app-take-queue", stack: estatetest.ProdApp},
		{name: "the queue moves", plan: "app-take-queue", stack: estatetest.App, moves: true},
	} {
		added := TurnoverOf(tt.stack, readRecorded(t, tt.plan))
		if len(dropped.destroyed) == 0 || len(added.created) == 0 {
			t.Fatalf("%s: a plan lacks its queue", tt.name)
		}
		advice, suspected := Suggest([]Turnover{dropped, added})[tt.stack]
		if suspected != tt.moves || suspected && !strings.HasSuffix(advice.Message, entry) {
			t.Errorf("%s: got %q", tt.name, advice.Message)
		}
	}
}

// Each stack of the estate is destroyed, and another stack creates all its objects, or similar ones.
func TestRecordedStacks(t *testing.T) {
	otherCalls := []string{`"module.`, `"module.new_`, `"platform"`, `"payments"`}
	otherNames := []string{
		"shop-dev", "ads-dev", "shop/dev", "ads/dev", "dev.shop", "dev.ads", `"10.`, `"172.`,
		`"name":"api"`, `"name":"feed"`, `"name":"www"`, `"name":"cdn"`, `"builds/`, `"builds/0`,
	}
	for _, stack := range []string{"network", "data", "app"} {
		destroy := readRecorded(t, stack+"-untouched")
		for i := range destroy.Changes {
			destroy.Changes[i].Action = plan.Delete
		}
		source := TurnoverOf("old", destroy)
		if len(source.destroyed) < 10 {
			t.Fatalf("%s has only %d objects", stack, len(source.destroyed))
		}
		findDestinations := func(replacements ...string) map[string]string {
			matches := findMatches([]Turnover{source, TurnoverOf("new", readRecorded(t, stack+"-create", replacements...))})
			found := map[string]string{}
			for _, o := range source.destroyed {
				for _, m := range matches[o] {
					found[o.String()] += m.to.String()
				}
			}
			return found
		}

		moved, relabelled := findDestinations(), findDestinations(otherCalls...)
		unrelated, relabelledUnrelated := findDestinations(otherNames...), findDestinations(slices.Concat(otherCalls, otherNames)...)
		for _, o := range source.destroyed {
			address := o.String()
			if moved[address] != address {
				t.Errorf("%s: %s moves to %q", stack, address, moved[address])
			}
			if got := strings.Replace(relabelled[address], "module.new_", "module.", 1); got != address {
				t.Errorf("%s: with other module calls and tags, %s moves to %q", stack, address, relabelled[address])
			}
			hasOnlyLabel := address == "random_password.signing" // which the stack's author chose, and no value contradicts
			if got := unrelated[address] + relabelledUnrelated[address]; (got != "") != hasOnlyLabel {
				t.Errorf("%s: among other names, %s moves to %q", stack, address, got)
			}
		}
	}
}
