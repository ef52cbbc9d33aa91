package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	apiclient "github.com/assize-iac/assize/api/client"
	v1 "github.com/assize-iac/assize/api/v1"
)

// A commentTest reports whether a comment has a result for a commit of so many stacks.
type commentTest func(comment, commit string, stacks int) bool

// A contender is a server that plans pull requests. It keeps its default settings, except that it downloads nothing.
type contender struct {
	name             string // also that of its account and its command
	planned, applied commentTest

	// start starts the race's forge and a new server, and sets the race's pid and connect.
	start func(*race) (stop func(), err error)
}

func newAssize() contender {
	shows := func(verdict string) commentTest {
		return func(comment, commit string, stacks int) bool {
			return strings.Contains(comment, fmt.Sprintf("%s %d stack", verdict, stacks)) && strings.Contains(comment, commit[:8])
		}
	}
	return contender{name: "assize", planned: shows("Ready to apply"), applied: shows("Applied"), start: startAssizeContender}
}

func startAssizeContender(r *race) (stop func(), err error) {
	mirror, err := filepath.EvalSymlinks(filepath.Join(r.bin, "e2e", "providers"))
	if err != nil {
		return nil, err
	}
	allowed := strings.ReplaceAll(strings.Join([]string{r.forgeAddress, r.aws.URL(), r.states.URL}, ","), "http://", "")
	cmd := exec.Command(filepath.Join(r.bin, "assize"), "server", "--provider-mirror="+mirror, "--allow-network="+allowed, "--tool-mirror="+r.aws.URL())
	cmd.Env = r.environ(r.name)
	s, err := startServerCommand(cmd, filepath.Join(r.home(), "data"))
	if err != nil {
		return nil, err
	}
	stop = func() { _ = s.stop() } // the figures are complete by then
	r.pid = cmd.Process.Pid

	ca, errCA := os.ReadFile(s.authorityFile())
	token, errForge := r.startForge(ca)
	api, errClient := apiclient.New(apiclient.Server{URL: s.url, Token: s.token, CA: s.authorityFile()})
	if err := errors.Join(errCA, errForge, errClient); err != nil {
		return stop, err
	}
	r.connect = func(repository string) error {
		return api.Ask(context.Background(), v1.ConnectRepository{Organisation: organisation, Name: repository}, &v1.Repository{})
	}
	return stop, api.Ask(context.Background(), v1.SaveForge{Organisation: organisation, Name: "gitea", Kind: "gitea", URL: r.gitea.URL, Token: token}, &v1.Forge{})
}

func newAtlantis(program string) contender {
	repeats := func(result string) commentTest {
		return func(comment, _ string, stacks int) bool { return strings.Count(comment, result) == stacks }
	}
	return contender{name: "atlantis", planned: repeats("will perform the following actions"), applied: repeats("Apply complete!"),
		start: func(r *race) (func(), error) { return startAtlantisContender(r, program) }}
}

func startAtlantisContender(r *race, program string) (stop func(), err error) {
	token, errForge := r.startForge(nil)
	address, errAddress := findFreeAddress()
	if err := errors.Join(errForge, errAddress); err != nil {
		return nil, err
	}
	_, port, _ := strings.Cut(address, ":")
	distribution := map[string]string{"tofu": "opentofu", "terraform": "terraform"}[r.tool]
	cmd := exec.Command(program, "server", "--port="+port, "--atlantis-url=http://"+address, "--data-dir="+filepath.Join(r.home(), "data"),
		"--gitea-user="+r.name, "--gitea-base-url="+r.gitea.URL, "--repo-allowlist=127.0.0.1/*",
		"--default-tf-distribution="+distribution, "--tf-download=false", "--tf-download-url="+r.aws.URL())
	cmd.Env = append(r.environ(r.name), "ATLANTIS_GITEA_TOKEN="+token, "ATLANTIS_GITEA_WEBHOOK_SECRET="+r.gitea.Password)
	var log bytes.Buffer
	cmd.Stdout, cmd.Stderr = &log, &log
	if err := cmd.Start(); err != nil {
		return nil, err
	}
	stop = func() {
		_ = cmd.Process.Signal(syscall.SIGTERM)
		_ = cmd.Wait() // the figures are complete by then
	}
	r.pid = cmd.Process.Pid
	r.connect = func(repository string) error {
		hook := map[string]any{"type": "gitea", "active": true,
			"events": []string{"push", "issue_comment", "pull_request_only", "pull_request_comment", "pull_request_review", "pull_request_sync"},
			"config": map[string]string{"url": "http://" + address + "/events", "content_type": "json", "secret": r.gitea.Password}}
		return r.gitea.Call(raceAuthor, "POST /repos/"+repository+"/hooks", hook, nil)
	}

	for start := time.Now(); time.Since(start) < time.Minute; time.Sleep(100 * time.Millisecond) {
		if conn, err := net.Dial("tcp", address); err == nil {
			return stop, conn.Close()
		}
	}
	stop()
	return nil, fmt.Errorf("the server did not start: %.2000s", log.Bytes())
}

func findFreeAddress() (string, error) {
	free, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return "", err
	}
	return free.Addr().String(), free.Close()
}
