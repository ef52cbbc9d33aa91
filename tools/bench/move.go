package main

import (
	"fmt"
	"path/filepath"
	"strings"
)

const localBackendText = "terraform {\n  backend \"local\" {}\n}\n"

// measureMove compares the plan and apply that move half of n resources with plans of both stacks.
func measureMove(a *awsBench, n, runs int) (string, error) {
	if err := a.createTopics(n-1, n, ""); err != nil {
		return "", err
	}
	moving, staying := n/2, n-1-n/2
	entries := "moved:\n"
	for i := range moving {
		entries += fmt.Sprintf("  - {stack: app, from: 'aws_sns_topic.all[%d]', to: 'aws_sns_topic.all[%d]'}\n", staying+i, i)
	}
	err := writeFiles(filepath.Join(a.dir, assizeHome, "repo"), map[string]string{
		"app/main.tf":              localBackendText + fmt.Sprintf(topicsText+editedText, staying, "before"),
		"data/main.tf":             localBackendText + strings.Replace(fmt.Sprintf(topicsText, moving), "count.index", fmt.Sprint("count.index + ", staying), 1),
		"data/.assize.yaml":        entries,
		"app/.terraform.lock.hcl":  a.lock,
		"data/.terraform.lock.hcl": a.lock,
	})
	if err != nil {
		return "", err
	}

	const move = `cp ~/state app/terraform.tfstate; rm -f data/terraform.tfstate; "$BIN/assize" plan --all; "$BIN/assize" apply`
	if _, err := a.run(assizeHome, "mv terraform.tfstate ~/state; rm -r main.tf .assize .terraform*; "+move); err != nil {
		return "", err
	}
	return a.compareTable(fmt.Sprintf("%d of %d resources", moving, n), 1, []program{ // -detailed-exitcode fails if the move has left changes
		a.scriptProgram("assize plan", assizeHome, `"$BIN/assize" plan --all --detailed-exitcode`),
		a.scriptProgram("assize plan and apply of the move", assizeHome, move),
		a.scriptProgram("bare plans", assizeHome, "for s in app data; do $TOOL -chdir=$s plan -detailed-exitcode; done"),
	}, runs)
}

// measureFinishedEntries compares plans of two stacks with and without an entry for each of n objects that have
// moved between them. Each plan changes one resource, so that the entries are checked against it.
func measureFinishedEntries(a *awsBench, n, runs int) (string, error) {
	if err := a.createTopics(n, n, ""); err != nil {
		return "", err
	}
	entries := "moved:\n"
	for i := range n {
		entries += fmt.Sprintf("  - {stack: app, from: 'aws_sns_topic.all[%d]'}\n", i)
	}
	const added = `resource "aws_sns_topic" "added" {}` + "\n"
	err := writeFiles(filepath.Join(a.dir, assizeHome), map[string]string{
		"repo/app/main.tf":              localBackendText + added,
		"repo/data/main.tf":             localBackendText + fmt.Sprintf(topicsText+editedText, n, "after"),
		"repo/app/.terraform.lock.hcl":  a.lock,
		"repo/data/.terraform.lock.hcl": a.lock,
		"entries.yaml":                  entries,
	})
	if err != nil {
		return "", err
	}

	const setUp = `mv terraform.tfstate data; rm -rf main.tf .assize .terraform* .git
		commit() { git add -A; git -c user.name=bench -c user.email=bench@example.test commit -q --allow-empty -m Change; }
		git init -qb main; printf '.terraform\n*.tfstate*\n' >.gitignore; commit; cp -R . ../with
		commit; commit; "$BIN/assize" plan --all
		cd ../with; cp ~/entries.yaml data/.assize.yaml; commit; commit; "$BIN/assize" plan --all`
	if _, err := a.run(assizeHome, "rm -rf ../with; "+setUp); err != nil {
		return "", err
	}
	return a.compareTable(fmt.Sprintf("%d finished entries", n), 2, []program{
		a.scriptProgram("no entries", assizeHome, `"$BIN/assize" plan --all`),
		a.scriptProgram("with the entries", assizeHome, `"$BIN/assize" plan --all -C ../with`),
	}, runs)
}
