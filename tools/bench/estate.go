package main

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/assize-iac/assize/internal/plan/estatetest"
	"github.com/assize-iac/assize/tools/moto"
)

const (
	estateHome   = "estate"
	estateBucket = "shop-states"
	commitAll    = "git add --all; git -c user.name=bench -c user.email=bench@example.test commit -qm edit; "
)

// An estate is a checkout of testdata/estate whose dev environment is deployed. All programs take turns in it.
type estate struct {
	*awsBench
	exports string // starts every script
	edits   int    // the number of changes so far, which makes each one new
}

// An estateChange is a kind of change that can be repeated.
type estateChange struct {
	title  string
	stacks []string // in the order of their dependencies
	// edit returns the edits for the nth change, and a text that each state must have afterwards.
	edit func(n int) (edits []estatetest.Edit, stored string)
}

func listEstateChanges() []estateChange {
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
	return []estateChange{{"Image bump in one stack", []string{estatetest.App}, bumpImage}, {"Default tag in three stacks", all, addTag}}
}

// measureEstate compares the plan and apply of ordinary changes to realistic modules.
func measureEstate(a *awsBench, _, runs int) (text string, err error) {
	relay := a.aws.StartTagRelay()
	defer relay.Close()
	e := &estate{awsBench: a}
	if err := e.checkOutSources(relay.URL); err != nil {
		return "", err
	}
	if err := e.deploy(); err != nil {
		return "", err
	}
	for _, change := range listEstateChanges() {
		table, err := e.measureChange(change, runs)
		if err != nil {
			return "", fmt.Errorf("%s: %w", change.title, err)
		}
		text += table
	}
	return text, nil
}

func (e *estate) root() string { return filepath.Join(e.dir, estateHome, "repo") }

func (e *estate) runScript(script string) error {
	_, err := e.run(estateHome, e.exports+script)
	return err
}

// checkOutSources copies the estate without its production environment, and sets up its programs.
func (e *estate) checkOutSources(endpoint string) error {
	emulator, err := filepath.EvalSymlinks(filepath.Join(e.bin, "e2e", "moto"))
	if err != nil {
		return err
	}
	config := fmt.Sprintf("provider_installation {\nfilesystem_mirror { path = %q }\nfilesystem_mirror { path = %q }\n}\n",
		filepath.Join(e.bin, "e2e", "providers")+"/", filepath.Join(e.bin, "e2e", "external-provider")+"/")
	e.exports = fmt.Sprintf("export TF_CLI_CONFIG_FILE=~/tofurc TF_VAR_database_password=%s %s; ", estatetest.Password, strings.Join(moto.Env(endpoint), " "))

	err = errors.Join(
		os.CopyFS(e.root(), os.DirFS("testdata/estate")),
		os.RemoveAll(filepath.Join(e.root(), estatetest.Platform)),
		os.CopyFS(filepath.Join(e.root(), "policy"), os.DirFS("internal/convert/setup/starter/rules")),
		os.WriteFile(filepath.Join(e.dir, estateHome, "tofurc"), []byte(config), 0o644),
		// The function's package is built with the Python that moto brings.
		os.Symlink(filepath.Join(filepath.Dir(emulator), "python3"), filepath.Join(e.dir, "bin", "python3")),
		e.aws.CreateBucket(estateBucket),
	)
	if err != nil {
		return err
	}
	return e.runScript(`rm -r plans schema.json.gz live/prod; sed -i "s/^tool: .*/tool: $TOOL/; /prod/d" assize.yaml; git init -qb main; ` + commitAll)
}

// deploy creates the resources, and then adds the starter pack as the policy. A last plan and apply warm all caches.
func (e *estate) deploy() error {
	script := "export TF_CLI_ARGS_apply=-parallelism=30; "
	for _, stack := range []string{estatetest.Network, estatetest.Data, estatetest.App} {
		script += fmt.Sprintf(`"$BIN/assize" plan --quiet %s; "$BIN/assize" apply --quiet %[1]s; `, stack)
	}
	if err := e.runScript(script); err != nil {
		return err
	}
	return e.runScript(`echo 'policies: [{path: policy}]' >>assize.yaml; ` + commitAll + assizeScript)
}

// measureChange returns the table for one kind of change. The plain plan and apply are two of the bare script's commands.
func (e *estate) measureChange(change estateChange, runs int) (string, error) {
	var bare, plain, assize []cost
	for range runs {
		var whole, part cost
		err := e.deliver(change, func() error {
			for _, stack := range change.stacks {
				for _, command := range []string{"plan -out ~/plan", "show -json ~/plan >~/plan.json", "apply ~/plan"} {
					c, err := e.measureScript("cd " + stack + "; $TOOL " + command)
					if err != nil {
						return err
					}
					whole = addCosts(whole, c)
					if !strings.HasPrefix(command, "show") {
						part = addCosts(part, c)
					}
				}
			}
			return nil
		})
		if err != nil {
			return "", err
		}
		bare, plain = append(bare, whole), append(plain, part)

		err = e.deliver(change, func() error {
			c, err := e.measureScript(`"$BIN/assize" plan --base before --quiet --parallel 1; "$BIN/assize" apply --quiet --parallel 1`)
			assize = append(assize, c)
			return err
		})
		if err != nil {
			return "", err
		}
	}

	costs := []cost{medianCost(bare), medianCost(plain), medianCost(assize)}
	text := fmt.Sprintf("\n### %s, %s\n\n| | CPU s | wall s | peak MB | CPU / bare script | CPU / plan and apply |\n|---|---:|---:|---:|---:|---:|\n", change.title, e.title)
	for i, name := range []string{"bare script", "plan and apply", "assize"} {
		c := costs[i]
		text += fmt.Sprintf("| %s | %.1f | %.1f | %d | %.2f | %.2f |\n", name, c.cpu.Seconds(), c.wall.Seconds(), c.peak/1e6, ratio(c.cpu, costs[0].cpu), ratio(c.cpu, costs[1].cpu))
	}
	return text, nil
}

func (e *estate) measureScript(script string) (cost, error) {
	return e.measureWork(func() error { return e.runScript(script) })()
}

// addCosts returns the cost of two commands that run in turn.
func addCosts(a, b cost) cost {
	return cost{cpu: a.cpu + b.cpu, wall: a.wall + b.wall, peak: max(a.peak, b.peak)}
}

// deliver commits a new change after the branch "before", calls apply, and checks the states.
func (e *estate) deliver(change estateChange, apply func() error) error {
	e.edits++
	edits, stored := change.edit(e.edits)
	for _, edit := range edits {
		if err := edit(e.root()); err != nil {
			return err
		}
	}
	if err := e.runScript("git branch -f before; " + commitAll); err != nil {
		return err
	}
	if err := apply(); err != nil {
		return err
	}

	for _, stack := range change.stacks {
		state, err := e.aws.Object(estateBucket, strings.TrimPrefix(stack, "live/")+".tfstate")
		if err != nil {
			return err
		}
		if !strings.Contains(state, stored) {
			return fmt.Errorf("the state of %s lacks %q", stack, stored)
		}
	}
	return nil
}
