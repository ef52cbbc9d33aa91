package review

import (
	"slices"
	"strings"
	"testing"

	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/plan/estatetest"
	"github.com/assize-iac/assize/internal/plan/secret"
)

// TestEstateMasks checks on real plans that no credential is shown, and that nothing else is hidden unless the tool hides it.
func TestEstateMasks(t *testing.T) {
	for _, r := range slices.DeleteFunc(estatetest.Recordings(), estatetest.Recording.IsPlatform) {
		t.Run(r.Name, func(t *testing.T) {
			t.Parallel()
			raw := estatetest.Plan(t, r.Name)
			decoded, err := plan.Decode(raw)
			if err != nil {
				t.Fatal(err)
			}
			credentials := estateCredentials(decoded)
			holdsCredential := func(text string) bool {
				return slices.ContainsFunc(credentials, func(c string) bool { return strings.Contains(text, c) })
			}
			if r.Stack == estatetest.Data && !holdsCredential(string(raw)) {
				t.Fatal("the plan has no credential to hide")
			}

			// A job or a server is also given the password.
			for _, p := range []*plan.Plan{decoded, decoded.WithSecrets(secret.Given(estatetest.Password))} {
				for _, it := range Items(p, nil, Options{State: true, Unlimited: true, Scrub: plan.Scrubber(p.Given(), p)}) {
					if text := it.Address + strings.Join(it.Notes, "") + renderItem(it); holdsCredential(text) {
						t.Errorf("the review shows a credential: %s", text)
					}
					if it.MasksCopy || it.MasksAddress {
						t.Errorf("the review of %s hides more than the tool: %s", it.Address, renderItem(it))
					}
				}

				// A message or a log can quote any value.
				message, log := p.Secrets().ForMessage(), p.Secrets().ForLog()
				for text, marked := range textsOf(p) {
					for _, got := range []string{message(text), log.Text(text)} {
						if holdsCredential(got) {
							t.Errorf("a credential is shown in %s", got)
						} else if got != text && !marked && !holdsCredential(text) {
							t.Errorf("%s is masked as %s", text, got)
						}
					}
				}
			}
			if holdsCredential(string(decoded.MaskedJSON(plan.Labels{}))) {
				t.Error("the document shows a credential")
			}
		})
	}
}

// estateCredentials returns the passwords that the estate is given, and those that it generates.
func estateCredentials(p *plan.Plan) []string {
	credentials := []string{estatetest.Password, estatetest.RotatedPassword}
	for _, c := range p.Changes {
		before, _ := c.Before.(map[string]any)
		if c.Type == "random_password" && before != nil {
			credentials = append(credentials, before["result"].(string), before["bcrypt_hash"].(string))
		}
	}
	return credentials
}

// textsOf returns the texts of a plan's resources and outputs, and whether the tool hides each in all its places.
func textsOf(p *plan.Plan) map[string]bool {
	texts := map[string]bool{}
	var visit func(s side)
	visit = func(s side) {
		if text, ok := s.value.(string); ok {
			marked, seen := texts[text]
			texts[text] = s.isSensitive() && (marked || !seen)
		}
		for _, name := range fieldNames(s) {
			visit(s.fieldSide(name))
		}
		for _, e := range s.elementSides() {
			visit(e)
		}
	}
	for _, c := range p.Changes {
		visit(side{value: c.Before, sensitive: c.BeforeSensitive, exists: true})
		visit(side{value: c.After, sensitive: c.AfterSensitive, exists: true})
	}
	for _, o := range p.Outputs {
		visit(side{value: o.After, sensitive: o.AfterSensitive, exists: true})
	}
	return texts
}
