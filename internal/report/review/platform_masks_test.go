package review

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/plan/estatetest"
	"github.com/assize-iac/assize/internal/plan/secret"
)

// decodePlatformPlan returns a recorded plan that knows which outputs of its dependencies are sensitive.
func decodePlatformPlan(t *testing.T, name string) *plan.Plan {
	t.Helper()
	declared := secret.Declarations{Sensitive: []string{"admin_token", "orders_password", "billing_password"}}
	return estatetest.Supplemented(t, name).WithOutside(plan.Outside{}, func() secret.Declarations { return declared })
}

func renderReview(p *plan.Plan, state bool) string {
	var text strings.Builder
	for _, it := range Items(p, nil, Options{State: state, Unlimited: true, Scrub: plan.Scrubber(p.Given(), p)}) {
		text.WriteString(it.Address + strings.Join(it.Notes, "") + renderItem(it) + "\n")
	}
	return text.String()
}

func TestPlatformShowsNoCredential(t *testing.T) {
	credentials := estatetest.PlatformCredentials(t)
	for _, r := range estatetest.Recordings() {
		if !r.IsPlatform() {
			continue
		}
		t.Run(r.Name, func(t *testing.T) {
			t.Parallel()
			p := decodePlatformPlan(t, r.Name)
			holdsCredential := func(text string) bool {
				return slices.ContainsFunc(credentials, func(c string) bool { return strings.Contains(text, c) })
			}
			if r.Name != "roles-create" && !holdsCredential(string(p.Raw)) {
				t.Fatal("the plan has no credential to hide")
			}

			shown := []string{renderReview(p, true), renderReview(p, false), string(p.MaskedJSON(plan.Labels{}))}
			message := p.Secrets().ForMessage()
			log := p.Secrets().ForLog()
			for text := range textsOf(p) { // a message or a log can quote any value
				shown = append(shown, message(text), log.Text(text))
			}
			for _, text := range shown {
				if holdsCredential(text) {
					t.Errorf("a credential is shown in %.2000s", text)
				}
			}
		})
	}
}

func TestPlatformShowsItsEdits(t *testing.T) {
	t.Parallel()
	harmless := []string{"ldap.shop.test", "queue.shop.test", "db.shop.test", "shop/orders", "shop-nodes", "vm.max_map_count"}
	for name, want := range map[string][]string{
		"cluster-script":     {"max_map_count=262144", "max_map_count=524288"},
		"roles-rotate":       {`"first" → "second"`},
		"releases-image":     {"1.4.0", "1.5.0"},
		"releases-manifest":  {`"info" → "debug"`},
		"releases-retire":    {"shop/billing", "2.0.1"},
		"releases-hand-edit": {"shop/worker:hotfix", "ignored by ignore_changes: spec[0].replicas"},
	} {
		p := decodePlatformPlan(t, name)
		review := renderReview(p, true)
		for _, text := range want {
			if !strings.Contains(review, text) {
				t.Errorf("%s: the review lacks %s:\n%s", name, text, review)
			}
		}
		for _, text := range harmless {
			if got := p.Secrets().ForLog().Text(text); got != text {
				t.Errorf("%s: a log has %s as %s", name, text, got)
			}
		}
	}
}

// TestGivenTokenInScript covers a job or a server, which is given the token and masks its encoded forms too.
func TestGivenTokenInScript(t *testing.T) {
	t.Parallel()
	p := decodePlatformPlan(t, "cluster-script")
	review := renderReview(p.WithSecrets(secret.Given(estatetest.JoinToken)), false)
	if strings.Contains(review, estatetest.JoinToken) || !strings.Contains(review, "max_map_count=524288") {
		t.Errorf("want the edited line without the token:\n%s", review)
	}

	script := regexp.MustCompile(`"user_data":"([^"]+)"`).FindStringSubmatch(string(p.Raw))[1]
	review = renderReview(p.WithSecrets(secret.Given(estatetest.JoinToken, script)), false)
	if strings.Contains(review, "max_map_count") {
		t.Errorf("a script that is itself a secret is shown:\n%s", review)
	}
}

func TestPlatformShowsPublicKey(t *testing.T) {
	t.Parallel()
	p := decodePlatformPlan(t, "cluster-script")
	key := regexp.MustCompile(`ssh-ed25519 [\w+/]+`).FindString(string(p.Raw))
	if got := p.Secrets().ForLog().Text(key); !strings.HasPrefix(key, "ssh-") || got != key {
		t.Errorf("a log has the public key %q as %q", key, got)
	}
}
