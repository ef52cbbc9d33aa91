package secret

import "testing"

func TestMaskCredentials(t *testing.T) {
	for line, want := range map[string]string{
		"export DB_PASSWORD=swordfish":                    "export DB_PASSWORD=*",
		`api_key: "swordfish"`:                            "api_key: *",
		"curl -H 'Authorization: Bearer swordfish' x":     "curl -H 'Authorization: Bearer *' x",
		"curl -u admin:swordfish https://example.test":    "curl -u admin:* https://example.test",
		"psql postgres://shop:swordfish@db/shop":          "psql postgres://shop:*@db/shop",
		"mysql -u root -pswordfish shop":                  "mysql -u root -p* shop",
		"agent --token swordfish --verbose":               "agent --token * --verbose",
		"echo root:swordfish | chpasswd":                  "echo root:* | chpasswd",
		"echo swordfish | docker login --password-stdin":  "echo * | docker login --password-stdin",
		"CREATE USER shop PASSWORD 'swordfish';":          "CREATE USER shop PASSWORD '*';",
		"requirepass swordfish":                           "requirepass *",
		"db:5432:shop:admin:swordfish":                    "db:5432:shop:admin:*",
		"post https://hooks.slack.com/services/T0/B0/abc": "post https://hooks.slack.com/services/*",
	} {
		if got := MaskCredentials(line, "*"); got != want {
			t.Errorf("%s: got %s, want %s", line, got, want)
		}
	}
}

func TestReferencesAreNoCredentials(t *testing.T) {
	for _, line := range []string{
		"export DB_PASSWORD=$DB_PASSWORD",
		`password="${var.password}"`,
		`TOKEN="$(cat token.txt)"`,
		"private_key: /etc/ssl/server.key",
		"secret: arn:aws:secretsmanager:eu-west-1:123456789012:secret:shop-database",
		"secret: projects/shop/secrets/database",
		"psql postgres://shop:$PASSWORD@db/shop",
		"curl https://example.test:8443/health",
	} {
		if AssignsCredential(line) {
			t.Errorf("%s is masked as %s", line, MaskCredentials(line, "*"))
		}
	}
}

func TestIsCommon(t *testing.T) {
	for want, texts := range map[bool][]string{
		true:  {"0", "x1", "prod", "Production", "5432", "2026-11-30", "eu-west-1", "us-gov-east-1a", "0.0.0.0/0", "10.1.2.3", "127.0.0.1"},
		false: {"CANARY-7f3a", "public-read", "company-logs-7", "hunter2", "123456", "203.0.113.7", "once in a blue moon"},
	} {
		for _, text := range texts {
			if IsCommon(text) != want {
				t.Errorf("%s: want %t", text, want)
			}
		}
	}
}
