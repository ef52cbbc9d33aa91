package repo_test

import (
	"testing"

	"github.com/assize-iac/assize/internal/repo"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/stack"
)

func TestOnlyHooksThatRunMaySteerChecks(t *testing.T) {
	for source, want := range map[string]int{"pull_request": 1, "default_branch": 0} {
		root, err := settings.ParseRoot("assize.yaml", []byte("hooks: {source: "+source+"}\nchecks: [{name: lint, command: tflint}]"))
		if err != nil {
			t.Fatal(err)
		}
		got := repo.Config{Settings: root}.CheckFileWarnings([]string{".assize/hooks/post-plan.sh"}, []stack.Key{{Path: "app"}})
		if len(got) != want {
			t.Errorf("%s: got %q, want %d warnings", source, got, want)
		}
	}
}
