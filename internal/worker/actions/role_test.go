package actions

import "testing"

func TestRoles(t *testing.T) {
	roles := Roles{"infra/": "short", "infra/net": "long", ":prod": "instance", "infra/net:prod": "exact"}
	for key, want := range map[string]string{
		"infra/net:prod": "exact", "infra/net/vpc:prod": "instance", "infra/net:dev": "long", "infra/net/vpc": "long",
		"infra/network": "short", "infrastructure": "", ".": "", ".:prod": "instance",
	} {
		if got := roles.For(key); got != want {
			t.Errorf("%s: got %q, want %q", key, got, want)
		}
	}
}
