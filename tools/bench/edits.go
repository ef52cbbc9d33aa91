package main

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/assize-iac/assize/internal/plan/estatetest"
)

const commitAll = "git add --all; git -c user.name=bench -c user.email=bench@example.test commit -qm edit; "

// A deployment is a checkout whose stacks are applied. All programs take turns in it.
type deployment struct {
	root      string
	env       []string
	tool      string // the tool's name for a heading
	idle      []int  // the servers, which do not count
	readState func(stack string) (string, error)

	edits int // the number of changes so far, which makes each one new
}

// A repeatedChange is a kind of change that can be made any number of times.
type repeatedChange struct {
	title  string
	stacks []string // in the order of their dependencies
	// edit returns the edits for the nth change, and a text that each state must have afterwards.
	edit func(n int) (edits []estatetest.Edit, stored string)
}

// newLocalDeployment returns a deployment in home/repo with local states, and providers from the mirrors in bin/e2e.
func newLocalDeployment(home, bin, tool string, mirrors ...string) (*deployment, error) {
	title, err := linkTool(home, bin, tool)
	if err != nil {
		return nil, err
	}
	config := "provider_installation {\n"
	for _, mirror := range mirrors {
		config += fmt.Sprintf("filesystem_mirror { path = %q }\n", filepath.Join(bin, "e2e", mirror)+"/")
	}
	d := &deployment{root: filepath.Join(home, "repo"), tool: title}
	d.env = []string{"HOME=" + home, "BIN=" + bin, "TOOL=" + tool, "CHECKPOINT_DISABLE=1",
		"PATH=" + filepath.Join(home, "bin") + ":" + os.Getenv("PATH"), "TF_CLI_CONFIG_FILE=" + filepath.Join(home, "tofurc")}
	d.readState = func(stack string) (string, error) {
		state, err := os.ReadFile(filepath.Join(d.root, stack, "terraform.tfstate"))
		return string(state), err
	}
	return d, writeFiles(home, map[string]string{"tofurc": config + "}\n"})
}

func (d *deployment) runScript(script string) error {
	_, err := runBash(d.root, d.env, script)
	return err
}

func (d *deployment) measureScript(script string) (cost, error) {
	return measureTree(d.idle, 50*time.Millisecond, func() error { return d.runScript(script) })
}

// measureChange returns the table for one kind of change. The plain plan and apply are two of the bare script's commands.
func (d *deployment) measureChange(change repeatedChange, runs int) (string, error) {
	var bare, plain, assize []cost
	for range runs {
		var whole, part, ours cost
		err := d.deliver(change, func() (err error) {
			whole, part, err = d.measureBare(change.stacks)
			return err
		})
		if err != nil {
			return "", err
		}
		err = d.deliver(change, func() (err error) {
			ours, err = d.measureScript(`"$BIN/assize" plan --base before --quiet --parallel 1; "$BIN/assize" apply --quiet --parallel 1`)
			return err
		})
		if err != nil {
			return "", err
		}
		fmt.Fprintf(os.Stderr, "%s: plan and apply %s, assize %s\n", change.title, part.cpu, ours.cpu) // a run can take minutes
		bare, plain, assize = append(bare, whole), append(plain, part), append(assize, ours)
	}

	costs := []cost{medianCost(bare), medianCost(plain), medianCost(assize)}
	text := fmt.Sprintf("\n### %s, %s\n\n| | CPU s | wall s | peak MB | CPU / bare script | CPU / plan and apply |\n|---|---:|---:|---:|---:|---:|\n", change.title, d.tool)
	for i, name := range []string{"bare script", "plan and apply", "assize"} {
		c := costs[i]
		text += fmt.Sprintf("| %s | %.2f | %.1f | %d | %.2f | %.2f |\n", name, c.cpu.Seconds(), c.wall.Seconds(), c.peak/1e6, ratio(c.cpu, costs[0].cpu), ratio(c.cpu, costs[1].cpu))
	}
	return text, nil
}

// measureBare returns the cost of the bare script, and of its plan and apply alone.
func (d *deployment) measureBare(stacks []string) (whole, part cost, _ error) {
	for _, stack := range stacks {
		for _, command := range []string{"plan -out ~/plan", "show -json ~/plan >~/plan.json", "apply ~/plan"} {
			c, err := d.measureScript("cd " + stack + "; $TOOL " + command)
			if err != nil {
				return whole, part, err
			}
			whole = addCosts(whole, c)
			if !strings.HasPrefix(command, "show") {
				part = addCosts(part, c)
			}
		}
	}
	return whole, part, nil
}

// addCosts returns the cost of two commands that run in turn.
func addCosts(a, b cost) cost {
	return cost{cpu: a.cpu + b.cpu, wall: a.wall + b.wall, peak: max(a.peak, b.peak)}
}

// deliver commits a new change after the branch "before", calls apply, and checks the states.
func (d *deployment) deliver(change repeatedChange, apply func() error) error {
	d.edits++
	edits, stored := change.edit(d.edits)
	for _, edit := range edits {
		if err := edit(d.root); err != nil {
			return err
		}
	}
	if err := d.runScript("git branch -f before; " + commitAll); err != nil {
		return err
	}
	if err := apply(); err != nil {
		return err
	}

	for _, stack := range change.stacks {
		state, err := d.readState(stack)
		if err != nil {
			return err
		}
		if !strings.Contains(state, stored) {
			return fmt.Errorf("the state of %s lacks %q", stack, stored)
		}
	}
	return nil
}
