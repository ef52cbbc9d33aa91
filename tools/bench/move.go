package main

import (
	"fmt"
	"path/filepath"
	"strings"
)

// measureMove compares the plan and apply that move half of n resources with plans of both stacks.
func measureMove(a *awsBench, n, runs int) (string, error) {
	if err := a.createTopics(n-1, n, ""); err != nil {
		return "", err
	}
	const backend = "terraform {\n  backend \"local\" {}\n}\n"
	moving, staying := n/2, n-1-n/2
	entries := "moved:\n"
	for i := range moving {
		entries += fmt.Sprintf("  - {stack: app, from: 'aws_sns_topic.all[%d]', to: 'aws_sns_topic.all[%d]'}\n", staying+i, i)
	}
	err := writeFiles(filepath.Join(a.dir, assizeHome, "repo"), map[string]string{
		"app/main.tf":              backend + fmt.Sprintf(topicsText+editedText, staying, "before"),
		"data/main.tf":             backend + strings.Replace(fmt.Sprintf(topicsText, moving), "count.index", fmt.Sprint("count.index + ", staying), 1),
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
