package main

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/assize-iac/assize/internal/moto"
)

// A pipeline is a repository of AWS stacks that each program plans and applies from a fresh checkout.
type pipeline struct {
	dir, bin string
	stacks   int
	chain    bool   // each stack reads an output of the previous one
	lock     string // the dependency lock file of every stack
	aws      *moto.Server
	calls    map[string]int // tool calls in each program's last run
}

const stackText = `terraform {
  backend "s3" {
    bucket       = "states"
    key          = "s%d.tfstate"
    use_lockfile = true
  }
}
resource "aws_vpc" "main" {
  cidr_block = "10.%[1]d.0.0/16"
  tags       = { bench = "s%[1]d after ${%s}" }
}
output "id" { value = aws_vpc.main.id }
`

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

// measurePipelines compares plan and apply of n independent stacks, then of a chain of n.
func measurePipelines(dir, bin string, n, runs int) (string, error) {
	p := &pipeline{dir: filepath.Join(dir, "pipeline"), bin: bin, stacks: n, calls: map[string]int{}}
	defer p.stop()
	if err := p.reset(map[string]string{"repo/main.tf": `provider "aws" {}`}); err != nil {
		return "", err
	}
	lock, err := p.output("tofu init >&2; cat .terraform.lock.hcl")
	if err != nil {
		return "", err
	}
	p.lock = string(lock)
	var b strings.Builder
	for _, shape := range []string{"independent stacks", "stacks in a chain"} {
		all := p.programs()
		costs, err := compare(all, runs)
		if err != nil {
			return "", err
		}
		fmt.Fprintf(&b, "\n### %d %s\n\n| | CPU s | wall s | peak MB | tool calls | CPU / bare script | wall / bare script |\n|---|---:|---:|---:|---:|---:|---:|\n", n, shape)
		for i, c := range costs {
			fmt.Fprintf(&b, "| %s | %.1f | %.1f | %d | %d | %.2f | %.2f |\n", all[i].name, c.cpu.Seconds(), c.wall.Seconds(), c.peak/1e6,
				p.calls[all[i].name], ratio(c.cpu, costs[0].cpu), ratio(c.wall, costs[0].wall))
		}
		p.chain = true
	}
	return b.String(), nil
}

func (p *pipeline) programs() []program {
	bare := fmt.Sprintf(`for i in $(seq %d); do
	(cd s$i; tofu init -input=false; tofu plan -out=plan; tofu show -json plan >plan.json; tofu apply plan)
done`, p.stacks)
	const runAll = `"$BIN/e2e/terragrunt-1.0" run --all --non-interactive --parallelism 1 `
	terragrunt := runAll + "--out-dir ~/plans --json-out-dir ~/json plan; " + runAll + "apply"
	if !p.chain { // a chain's saved plans contain mock outputs, so it must plan again
		terragrunt += " --out-dir ~/plans"
	}
	const assize = `"$BIN/assize" plan --all --quiet --parallel 1; "$BIN/assize" apply --quiet --parallel 1`
	const pluginCache = "export TF_PLUGIN_CACHE_DIR=~/plugins; "
	return []program{
		p.warmed(p.program("bare script", pluginCache+bare, false), pluginCache+"mkdir ~/plugins; tofu init"),
		p.warmed(p.program("assize", assize, false), `"$BIN/assize" plan --quiet`),
		p.program("assize, first use", assize, false),
		p.program("terragrunt run --all", terragrunt, true),
	}
}

// warmed fills the caches before each run, with a script in another directory that has the provider.
func (p *pipeline) warmed(cold program, script string) program {
	warm := cold
	warm.before = func() error {
		if err := cold.before(); err != nil {
			return err
		}
		_, err := p.output(`mkdir ~/warm; cp s1/.terraform.lock.hcl ~/warm; cd ~/warm; echo 'provider "aws" {}' >main.tf; ` + script + "; rm ~/calls")
		return err
	}
	return warm
}

// measured returns the command for a script that must succeed. [program.run] accepts exit code 1.
func (p *pipeline) measured(script string) []string {
	return p.shell("exec >&2; trap '[ $? = 0 ] || exit 2' EXIT; " + script)
}

var benchTag = regexp.MustCompile(`s\d+ after \w+`)

func (p *pipeline) program(name, script string, terragrunt bool) program {
	files, want := p.repository(terragrunt)
	return program{
		name: name, want: want, sample: 100 * time.Millisecond,
		args:   p.measured(script),
		before: func() error { return p.reset(files) },
		found: func([]byte) ([]string, error) {
			calls, errCalls := os.ReadFile(filepath.Join(p.dir, "calls"))
			p.calls[name] = strings.Count(string(calls), "\n")
			fmt.Fprintln(os.Stderr, name, "called:", strings.Fields(string(calls)))
			vpcs, err := p.aws.Query("ec2", "Action=DescribeVpcs")
			return benchTag.FindAllString(vpcs, -1), errors.Join(errCalls, err)
		},
	}
}

// repository returns the files of the stacks and the tags that applying them must create.
func (p *pipeline) repository(terragrunt bool) (files map[string]string, tags []string) {
	files = map[string]string{
		"repo/assize.yaml": "tool: tofu\npolicies:\n  - path: rules.yaml\n",
		"repo/rules.yaml":  `- {id: private, level: deny, type: aws_vpc, path: cidr_block, op: matches, value: '^10\.', message: use a private range}`,
	}
	for i := 1; i <= p.stacks; i++ {
		previous, tag, declaration, unit := `"none"`, "none", "", ""
		switch {
		case !p.chain || i == 1:
		case terragrunt:
			previous, tag, declaration, unit = "var.previous", "vpc", `variable "previous" {}`, fmt.Sprintf(dependencyText, i-1)
		default:
			previous, tag, declaration = "data.terraform_remote_state.previous.outputs.id", "vpc", fmt.Sprintf(remoteStateText, i-1)
		}
		stack := fmt.Sprintf("repo/s%d/", i)
		files[stack+"main.tf"] = fmt.Sprintf(stackText, i, previous) + declaration
		files[stack+".terraform.lock.hcl"] = p.lock
		if terragrunt {
			files[stack+"terragrunt.hcl"] = unit
		}
		tags = append(tags, fmt.Sprintf("s%d after %s", i, tag))
	}
	slices.Sort(tags)
	return files, tags
}

// reset starts an empty emulator and replaces the home directory, which holds the checkout and all caches.
func (p *pipeline) reset(files map[string]string) (err error) {
	p.stop()
	if p.aws, err = moto.Start(filepath.Join(p.bin, "e2e", "moto")); err != nil {
		return err
	}
	if err := errors.Join(p.aws.CreateBucket("states"), os.RemoveAll(p.dir)); err != nil {
		return err
	}
	files["env"] = "export " + strings.Join(p.aws.Env(), " ")
	files["bin/tofu"] = "#!/bin/sh\necho \"$1\" >>\"$HOME/calls\"\nexec \"$BIN/tofu\" \"$@\"\n"
	if err := writeFiles(p.dir, files); err != nil {
		return err
	}
	_, err = p.output("chmod +x ~/bin/tofu; git init -qb main")
	return err
}

func (p *pipeline) stop() {
	if p.aws != nil {
		p.aws.Stop()
	}
}

// shell returns the command that runs a script in the checkout. It drops the caller's environment,
// whose AWS settings could lead to a real account.
func (p *pipeline) shell(script string) []string {
	return []string{
		"env", "-i", "HOME=" + p.dir, "BIN=" + p.bin, "PATH=" + filepath.Join(p.dir, "bin") + ":" + os.Getenv("PATH"),
		"CHECKPOINT_DISABLE=1", "TF_CLI_CONFIG_FILE=" + filepath.Join(p.bin, "e2e", "providers", "tofurc"),
		"ASSIZE_PROVIDER_HOST=on", // auto would skip it for the wrapper that counts calls
		"bash", "-ec", ". ~/env; cd ~/repo; " + script,
	}
}

// output runs a script that is not measured.
func (p *pipeline) output(script string) ([]byte, error) {
	args := p.shell(script)
	out, err := exec.Command(args[0], args[1:]...).Output()
	if exit, ok := errors.AsType[*exec.ExitError](err); ok {
		err = fmt.Errorf("%s: %w\n%s", script, err, exit.Stderr)
	}
	return out, err
}

func writeFiles(dir string, files map[string]string) error {
	for name, text := range files {
		path := filepath.Join(dir, name)
		if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o755), os.WriteFile(path, []byte(text), 0o644)); err != nil {
			return err
		}
	}
	return nil
}
