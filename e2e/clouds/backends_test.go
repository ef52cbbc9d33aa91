//go:build e2e && linux

package clouds_test

import (
	"crypto/rand"
	"encoding/json"
	"fmt"
	"net/url"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/rogpeppe/go-internal/testscript"

	"github.com/assize-iac/assize/internal/server/postgres/cluster"
	"github.com/assize-iac/assize/tools/clouds"
)

const consulAddress = "127.0.0.1:8500"

// A backend is a running service that stores states.
type backend struct {
	settings string // in HCL, with %s for the name of a state

	loginVariable, loginSetting string
	newLogin                    func() (login string, revoke func())

	elsewhere  string // a -backend-config option that leads to another address
	difference string // how the refusal names it
}

// TestBackends runs one contract on each backend.
func TestBackends(t *testing.T) {
	for kind, start := range map[string]func(*services) backend{
		"azurerm": startAzurite, "gcs": startStorage, "kubernetes": startSecrets, "pg": startPostgres, "consul": startConsul,
	} {
		t.Run(kind, func(t *testing.T) {
			s := startServices(t)
			b := start(s)
			for _, tool := range []string{"tofu", "terraform"} {
				t.Run(tool, func(t *testing.T) { b.runContract(t, s, kind, tool) })
			}
		})
	}
}

func (b backend) runContract(t *testing.T, s *services, kind, tool string) {
	// Each login ends the one before it, as the end of a CI job does.
	revoke := func() {}
	logIn := func(ts *testscript.TestScript, _ bool, args []string) {
		revoke()
		var login string
		login, revoke = b.newLogin()
		ts.Setenv(args[0], login)
	}
	setUp := func(env *testscript.Env) error {
		env.Vars = append(env.Vars, s.environ()...)
		env.Vars = append(env.Vars, "KIND="+kind, "ASSIZE_TOOL="+tool, "TOOL="+tool,
			"LOGIN_VARIABLE="+b.loginVariable, "LOGIN_SETTING="+b.loginSetting, "ELSEWHERE="+b.elsewhere, "DIFFERENCE="+b.difference)
		return nil
	}
	// render TEMPLATE FILE STATE expands the variables in a template, with $ADDRESS for the state's settings.
	render := func(ts *testscript.TestScript, _ bool, args []string) {
		ts.Setenv("ADDRESS", fmt.Sprintf(b.settings, tool+args[2]))
		ts.Check(os.WriteFile(ts.MkAbs(args[1]), []byte(os.Expand(ts.ReadFile(args[0]), ts.Getenv)), 0o644))
	}
	testscript.Run(t, testscript.Params{
		Files: []string{"testdata/contract.txtar"}, Setup: setUp,
		Condition: func(name string) (bool, error) {
			return name == "encrypted-token" && tool == "tofu" && strings.HasSuffix(b.loginSetting, "_token"), nil
		},
		Cmds: map[string]func(*testscript.TestScript, bool, []string){"login": logIn, "render": render},
	})
}

func startAzurite(s *services) backend {
	s.start("e2e/azurite/.bin/azurite-blob", clouds.AzuriteArguments...)
	expiry := time.Now().Add(time.Hour)
	for _, container := range []string{"first", "second"} {
		s.request("-X", "PUT", clouds.ContainerURL(container))
	}
	return backend{
		settings:      "storage_account_name = \"states\"\ncontainer_name = \"first\"\nkey = %q",
		loginVariable: "ARM_SAS_TOKEN", loginSetting: "sas_token",
		elsewhere: "container_name=second", difference: "container_name",
		newLogin: func() (string, func()) {
			expiry = expiry.Add(time.Second)
			token := clouds.SignSAS(expiry)
			return token.Encode(), func() { s.Revoke(token.Get("sig")) }
		},
	}
}

func startStorage(s *services) backend {
	return backend{
		settings:      "bucket = \"first\"\nprefix = %q",
		loginVariable: "GOOGLE_OAUTH_ACCESS_TOKEN", loginSetting: "access_token",
		elsewhere: "bucket=second", difference: "bucket",
		newLogin: func() (string, func()) {
			token := rand.Text()
			return token, func() { s.Revoke(token) }
		},
	}
}

func startSecrets(s *services) backend {
	s.startClusters(firstCluster, secondCluster)
	return backend{
		settings:      "secret_suffix = %q",
		loginVariable: "KUBE_CONFIG_PATH", loginSetting: "config_path",
		elsewhere: "config_path=" + s.writeKubeconfig(secondCluster), difference: "cluster",
		newLogin: func() (string, func()) {
			file := s.writeKubeconfig(firstCluster)
			return file, func() { s.check(os.Remove(file)) }
		},
	}
}

func startPostgres(s *services) backend {
	programs, err := cluster.Find(s.installed("postgres"))
	s.check(err)
	server, err := cluster.Scratch(s.t.Context(), programs)
	s.check(err)
	s.t.Cleanup(server.Stop)
	execute := func(statement string) { s.run(s.installed("postgres/psql"), server.URL("postgres"), "-c", statement) }
	execute("CREATE DATABASE second")
	address, err := url.Parse(server.URL("postgres"))
	s.check(err)

	return backend{
		settings:      "schema_name = %q",
		loginVariable: "PG_CONN_STR", loginSetting: "conn_str",
		elsewhere: "conn_str=" + server.URL("second"), difference: "database",
		newLogin: func() (string, func()) {
			user := "job_" + strings.ToLower(rand.Text())
			execute("CREATE USER " + user + " SUPERUSER")
			login := "postgres://" + user + "@/postgres?host=" + address.Query().Get("host")
			return login, func() { execute("ALTER USER " + user + " NOLOGIN") }
		},
	}
}

func startConsul(s *services) backend {
	s.start("e2e/consul", "agent", "-dev", "-bind", "127.0.0.1", "-hcl", "disable_update_check = true",
		"-hcl", `acl { enabled = true, default_policy = "deny", tokens { master = "root", agent = "root" } }`)
	const tokens = "http://" + consulAddress + "/v1/acl/token"
	return backend{
		settings:      "path = %q",
		loginVariable: "CONSUL_HTTP_TOKEN", loginSetting: "access_token",
		elsewhere: "path=second", difference: "path",
		newLogin: func() (string, func()) {
			var token struct{ AccessorID, SecretID string }
			created := s.request("-X", "PUT", tokens+"?token=root", "-d", `{"Policies": [{"Name": "global-management"}]}`)
			s.check(json.Unmarshal([]byte(created), &token))
			return token.SecretID, func() { s.request("-X", "DELETE", tokens+"/"+token.AccessorID+"?token=root") }
		},
	}
}
