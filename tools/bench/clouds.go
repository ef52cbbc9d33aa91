package main

import (
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/assize-iac/assize/tools/clouds"
)

// These configurations take the name of a state and the number of resources.
const (
	azureStackText = `terraform {
  backend "azurerm" {
    storage_account_name = "states"
    container_name       = "bench"
    key                  = %q
  }
}
resource "azurerm_user_assigned_identity" "main" {
  count               = %d
  name                = "bench${count.index}"
  resource_group_name = "bench"
  location            = "westeurope"
}
`
	googleStackText = `terraform {
  backend "gcs" {
    bucket = "bench"
    prefix = %q
  }
}
resource "google_pubsub_topic" "main" {
  count = %d
  name  = "bench${count.index}"
}
`
)

// A cloudBench runs one stack with a real provider against the stand-ins, under tools/loopback-only.
type cloudBench struct {
	dir, bin   string
	server     *clouds.Server
	azuritePID int
	resources  int

	tool, provider string
	text, block    string // the stack's configuration and its provider block
	lock           string // its dependency lock file
}

// measureClouds compares plan and apply of an azurerm stack and a google stack, of n resources each.
func (o *awsOptions) measureClouds(dir, bin string, n, runs int) (text string, _ error) {
	server, err := clouds.Start(dir)
	if err != nil {
		return "", err
	}
	defer server.Close()

	azurite := exec.Command(filepath.Join(bin, "e2e", "azurite", ".bin", "azurite-blob"), clouds.AzuriteArguments...)
	azurite.Dir, azurite.Env = dir, append(server.Env(), "PATH="+os.Getenv("PATH"))
	if err := azurite.Start(); err != nil {
		return "", err
	}
	defer azurite.Wait()
	defer azurite.Process.Kill()
	create := exec.Command("curl", "-fsS", "--noproxy", "*", "--retry", "60", "--retry-delay", "1", "--retry-connrefused", "-X", "PUT", clouds.ContainerURL("bench"))
	if err := errors.Join(create.Run(), adoptOrphans()); err != nil {
		return "", fmt.Errorf("preparing Azurite: %w", err)
	}

	for tool := range strings.SplitSeq(o.tools, ",") {
		for _, c := range []cloudBench{
			{provider: "azurerm", text: azureStackText, block: clouds.AzureProvider},
			{provider: "google", text: googleStackText, block: server.GoogleProvider()},
		} {
			c.dir, c.bin, c.tool = filepath.Join(dir, "clouds"), bin, tool
			c.server, c.azuritePID, c.resources = server, azurite.Process.Pid, n
			table, err := c.compare(runs)
			if err != nil {
				return "", err
			}
			text += table
		}
	}
	return text, nil
}

func (c cloudBench) compare(runs int) (string, error) {
	defer os.RemoveAll(c.dir)
	title, err := linkTool(c.dir, c.bin, c.tool)
	if err != nil {
		return "", err
	}
	lock, err := c.warmCaches(bareHome, pluginCache+"mkdir ~/plugins; $TOOL init >&2; cat .terraform.lock.hcl")
	if err != nil {
		return "", err
	}
	c.lock = string(lock)
	if _, err := c.warmCaches(assizeHome, `"$BIN/assize" plan --all --quiet`); err != nil {
		return "", err
	}

	all := []program{c.newProgram("bare script", bareHome, pluginCache+bareSteps),
		c.newProgram("assize", assizeHome, assizeScript), c.newProgram("assize, first use", emptyHome, assizeScript)}
	return compareStacks(fmt.Sprintf("%s, %s", plural(c.resources, c.provider+" resource"), title), 1, all, runs)
}

// warmCaches runs a script on a configuration that has only the provider.
func (c cloudBench) warmCaches(home, script string) ([]byte, error) {
	if err := c.checkOut(home, ""); err != nil {
		return nil, err
	}
	return c.run(home, script)
}

func (c cloudBench) newProgram(name, home, script string) program {
	p := program{name: name}
	for i := range c.resources {
		p.want = append(p.want, fmt.Sprint("bench", i))
	}
	slices.Sort(p.want)

	p.before = func() error { return c.checkOut(home, fmt.Sprintf(c.text, rand.Text(), c.resources)) }
	p.measure = func() (cost, error) {
		return measureTree([]int{c.azuritePID}, 50*time.Millisecond, func() error {
			_, err := c.run(home, script)
			return err
		})
	}
	p.found = func([]byte) (names []string, _ error) {
		for _, resource := range c.server.Resources() {
			names = append(names, path.Base(resource))
		}
		return names, nil
	}
	return p
}

// checkOut empties the stand-ins and replaces the checkout in a home directory.
func (c cloudBench) checkOut(home, configuration string) error {
	c.server.Reset()
	repo := filepath.Join(c.dir, home, "repo")
	files := map[string]string{
		"main.tf": configuration + c.block, ".terraform.lock.hcl": c.lock,
		"assize.yaml": "tool: " + c.tool + "\npolicies:\n  - path: rules.yaml\n",
		"rules.yaml":  "- {id: named, level: deny, path: name, op: matches, value: ^bench, message: use the prefix}",
	}
	if err := errors.Join(os.RemoveAll(filepath.Join(c.dir, emptyHome)), os.RemoveAll(repo), writeFiles(repo, files)); err != nil {
		return err
	}
	_, err := c.run(home, "git init -qb main")
	return err
}

// run runs a script in the checkout of a home directory, without the caller's environment.
func (c cloudBench) run(home, script string) ([]byte, error) {
	env := append(c.server.Env(), "HOME="+filepath.Join(c.dir, home), "BIN="+c.bin, "TOOL="+c.tool, "CHECKPOINT_DISABLE=1",
		"PATH="+filepath.Join(c.dir, "bin")+":"+os.Getenv("PATH"), "TF_CLI_CONFIG_FILE="+filepath.Join(c.bin, "e2e", "cloud-providers", "tofurc"),
		"GOOGLE_OAUTH_ACCESS_TOKEN=dummy-token", "ARM_SAS_TOKEN="+clouds.SignSAS(time.Now().Add(time.Hour)).Encode())
	return runBash(filepath.Join(c.dir, home, "repo"), env, script)
}
