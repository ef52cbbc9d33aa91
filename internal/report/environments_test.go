package report

import (
	"testing"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
)

func TestDescribeEnvironments(t *testing.T) {
	prod := v1.RolloutStack{Key: "prod/app", Environment: "prod", EnvironmentOrder: 2, Status: api.StackPlanned, PromotedFrom: []string{"dev/app"}}
	dev := func(status api.StackStatus) v1.RolloutStack {
		return v1.RolloutStack{Key: "dev/app", Environment: "dev", EnvironmentOrder: 1, Status: status}
	}
	const both, waits = "**Environments:** `dev` → `prod`\n\n", "- `prod/app` waits for `dev/app`\n\n"
	for _, c := range []struct {
		name   string
		stacks []v1.RolloutStack
		want   string
	}{
		{name: "no list", stacks: []v1.RolloutStack{{Key: "app:dev", Environment: "dev"}}},
		{name: "dev has failed", stacks: []v1.RolloutStack{prod, dev(api.StackFailed)}, want: both + waits},
		{name: "dev is applied", stacks: []v1.RolloutStack{prod, dev(api.StackApplied)}, want: both},
		{name: "dev is in another job", stacks: []v1.RolloutStack{prod}, want: "**Environment:** `prod`\n\n" + waits},
	} {
		if got := describeEnvironments(c.stacks); got != c.want {
			t.Errorf("%s: got %q, want %q", c.name, got, c.want)
		}
	}
}
