package main

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/forge/gitlabtest"
	"github.com/assize-iac/assize/internal/support/problem"
)

// measureForgeRequests counts the requests to a fake GitLab for a merge request that is opened, approved, applied and merged.
func measureForgeRequests(dir, bin string, n, runs int) (string, error) {
	text := fmt.Sprintf("\n### From opening to merge, with %s\n\n| Merged by | requests | target | of those, to Git | of those, writes | after the merge | refused |\n|---|---:|---:|---:|---:|---:|---:|\n", problem.Count(n, "stack", "stacks"))
	for _, merger := range []string{"a person", "`auto_merge`"} {
		var all []requestCounts
		for range runs {
			counts, err := countForgeRequests(dir, bin, n, merger != "a person")
			if err != nil {
				return "", err
			}
			all = append(all, counts)
		}
		slices.SortFunc(all, func(a, b requestCounts) int { return a.untilMerge - b.untilMerge })
		c := all[len(all)/2]
		text += fmt.Sprintf("| %s | %d | 60 | %d | %d | %d | %d |\n", merger, c.untilMerge, c.git, c.writes, c.afterMerge, c.refused)
	}
	return text, nil
}

type requestCounts struct{ untilMerge, git, writes, afterMerge, refused int }

func countForgeRequests(dir, bin string, n int, autoMerge bool) (counts requestCounts, err error) {
	host, err := newForgeHost(dir)
	if err != nil {
		return counts, err
	}
	defer host.stop()
	fake := gitlabtest.Start(host)
	s, api, err := startForgeServer(filepath.Join(bin, "assize"), dir, bin, fake.Host)
	if err != nil {
		return counts, err
	}
	defer func() { err = errors.Join(err, s.stop(), os.RemoveAll(s.data)) }()

	fake.Webhooks = &s.newClient().http
	fake.SetLimits(gitlabtest.FreePlan())
	fake.AddMembers("acme", gitlabtest.Maintainer, "assize", "author", "reviewer")
	m := countedRequest{fake: fake, project: fake.Project("acme/infra")}
	m.project.Protect()
	files := stackFiles(n, "old")
	files["assize.yaml"] = "tool: tofu\napply:\n  require_approvals: 1\n"
	if autoMerge {
		files["assize.yaml"] += "  auto_merge: merge\n"
	}
	m.project.Commit("main", files)
	if err := errors.Join(
		api.Ask(context.Background(), v1.SaveForge{Organisation: organisation, Name: forge.GitLab, Kind: forge.GitLab, URL: fake.URL, Token: fake.Token("assize")}, nil),
		api.Ask(context.Background(), v1.ConnectRepository{Organisation: organisation, Name: "acme/infra"}, nil),
	); err != nil {
		return counts, err
	}
	m.head = m.project.Commit("change", stackFiles(n, "new"))
	first := m.awaitQuiet()

	if err := m.applyAndMerge(autoMerge); err != nil {
		return counts, err
	}
	m.awaitQuiet()
	for _, r := range fake.Requests("assize")[first:] {
		counts.add(r, m.project.MergedAt(m.number))
	}
	return counts, nil
}

func (c *requestCounts) add(r gitlabtest.Request, merged time.Time) {
	if r.Refused {
		c.refused++
	}
	if r.Time.Truncate(time.Millisecond).After(merged) {
		c.afterMerge++
		return
	}
	c.untilMerge++
	if strings.Contains(r.Path, ".git/") {
		c.git++
	} else if r.Method != http.MethodGet {
		c.writes++
	}
}

func stackFiles(n int, input string) map[string]string {
	files := map[string]string{}
	for i := range n {
		files[fmt.Sprintf("s%d/main.tf", i)] = fmt.Sprintf("terraform {\n  backend \"local\" {}\n}\nresource \"terraform_data\" \"a\" { input = %q }\n", input)
	}
	return files
}

// A countedRequest is a merge request whose people wait for the server to fall silent, so that no two events share a pass.
type countedRequest struct {
	fake    *gitlabtest.Server
	project *gitlabtest.Project
	head    string
	number  int
}

func (m *countedRequest) applyAndMerge(autoMerge bool) error {
	m.number = m.project.Open("author", "change")
	if err := m.await("planned", func() bool { return m.project.Status(m.head, "assize/plan") == "success" }); err != nil {
		return err
	}
	m.project.Review(m.number, "reviewer", "APPROVED")
	m.awaitQuiet()
	m.project.Comment(m.number, "author", "assize apply")
	if err := m.await("applied", func() bool { return m.project.Status(m.head, "assize/apply") == "success" }); err != nil {
		return err
	}
	if autoMerge {
		return m.await("merged", func() bool { return !m.project.MergedAt(m.number).IsZero() })
	}
	return m.project.Merge(m.number, "author")
}

func (m *countedRequest) await(state string, reached func() bool) error {
	for start := time.Now(); !reached(); time.Sleep(100 * time.Millisecond) {
		if time.Since(start) > 2*time.Minute || m.project.Status(m.head, "assize/plan") == "failed" {
			return fmt.Errorf("the merge request was not %s: %.3000s", state, m.project.Conversation(m.number))
		}
	}
	m.awaitQuiet()
	return nil
}

// awaitQuiet returns the number of the server's requests, once it has sent none for four seconds.
func (m *countedRequest) awaitQuiet() int {
	for {
		before := len(m.fake.Requests("assize"))
		time.Sleep(4 * time.Second)
		if len(m.fake.Requests("assize")) == before {
			return before
		}
	}
}
