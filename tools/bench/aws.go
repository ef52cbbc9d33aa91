package main

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"time"

	"github.com/assize-iac/assize/tools/moto"
)

// awsOptions select what the sections with the AWS provider measure.
type awsOptions struct {
	tools      string // comma-separated
	terragrunt bool
	blockSize  int
}

// An awsSection returns the tables for one tool and size.
type awsSection func(a *awsBench, n, runs int) (string, error)

// forEachTool turns an awsSection into the table function of a section.
func (o *awsOptions) forEachTool(measure awsSection) func(dir, bin string, n, runs int) (string, error) {
	return func(dir, bin string, n, runs int) (text string, err error) {
		for tool := range strings.SplitSeq(o.tools, ",") {
			a, err := startAWS(dir, bin, tool)
			if err != nil {
				return "", err
			}
			a.terragrunt, a.blockSize = o.terragrunt, o.blockSize
			tables, err := measure(a, n, runs)
			a.stop()
			if err != nil {
				return "", err
			}
			text += tables
		}
		return text, nil
	}
}

// An awsBench runs one tool with the real AWS provider against moto. Each program has its own
// home directory, which holds its caches and its checkout, repo.
type awsBench struct {
	dir, bin    string
	tool, title string
	terragrunt  bool
	blockSize   int
	aws         *moto.Server
	idle        []int  // other processes that do not count
	lock        string // the dependency lock file of every stack
}

func startAWS(dir, bin, tool string) (_ *awsBench, err error) {
	a := &awsBench{dir: filepath.Join(dir, "aws"), bin: bin, tool: tool}
	if a.title, err = linkTool(a.dir, bin, tool); err != nil {
		return nil, err
	}
	if err := adoptOrphans(); err != nil {
		return nil, err
	}
	if a.aws, err = moto.Start(filepath.Join(bin, "e2e", "moto")); err != nil {
		return nil, err
	}
	var lock []byte
	if err = a.checkOut("lock", map[string]string{"main.tf": `provider "aws" {}`}); err == nil {
		lock, err = a.run("lock", "$TOOL init >&2; cat .terraform.lock.hcl")
	}
	a.lock = string(lock)
	if err != nil {
		a.stop()
	}
	return a, err
}

// linkTool puts a tool into dir/bin, and returns its name for a heading.
func linkTool(dir, bin, tool string) (title string, _ error) {
	var program string
	switch tool {
	case "tofu":
		title, program = "OpenTofu", filepath.Join(bin, "tofu")
	case "terraform":
		title, program = "Terraform", filepath.Join(bin, "e2e", "terraform-1.15")
	default:
		return "", fmt.Errorf("invalid tool %q: must be tofu or terraform", tool)
	}
	return title, errors.Join(os.MkdirAll(filepath.Join(dir, "bin"), 0o755), os.Symlink(program, filepath.Join(dir, "bin", tool)))
}

func (a *awsBench) stop() {
	a.aws.Stop()
	_ = os.RemoveAll(a.dir) // run removes the rest
}

// checkOut empties the emulator and replaces the checkout in a home directory.
func (a *awsBench) checkOut(home string, files map[string]string) error {
	repo := filepath.Join(a.dir, home, "repo")
	if err := errors.Join(a.resetAWS(), os.RemoveAll(repo), writeFiles(repo, files)); err != nil {
		return err
	}
	_, err := a.run(home, "git init -qb main; mkdir -p ~/plugins")
	return err
}

func (a *awsBench) resetAWS() error { return errors.Join(a.aws.Reset(), a.aws.CreateBucket("states")) }

// environ leaves out the caller's environment, whose AWS settings could lead to a real account.
// The emulator is also the proxy, so that a stray request stays on this machine.
func (a *awsBench) environ(home string) []string {
	return append(a.aws.Env(), "HOME="+filepath.Join(a.dir, home), "BIN="+a.bin, "TOOL="+a.tool, "CHECKPOINT_DISABLE=1", "HTTPS_PROXY="+a.aws.URL(),
		"PATH="+filepath.Join(a.dir, "bin")+":"+os.Getenv("PATH"), "TF_CLI_CONFIG_FILE="+filepath.Join(a.bin, "e2e", "providers", "tofurc"))
}

// run runs a script in the checkout of a home directory, and returns its output.
func (a *awsBench) run(home, script string) ([]byte, error) {
	return runBash(filepath.Join(a.dir, home, "repo"), a.environ(home), script)
}

func runBash(dir string, env []string, script string) ([]byte, error) {
	cmd := exec.Command("bash", "-ec", script)
	cmd.Dir, cmd.Env = dir, env
	out, err := cmd.Output()
	if exit, ok := errors.AsType[*exec.ExitError](err); ok {
		err = fmt.Errorf("%s: %w\n%s\n%s", script, err, out[max(0, len(out)-4000):], exit.Stderr)
	}
	return out, err
}

// measureWork returns the cost of work in all processes below this one, except the emulator.
func (a *awsBench) measureWork(work func() error) func() (cost, error) {
	return func() (cost, error) {
		return measureTree(append([]int{a.aws.PID()}, a.idle...), 50*time.Millisecond, work)
	}
}

// scriptProgram returns a program that runs a script in a home directory.
func (a *awsBench) scriptProgram(name, home, script string) program {
	return program{name: name, found: noFindings, measure: a.measureWork(func() error {
		_, err := a.run(home, script)
		return err
	})}
}

// vpcText leaves the endpoints to the environment. With an endpoints block, the provider needs
// many CPU seconds to configure itself, which no stack on AWS would pay.
const vpcText = `provider "aws" {}
resource "aws_vpc" "main" {
  cidr_block = "10.%d.0.0/16"
  tags       = { bench = "s%d after ${%s}" }
}
output "id" { value = aws_vpc.main.id }
`

const backendText = `terraform {
  backend "s3" {
    bucket                  = "states"
    key                     = "s%d.tfstate"
    use_lockfile            = true
    use_path_style          = true
    region                  = "us-east-1"
    skip_metadata_api_check = true
    endpoints               = { s3 = %[2]q, iam = %[2]q, sts = %[2]q }
  }
}
`

// vpcConfiguration returns the configuration of stack i, whose tag includes the expression previous.
func vpcConfiguration(i int, previous string) string {
	return fmt.Sprintf(vpcText, i%256, i, previous)
}

func (a *awsBench) backendBlock(i int) string { return fmt.Sprintf(backendText, i, a.aws.URL()) }

// policyFiles returns the settings of a repository with one rule.
func (a *awsBench) policyFiles() map[string]string {
	return map[string]string{
		"assize.yaml": "tool: " + a.tool + "\npolicies:\n  - path: rules.yaml\n",
		"rules.yaml":  `- {id: private, level: deny, type: aws_vpc, path: cidr_block, op: matches, value: '^10\.', message: use a private range}`,
	}
}

var benchTag = regexp.MustCompile(`s\d+ after \w+`)

// createdTags returns the tags of the emulator's VPCs.
func (a *awsBench) createdTags([]byte) ([]string, error) {
	vpcs, err := a.aws.Query("ec2", "Action=DescribeVpcs")
	return benchTag.FindAllString(vpcs, -1), err
}

func (a *awsBench) compareTable(title string, stacks int, all []program, runs int) (string, error) {
	return compareStacks(title+", "+a.title, stacks, all, runs)
}

// compareStacks measures programs that work on some stacks, and compares them with the first.
func compareStacks(title string, stacks int, all []program, runs int) (string, error) {
	costs, err := comparePrograms(all, runs)
	if err != nil {
		return "", err
	}
	var b strings.Builder
	fmt.Fprintf(&b, "\n### %s\n\n| | CPU s per stack | wall s per stack | peak MB | CPU / %s | wall / %[2]s | peak / %[2]s |\n|---|---:|---:|---:|---:|---:|---:|\n", title, all[0].name)
	for i, c := range costs {
		fmt.Fprintf(&b, "| %s | %.1f | %.1f | %d | %.2f | %.2f | %.2f |\n", all[i].name, c.cpu.Seconds()/float64(stacks), c.wall.Seconds()/float64(stacks), c.peak/1e6,
			ratio(c.cpu, costs[0].cpu), ratio(c.wall, costs[0].wall), ratio(c.peak, costs[0].peak))
	}
	return b.String(), nil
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
