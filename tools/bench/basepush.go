package main

import (
	"errors"
	"fmt"
	"time"

	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/forge/githubtest"
)

const (
	affectedPulls = 3
	// Further pull requests share as many stacks again, whose plans wait for a comment. That shortens the set-up.
	plannedPulls = 100
)

const localBackend = "terraform {\n  backend \"local\" {}\n}\n"

// measureBasePush measures the work that follows one push to the default branch, with n open pull requests.
func measureBasePush(dir, bin string, n, _ int) (string, error) {
	text := fmt.Sprintf("\n### %d open pull requests, %d of them affected\n\n", n, affectedPulls) +
		"| | their plans | the branch's plans | fetches | forge requests | CPU s | peak MB, server | peak MB, all |\n|---|---:|---:|---:|---:|---:|---:|---:|\n"
	gh, stop, err := startForge(dir)
	if err != nil {
		return "", err
	}
	defer stop()
	gh.DisableRateLimits()
	err = withWatchedServer(dir, bin, gh.Host, func(s watchedServer) error {
		cells, err := s.pushToBase(gh, s.openPulls(gh, n))
		text += "| assize" + cells
		return err
	})
	return text, err
}

func (s watchedServer) openPulls(gh *githubtest.Server, n int) *githubtest.Repository {
	files := map[string]string{"assize.yaml": "tool: tofu\n"}
	for i := range plannedPulls {
		files[fmt.Sprintf("planned/s%d/main.tf", i)] = localBackend
		files[fmt.Sprintf("waiting/s%d/main.tf", i)] = localBackend
		files[fmt.Sprintf("waiting/s%d/.assize.yaml", i)] = "plan: {require_comment: true}\n"
	}
	r := gh.Repository("acme/infra")
	r.Commit("main", files)
	gh.Connect(s.api, &s.newClient().http, s.url, organisation, "acme/infra", forge.Sandbox)

	for i := range n {
		group := "planned"
		if i >= plannedPulls {
			group = "waiting"
		}
		branch := fmt.Sprint("change", i)
		file := fmt.Sprintf("%s/s%d/%s.tf", group, i%plannedPulls, branch)
		r.Commit(branch, map[string]string{file: fmt.Sprintf(`resource "terraform_data" %q {}`, branch)})
		r.Open("ann", branch)
	}
	return r
}

// pushToBase returns the cells of a row.
func (s watchedServer) pushToBase(gh *githubtest.Server, r *githubtest.Repository) (string, error) {
	if err := s.awaitQuiet(); err != nil {
		return "", err
	}
	r.Reset("main", "main") // a poll, which finds the updates that Assize's own comments have made
	if err := s.awaitQuiet(); err != nil {
		return "", err
	}
	edits := map[string]string{}
	for i := range affectedPulls {
		edits[fmt.Sprintf("planned/s%d/main.tf", i)] = localBackend + "# edited\n"
	}

	start := time.Now()
	before := gh.Counts()
	memory := treeMemory(s.cmd.Process.Pid)
	done := make(chan struct{})
	ownPeak := make(chan int64, 1)
	go func() {
		ownPeak <- watchMemory(func() int64 { return ownMemory(s.cmd.Process.Pid) }, 100*time.Millisecond, done)
	}()
	c, err := measureTree(nil, 100*time.Millisecond, func() error {
		r.Commit("main", edits)
		return s.awaitQuiet()
	})
	close(done)
	if err != nil {
		return "", err
	}

	after := gh.Counts()
	requests := after.Requests - before.Requests
	if requests == 0 {
		return "", errors.New("the server has not noticed the push")
	}
	plans, err := s.countPlans(start)
	return fmt.Sprintf(" | %d | %d | %d | %d | %.1f | %d | %d |\n",
		plans.ofPulls, plans.ofBranch, after.Fetches-before.Fetches, requests, c.cpu.Seconds(), <-ownPeak/1e6, (memory+c.peak)/1e6), err
}
