//go:build e2e && linux

package clouds_test

import (
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/assize-iac/assize/internal/support/guidetest"
)

var googleBlock = regexp.MustCompile(`(?s)provider "google" \{.*?\n\}`)

// TestGuides runs the first example of each cloud's guide, and expects the lines that it shows.
func TestGuides(t *testing.T) {
	for guide, start := range map[string]func(*services) backend{"azure": startAzurite, "google-cloud": startStorage, "kubernetes": startSecrets} {
		t.Run(guide, func(t *testing.T) {
			s := startServices(t)
			b := start(s)
			login, _ := b.newLogin()
			page, err := os.ReadFile("../../docs/guides/" + guide + ".md")
			s.check(err)
			text := googleBlock.ReplaceAllLiteralString(string(page), s.GoogleProvider())
			text = strings.NewReplacer(`"tfstate"`, `"first"`, "use_azuread_auth", "#").Replace(text) // Azurite takes a SAS token

			reader := guidetest.Reader{Dir: t.TempDir(), Bash: func(args ...string) string {
				return s.run("env", append([]string{b.loginVariable + "=" + login, "bash"}, args...)...)
			}}
			s.check(reader.Follow(text))
		})
	}
}
