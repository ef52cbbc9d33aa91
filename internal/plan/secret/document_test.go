package secret

import (
	"encoding/base64"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

const (
	testCertificate = "-----BEGIN CERTIFICATE-----\nMIIBszCCAVmgAwIBAgIUQx7kLm2Zp0aYw3JtVn8sRb1cEfAwCgYIKoZIzj0EAwIw\n-----END CERTIFICATE-----\n"
	testPrivateKey  = "-----BEGIN PRIVATE KEY-----\nMIGHAgEAMBMGByqGSM49AgEGCCqGSM49AwEHBG0wawIBAQQgdummy0key0dummy0\n-----END PRIVATE KEY-----\n"
	testSSHKey      = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIOm4dummy7Kq2Zx9Vb1Lw8Rt5Yh3Jn6Pc0Sd4Fg7Ha2 deploy@example.com"
)

func checkMasks(t *testing.T, set Set, hidden, shown []string) {
	t.Helper()
	for _, text := range hidden {
		if got := set.Redact("<" + text + ">"); got != "<(sensitive)>" {
			t.Errorf("%q is masked as %s", text, got)
		}
	}
	for _, text := range shown {
		if got := set.Redact(text); got != text {
			t.Errorf("the harmless %q is masked as %s", text, got)
		}
	}
}

func TestMembersOfTexts(t *testing.T) {
	t.Parallel()
	const host = "db.example.com"
	for _, tt := range []struct {
		name, text    string
		hidden, shown []string
	}{
		{name: "YAML", text: "db:\n  host: db.example.com\n  bindPW: swordfish\n  tls: true\n", hidden: []string{"swordfish"}, shown: []string{host, "host: " + host, "db:", "true"}},
		{name: "YAML of one line", text: "salt: swordfish", hidden: []string{"swordfish"}},
		{name: "quoted YAML", text: "a:\n  password: 'it''s secret'\n  token: \"tab\\there\"\n", hidden: []string{"it's secret", "tab\there"}},
		{name: "YAML with a number", text: "pin: 0471\ncode: 83920174\n", hidden: []string{"0471", "83920174"}},
		{name: "YAML in flow style", text: "db: {host: db.example.com, pwd: swordfish}", hidden: []string{"swordfish"}, shown: []string{host}},
		{name: "YAML with an alias", text: "name: &a swordfish\npassword: *a\n", hidden: []string{"swordfish"}},
		{name: "YAML with a repeated key", text: "password: swordfish\npassword: sturgeon\n", hidden: []string{"swordfish", "sturgeon"}},
		{name: "several YAML documents", text: "---\nhost: db.example.com\n---\npassword: swordfish\n---\n", hidden: []string{"swordfish"}, shown: []string{host}},
		{name: "YAML with names and values", text: "- name: DB_HOST\n  value: db.example.com\n- name: DB_PASS\n  value: swordfish\n", hidden: []string{"swordfish"}, shown: []string{host}},
		{name: "YAML with a comment", text: "a: word\n# was password: swordfish7\n", hidden: []string{"swordfish7"}},
		{name: "a file in YAML", text: "config: |\n  [db]\n  password = swordfish\n", hidden: []string{"swordfish"}},
		{name: "YAML from Windows", text: "\ufeffhost: db.example.com\r\nappKey: swordfish\r\n", hidden: []string{"swordfish"}, shown: []string{host}},
		{name: "YAML with a tab", text: "db:\n\tbindPW: swordfish\n", hidden: []string{"swordfish"}},
		{name: ".env", text: "# note: old\nDB_HOST=db.example.com\nexport SALT='sword fish'\nAPP_KEY=sturgeon # new\n", hidden: []string{"sword fish", "sturgeon"}, shown: []string{host, "DB_HOST=" + host}},
		{name: ".env from Windows", text: "\ufeffSALT=swordfish\r\nDB_HOST=db.example.com\r\n", hidden: []string{"swordfish"}, shown: []string{host}},
		{name: ".env with escapes", text: "A=1\nSALT=\"sword\\\"fish\"\nPASS=\"first\nsecond\"\n", hidden: []string{`sword"fish`, "first\nsecond"}},
		{name: ".env with punctuation", text: "A=1\nDB_PASSWORD=sw#rd;fi=sh\n", hidden: []string{"sw#rd;fi=sh"}},
		{name: "INI or TOML", text: "[db]\nhost = \"db.example.com\"\nsalt = \"swordfish\"\n", hidden: []string{"swordfish"}, shown: []string{host}},
		{name: "properties", text: "db.host=db.example.com\ndb.pw=swordfish\n", hidden: []string{"swordfish"}, shown: []string{host}},
		{name: "a connection string", text: "Server=db.example.com;Pwd=swordfish;Port=5432", hidden: []string{"swordfish"}, shown: []string{host}},
		{name: "keywords of libpq", text: "host=db.example.com password=swordfish", hidden: []string{"swordfish"}, shown: []string{host}},
		{name: "keywords with punctuation", text: "host=db.example.com password=sw&rd;fish port=1", hidden: []string{"sw&rd;fish"}},
		{name: "a URL", text: "postgres://app:p%40ss-word@db.example.com/app", hidden: []string{"p%40ss-word", "p@ss-word"}, shown: []string{host}},
		{name: "a URL's query", text: "https://db.example.com/x?region=eu-west-1&signature=swordfish", hidden: []string{"swordfish"}, shown: []string{"eu-west-1"}},
		{name: "a token as a URL's user", text: "https://7c6d5e4f3a2b1c0d9e8f7a6b@db.example.com/7", hidden: []string{"7c6d5e4f3a2b1c0d9e8f7a6b"}},
		{name: "base64 of YAML", text: base64.StdEncoding.EncodeToString([]byte("host: db.example.com\nsalt: swordfish\n")), hidden: []string{"swordfish"}, shown: []string{host}},
		{name: "XML", text: "<db>\n  <p>Qm7xK2pLw9ZrT4vB8n</p>\n</db>\n", hidden: []string{"Qm7xK2pLw9ZrT4vB8n"}},
		{name: "no format", text: "the first words\n{{ and: [the rest\n", hidden: []string{"the first words", "{{ and: [the rest"}},
		{name: "IDs and digests", text: "tag: sha-4f2a9c1d\nzone_id: Z0123456789ABC\npassword: swordfish\n", shown: []string{"sha-4f2a9c1d", "Z0123456789ABC"}},
		{name: "keys", text: "public_key: " + testSSHKey + "\ncert: |\n  " + strings.ReplaceAll(testCertificate, "\n", "\n  ") + "\nkey: |\n  " + strings.ReplaceAll(testPrivateKey, "\n", "\n  "),
			hidden: []string{strings.Split(testPrivateKey, "\n")[1]}, shown: []string{testSSHKey}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			c := Collector{}
			c.Variable("values", tt.text)
			checkMasks(t, c.Index(), append(tt.hidden, tt.text), tt.shown)
		})
	}
}

func TestPublicKeyIsPublic(t *testing.T) {
	t.Parallel()
	c := Collector{}
	c.MarkedAs("pair", map[string]any{"public_key": testSSHKey + "\n", "certificate": testCertificate, "private_key": testPrivateKey}, true)
	checkMasks(t, c.Index(), []string{testPrivateKey}, []string{testSSHKey, testCertificate})

	c = Collector{}
	c.MarkedAs("bundle", testCertificate+testPrivateKey, true)
	checkMasks(t, c.Index(), []string{strings.Split(testPrivateKey, "\n")[1]}, nil)
}

func TestTextThatOnlyHoldsASecret(t *testing.T) {
	t.Parallel()
	const (
		token  = "k7f3qa.dummy9x4mv2c8nb6e"
		script = "#!/bin/bash\nsysctl -w vm.max_map_count=262144\njoin " + token + "\nexport OTHER_PASSWORD=swordfish\n"
		values = "policy: Always if new\nexistingSecret: shop-db\nlogin: " + token + "\nsalt: Qm7xK2pLw9Zr\n"
		other  = "first line of another text\nsysctl -w vm.swappiness=10\n"
	)
	c := Collector{}
	for _, text := range []string{script, values, other} {
		c.MarkedAs("content", text, true)
	}
	checkMasks(t, c.Index(), []string{script, "sysctl -w vm.max_map_count=262144", "Always if new"}, nil)

	c.Variable("join", token)
	checkMasks(t, c.Index(), []string{token, "swordfish", "Qm7xK2pLw9Zr", other, "sysctl -w vm.swappiness=10"},
		[]string{"sysctl -w vm.max_map_count=262144", "Always if new", "shop-db"})

	c.Variable("script", script)
	checkMasks(t, c.Index(), []string{script, "sysctl -w vm.max_map_count=262144"}, nil)
}

func TestNameLikeKeyOfASecretText(t *testing.T) {
	t.Parallel()
	c := Collector{}
	c.MarkedAs("document", "# settings\nTEAM=Payments EU\nAPP_KEY=purple-tiger-lamp\n", true)
	set := c.Index()
	coincidences := map[string]bool{}
	set.Coincidences(coincidences, "purple-tiger-lamp, Payments EU", FromState)
	if !set.In("purple-tiger-lamp") || coincidences["purple-tiger-lamp"] || !coincidences["Payments EU"] {
		t.Errorf("the coincidences are %v", coincidences)
	}
}

func TestGuesser(t *testing.T) {
	t.Parallel()
	const generated = "Qm7xK2pLw9ZrT4vB8n"
	for _, tt := range []struct {
		name   string
		value  any
		hidden bool
	}{
		{name: "password", value: generated, hidden: true},
		{name: "bindPW", value: generated, hidden: true},
		{name: "appKey", value: generated, hidden: true},
		{name: "env", value: []any{map[string]any{"name": "DB_PASSWORD", "value": generated}}, hidden: true},
		{name: "values", value: `{"db":{"token":"` + generated + `"}}`, hidden: true},
		{name: "values", value: "db:\n  salt: " + generated + "\n", hidden: true},
		{name: "config", value: "A=1\nAPI_TOKEN=" + generated + "\n", hidden: true},
		{name: "url", value: "postgres://app:" + generated + "@db/app", hidden: true},
		{name: "label", value: generated},
		{name: "secret_id", value: generated},
		{name: "public_key", value: generated},
		{name: "key", value: generated},
		{name: "password", value: "changeme-later"},
		{name: "secret", value: "shop-db-7f9c8d6b5a"},
		{name: "secret", value: "arn:aws:secretsmanager:eu-west-1:123456789012:secret:db-" + generated},
		{name: "signing_key", value: "319e5a23-c708-46ce-aca3-166007af9318"},
		{name: "lock_token", value: "319e5a23-c708-46ce-aca3-166007af9318"},
		{name: "token", value: "sha256:4f2a9c1d8e7b4f2a9c1d8e7b"},
	} {
		g := NewGuesser()
		g.Search(tt.name, tt.value)
		set := g.Found.Index()
		if set.In(tt.value) != tt.hidden {
			t.Errorf("%s = %v: got %v, want hidden = %t", tt.name, tt.value, g.Found, tt.hidden)
		}
		if certain := set.WithoutGuesses(); certain.In(tt.value) {
			t.Errorf("%s = %v counts as certain", tt.name, tt.value)
		}
	}
}

func TestGeneratedWords(t *testing.T) {
	t.Parallel()
	g := NewGuesser()
	g.SearchWords("", map[string]any{
		"script": "add_user shop BeRutLJ4jhj72YfU4RW8\nmysql -pKq7ZxVb1LwRt5Yh3JnPc\npsql 'password=4U!OSZz}pn<XDu&Fr?1a'\necho " + testSSHKey + "\n" +
			"aws s3 cp s3://Shop-Assets/App.tar.gz /opt/MyApp --profile ReadOnlyAccess 2026-01-02T03:04:05Z\n" + testCertificate,
		"encoded":          base64.StdEncoding.EncodeToString([]byte("#!/bin/sh\nlogin Zp0aYw3JtVn8sRb1cEfA\n")),
		"source_code_hash": "Qm7xK2pLw9ZrT4vB8nQm7xK2pLw9Zr",
		"kept":             "Hs5dG8kTq2WxYb7NcV3m",
	}, func(word string) bool { return word == "Hs5dG8kTq2WxYb7NcV3m" })
	// A shell would end the first password at the ampersand.
	want := []string{"4U!OSZz}pn<XDu", "4U!OSZz}pn<XDu&Fr?1a", "BeRutLJ4jhj72YfU4RW8", "Kq7ZxVb1LwRt5Yh3JnPc", "Zp0aYw3JtVn8sRb1cEfA"}
	if diff := cmp.Diff(want, slices.Sorted(maps.Keys(g.Found))); diff != "" {
		t.Error(diff)
	}
}

func TestReadings(t *testing.T) {
	t.Parallel()
	const generated = "Qm7xK2pLw9ZrT4vB8n"
	for _, tt := range []struct {
		name     string
		output   string
		declared Declarations
		gone     bool
		want     class
	}{
		{name: "sensitive", output: "login", declared: Declarations{Sensitive: []string{"login"}}, want: credential},
		{name: "ordinary", output: "login"},
		{name: "named like a credential", output: "db_password", want: credential},
		{name: "sensitive = false", output: "db_password", declared: Declarations{Public: []string{"db_password"}}},
		{name: "passed on from further upstream", output: "login", declared: Declarations{Sensitive: []string{"other"}}, want: guess},
		{name: "gone", output: "login", gone: true, want: guess},
		{name: "an ID that is gone", output: "zone_id", gone: true},
	} {
		found := CollectReadings([]Reading{{Name: tt.output, Value: generated, Output: true}}, tt.declared, map[string]bool{tt.output: !tt.gone})
		if got := found[generated].resolve(); got != tt.want {
			t.Errorf("%s: got class %d, want %d", tt.name, got, tt.want)
		}
	}
}

// FuzzText requires that no text crashes the parsers or escapes its mask, however it is parsed.
func FuzzText(f *testing.F) {
	for _, seed := range []string{"a:\n  - &x {password: swordfish}\n  - *x\n", "A='b\nc' # d\nexport E=\"\\\"\"\n", "x://u:p%zz@h?a=b&c=d", `{"a":"b: c\nd=e"}`,
		"? [a]\n: b\n<<: *y\n", testCertificate + testPrivateKey, testSSHKey, "YTogYjogYwo=", "a: |\n  b: |\n    c: d\n"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		c := Collector{}
		c.Variable("v", text)
		set := c.Index()
		if len(strings.TrimSpace(text)) >= headLen && !set.In(text) {
			t.Errorf("%q is not hidden", text)
		}

		again := Collector{}
		again.Variable("v", text)
		if diff := cmp.Diff(set.forms, again.Index().forms); diff != "" {
			t.Errorf("the members of %q vary:\n%s", text, diff)
		}

		// A marked text stays hidden whole unless a secret can be located in it.
		marked := Collector{}
		marked.MarkedAs("content", text, true)
		if set := marked.Index(); len(strings.TrimSpace(text)) >= headLen && !set.In(text) && !isPublicKey(text) {
			t.Errorf("the marked %q is not hidden", text)
		}
		NewGuesser().Search("v", text)
		NewGuesser().SearchWords("v", text, func(string) bool { return false })
	})
}

func TestLogMasksMembersOfGivenText(t *testing.T) {
	t.Parallel()
	mask := Given("db:\n  host: db.example.com\n  bindPW: sword-fish-1\n").ForLog()
	if got, want := mask.Text(`{"bindPW":"sword-fish-1","host":"db.example.com"}`), `{"bindPW":"(sensitive)","host":"db.example.com"}`; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
