package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/forge/gitlabtest"
)

// measureMergeRequest counts the writes to a fake GitLab for a merge request that affects n stacks.
func measureMergeRequest(dir, bin string, n, _ int) (_ string, err error) {
	host, err := newForgeHost(dir)
	if err != nil {
		return "", err
	}
	defer host.stop()
	fake := gitlabtest.Start(host)
	s, api, err := startForgeServer(filepath.Join(bin, "assize"), dir, bin, fake.Host)
	if err != nil {
		return "", err
	}
	defer func() { err = errors.Join(err, s.stop(), os.RemoveAll(s.data)) }()

	fake.Webhooks = &s.newClient().http
	fake.AddMembers("acme", gitlabtest.Maintainer, "assize", "author")
	project, ctx := fake.Project("acme/infra"), context.Background()
	project.Commit("main", pullRequestFiles(4*n))
	if err := errors.Join(
		api.Ask(ctx, v1.SaveForge{Organisation: organisation, Name: forge.GitLab, Kind: forge.GitLab, URL: fake.URL, Token: fake.Token("assize")}, nil),
		api.Ask(ctx, v1.ConnectRepository{Organisation: organisation, Name: "acme/infra"}, nil),
	); err != nil {
		return "", err
	}

	head := project.Commit("large", map[string]string{"modules/m0/new.tf": `resource "terraform_data" "b" {}`})
	before, start := fake.Writes(), time.Now()
	number := project.Open("author", "large")
	project.RunPipeline(number, map[string]string{"lint": "success"})
	for project.Status(head, "assize/plan") != "success" {
		if time.Since(start) > 30*time.Minute || project.Status(head, "assize/plan") == "failed" {
			return "", fmt.Errorf("the merge request was not planned: %.3000s", project.Conversation(number))
		}
		time.Sleep(time.Second)
	}
	return fmt.Sprintf("\n### Merge request with %d stacks\n\n| | measured | target |\n|---|---:|---:|\n| Planning | %.0f s | |\n| Writes to a fake GitLab | %d | under 60 |\n",
		n, time.Since(start).Seconds(), fake.Writes()-before), nil
}
