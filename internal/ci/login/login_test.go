package login

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/assize-iac/assize/internal/support/problem"
)

const inGitHub = "GITHUB_ACTIONS=true"

func mustRead(t *testing.T, purpose Purpose, environ ...string) *Login {
	t.Helper()
	l, err := Read(append(environ, "RUNNER_TEMP="+t.TempDir()), "eu-dev", purpose)
	if err != nil {
		t.Fatal(err)
	}
	return l
}

func TestJobsShareAllButTheirLogins(t *testing.T) {
	services := map[string][]string{
		"GitHub": {inGitHub, "EU_DEV_SECRETS=TF_VAR_password=secret", "EU_DEV_PLAN_ENV=KEY=read\nREADER=1\nTF_VAR_size=2",
			"EU_DEV_APPLY_ENV=KEY=write", "EU_DEV_APPLY_AWS_ROLE_ARN="},
		"GitLab": {"EU_DEV_SECRET_TF_VAR_password=secret", "EU_DEV_PLAN_KEY=read", "EU_DEV_PLAN_READER=1", "EU_DEV_PLAN_TF_VAR_size=2",
			"EU_DEV_APPLY_KEY=write", "EU_DEV_WEST_APPLY_KEY=other"},
	}
	for purpose, own := range map[Purpose]map[string]string{
		Plan:         {"KEY": "read", "READER": "1", "TF_VAR_size": "2"},
		Apply:        {"KEY": "write"},
		PlanAndApply: {"KEY": "write", "TF_VAR_size": "2"},
	} {
		want := map[string]string{"TF_VAR_region": "eu", "TF_VAR_password": "secret"}
		maps.Copy(want, own)
		for service, environ := range services {
			l := mustRead(t, purpose, append(environ, "EU_DEV_VARIABLES=TF_VAR_region=eu\nTF_VAR_password=plain")...)
			got := map[string]string{}
			for _, name := range l.Names() {
				got[name] = l.lookUp(name)
			}
			if !maps.Equal(got, want) {
				t.Errorf("%s on %s: got %v, want %v", purpose, service, got, want)
			}
		}
	}
}

func TestParseLines(t *testing.T) {
	for text, want := range map[string]string{
		"":                             "[] <nil>",
		"# note\r\n \r\na=b=<<c \r\n":  `[{"a" "b=<<c " ""}] <nil>`,
		"a<<END\n# x\n\ny=\nEND\nb=\r": `[{"a" "# x\n\ny=" ""} {"b" "" ""}] <nil>`,
		"a=1\nswordfish":               "[] line 2 of SECRET is not NAME=VALUE",
		"a = swordfish":                "[] line 1 of SECRET is not NAME=VALUE",
		"a<<END\nswordfish":            "[] the value that starts in line 1 of SECRET has no end",
	} {
		variables, err := parseLines("SECRET", text)
		if got := fmt.Sprintf("%q %v", variables, err); got != want {
			t.Errorf("%q: got %s, want %s", text, got, want)
		}
	}
}

func TestGitHubMasksEachLine(t *testing.T) {
	l := mustRead(t, PlanAndApply, inGitHub, "EU_DEV_VARIABLES=REGION=eu-central-1",
		"EU_DEV_SECRETS=COUNT=1\nPEM<<END\nfirst 100%\nsecond line\nEND", "EU_DEV_PLAN_ENV=KEY=not-exported")
	if got, want := l.MaskCommands(), "::add-mask::first 100%25\n::add-mask::second line\n::add-mask::not-exported\n"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}

	file := l.EnvFile()
	end := strings.TrimPrefix(strings.Split(file, "\n")[1], "PEM<<")
	if want := "COUNT=1\nPEM<<" + end + "\nfirst 100%\nsecond line\n" + end + "\nREGION=eu-central-1\n"; file != want {
		t.Errorf("got %q, want %q", file, want)
	}
}

func TestShellCommandsKeepValuesAndShowNoSecret(t *testing.T) {
	const plain, secret = `it's $(a) "b" *`, "sword'fish\n$HOME"
	environ := []string{"EU_DEV_VARIABLES=PLAIN=" + plain, "EU_DEV_SECRET_HIDDEN=" + secret, "EU_DEV_PLAN_ARM_CLIENT_ID=id", "AZURE_ID_TOKEN=sword-token"}
	l := mustRead(t, Plan, environ...)
	if _, err := l.ConnectClouds(t.Context(), nil); err != nil {
		t.Fatal(err)
	}
	commands, err := l.ShellCommands()
	if err != nil || strings.Contains(commands, "sword") {
		t.Fatalf("got %q, %v", commands, err)
	}
	shell := exec.Command("sh", "-ec", commands+`printf '%s|' "$PLAIN" "$HIDDEN" "$ARM_USE_OIDC" "$ARM_OIDC_TOKEN"`)
	shell.Env = environ
	if got, err := shell.CombinedOutput(); string(got) != plain+"|"+secret+"|true|sword-token|" {
		t.Errorf("got %q, %v", got, err)
	}

	if _, err := mustRead(t, Plan, "EU_DEV_SECRET_a;b=c").ShellCommands(); err == nil {
		t.Error("a name would be run as a command")
	}
}

func expectFile(t *testing.T, path, want string) {
	t.Helper()
	if got, err := os.ReadFile(path); !strings.Contains(string(got), want) {
		t.Errorf("%s has %q (%v), want %q", path, got, err, want)
	}
}

func TestGitLabTokens(t *testing.T) {
	role := "EU_DEV_APPLY_AWS_ROLE_ARN=role"
	l := mustRead(t, Apply, role, "AWS_ID_TOKEN=for-aws", "AWS_ACCESS_KEY_ID=of-the-runner", "GOOGLE_ID_TOKEN=for-google",
		"EU_DEV_APPLY_GOOGLE_IDENTITY_PROVIDER=projects/1", "EU_DEV_APPLY_GOOGLE_SERVICE_ACCOUNT=a@example.test",
		"EU_DEV_APPLY_ARM_CLIENT_ID=id", "EU_DEV_APPLY_ARM_CLIENT_SECRET=secret")
	expiring, err := l.ConnectClouds(t.Context(), nil)
	if err != nil || expiring != nil || l.lookUp("AWS_ACCESS_KEY_ID") != "" || l.lookUp("ARM_USE_OIDC") != "" {
		t.Fatalf("got %v, %v and %v", expiring, err, l.exported)
	}
	expectFile(t, l.lookUp("AWS_WEB_IDENTITY_TOKEN_FILE"), "for-aws")
	expectFile(t, l.lookUp("GOOGLE_APPLICATION_CREDENTIALS"), `"audience":"//iam.googleapis.com/projects/1"`)
	expectFile(t, l.lookUp("GOOGLE_APPLICATION_CREDENTIALS"), "serviceAccounts/a@example.test:generateAccessToken")

	if _, err := mustRead(t, Apply, role).ConnectClouds(t.Context(), nil); err == nil {
		t.Error("a role without a token was accepted")
	}
}

func TestGitHubTokenIsRenewedUntilItIsDeleted(t *testing.T) {
	requests := 0
	request := func(_ context.Context, audience string) (string, error) {
		requests++
		if requests == 2 {
			return "", errors.New("an outage")
		}
		return fmt.Sprint(audience, " ", requests), nil
	}
	l := mustRead(t, Apply, inGitHub, "EU_DEV_APPLY_AWS_ROLE_ARN=role", "AWS_REGION=us-east-1", "EU_DEV_VARIABLES=AWS_REGION=eu-west-1")
	file, err := l.ConnectClouds(t.Context(), request)
	if err != nil || file.Path != l.lookUp("AWS_WEB_IDENTITY_TOKEN_FILE") || l.lookUp("AWS_DEFAULT_REGION") != "eu-west-1" {
		t.Fatalf("got %v and %v", err, l.exported)
	}

	ticks, ended := make(chan time.Time), make(chan struct{})
	go func() {
		defer close(ended)
		file.KeepRenewing(t.Context(), ticks)
	}()
	for i, want := range []string{"sts.amazonaws.com 1", "sts.amazonaws.com 1", "sts.amazonaws.com 3"} {
		now := time.Unix(1, 0).Add(time.Duration(i) * renewalInterval)
		ticks <- now
		ticks <- now // is received only after the renewal
		expectFile(t, file.Path, want)
	}

	if err := os.Remove(file.Path); err != nil {
		t.Fatal(err)
	}
	select {
	case ticks <- time.Unix(1, 0):
		<-ended
	case <-ended:
	}
}

func TestMistakesGetTheirHintAndShowNoValue(t *testing.T) {
	for text, hint := range map[string]string{
		"c3dvcmRmaXNoMQ==":               "start the line with NAME=",
		"A=1\nc3dvcmRmaXNoMTI= ":         "start the line with NAME=",
		"  c3dvcmRmaXNoMQ==":             "start the line with NAME=",
		"ON3W64TEMZUXG2A=":               "start the line with NAME=",
		"export TF_VAR_a=swordfish":      "remove the word export",
		`region = "swordfish"`:           "without spaces or quotes",
		"region: swordfish":              "without spaces or quotes",
		" TF_VAR_a=swordfish":            "remove the spaces",
		`TF_VAR_a="swordfish"`:           "remove the quotes",
		`TF_VAR_a='swordfish' # comment`: "remove the quotes",
	} {
		_, err := Read([]string{inGitHub, "DEV_SECRETS=" + text}, "dev", Plan)
		if err == nil {
			t.Errorf("%q was accepted", text)
			continue
		}
		got := err.Error() + problem.Hint(err)
		if !strings.Contains(got, hint) || strings.Contains(got, "sword") || strings.Contains(got, "c3dv") {
			t.Errorf("%q: got %s, want the hint %q", text, got, hint)
		}
	}

	for text, want := range map[string]string{
		"TF_VAR_abcd=": "", "DEBUG=": "", "A=c3dvcmQ=": "c3dvcmQ=", `A=["b"]`: `["b"]`, `A="b`: `"b`, "A<<END\n\"b\"\nEND": `"b"`,
	} {
		if got, err := parseLines("SECRET", text); err != nil || got[0].Value != want {
			t.Errorf("%q: got %q, %v", text, got, err)
		}
	}
}

func TestSecretWithoutNameIsNotListed(t *testing.T) {
	l := mustRead(t, Plan, inGitHub, "EU_DEV_SECRETS=Sw0rdfish=1\nTF_VAR_aB=1\nPGPASSWORD=1\nhttps_proxy=1")
	if got, want := l.Describe(), "PGPASSWORD, TF_VAR_aB, https_proxy, 1 whose name is unusual and may be part of a secret"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
	if got := l.MaskCommands(); got != "::add-mask::Sw0rdfish\n" {
		t.Errorf("got %q", got)
	}
}

func TestGitLabRefusesLinesOfSecrets(t *testing.T) {
	for entry, refused := range map[string]bool{
		"DEV_SECRETS=TF_VAR_a=b": true, "DEV_PLAN_ENV=A=b": true, "DEV_SECRETS=": false, "DEV_PLAN_ENV=dev": false,
	} {
		if _, err := Read([]string{entry}, "dev", Plan); (err != nil) != refused {
			t.Errorf("%s: got %v", entry, err)
		}
	}
	if l := mustRead(t, Plan, `EU_DEV_SECRET_A="b"`, "EU_DEV_SECRET_B=b"); len(l.Warnings) != 1 || l.lookUp("A") != `"b"` {
		t.Errorf("got the warnings %q", l.Warnings)
	}
}

func TestMembers(t *testing.T) {
	for text, want := range map[string]string{
		`{stripe="sk9988776655aa", short="abc", count=123456789, none=null}`: "sk9988776655aa",
		"[\n{a = [\"first-one\"]},\n\"second-one\", oops]":                   "first-one second-one",
		`{"a":"slash\/${kept}","b":null}`:                                    "slash/${kept}",
		`{a="[\"embedded\"]"}`:                                               `["embedded"] embedded`,
		"host: db.example.com\npassword: Kq83vv71zz\n":                       "Kq83vv71zz",
		"postgres://app:Kq83vv71zz@db.example.com/shop":                      "Kq83vv71zz",
		"pass{word[": "",
		"swordfish":  "",
	} {
		if got := strings.Join(Members(text), " "); got != want {
			t.Errorf("%s: got %q, want %q", text, got, want)
		}
	}
}

func TestGitHubMasksMembersOfSecrets(t *testing.T) {
	const keys = `{stripe="sk9988776655aa",region="eu-central-1"}`
	l := mustRead(t, Plan, inGitHub, "EU_DEV_VARIABLES=TF_VAR_region=eu-central-1\nTF_VAR_tags=[\"plain-member\"]",
		"EU_DEV_SECRETS=TF_VAR_keys="+keys, `EU_DEV_PLAN_TF_VAR_list=["of-the-login"]`)
	if got, want := l.MaskCommands(), "::add-mask::"+keys+"\n::add-mask::sk9988776655aa\n::add-mask::of-the-login\n"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
	if got := l.SecretInputs(); got != "TF_VAR_keys TF_VAR_list" {
		t.Errorf("got %q", got)
	}
}

func TestUndefinedMacroIsNoValue(t *testing.T) {
	const azure = "TF_BUILD=True"
	for _, tc := range []struct {
		environ []string
		refused bool
	}{
		{[]string{azure, "DEV_SECRET_TF_VAR_password=$(db.password)"}, true},
		{[]string{azure, "DEV_PLAN_AWS_ROLE_ARN=$(role)"}, true},
		{[]string{azure, "DEV_VARIABLES=TF_VAR_size=$(size)"}, true},
		{[]string{azure, "DEV_SECRET_TF_VAR_script=echo $(date)"}, false},
		{[]string{azure, "PROD_SECRET_TF_VAR_password=$(password)"}, false},
		{[]string{"DEV_SECRET_TF_VAR_script=$(date)"}, false},
	} {
		_, err := Read(tc.environ, "dev", Plan)
		if (err != nil) != tc.refused || tc.refused && !strings.Contains(err.Error(), "the pipeline has no variable") {
			t.Errorf("%q: got %v", tc.environ, err)
		}
	}
}
