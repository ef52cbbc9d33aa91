package daemon

import (
	"strings"
	"testing"
)

func TestRepeatedListFlagsAddUp(t *testing.T) {
	s := Defaults(func(string) string { return "" })
	s.Runs.AllowNetwork = privateNetworks // as on an agent, where a value must not widen the default
	for _, setting := range s.Table() {
		if shape := setting.Value.Type(); shape != "LIST" && !strings.HasSuffix(shape, ",...") {
			continue
		}
		for _, text := range []string{"10.0.0.0/24", "10.0.1.0/24,10.0.2.0/24"} {
			if err := setting.Value.Set(text); err != nil {
				t.Fatal(err)
			}
		}
		if got, want := setting.Value.String(), "10.0.0.0/24,10.0.1.0/24,10.0.2.0/24"; got != want {
			t.Errorf("--%s = %q, want %q", setting.Flag, got, want)
		}
	}
}
