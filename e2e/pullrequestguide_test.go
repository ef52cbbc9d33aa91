//go:build e2e

package e2e

import (
	"flag"
	"strings"
	"testing"

	"github.com/assize-iac/assize/tools/moto"
)

var screenshot = flag.String("screenshot", "", "make TestPullRequestGuide only save the README's picture of a comment to this absolute path")

// TestPullRequestGuide connects examples/shop to Gitea and applies a pull request, as two guides show.
func TestPullRequestGuide(t *testing.T) {
	t.Parallel()
	if *screenshot != "" {
		savePicture(t)
		return
	}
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

	g.Comment(1, "author", "assize apply")
	j.expectComment(comments[1])
	j.expectCheck(head, "assize/apply", "success")
}

// savePicture deploys examples/aws on moto, and saves a picture of the comment on a pull request that changes it.
func savePicture(t *testing.T) {
	j := newGuideJourney(t)
	cloud, err := moto.Start(installedPath(t, "../.bin/e2e/moto"))
	j.check(err)
	t.Cleanup(cloud.Stop)
	j.check(cloud.CreateBucket("assize-example-state"))
	g := j.hostExample("aws", cloud.URL())
	j.run("/bin/bash", "-ec", `cd estate
		printf 'tool: tofu\n' >>assize.yaml
		assize plan --all --quiet
		assize apply --quiet
		printf 'apply:\n  require_approvals: 1\n' >>assize.yaml
		git add -A
		git add -f stacks/*/.terraform.lock.hcl
		git commit -qm "Deploy the shop"
		git push -q origin main`)
	j.connectGitea(g, cloud.URL())

	j.run("/bin/bash", "-ec", `cd estate
		git switch -qc resize
		sed -i s/t3.micro/t3.small/ stacks/app/main.tf
		sed -i 's/to_port     = 8080/to_port     = 8081/' stacks/security/main.tf
		git commit -qam "Resize the app, and open its second port"
		git push -q origin resize`)
	g.Open("author", "resize")
	j.expectText(j.conversation, "ready for review", "aws_instance.app", "aws_security_group.app")
	g.callApi("admin", "PATCH "+giteaRepository, object{"private": false}, nil)
	j.run("/usr/bin/env", "node", installedPath(t, "browser/comment.mjs"), *screenshot, g.url+"/"+repositoryName+"/pulls/1")
}
