package main

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/assize-iac/assize/internal/plan/estatetest"
	"github.com/assize-iac/assize/tools/moto"
)

const (
	estateHome   = "estate"
	estateBucket = "shop-states"
)

func listEstateChanges() []repeatedChange {
	all := []string{estatetest.Network, estatetest.Data, estatetest.App}
	bumpImage := func(n int) ([]estatetest.Edit, string) {
		const image = `${module.registry.url}:`
		tag := fmt.Sprintf("build%d-", n)
		return []estatetest.Edit{estatetest.Replace(estatetest.App+"/main.tf", image, image+tag)}, "shop-dev-api:" + tag
	}
	addTag := func(n int) (edits []estatetest.Edit, _ string) {
		key := fmt.Sprintf("Bench%dTag", n)
		for _, stack := range all {
			edits = append(edits, estatetest.AddDefaultTag(stack, key, "on"))
		}
		// As on a new runner, the function's package is missing, so that its provisioner runs.
		return append(edits, estatetest.Remove(estatetest.App+"/builds")), key
	}
	return []repeatedChange{{"Image bump in one stack", []string{estatetest.App}, bumpImage}, {"Default tag in three stacks", all, addTag}}
}

// measureEstate compares the plan and apply of ordinary changes to realistic modules.
func measureEstate(a *awsBench, _, runs int) (text string, err error) {
	relay := a.aws.StartTagRelay()
	defer relay.Close()
	d, err := checkOutEstate(a, relay.URL)
	if err != nil {
		return "", err
	}
	if err := deployEstate(d); err != nil {
		return "", err
	}
	for _, change := range listEstateChanges() {
		table, err := d.measureChange(change, runs)
		if err != nil {
			return "", fmt.Errorf("%s: %w", change.title, err)
		}
		text += table
	}
	return text, nil
}

// checkOutEstate copies the estate without its production environment, and sets up its programs.
func checkOutEstate(a *awsBench, endpoint string) (*deployment, error) {
	emulator, err := filepath.EvalSymlinks(filepath.Join(a.bin, "e2e", "moto"))
	if err != nil {
		return nil, err
	}
	config := fmt.Sprintf("provider_installation {\nfilesystem_mirror { path = %q }\nfilesystem_mirror { path = %q }\n}\n",
		filepath.Join(a.bin, "e2e", "providers")+"/", filepath.Join(a.bin, "e2e", "external-provider")+"/")
	configFile := filepath.Join(a.dir, estateHome, "tofurc")
	d := &deployment{root: filepath.Join(a.dir, estateHome, "repo"), tool: a.title, idle: []int{a.aws.PID()}}
	d.env = slices.Concat(a.environ(estateHome), moto.Env(endpoint), []string{"TF_CLI_CONFIG_FILE=" + configFile, "TF_VAR_database_password=" + estatetest.Password})
	d.readState = func(stack string) (string, error) {
		return a.aws.Object(estateBucket, strings.TrimPrefix(stack, "live/")+".tfstate")
	}

	err = errors.Join(
		os.CopyFS(d.root, os.DirFS("testdata/estate")),
		os.RemoveAll(filepath.Join(d.root, estatetest.Platform)),
		os.CopyFS(filepath.Join(d.root, "policy"), os.DirFS("internal/convert/setup/starter/rules")),
		os.WriteFile(configFile, []byte(config), 0o644),
		// The function's package is built with the Python that moto brings.
		os.Symlink(filepath.Join(filepath.Dir(emulator), "python3"), filepath.Join(a.dir, "bin", "python3")),
		a.aws.CreateBucket(estateBucket),
	)
	if err != nil {
		return nil, err
	}
	return d, d.runScript(`rm -r plans schema.json.gz live/prod; sed -i "s/^tool: .*/tool: $TOOL/; /prod/d" assize.yaml; git init -qb main; ` + commitAll)
}

// deployEstate creates the resources, and then adds the starter pack as the policy. A last plan and apply warm all caches.
func deployEstate(d *deployment) error {
	script := "export TF_CLI_ARGS_apply=-parallelism=30; "
	for _, stack := range []string{estatetest.Network, estatetest.Data, estatetest.App} {
		script += fmt.Sprintf(`"$BIN/assize" plan --quiet %s; "$BIN/assize" apply --quiet %[1]s; `, stack)
	}
	if err := d.runScript(script); err != nil {
		return err
	}
	return d.runScript(`echo 'policies: [{path: policy}]' >>assize.yaml; ` + commitAll + assizeScript)
}
