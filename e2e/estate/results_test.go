//go:build e2e

package estate

import (
	"regexp"
	"strings"
	"testing"

	"github.com/assize-iac/assize/internal/plan/estatetest"
)

func (c *cloud) readState(stack string) (string, error) {
	return c.Object(stateBucket, strings.TrimPrefix(stack, "live/")+".tfstate")
}

func (c *cloud) expectEffects(t *testing.T, effects []effect) {
	t.Helper()
	for _, e := range effects {
		state, err := c.readState(e.stack)
		check(t, err)
		if !strings.Contains(state, e.stored) {
			t.Errorf("the state of %s lacks %s", e.stack, e.stored)
		}
		if e.removed != "" && strings.Contains(state, e.removed) {
			t.Errorf("the state of %s still has %s", e.stack, e.removed)
		}
	}
}

var generatedPassword = regexp.MustCompile(`"result":\s*"(\w{32})"`)

func (c *cloud) forbidCredentials(t *testing.T, source, text string) {
	t.Helper()
	credentials := []string{estatetest.Password, estatetest.RotatedPassword, planKey}
	for _, stack := range []string{estatetest.Data, estatetest.ProdData} {
		state, err := c.readState(stack)
		if err != nil {
			continue // the selected tasks do not need this environment
		}
		signingKey := generatedPassword.FindStringSubmatch(state)
		if signingKey == nil {
			t.Fatalf("the state of %s has no signing key", stack)
		}
		credentials = append(credentials, signingKey[1])
	}
	forbidTexts(t, source, text, credentials)
}

func forbidTexts(t *testing.T, source, text string, credentials []string) {
	t.Helper()
	for line := range strings.Lines(text) {
		for _, credential := range credentials {
			if strings.Contains(line, credential) {
				t.Errorf("%s shows a credential: %s", source, line)
			}
		}
	}
}

var (
	// Assize's masks. The tool writes "(sensitive value)".
	mask = regexp.MustCompile(`\(sensitive[),]|\[redacted\]|\*\*\*`)
	// The estate's attributes that the tool hides too.
	sensitiveAttribute = regexp.MustCompile(`^\W*(password|secret_string|secret_binary|value|sensitive_content)(_wo)? +=`)
)

func forbidNeedlessMasks(t *testing.T, source, text string) {
	t.Helper()
	var masked []string
	for line := range strings.Lines(text) {
		if mask.MatchString(line) && !sensitiveAttribute.MatchString(line) {
			masked = append(masked, line)
		}
	}
	if len(masked) > 0 {
		t.Errorf("%s hides values that are no credentials, in %d lines such as:\n%s", source, len(masked), strings.Join(masked[:min(len(masked), 8)], ""))
	}
}

// expectShown requires a text for people to contain values, and to hide only credentials.
func expectShown(t *testing.T, source, text string, values ...string) {
	t.Helper()
	forbidNeedlessMasks(t, source, text)
	expectTexts(t, source, text, values...)
}

func expectTexts(t *testing.T, source, text string, values ...string) {
	t.Helper()
	var missing []string
	for _, value := range values {
		if !strings.Contains(text, value) {
			missing = append(missing, value)
		}
	}
	if len(missing) > 0 {
		t.Errorf("%s does not show %q:\n%s", source, missing, text)
	}
}
