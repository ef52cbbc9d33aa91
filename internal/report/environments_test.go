package report

import (
	"testing"

	v1 "github.com/assize-iac/assize/api/v1"
)

func TestDescribeEnvironments(t *testing.T) {
	prod := v1.RolloutStack{Key: "prod/app", Environment: "prod", EnvironmentOrder: 2}
	dev := v1.RolloutStack{Key: "dev/app", Environment: "dev", EnvironmentOrder: 1}
	for _, c := range []struct {
		name   string
		stacks []v1.RolloutStack
		want   string
	}{
		{name: "no list", stacks: []v1.RolloutStack{{Key: "app:dev", Environment: "dev"}}},
		{name: "two", stacks: []v1.RolloutStack{prod, dev}, want: "**Environments:** `dev` → `prod`\n\n"},
		{name: "one", stacks: []v1.RolloutStack{prod}, want: "**Environment:** `prod`\n\n"},
	} {
		if got := describeEnvironments(c.stacks); got != c.want {
			t.Errorf("%s: got %q, want %q", c.name, got, c.want)
		}
	}
}
