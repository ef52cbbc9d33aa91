package secret

import "testing"

// TestSecretNames has a name for each alternative of secretName, which secretNameEnds must not rule out.
func TestSecretNames(t *testing.T) {
	for _, name := range []string{
		"db_pw", "db_pass", "DSN", "auth", "adminPassword", "passwd", "passphrase", "pwd", "client_secret", "tokens",
		"credentials", "kubeconfig", "api_key", "private_key_pem", "private_key_openssh", "connection_string",
	} {
		if !isSecretName(name) {
			t.Errorf("isSecretName(%q) = false, want true", name)
		}
	}
	for _, name := range []string{"kms_key_arn", "secret_name", "bypass", "key", "query_string"} {
		if isSecretName(name) {
			t.Errorf("isSecretName(%q) = true, want false", name)
		}
	}
}
