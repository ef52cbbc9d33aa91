package control

import "testing"

func TestLikelySecrets(t *testing.T) {
	for _, tc := range []struct {
		key, value string
		want       bool
	}{
		{"AWS_SECRET_ACCESS_KEY", "x", true},
		{"TF_TOKEN_example_com", "x", true},
		{"DB_PASS", "x", true},
		{"MYSQL_PWD", "x", true},
		{"DD_APP_KEY", "x", true},
		{"database_url", "postgres://app:x@db/app", true},
		{"database_url", "postgres://app@db/app", false},
		{"AWS_ACCESS_KEY_ID", "x", false},
		{"secret_name", "x", false},
		{"token_ttl", "60", false},
		{"create_secret", "true", false},
		{"bypass", "x", false},
		{"TFC_VAULT_PROVIDER_AUTH", "1", false},
	} {
		if got := IsLikelySecret(tc.key, tc.value); got != tc.want {
			t.Errorf("%s=%s: got %t", tc.key, tc.value, got)
		}
	}
}
