package secret

import "testing"

func markedCatalog(values ...string) Catalog {
	collected := Collector{}
	for _, value := range values {
		collected.All(value)
	}
	return collected.Catalog()
}

func TestMessageMasksCopiesOfASecret(t *testing.T) {
	const password = "hunter/two<2>"
	for source, catalog := range map[string]Catalog{"given": Given(password), "marked": markedCatalog(password)} {
		for _, tc := range []struct{ name, text, want string }{
			{"plain", "password hunter/two<2> is wrong", "password (sensitive) is wrong"},
			{"inside a URL", "db://u:hunter/two<2>@host", "db://u:(sensitive)@host"},
			{"URL-encoded", "p=hunter%2Ftwo%3C2%3E", "p=(sensitive)"},
			{"in JSON", `["hunter/two\u003c2\u003e"]`, `["(sensitive)"]`},
			{"in base64", "data aHVudGVyL3R3bzwyPg== end", "data (sensitive) end"},
			{"only a part", "a hunter", "a hunter"},
		} {
			if got := catalog.ForMessage()(tc.text); got != tc.want {
				t.Errorf("%s, %s: got %s, want %s", source, tc.name, got, tc.want)
			}
		}
	}
}

// Providers mark ordinary settings too, which other text then contains by coincidence.
func TestCommonSecretsGarbleNoLog(t *testing.T) {
	catalog := markedCatalog("0", "prod", "5432", "eu-west-1", "CANARY-7f3a")
	for _, tc := range []struct{ text, message, log string }{
		{"token CANARY-7f3a", "token (sensitive)", "token (sensitive)"},
		{"port 5432 in prod", "port (sensitive) in (sensitive)", "port 5432 in prod"},
		{"count is 0", "count is (sensitive)", "count is 0"},
		{"10.0.0.0/16 of subnet[0]", "10.0.0.0/16 of subnet[0]", "10.0.0.0/16 of subnet[0]"},
	} {
		if got := catalog.ForMessage()(tc.text); got != tc.message {
			t.Errorf("%s: got the message %s, want %s", tc.text, got, tc.message)
		}
		if got := catalog.ForLog().Text(tc.text); got != tc.log {
			t.Errorf("%s: got the log %s, want %s", tc.text, got, tc.log)
		}
	}
}

func TestAddressHidesASecretKey(t *testing.T) {
	collected := Collector{}
	collected.All([]any{"canary-4f1e", "prod"})
	set := collected.Index()
	for address, want := range map[string]string{
		`t.keyed["canary-4f1e"]`:                `t.keyed["(sensitive)"]`,
		`t.keyed["user:canary-4f1e@db"]`:        `t.keyed["(sensitive)"]`,
		`module.m["canary-4f1e"].t.keyed["a"]`:  `module.m["(sensitive)"].t.keyed["a"]`,
		`t.keyed["prod"]`:                       `t.keyed["prod"]`,
		`module.canary-4f1e.t.keyed["another"]`: `module.canary-4f1e.t.keyed["another"]`,
	} {
		if got := set.Address(address); got != want {
			t.Errorf("%s: got %s, want %s", address, got, want)
		}
	}
}
