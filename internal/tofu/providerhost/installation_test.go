package providerhost

import (
	"os"
	"path/filepath"
	"testing"
)

func TestInstallable(t *testing.T) {
	dir, lock := t.TempDir(), Lock{Address: "registry.opentofu.org/hashicorp/null", Version: "3.3.0"}
	archive := filepath.Join("packed", lock.Address, "terraform-provider-null_3.3.0_"+filepath.Base(lock.Path())+".zip")
	for _, name := range []string{archive, filepath.Join("unpacked", lock.Path())} {
		if err := os.MkdirAll(filepath.Join(dir, name), 0o700); err != nil {
			t.Fatal(err)
		}
	}
	for methods, want := range map[string]bool{
		``:                                      false,
		`direct {}`:                             true,
		`filesystem_mirror { path = "packed" }`: true,
		`filesystem_mirror { path = "unpacked" }`:                                  true,
		`filesystem_mirror { path = "empty" }`:                                     false,
		`direct { exclude = ["hashicorp/null"] }`:                                  false,
		`direct { exclude = ["example.com/*/*"] }`:                                 true,
		`network_mirror { include = ["acme/*"] }`:                                  false,
		"direct { exclude = [\"*/*/*\"] }\nnetwork_mirror { include = [\"*/*\"] }": true,
		`direct { exclude = [`:                                                     false,
	} {
		if got := Installable([]byte("provider_installation {\n"+methods+"\n}\n"), dir, lock); got != want {
			t.Errorf("%s: got %t", methods, got)
		}
	}
}
