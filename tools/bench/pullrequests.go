package main

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"time"

	apiclient "github.com/assize-iac/assize/api/client"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/forge/githubtest"
)

// A forgeHost gives a fake forge what a test would.
type forgeHost struct {
	dir      string
	cleanups []func()
}

func (h *forgeHost) Cleanup(fn func())                 { h.cleanups = append(h.cleanups, fn) }
func (h *forgeHost) TempDir() string                   { return h.dir }
func (h *forgeHost) Fatalf(format string, args ...any) { panic(fmt.Sprintf(format, args...)) }

func newForgeHost(parent string) (*forgeHost, error) {
	dir, err := os.MkdirTemp(parent, "forge")
	return &forgeHost{dir: dir}, err
}

func (h *forgeHost) stop() {
	for _, fn := range slices.Backward(h.cleanups) {
		fn()
	}
}

// startForge starts a fake GitHub with its repositories below dir.
func startForge(dir string) (_ *githubtest.Server, stop func(), err error) {
	host, err := newForgeHost(dir)
	if err != nil {
		return nil, nil, err
	}
	return githubtest.Start(host), host.stop, nil
}

// startForgeServer starts a server that can reach the forge at an address, and does not poll it.
func startForgeServer(program, dir, bin, address string) (*server, *apiclient.Client, error) {
	cmd := exec.Command(program, "server", "--poll-interval=24h", "--allow-network="+address, "--tool-mirror=http://"+address, "--provider-mirror="+filepath.Join(bin, "mirror"))
	cmd.Env = append(os.Environ(), "PATH="+bin+":"+os.Getenv("PATH"), "XDG_CACHE_HOME="+filepath.Join(dir, "cache"))
	s, err := startServerCommand(cmd, filepath.Join(dir, "pull-requests"))
	if err != nil {
		return nil, nil, err
	}
	api, err := apiclient.New(apiclient.Server{URL: s.url, Token: s.token, CA: s.authorityFile()})
	if err != nil {
		err = errors.Join(err, s.stop())
	}
	return s, api, err
}

// pullRequestFiles returns n stacks of four files. A quarter use modules/m0, in chains of five.
func pullRequestFiles(n int) map[string]string {
	files := map[string]string{"assize.yaml": "tool: tofu\npolicies:\n  - path: rules.yaml\n", "rules.yaml": "- {id: keep, level: deny, check: no_delete, message: keep it}\n",
		".assize/hooks/pre-plan.sh": "#!/bin/sh\ndate '+time=%s%N;'\n"}
	for i := range n {
		dir := fmt.Sprintf("live/s%04d/", i)
		files[fmt.Sprintf("modules/m%d/main.tf", i%4)] = variableBlocks(4)
		files[dir+"backend.tf"] = fmt.Sprintf("terraform {\n  backend \"local\" { path = \"s%d.tfstate\" }\n}\n", i)
		files[dir+"main.tf"] = fmt.Sprintf("module \"m\" { source = \"../../modules/m%d\" }\nresource \"terraform_data\" \"a\" { input = %d }\n", i%4, i)
		files[dir+"variables.tf"], files[dir+"outputs.tf"] = variableBlocks(4), "output \"id\" { value = terraform_data.a.id }\n"
		if i%20 >= 4 {
			files[dir+".assize.yaml"] = fmt.Sprintf("depends_on: [live/s%04d]\n", i-4)
		}
	}
	return files
}

type pullRequestBench struct {
	*client
	*githubtest.Repository
	id string
}

// measurePullRequests plans pull requests of a repository with n stacks in real sandboxes.
func measurePullRequests(dir, bin string, n, runs int) (_ string, err error) {
	gh, stop, err := startForge(dir)
	if err != nil {
		return "", err
	}
	defer stop()
	s, api, err := startForgeServer(filepath.Join(bin, "assize"), dir, bin, gh.Host)
	if err != nil {
		return "", err
	}
	defer func() { err = errors.Join(err, s.stop(), os.RemoveAll(s.data)) }()
	b := pullRequestBench{client: s.newClient(), Repository: gh.Repository("acme/infra")}
	b.Commit("main", pullRequestFiles(n))
	b.id = gh.Connect(api, &b.http, s.url, organisation, "acme/infra", forge.Sandbox).ID
	delays := make([]time.Duration, 7*runs+1) // the first one includes the clone
	for i := range delays {
		if delays[i], err = b.firstProcess(i, n); err != nil {
			return "", err
		}
	}
	head := b.Commit("large", map[string]string{"modules/m0/new.tf": `resource "terraform_data" "b" {}`})
	before, start := gh.Counts(), time.Now()
	r, err := b.awaitPlans(b.Open("ann", "large"), head)
	used := gh.Counts()
	return fmt.Sprintf("\n### Repository with %d stacks\n\n| | measured | target |\n|---|---:|---:|\n"+
		"| Webhook to the first process in a plan's sandbox, p95 of %d | %.2f s | under 2 s |\n| Planning a pull request with %d stacks | %.0f s | |\n"+
		"| Its Git fetches, with polling off | %d | 1 |\n| Its forge writes | %d | under 60 |\n| Its forge reads | %d | |\n",
		n, 7*runs, percentile(delays[1:], 95).Seconds(), len(r.Stacks), time.Since(start).Seconds(),
		used.Fetches-before.Fetches, used.Writes-before.Writes, used.Reads-before.Reads), err
}

// firstProcess returns the time from opening a pull request to its pre-plan hook.
func (b pullRequestBench) firstProcess(round, n int) (time.Duration, error) {
	branch := fmt.Sprint("round-", round)
	head := b.Commit(branch, map[string]string{fmt.Sprintf("live/s%04d/new.tf", (20*round+19)%n): "# " + branch})
	start := time.Now()
	r, err := b.awaitPlans(b.Open("ann", branch), head)
	if err != nil {
		return 0, err
	}
	var log []byte
	err = b.followLog(r.Stacks[0].Run, "plan", func(text []byte) { log = append(log, text...) })
	match := regexp.MustCompile(`time=(\d+);`).FindSubmatch(log)
	if match == nil {
		return 0, cmp.Or(err, fmt.Errorf("the hook did not run:\n%s", log))
	}
	started, err := strconv.ParseInt(string(match[1]), 10, 64)
	return time.Unix(0, started).Sub(start), err
}

func (b pullRequestBench) awaitPlans(number int, head string) (v1.Rollout, error) {
	for start := time.Now(); time.Since(start) < 30*time.Minute; time.Sleep(100 * time.Millisecond) {
		if state := b.Check(head, "assize/plan").State; state == "failure" {
			break
		} else if state != "success" {
			continue
		}
		page, err := parseJSON[v1.Page[v1.Rollout]](b.get("/v1/rollouts?repository=" + b.id + "&commit=" + head))
		if err != nil {
			return v1.Rollout{}, err
		}
		return parseJSON[v1.Rollout](b.get("/v1/rollouts/" + page.Items[0].ID))
	}
	return v1.Rollout{}, fmt.Errorf("pull request %d was not planned: %.3000s", number, fmt.Sprint(b.Comments(number)))
}
