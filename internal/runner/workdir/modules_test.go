package workdir_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/assize-iac/assize/internal/runner/runnertest"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/tfconfig"
)

func TestLockedProviders(t *testing.T) {
	const lock = "provider \"registry.opentofu.org/hashicorp/kubernetes\" {\n  version = \"3.1.0\"\n}\n"
	for name, text := range map[string]string{
		"as the tools write it":  lock,
		"checked out on Windows": strings.ReplaceAll(lock, "\n", "\r\n"),
		"without a last newline": strings.TrimSpace(lock),
	} {
		work := runnertest.NewDir(t, settings.Effective{}, map[string]string{tfconfig.LockFileName: text})
		if got := work.LockedProviders(); !slices.Equal(got, []string{"kubernetes"}) {
			t.Errorf("%s: got %v", name, got)
		}
	}
}
