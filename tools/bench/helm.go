package main

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"github.com/assize-iac/assize/internal/plan/estatetest"
	"github.com/assize-iac/assize/tools/clouds"
)

const apiServer = "https://127.0.0.1:6443"

// deployPlatform applies the estate's platform. Of the stack roles it applies only the passwords, which need no database.
const deployPlatform = `sed -i "s/^tool: .*/tool: $TOOL/" assize.yaml; rm schema.json.gz; git init -qb main
(cd cluster; $TOOL init; $TOOL apply -auto-approve)
(cd roles; $TOOL init; $TOOL apply -auto-approve -target module.orders.random_password.this -target module.billing.random_password.this)
for round in create warm; do "$BIN/assize" plan --quiet releases; "$BIN/assize" apply --quiet releases; done
`

// measureHelm compares the plan and apply of a new image tag in the estate's Helm releases, under tools/loopback-only.
func (o *awsOptions) measureHelm(dir, bin string, _, runs int) (text string, _ error) {
	server, err := clouds.Start(dir)
	if err != nil {
		return "", err
	}
	defer server.Close()
	if err := adoptOrphans(); err != nil {
		return "", err
	}
	for tool := range strings.SplitSeq(o.tools, ",") {
		table, err := measureReleases(server, filepath.Join(dir, "helm"), bin, tool, runs)
		if err != nil {
			return "", err
		}
		text += table
	}
	return text, nil
}

func measureReleases(server *clouds.Server, home, bin, tool string, runs int) (string, error) {
	defer os.RemoveAll(home)
	d, err := newLocalDeployment(home, bin, tool, "platform-providers")
	if err != nil {
		return "", err
	}
	authority, errAuthority := os.ReadFile(server.Certificate)
	tokens := filepath.Join(home, "tokens")
	err = errors.Join(errAuthority,
		os.CopyFS(d.root, os.DirFS(filepath.Join("testdata/estate", estatetest.Platform))),
		os.WriteFile(tokens, []byte(estatetest.AdminToken+",admin,1,system:masters\n"), 0o600))
	if err != nil {
		return "", err
	}
	d.env = slices.Concat(d.env, estatetest.PlatformVariables(), []string{"TF_VAR_endpoint=" + apiServer, "TF_VAR_ca_certificate=" + string(authority)})

	for _, args := range [][]string{{"etcd", "--data-dir", "etcd"}, append([]string{"kube-apiserver"}, server.APIServerFlags(apiServer, tokens)...)} {
		cmd := exec.Command(filepath.Join(bin, "e2e", "kubernetes", args[0]), args[1:]...)
		cmd.Dir, cmd.Env = home, server.Env()
		if err := cmd.Start(); err != nil {
			return "", err
		}
		defer cmd.Wait()
		defer cmd.Process.Kill()
		d.idle = append(d.idle, cmd.Process.Pid)
	}
	await := fmt.Sprintf("curl -fsS --retry 300 --retry-delay 1 --retry-all-errors --cacert %q -H 'Authorization: Bearer %s' %s/api/v1/namespaces/default\n",
		server.Certificate, estatetest.AdminToken, apiServer)
	if err := d.runScript(await + deployPlatform + commitAll); err != nil {
		return "", err
	}

	edit := func(n int) ([]estatetest.Edit, string) {
		tag := fmt.Sprintf("1.4.0-%d-", n)
		return []estatetest.Edit{estatetest.Replace("releases/main.tf", `"1.4.0`, `"`+tag)}, tag
	}
	return d.measureChange(repeatedChange{"Image tag in one release", []string{"releases"}, edit}, runs)
}
