package flow

import (
	"slices"
	"testing"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/rollout/hosted"
)

func TestCommandSelectsEnvironments(t *testing.T) {
	for _, c := range []struct {
		comment string
		want    []string // nil if the command is refused
	}{
		{comment: "assize apply --environment dev", want: []string{"{dev/app}", "{dev/db}"}},
		{comment: "assize apply --environment dev --skip dev/db", want: []string{"{dev/app}"}},
		{comment: "assize apply */app --environment prod", want: []string{"{prod/app}"}},
		{comment: "assize skip --environment dev --environment prod --reason later", want: []string{"dev/app", "dev/db", "prod/app"}},
		{comment: "assize apply --environment prd"},
		{comment: "assize apply dev/db --environment prod"},
	} {
		st := &State{}
		st.Stacks = map[string]hosted.ServerStack{"dev/app": {}, "dev/db": {}, "prod/app": {}}
		st.Rollout = &hosted.Rollout{Members: hosted.Members{
			{RolloutStack: v1.RolloutStack{Key: "dev/app", Environment: "dev"}},
			{RolloutStack: v1.RolloutStack{Key: "dev/db", Environment: "dev"}},
			{RolloutStack: v1.RolloutStack{Key: "prod/app", Environment: "prod"}},
		}}
		parsed, _ := hosted.ParseCommand(c.comment)
		command := Command{Command: parsed}
		accepted := st.resolveExclusions(&command)
		if accepted != (c.want != nil) || accepted && !slices.Equal(command.Stacks, c.want) {
			t.Errorf("%s: accepted is %t, with the stacks %q", c.comment, accepted, command.Stacks)
		}
	}
}
