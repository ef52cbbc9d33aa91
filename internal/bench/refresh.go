package main

import (
	"fmt"
	"path/filepath"
	"strings"
	"time"
)

const topicsText = `resource "aws_sns_topic" "all" {
  count = %d
  name  = "topic-${count.index}"
}
`

// measureRefresh compares plans of one initialised stack whose n resources exist.
func measureRefresh(dir, bin string, n, runs int) (string, error) {
	p := &pipeline{dir: filepath.Join(dir, "refresh"), bin: bin}
	defer p.stop()
	if err := p.reset(map[string]string{"repo/main.tf": fmt.Sprintf(topicsText, n), "repo/assize.yaml": "tool: tofu\n"}); err != nil {
		return "", err
	}
	if _, err := p.output(`"$BIN/assize" plan --quiet; "$BIN/assize" apply --quiet`); err != nil {
		return "", err
	}
	planner := func(name, script string) program {
		return program{name: name, args: p.measured(script), found: nothing, sample: 100 * time.Millisecond}
	}
	all := []program{ // -detailed-exitcode fails a plan that finds changes
		planner("bare script", "tofu plan -detailed-exitcode -out ~/plan; tofu show -json ~/plan >~/plan.json"),
		planner("assize", `"$BIN/assize" plan --quiet --detailed-exitcode`),
	}
	costs, err := compare(all, runs)
	if err != nil {
		return "", err
	}
	var b strings.Builder
	fmt.Fprintf(&b, "\n### %d existing resources\n\n| | CPU s | wall s | peak MB | CPU / bare script |\n|---|---:|---:|---:|---:|\n", n)
	for i, c := range costs {
		fmt.Fprintf(&b, "| %s | %.1f | %.1f | %d | %.2f |\n", all[i].name, c.cpu.Seconds(), c.wall.Seconds(), c.peak/1e6, ratio(c.cpu, costs[0].cpu))
	}
	return b.String(), nil
}
