package providerhost

import "testing"

func TestInstallable(t *testing.T) {
	for methods, want := range map[string]bool{
		``:          false,
		`direct {}`: true,
		`direct { exclude = ["hashicorp/null"] }`:                                  false,
		`direct { exclude = ["example.com/*/*"] }`:                                 true,
		`network_mirror { include = ["acme/*"] }`:                                  false,
		"direct { exclude = [\"*/*/*\"] }\nnetwork_mirror { include = [\"*/*\"] }": true,
		`direct { exclude = [`:                                                     false,
	} {
		if got := Installable([]byte("provider_installation {\n"+methods+"\n}\n"), "registry.opentofu.org/hashicorp/null"); got != want {
			t.Errorf("%s: got %t", methods, got)
		}
	}
}
