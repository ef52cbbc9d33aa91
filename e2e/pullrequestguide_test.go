//go:build e2e

package e2e

import (
	"flag"
	"strings"
	"testing"
)

var screenshot = flag.String("screenshot", "", "save a picture of the comment in TestPullRequestGuide to this absolute path")

// TestPullRequestGuide connects examples/shop to Gitea and applies a pull request, as two guides show.
func TestPullRequestGuide(t *testing.T) {
	t.Parallel()
	j := newGuideJourney(t)
	g := j.hostExample("shop", "http://127.0.0.1:1") // the example calls no cloud
	j.writeFile("gitea-token", g.botToken+"\n")
	j.run("/bin/bash", "-ec", "cd estate; assize plan --all; assize apply")

	names := strings.NewReplacer("https://git.example.com", g.url, "acme/infra", repositoryName, "infra-", "estate-")
	j.followGuide(names.Replace(j.readFile("../docs/guides/forges.md")))

	page := j.readFile("../docs/guides/pull-requests.md")
	j.followGuide(page)
	comments := blockQuote.FindAllString(page, -1)

	g.Open("author", "add-zone")
	head := strings.TrimSpace(j.run("/usr/bin/env", "git", "-C", "estate", "rev-parse", "HEAD"))
	j.expectCheck(head, "assize/plan", "success")
	g.Comment(1, "author", "assize apply")
	j.expectComment(comments[0])

	g.Review(1, "reviewer", "APPROVED")
	j.expectText(j.conversation, "Ready to apply 2 stacks")
	if *screenshot != "" {
		g.callApi("admin", "PATCH "+giteaRepository, object{"private": false}, nil)
		j.run("/usr/bin/env", "node", installedPath(t, "browser/comment.mjs"), *screenshot, g.url+"/"+repositoryName+"/pulls/1")
	}

	g.Comment(1, "author", "assize apply")
	j.expectComment(comments[1])
	j.expectCheck(head, "assize/apply", "success")
}
