//go:build e2e && linux

package clouds_test

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

var (
	guideExample = regexp.MustCompile("(?s)`(\\w+/main.tf)`:\n\n```hcl\n(.*?)```.*?\n    \\$ (.*?)\n\n")
	googleBlock  = regexp.MustCompile(`(?s)provider "google".*`)
	duration     = regexp.MustCompile(`[\d.]+s$`)
)

// TestGuides runs the first example of each cloud's guide, and expects the lines that it shows.
func TestGuides(t *testing.T) {
	for guide, start := range map[string]func(*services) backend{"azure": startAzurite, "google-cloud": startStorage, "kubernetes": startSecrets} {
		t.Run(guide, func(t *testing.T) {
			s := startServices(t)
			b := start(s)
			login, _ := b.newLogin()
			page, err := os.ReadFile("../../docs/guides/" + guide + ".md")
			s.check(err)
			example := guideExample.FindStringSubmatch(string(page))
			if example == nil {
				t.Fatal("the guide has no example")
			}

			repo := t.TempDir()
			file := filepath.Join(repo, example[1])
			text := googleBlock.ReplaceAllLiteralString(example[2], s.GoogleProvider())
			text = strings.NewReplacer(`"tfstate"`, `"first"`, "use_azuread_auth", "#").Replace(text) // Azurite takes a SAS token
			s.check(os.Mkdir(filepath.Dir(file), 0o755))
			s.check(os.WriteFile(file, []byte(text), 0o644))

			for step := range strings.SplitSeq(example[3], "\n    $ ") {
				lines := strings.Split(step, "\n    ")
				out := s.run("env", "-C", repo, b.loginVariable+"="+login, "sh", "-c", lines[0]+" 2>&1")
				for _, line := range lines[1:] {
					if line != "..." && !strings.Contains(out, duration.ReplaceAllString(line, "")) {
						t.Errorf("%s does not print %q:\n%s", lines[0], line, out)
					}
				}
			}
		})
	}
}
