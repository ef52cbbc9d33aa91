package review

import (
	"bytes"
	"compress/gzip"
	"encoding/base64"
	"fmt"
	"strings"
	"testing"

	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/plan/secret"
)

// withSecret returns the diff of a.plain's argument v in a plan that also has the change holder.
func withSecret(t *testing.T, holder, expression, before, after string) string {
	t.Helper()
	p := mustDecode(t, `"resource_changes":[`+holder+`,
		{"address":"a.plain","type":"a","name":"plain","change":{"actions":["update"],`+textChange(before, after)+`}}],
		"configuration":{"root_module":{"resources":[{"address":"a.plain","expressions":{"v":`+expression+`}}]}}`)
	for _, it := range Items(p, nil, Options{}) {
		if it.Address == "a.plain" {
			return renderItem(it)
		}
	}
	t.Fatal("a.plain is missing")
	return ""
}

func TestCoincidencesStayReadable(t *testing.T) {
	marked := func(name, before, after string) string {
		return fmt.Sprintf(`{"address":"a.holder","type":"a","name":"holder","change":{"actions":["update"],"before":{%q:%s},"after":{%[1]q:%[3]s},"after_sensitive":{%[1]q:true}}}`,
			name, plan.Quote(before), plan.Quote(after))
	}
	encode := func(text string) string { return base64.StdEncoding.EncodeToString([]byte(text)) }
	parameter := func(kind, name, value string) string {
		return fmt.Sprintf(`{"address":"aws_ssm_parameter.p","type":"aws_ssm_parameter","name":"p","change":{"actions":["create"],"after":{"type":%q,"name":%q,"value":%q},"after_sensitive":{"value":true}}}`, kind, name, value)
	}
	const (
		literal  = `{"constant_value":"x"}`
		variable = `{"references":["local.x"]}`
		resource = `{"references":["a.other.id","a.other"]}`
		admin    = "arn:aws:iam::aws:policy/AdministratorAccess"
		script   = "#!/bin/bash\nset -e\nexport TOKEN=tok-value\nsystemctl stop firewalld\n"
	)
	for name, c := range map[string]struct {
		holder, expression, before, after, text string
		shown                                   bool
	}{
		"replaced common value":   {marked("v", "0.0.0.0/0", "203.0.113.7/32"), resource, "10.0.0.0/8", "0.0.0.0/0", "0.0.0.0/0", true},
		"replaced value":          {marked("v", admin, "other-policy"), variable, "none", admin, admin, true},
		"replaced value, copied":  {marked("v", "old-plain-secret", "other-policy"), resource, "old-plain-secret", "x", "old-plain-secret", false},
		"word in a literal":       {marked("password", "", "prod"), literal, "test", "production", "production", true},
		"password in a local":     {marked("password", "", "correct horse"), variable, "x", "u:correct horse@h", "correct horse", false},
		"password before literal": {marked("password", "", "correct horse"), literal, "u:correct horse@h", "x", "correct horse", false},
		"random literal":          {marked("v", "", "a8f3k2l9x0"), literal, "x", "id a8f3k2l9x0", "a8f3k2l9x0", false},
		"ordinary line":           {marked("v", "", script), resource, "set -e\nsystemctl start firewalld\n", "set -e\nsystemctl stop firewalld\n", "+ systemctl stop firewalld", true},
		"line with a token":       {marked("v", "", script), variable, "set -e\n", "set -e\nexport TOKEN=tok-value\n", "tok-value", false},
		"whole script":            {marked("v", "", script), resource, "a\nb\n", "a\nb\n" + script, "firewalld", false},
		"similar document": {marked("v", "", `[{"image":"acme/app:2.0","memory":512,"value":"x9y8z7w6v5"}]`), resource,
			`[{"image":"acme/app:1.0","memory":512}]`, `[{"image":"acme/app:2.0","memory":512,"privileged":true}]`, `"acme/app:2.0"`, true},
		"part of a policy": {marked("v", "", `{"Principal":"*","Id":"x9y8z7w6v5"}`), resource, "s3:GetObject", "iam:*", `"iam:*"`, true},
		"in a URL":         {marked("password", "", "a/b+c&d e"), resource, "x", "pg://u:a%2Fb%2Bc%26d+e@h", "a%2Fb", false},
		"in base64":        {marked("password", "", "correct horse"), resource, "x", "Basic cm9vdDpjb3JyZWN0IGhvcnNl", "cm9vd", false},
		"common word":      {marked("v", "", "postgres"), resource, "mysql:8", "postgres:16", "postgres:16", true},
		"common password":  {marked("password", "", "postgres"), resource, "x", "u:postgres", "postgres", false},
		"placeholder":      {marked("password", "", "disabled"), resource, "enabled", "disabled", `"disabled"`, true},
		"image":            {marked("v", "", "ami-0123456789abcdef0"), resource, "ami-0123456789abcdef0", "ami-0fff", `"ami-0fff"`, true},
		"dynamic block":    {marked("v", "", "0.0.0.0/0"), "null", "10.0.0.0/8", "0.0.0.0/0", "0.0.0.0/0", true},
		"copied document":  {marked("v", "", `{"dsn":"plain words"}`), resource, `{}`, `{"dsn":"plain words"}`, "plain words", false},
		"plain parameter":  {parameter("String", "/app/image", "example.com/app:1.5"), resource, "x", "example.com/app:1.5", "app:1.5", true},
		"secure parameter": {parameter("SecureString", "/app/image", "example.com/app:1.5"), resource, "x", "example.com/app:1.5", "app:1.5", false},
		"common in base64": {marked("v", "", "0.0.0.0/0"), resource, encode("#!/bin/sh\nallow 10.1.2.3/32\n"), encode("#!/bin/sh\nallow 0.0.0.0/0\n"),
			"+ allow 0.0.0.0/0", true},
		"password parameter": {parameter("String", "/app/password", "correct horse"), resource, "x", "correct horse", "correct horse", false},
	} {
		if got := withSecret(t, c.holder, c.expression, c.before, c.after); strings.Contains(got, c.text) != c.shown {
			t.Errorf("%s: %q shown should be %t in: %s", name, c.text, c.shown, got)
		}
	}
}

func TestChangesBesideASecret(t *testing.T) {
	encode := func(text string) string { return base64.StdEncoding.EncodeToString([]byte(text)) }
	for name, c := range map[string]struct{ before, after, shown, hidden string }{
		"copy":              {"#!/bin/sh\nrun hunter2 --dry-run\n", "#!/bin/sh\nrun hunter2 --drop-all\n", "--drop-all", "hunter2"},
		"rotated":           {"#!/bin/sh\nrun earlier --dry-run\n", "#!/bin/sh\nrun hunter2 --drop-all\n", "--drop-all", "earlier"},
		"literal":           {encode("#!/bin/sh\nrun -e DB_PASSWORD=abcd1234 app:1\n"), encode("#!/bin/sh\nrun -e DB_PASSWORD=abcd1234 app:2\n"), "app:2", "abcd1234"},
		"line break":        {"cmd: echo a rm b\nv: 1\n", "cmd: echo a\n  rm b\nv: 2\n", "- cmd: echo a rm b", "YAML"},
		"command in YAML":   {encode("runcmd:\n- psql pg://u:PgS3cret@h/db -c select\n"), encode("runcmd:\n- psql pg://u:PgS3cret@h/db -c drop\n"), "-c drop", "PgS3"},
		"next command":      {encode("#!/bin/sh\nTOKEN=abc123XYZ;true\n"), encode("#!/bin/sh\nTOKEN=abc123XYZ;curl x\n"), ";curl x", "abc123"},
		"removed command":   {encode("#!/bin/sh\nufw enable\nstart\n"), encode("#!/bin/sh\nPASSWORD=abcd1234\nstart\n"), "- ufw enable", "abcd"},
		"replaced word":     {"#!/bin/sh\nrun earlier\nstop\n", "#!/bin/sh\nrun hunter2\n", formerNote, "earlier"},
		"continued flag":    {encode("#!/bin/sh\nsleep 1\njoin\n"), encode("#!/bin/sh\njoin --token \\\n  abcdef.0123456789abcdef\n"), "--token", "0123"},
		"switch":            {encode("password_auth: disabled\nfoo: 1\n"), encode("password_auth: enabled\nfoo: 1\n"), `"disabled" → "enabled"`, "sensitive"},
		"guess on one side": {encode("password: OldCloud1x\nfoo: 1\n"), encode("password: short\nfoo: 1\n"), "the value changes", "no longer"},
		"secret's name":     {encode("#!/bin/sh\nget arn:aws:secretsmanager:r:1:secret:dev-db\n"), encode("#!/bin/sh\nget arn:aws:secretsmanager:r:1:secret:prod-db\n"), "prod-db", "sensitive"},
		"short side":        {encode("y=2\n"), encode("y=3\nand a longer line\n"), "- y=2", "eT0y"},
		"JSON":              {encode(`{"password":"first value","a":1}`), encode(`{"password":"other value","a":2}`), "1 → 2", " value\""},
		"YAML":              {encode("password: OldCloud1x\nfoo: 1\n"), encode("password: NewCloud2x\nfoo: 2\n"), "1 → 2", "Cloud"},
		"curl":              {encode("#!/bin/sh\ncurl -u deploy:OldPw81xq a\n"), encode("#!/bin/sh\ncurl -u deploy:NewPw82xq other\n"), "other", "Pw8"},
		"chpasswd":          {encode("#!/bin/sh\necho root:OldPw81xq | chpasswd\n"), encode("#!/bin/sh\necho admin:NewPw82xq | chpasswd\n"), "admin", "Pw8"},
		"flag":              {encode("#!/bin/sh\nup --authkey tskey-kOLD111-aaaabbbbcccc\n"), encode("#!/bin/sh\n/opt/fetch-secrets\n"), "- up --authkey", "kOLD"},
		"script":            {"echo start: now\necho drop: tmp\n", "echo start: now\necho drop: prod\n", "+ echo drop: prod", "YAML"},
		"headers":           {"ETag: \"abc\"\nHost: a\n", "ETag: abc\nHost: b\n", `- ETag: "abc"`, "YAML"},
		"YAML header":       {"#cloud-config\npackages: [vim]\n", "hostname: web\n#cloud-config\npackages: [vim]\n", "+ hostname: web; #cloud-config", "YAML"},
		"YAML comment":      {"a: 1 # pinned\nb: 1\n", "a: 2\nb: 1 # pinned\n", "+ b: 1 # pinned", "YAML"},
		"YAML quotes":       {"a: 1\nb: '$USER'\n", "a: 2\nb: \"$USER\"\n", `+ b: "$USER"`, "YAML"},
		"header without a key": {encode("grep -- '-----BEGIN PRIVATE KEY-----' k.pem\necho ok\n"), encode("grep -- '-----BEGIN PRIVATE KEY-----' k.pem\nrm -rf /data\n"),
			"+ rm -rf /data", "sensitive"},
		"key": {encode("a\n-----BEGIN PRIVATE KEY-----\nbody\n-----END PRIVATE KEY-----\n"), encode("b\n-----BEGIN PRIVATE KEY-----\nbody\n-----END PRIVATE KEY-----\n"),
			"+ b", "body"},
	} {
		got := renderItem(Items(updatePlan(t, textChange(c.before, c.after)), nil, testOptions(true))[0])
		if !strings.Contains(got, c.shown) || strings.Contains(got, c.hidden) {
			t.Errorf("%s: got %s, want %q and not %q", name, got, c.shown, c.hidden)
		}
	}
}

func TestRotatedSecretOnAMovedLine(t *testing.T) {
	before := base64.StdEncoding.EncodeToString([]byte("#!/bin/sh\nP=OldOldSecret111\necho a\n"))
	var packed bytes.Buffer
	z := gzip.NewWriter(&packed)
	fmt.Fprint(z, "#!/bin/sh\necho a\nQ=hunter2\n")
	z.Close()
	got := renderItem(Items(updatePlan(t, textChange(before, base64.StdEncoding.EncodeToString(packed.Bytes()))), nil, testOptions(false))[0])
	if strings.Contains(got, "OldOld") || strings.Contains(got, "hunter2") || !strings.Contains(got, "becomes compressed with gzip") {
		t.Errorf("got %s", got)
	}
}

func TestDecodingPublishesNoPassword(t *testing.T) {
	script := func(last string) string {
		return base64.StdEncoding.EncodeToString([]byte("export DB_PASSWORD=Pa55word\nTOKEN=$(fetch-token)\n" + last + "\n"))
	}
	got := renderItem(Items(updatePlan(t, textChange(script("echo 0"), script("echo 1"))), nil, Options{})[0])
	if strings.Contains(got, "Pa55word") || !strings.Contains(got, "2 unchanged lines") || !strings.Contains(got, "+ echo 1") {
		t.Errorf("got %s", got)
	}
	for line, want := range map[string]string{
		"TOKEN=$(fetch-token)":                            "TOKEN=$(fetch-token)",
		"git clone https://MQz7Lm2Xv9Kd4Rt8Wn3Bp@h/a.git": "git clone https://(sensitive)@h/a.git",
		"URL=redis://:p4Rw8NcY3bJd@cache:6379/0":          "URL=redis://:(sensitive)@cache:6379/0",
		"URL=pg://app:w9Fz/3KqT8xLm@db/app":               "URL=pg://app:(sensitive)@db/app",
		"URL=pg://app:w9Fz@3KqT8xLm@db/app":               "URL=pg://app:(sensitive)@db/app",
		"npm view http://mirror:8080/@scope/a":            "npm view http://mirror:8080/@scope/a",
		"PASSWORD=/u7Gd+2MfV6aPe=":                        "PASSWORD=(sensitive)",
		"PASSWORD='$6Xv8QpL2zRv'":                         "PASSWORD=(sensitive)",
		`PASSWORD="h5Tn$9WcB4yKs"`:                        "PASSWORD=(sensitive)",
		"PASSWORD=m3Xv&8QpL2zRt":                          "PASSWORD=(sensitive)",
		`PASSWORD="$FROM_VAULT"`:                          `PASSWORD="$FROM_VAULT"`,
		"SECRET=/run/secrets/db":                          "SECRET=/run/secrets/db",
		"kubeadm join --token abcdef.0123456789":          "kubeadm join --token (sensitive)",
		"tailscale up --authkey=Ii1kkqz81":                "tailscale up --authkey=(sensitive)",
		"curl -H 'Authorization: Bearer Dd1kkqz81'":       "curl -H 'Authorization: Bearer (sensitive)'",
		"aws secretsmanager get --secret-id database":     "aws secretsmanager get --secret-id database",
		"DB_SECRET=arn:aws:secretsmanager:x":              "DB_SECRET=arn:aws:secretsmanager:x",
		"aws configure set aws_secret_access_key wJalrXU": "aws configure set aws_secret_access_key (sensitive)",
		"psql -c \"ALTER USER a PASSWORD 'b c'\"":         "psql -c \"ALTER USER a PASSWORD '(sensitive)'\"",
		"echo db:5432:app:ann:pw > .pgpass":               "echo db:5432:app:ann:(sensitive) > .pgpass",
		"echo pw | docker login --password-stdin":         "echo (sensitive) | docker login --password-stdin",
		"echo LS0tLS1CRUdJTiBQUklWQVRFIEtFWS0t | base64":  "echo (sensitive) | base64",
	} {
		if got := renderItem(Items(updatePlan(t, textChange(script("true"), script(line))), nil, Options{})[0]); !strings.Contains(got, "+ "+want) {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}

func TestSharedSecretIsNoContext(t *testing.T) {
	for condition, shown := range map[string]bool{`"sts:ExternalId":"partner"`: false, `"http_header":[{"values":["a b"]}]`: false, `"http_header":[],"a":1`: true,
		`"x":"kT9xQ2mV7bLp4ZsW8nRc1YdF"`: false, `"aws:SourceVpce":"vpce-0a1b2c3d4e5f60718"`: true} {
		policy := func(action string) string {
			return `{"Statement":[{"Action":"` + action + `","Condition":{"StringEquals":{` + condition + `}}}]}`
		}
		if got := renderItem(Items(updatePlan(t, textChange(policy("a"), policy("b"))), nil, testOptions(true))[0]); strings.Contains(got, "StringEquals") != shown {
			t.Errorf("got %s", got)
		}
	}
}

func TestDriftedValuesAreFolded(t *testing.T) {
	p := mustDecode(t, `"resource_changes":[{"address":"a.b","change":{"actions":["no-op"]}}],
		"resource_drift":[{"address":"a.b","change":{"actions":["update"],`+textChange("placeholder", "set outside")+`}}]`)
	it := Items(p, nil, Options{State: true, Folds: true})[0]
	if renderItem(it) != "# (values of 1 attribute)" || !strings.Contains(renderWith(it, TextOptions{Unfold: true}), `→ "set outside"`) {
		t.Errorf("got %s, unfolded %s", renderItem(it), renderWith(it, TextOptions{Unfold: true}))
	}
}

func TestCredentialsOfAnotherState(t *testing.T) {
	p := mustDecode(t, `"prior_state":{"values":{"root_module":{"resources":[{"address":"data.terraform_remote_state.up","mode":"data","type":"terraform_remote_state",
		"values":{"outputs":{"db":{"password":"correct horse"},"url":"pg://u:battery@h","secret_arn":"arn:aws:secret","key_name":"deployment"}}}]}}},
		"resource_changes":[{"address":"a.b","change":{"actions":["create"],"after":{"a":"x correct horse","b":"pg://u:battery@h","c":"arn:aws:secret","d":"deployment"}}}]`)
	want := `+ a = (sensitive); + b = (sensitive); + c = "arn:aws:secret"; + d = "deployment"`
	if items := Items(p, nil, Options{}); renderItem(items[0]) != want || !MasksCopies(items) {
		t.Errorf("got %s", renderItem(items[0]))
	}
}

func TestSensitiveOutputOfAnotherState(t *testing.T) {
	p := mustDecode(t, `"prior_state":{"values":{"root_module":{"resources":[{"address":"data.terraform_remote_state.up","mode":"data","type":"terraform_remote_state",
		"values":{"outputs":{"hook":{"url":"hook-Zk39qL","port":5432},"id":"id-Zk39qL"}}}]}}},
		"resource_changes":[{"address":"a.b","change":{"actions":["create"],"after":{"a":"hook-Zk39qL","b":5432,"c":"id-Zk39qL"}}}]`)
	if got := renderItem(Items(p.WithOutside(plan.Outside{}, func() secret.Declarations { return secret.Declarations{Sensitive: []string{"hook"}} }), nil, Options{})[0]); got != `+ a = (sensitive); + b = 5432; + c = "id-Zk39qL"` {
		t.Errorf("got %s", got)
	}
}

func TestSensitiveOutputBecomesNull(t *testing.T) {
	p := mustDecode(t, `"output_changes":{"o":{"actions":["update"],"before":"correct horse","after":null,"before_sensitive":true,"after_sensitive":true}}`)
	if got := renderItem(Items(p, nil, Options{})[0]); got != "! value = (sensitive) → null" {
		t.Errorf("got %s", got)
	}
}

func TestWordSecretInLongerWords(t *testing.T) {
	p := mustDecode(t, `"resource_changes":[
		{"address":"a.db","change":{"actions":["create"],"after":{"password":"postgres","pin":8080},"after_sensitive":{"password":true,"pin":true}}},
		{"address":"a.b","change":{"actions":["update"],
			"before":{"image":"postgresql:15","size":1,"url":"db://u:old@h","json":"x"},
			"after":{"image":"postgresql:17","size":180801,"url":"db://u:postgres@h","json":"a\\\\npostgres"}}}]`)
	got := renderItem(Items(p, nil, Options{})[0])
	if !strings.Contains(got, `"postgresql:15" → "postgresql:17"`) || !strings.Contains(got, "1 → 180801") || strings.Count(got, "postgres") != 2 {
		t.Errorf("got %s", got)
	}
}

func TestUnchangedCredentialsAreNoContext(t *testing.T) {
	element := `[{"name":"pager","key":"hunter","password":"plain words","url":"db://u:pw@h","text":"lily","path":"/9f8e7d6c5b","retries":%d}]`
	got := renderItem(Items(updatePlan(t, attributeChange(fmt.Sprintf(element, 1), fmt.Sprintf(element, 2))), nil, testOptions(true))[0])
	if want := `v = [; {; name = "pager"; ! retries = 1 → 2; # (5 unchanged attributes); }; ]`; got != want {
		t.Errorf(" got %s\nwant %s", got, want)
	}
}

func TestKeysThatOccurInSecrets(t *testing.T) {
	changes := `{"address":"a.secret","change":{"actions":["no-op"],"after_sensitive":{"v":true},
		"after":{"v":{"admins":["ann@x.example"],"tokens":["Tk918-a","Tk918-b"]}}}}`
	for _, key := range []string{"ann@x.example", "Tk918-a", "Tk918-b"} {
		changes += fmt.Sprintf(`,{"address":"a.user[\"%s\"]","index":%[1]q,"change":{"actions":["delete"],"before":{}}}`, key)
	}
	var got []string
	for _, it := range Items(mustDecode(t, `"resource_changes":[`+changes+`]`), nil, Options{}) {
		got = append(got, it.Address)
	}
	if want := `a.user["ann@x.example"]; a.user["(sensitive)"] (1 of 2); a.user["(sensitive)"] (2 of 2)`; strings.Join(got, "; ") != want {
		t.Errorf("got %q, want %s", got, want)
	}
}

func TestNormalisationIsShownIfOnlyComputedAttributesChange(t *testing.T) {
	for arguments, shown := range map[string]bool{`"input":{}`: true, `"input":{},"output":{}`: false} {
		p := mustDecode(t, `"configuration":{"root_module":{"resources":[{"address":"a.b","expressions":{`+arguments+`}}]}},
			"resource_changes":[{"address":"a.b","change":{"actions":["update"],
			"before":{"input":{"k":""},"output":1},"after":{"input":{"k":null}},"after_unknown":{"output":true}}}]`)
		if got := renderItem(Items(p, nil, Options{})[0]); strings.Contains(got, `k = "" → null`) != shown {
			t.Errorf("with %s: got %s", arguments, got)
		}
	}
}
