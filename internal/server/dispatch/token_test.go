package dispatch

import "testing"

func TestIssuerOf(t *testing.T) {
	for repository, want := range map[string]string{
		"https://github.com/acme/infra":            "https://token.actions.githubusercontent.com",
		"https://acme.ghe.com/acme/infra":          "https://token.actions.acme.ghe.com",
		"https://git.example.test:8443/acme/infra": "https://git.example.test:8443/_services/token",
	} {
		if got := issuerOf(repository); got != want {
			t.Errorf("%s: got %s, want %s", repository, got, want)
		}
	}
}
