package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	apiclient "github.com/assize-iac/assize/api/client"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/forge/githubtest"
	"github.com/assize-iac/assize/internal/report"
	"github.com/assize-iac/assize/tools/moto"
)

// withServer calls use with a new server whose runs can reach the emulator and the hosts in allow.
func (a *awsBench) withServer(binary, providerHost string, allow []string, use func(*server, *apiclient.Client) error) error {
	mirror, err := filepath.EvalSymlinks(filepath.Join(a.bin, "e2e", "providers"))
	if err != nil {
		return err
	}
	allow = append(allow, strings.TrimPrefix(a.aws.URL(), "http://"))
	cmd := exec.Command(filepath.Join(a.bin, binary), "server", "--default-execution-mode=remote", "--poll-interval=24h", "--provider-host="+providerHost,
		"--provider-mirror="+mirror, "--allow-network="+strings.Join(allow, ","), "--tool-mirror="+a.aws.URL()) // the tool on PATH is the only one
	cmd.Env = a.environ("server-" + binary)
	s, err := startServerCommand(cmd, filepath.Join(a.dir, "data-"+binary))
	if err != nil {
		return err
	}
	api, err := apiclient.New(apiclient.Server{URL: s.url, Token: s.token, CA: s.authorityFile()})
	if err == nil {
		err = use(s, api)
	}
	return errors.Join(err, s.stop(), os.RemoveAll(s.data))
}

// measureRemoteRun compares the bare script with a remote run of a new stack, from upload to applied.
func measureRemoteRun(a *awsBench, n, runs int) (text string, err error) {
	if err := a.warmBare(); err != nil {
		return "", err
	}
	err = a.withServer("assize", "auto", nil, func(s *server, api *apiclient.Client) error {
		bare := pipeline{awsBench: a.ignoring(s), stacks: n}.bareProgram()
		remote, err := a.remoteProgram("remote run", s, api, n)
		if err != nil {
			return err
		}
		text, err = a.compareTable("Remote runs of "+plural(n, "stack"), n, []program{bare, remote}, runs)
		return err
	})
	return text, err
}

// remoteProgram returns a program that has a warm server apply n new stacks in turn.
func (a *awsBench) remoteProgram(name string, s *server, api *apiclient.Client, n int) (program, error) {
	c, created, stacks := s.newClient(), 0, make([]string, n)
	prepare := func() (err error) {
		for i := 0; i < n && err == nil; i++ {
			created++
			stacks[i], err = a.createStack(c, api, fmt.Sprint("s", created))
		}
		return errors.Join(err, a.resetAWS())
	}
	apply := func() error {
		for i, stack := range stacks {
			r, err := c.startRun(stack, map[string]string{"main.tf": vpcConfiguration(i+1, `"none"`), ".terraform.lock.hcl": a.lock})
			if err == nil {
				err = c.awaitApplied(r)
			}
			if err != nil {
				return err
			}
		}
		return nil
	}
	if err := prepare(); err != nil {
		return program{}, err
	}
	if err := apply(); err != nil { // fills the server's caches
		return program{}, err
	}
	_, tags := pipeline{awsBench: a, stacks: n}.repositoryFiles(false)
	return program{name: name, before: prepare, measure: a.measureWork(apply), found: a.createdTags, want: tags}, nil
}

// ignoring returns a copy of a whose measurements leave out a server.
func (a *awsBench) ignoring(s *server) *awsBench {
	other := *a
	other.idle = []int{s.cmd.Process.Pid}
	return &other
}

// createStack returns the ID of a new stack whose runs use the emulator.
func (a *awsBench) createStack(c *client, api *apiclient.Client, name string) (string, error) {
	id, err := c.createStack(organisation, name)
	for _, entry := range moto.Env(a.aws.URL()) {
		if key, value, _ := strings.Cut(entry, "="); err == nil {
			err = api.Ask(context.Background(), v1.SetVariable{Stack: id, Key: key, Env: true, Value: value}, &v1.Variable{})
		}
	}
	return id, err
}

// measureAWSPullRequest compares a pull request of n stacks without and with the provider host.
func measureAWSPullRequest(a *awsBench, n, runs int) (string, error) {
	var b strings.Builder
	fmt.Fprintf(&b, "\n### Pull request with %d stacks, %s\n\n| Provider host | webhook to complete comment, s | CPU s | CPU s per stack | peak MB | CPU / off | wall / off |\n|---|---:|---:|---:|---:|---:|---:|\n", n, a.title)
	var costs []cost
	for _, mode := range []string{"off", "auto"} {
		c, _, err := a.planPullRequests(mode, n, runs)
		if err != nil {
			return "", err
		}
		costs = append(costs, c)
		fmt.Fprintf(&b, "| `%s` | %.0f | %.0f | %.1f | %d | %.2f | %.2f |\n", mode, c.wall.Seconds(), c.cpu.Seconds(), c.cpu.Seconds()/float64(n), c.peak/1e6,
			ratio(c.cpu, costs[0].cpu), ratio(c.wall, costs[0].wall))
	}
	return b.String(), nil
}

// measureSecondPush compares a push that changes one of a pull request's n stacks with its first one.
func measureSecondPush(a *awsBench, n, runs int) (string, error) {
	first, second, err := a.planPullRequests("auto", n, runs)
	return fmt.Sprintf("\n### One of %d stacks, %s\n\n| first push, s | second push, s | ratio | target |\n|---:|---:|---:|---:|\n| %.1f | %.1f | %.2f | 0.15 |\n",
		n, a.title, first.wall.Seconds(), second.wall.Seconds(), ratio(second.wall, first.wall)), err
}

// planPullRequests returns the median cost of pull requests that change all n stacks, on a
// server that has planned one of them before, and that of a push that then changes one stack.
func (a *awsBench) planPullRequests(providerHost string, n, runs int) (first, second cost, _ error) {
	gh, stop, err := startForge(a.dir)
	if err != nil {
		return first, second, err
	}
	defer stop()
	files := a.policyFiles()
	files["assize.yaml"] += "plan: {keep_for: 1h}\nenv:\n"
	for _, entry := range moto.Env(a.aws.URL()) {
		key, value, _ := strings.Cut(entry, "=")
		files["assize.yaml"] += fmt.Sprintf("  %s: %q\n", key, value)
	}
	files["modules/name/main.tf"] = `output "name" { value = "none" }`
	for i := 1; i <= n; i++ {
		files[fmt.Sprintf("s%d/main.tf", i)] = a.backendBlock(i) + vpcConfiguration(i, "module.name.name") + `module "name" { source = "../modules/name" }`
		files[fmt.Sprintf("s%d/.terraform.lock.hcl", i)] = a.lock
	}
	costs, pushes := make([]cost, runs), make([]cost, runs)
	err = a.withServer("assize", providerHost, []string{gh.Host}, func(s *server, api *apiclient.Client) error {
		b := pullRequestBench{client: s.newClient(), Repository: gh.Repository("acme/infra")}
		b.Commit("main", files)
		b.id = gh.Connect(api, &b.http, s.url, organisation, "acme/infra", forge.Sandbox).ID
		warm := b.Commit("warm", map[string]string{"s1/new.tf": "# warm"})
		err := b.awaitComment(b.Open("ann", "warm"), warm, 1)
		for i := 0; i < runs && err == nil; i++ {
			branch := fmt.Sprint("round", i)
			head := b.Commit(branch, map[string]string{"modules/name/main.tf": fmt.Sprintf(`output "name" { value = %q }`, branch)})
			var number int
			costs[i], err = a.measureWork(func() error {
				number = b.Open("ann", branch)
				return b.awaitComment(number, head, n)
			})()
			if err == nil {
				pushes[i], err = a.measureWork(func() error {
					return b.awaitComment(number, b.Commit(branch, map[string]string{"s1/new.tf": "# edit"}), n)
				})()
			}
		}
		return err
	})
	return medianCost(costs), medianCost(pushes), err
}

// awaitComment waits until a pull request's comment shows n planned creations.
func (b pullRequestBench) awaitComment(number int, head string, n int) error {
	r, err := b.awaitPlans(number, head)
	if err != nil {
		return err
	}
	if len(r.Stacks) != n || slices.ContainsFunc(r.Stacks, func(s v1.RolloutStack) bool { return s.Summary == nil || s.Summary.Create != 1 }) {
		return fmt.Errorf("pull request %d does not create one resource in each of %d stacks: %.3000s", number, n, fmt.Sprint(b.Comments(number)))
	}
	complete := func(c githubtest.Comment) bool { return strings.Contains(c.Body, report.Opening(r)) }
	for start := time.Now(); time.Since(start) < time.Minute; time.Sleep(100 * time.Millisecond) {
		if slices.ContainsFunc(b.Comments(number), complete) {
			return nil
		}
	}
	return fmt.Errorf("the comment of pull request %d is incomplete: %.3000s", number, fmt.Sprint(b.Comments(number)))
}
