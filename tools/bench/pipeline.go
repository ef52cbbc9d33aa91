package main

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
)

// A pipeline is a repository of AWS stacks that each program plans and applies from a fresh checkout.
type pipeline struct {
	*awsBench
	stacks int
	chain  bool // each stack reads an output of the previous one
}

const remoteStateText = `data "terraform_remote_state" "previous" {
  backend = "s3"
  config  = { bucket = "states", key = "s%d.tfstate" }
}
`

const dependencyText = `dependency "previous" {
  config_path                             = "../s%d"
  mock_outputs                            = { id = "mock" }
  mock_outputs_allowed_terraform_commands = ["init", "plan", "show"]
}
inputs = { previous = dependency.previous.outputs.id }
`

// The home directories. The bare script and terragrunt share a plugin cache.
const (
	bareHome   = "bare"
	assizeHome = "assize"
	emptyHome  = "empty"
)

const (
	pluginCache    = "export TF_PLUGIN_CACHE_DIR=~/plugins; "
	bareSteps      = "$TOOL init -input=false; $TOOL plan -out=plan; $TOOL show -json plan >plan.json; $TOOL apply plan"
	warmScript     = `"$BIN/assize" plan --quiet`
	assizeScript   = `"$BIN/assize" plan --all --quiet; "$BIN/assize" apply --quiet`
	oneStackAtOnce = `"$BIN/assize" plan --all --quiet --parallel 1; "$BIN/assize" apply --quiet --parallel 1`
)

// measureIndependent compares plan and apply of n independent stacks.
func measureIndependent(a *awsBench, n, runs int) (string, error) {
	p := pipeline{awsBench: a, stacks: n}
	if err := errors.Join(p.warmBare(), p.warmAssize()); err != nil {
		return "", err
	}
	all := []program{p.bareProgram(), p.newProgram("assize", assizeHome, oneStackAtOnce, false),
		p.newProgram("assize, default parallelism", assizeHome, assizeScript, false), p.newProgram("assize, first use", emptyHome, oneStackAtOnce, false)}
	return p.compareTable(plural(n, "independent stack"), n, append(all, p.peerPrograms()...), runs)
}

// measureChain compares plan and apply of a chain of n stacks.
func measureChain(a *awsBench, n, runs int) (string, error) {
	p := pipeline{awsBench: a, stacks: n, chain: true}
	if err := errors.Join(p.warmBare(), p.warmAssize()); err != nil {
		return "", err
	}
	all := []program{p.bareProgram(), p.newProgram("assize", assizeHome, oneStackAtOnce, false)}
	return p.compareTable(fmt.Sprint(n, " stacks in a chain"), n, append(all, p.peerPrograms()...), runs)
}

func (a *awsBench) warmBare() error { return a.warmCaches(bareHome, pluginCache+"$TOOL init") }

func (a *awsBench) warmAssize() error { return a.warmCaches(assizeHome, warmScript) }

// warmCaches fills the caches of a home directory with a configuration that has only the provider.
func (a *awsBench) warmCaches(home, script string) error {
	err := a.checkOut(home, map[string]string{"main.tf": `provider "aws" {}`, ".terraform.lock.hcl": a.lock, "assize.yaml": "tool: " + a.tool})
	if err == nil {
		_, err = a.run(home, script)
	}
	return err
}

func (p pipeline) bareProgram() program {
	return p.newProgram("bare script", bareHome, pluginCache+fmt.Sprintf(`for i in $(seq %d); do
	(cd s$i; %s)
done`, p.stacks, bareSteps), false)
}

func (p pipeline) peerPrograms() []program {
	if !p.terragrunt {
		return nil
	}
	return []program{p.runAll()}
}

func (p pipeline) runAll() program {
	const runAll = `TG_TF_PATH=$TOOL "$BIN/e2e/terragrunt-1.0" run --all --non-interactive --parallelism 1 `
	script := pluginCache + runAll + `--out-dir "$PWD/.plans" --json-out-dir "$PWD/.json" plan; ` + runAll + "apply"
	if !p.chain { // a chain's saved plans contain mock outputs, so it must plan again
		script += ` --out-dir "$PWD/.plans"`
	}
	return p.newProgram("terragrunt run --all", bareHome, script, true)
}

func (p pipeline) newProgram(name, home, script string, terragrunt bool) program {
	files, tags := p.repositoryFiles(terragrunt)
	out := p.scriptProgram(name, home, script)
	out.found, out.want = p.createdTags, tags
	out.before = func() error {
		return errors.Join(os.RemoveAll(filepath.Join(p.dir, emptyHome)), p.checkOut(home, files))
	}
	return out
}

// repositoryFiles returns the files of the stacks and the tags that applying them must create.
func (p pipeline) repositoryFiles(terragrunt bool) (files map[string]string, tags []string) {
	files = p.policyFiles()
	for i := 1; i <= p.stacks; i++ {
		previous, tag, declaration, unit := `"none"`, "none", "", ""
		switch {
		case !p.chain || i == 1:
		case terragrunt:
			previous, tag, declaration, unit = "var.previous", "vpc", `variable "previous" {}`, fmt.Sprintf(dependencyText, i-1)
		default:
			previous, tag, declaration = "data.terraform_remote_state.previous.outputs.id", "vpc", fmt.Sprintf(remoteStateText, i-1)
		}
		stack := fmt.Sprintf("s%d/", i)
		files[stack+"main.tf"] = p.backendBlock(i) + vpcConfiguration(i, previous) + declaration
		files[stack+".terraform.lock.hcl"] = p.lock
		if terragrunt {
			files[stack+"terragrunt.hcl"] = unit
		}
		tags = append(tags, fmt.Sprintf("s%d after %s", i, tag))
	}
	slices.Sort(tags)
	return files, tags
}
