//go:build e2e

package e2e

import (
	"encoding/base64"
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/assize-iac/assize/tools/moto"
)

var applyModule = flag.Bool("apply-module", false, "also apply deploy/terraform, which waits on the provider for several minutes")

// TestFargateModule plans the example of deploy/terraform on moto and checks it with the starter pack.
func TestFargateModule(t *testing.T) {
	t.Parallel()
	root := t.TempDir()
	d := &deployment{t: t, dir: filepath.Join(root, "examples", "complete"), env: testEnvironment(t, tofu)}
	d.check(os.CopyFS(root, os.DirFS("../deploy/terraform")))
	aws, err := moto.Start(installedPath(t, "../.bin/e2e/moto"))
	d.check(err)
	t.Cleanup(aws.Stop)
	zone, err := aws.CreateZone("example.com")
	d.check(err)
	d.setenv(aws.Env()...)
	d.setenv("TF_CLI_CONFIG_FILE=" + newLauncherMirror(t).Config)
	d.setenv("HOME="+root, "TF_VAR_image=assize:test", "TF_VAR_hostname=assize.example.com", "TF_VAR_zone_id="+zone)
	d.setenv("TF_VAR_database_ca_file=" + d.writeFile("rds.pem", "-----BEGIN CERTIFICATE-----\n"))
	d.run(tofu.path, "fmt", "-check", "-recursive", root)
	d.run(tofu.path, "init")
	// The two IAM policies contain ARNs that are unknown before the first apply.
	if out := d.checkStarterPack(); !strings.Contains(out, "passed: 2 warnings") || strings.Count(out, "policy-known-at-plan-time") != 2 {
		t.Errorf("unexpected warnings:\n%s", out)
	}
	if !*applyModule {
		return
	}
	if out, err := d.newCommand(t.Context(), tofu.path, "apply", "saved.tfplan").CombinedOutput(); err != nil {
		t.Fatalf("apply: %v\n%s", err, out)
	}
	if out := d.checkStarterPack("-replace=module.assize.aws_iam_role_policy.task", "-replace=module.assize.aws_iam_role_policy.execution"); strings.Contains(out, "WARN") {
		t.Errorf("unexpected warnings with known ARNs:\n%s", out)
	}
	d.startTask(aws)
	d.checkFirstSignIn()
}

func (d *deployment) checkStarterPack(planFlags ...string) string {
	d.run(tofu.path, append([]string{"plan", "-out=saved.tfplan"}, planFlags...)...)
	plan := d.writeFile("plan.json", d.run(tofu.path, "show", "-json", "saved.tfplan"))
	return d.run(*assize, "policy", "check", plan, "--policy", installedPath(d.t, "../internal/convert/setup/starter/rules"))
}

// startTask runs the registered task definition, with nginx as the load balancer.
func (d *deployment) startTask(aws *moto.Server) {
	var registered struct {
		TaskDefinition struct {
			ContainerDefinitions []struct {
				Command              []string
				Environment, Secrets []struct{ Name, Value, ValueFrom string }
				HealthCheck          struct{ Command []string }
			}
		}
	}
	d.check(aws.CallJSON("ecs", "AmazonEC2ContainerServiceV20141113.DescribeTaskDefinition", `{"taskDefinition":"assize"}`, &registered))
	container, env := registered.TaskDefinition.ContainerDefinitions[0], map[string]string{}
	for _, v := range container.Environment {
		env[v.Name] = v.Value
	}
	for _, v := range container.Secrets {
		var secret struct{ SecretString string }
		d.check(aws.CallJSON("secretsmanager", "secretsmanager.GetSecretValue", fmt.Sprintf(`{"SecretId":%q}`, v.ValueFrom), &secret))
		env[v.Name] = secret.SecretString
	}
	d.checkStateOmitsSecrets(aws, env["PGPASSWORD"], env["ASSIZE_ARTIFACT_KEY"])

	if env["PGSSLMODE"] != "verify-full" || env["DATABASE_CA_PEM"] == "" {
		d.t.Errorf("the task does not verify the database's certificate: PGSSLMODE=%s", env["PGSSLMODE"])
	}
	delete(env, "PGSSLROOTCERT") // the test's database has no TLS, and the entry point that writes the file does not run

	listen := d.freeAddress()
	d.host, d.addresses = d.freeAddress(), [2]string{listen, listen}
	d.startNginx()
	d.awaitListener(d.host)
	env["ASSIZE_TRUSTED_PROXIES"] += ",127.0.0.1"
	d.startContainer(listen, container.Command, container.HealthCheck.Command, env)
}

func (d *deployment) checkStateOmitsSecrets(aws *moto.Server, password, keyEntry string) {
	ciphertext, err := base64.RawURLEncoding.DecodeString(keyEntry[strings.LastIndex(keyEntry, ":")+1:])
	d.check(err)
	var key struct{ Plaintext []byte }
	request := fmt.Sprintf(`{"CiphertextBlob":%q,"EncryptionContext":{"assize":"artifact-key"}}`, base64.StdEncoding.EncodeToString(ciphertext))
	d.check(aws.CallJSON("kms", "TrentService.Decrypt", request, &key))
	quotedKey, err := json.Marshal(string(key.Plaintext))
	d.check(err)
	if state := d.readFile(filepath.Join(d.dir, "terraform.tfstate")); strings.Contains(state, password) || strings.Contains(state, string(quotedKey)) {
		d.t.Error("the state contains the database password or the encryption key")
	}
}
