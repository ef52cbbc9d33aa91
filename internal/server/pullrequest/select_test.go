//go:build integration

package pullrequest_test

import (
	"slices"
	"testing"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/forge"
)

func TestPolicyPatternAboveStacks(t *testing.T) {
	limited := func(pattern string) string { return policies + "    stacks: ['" + pattern + "']\n" }
	w := newWorld(t, files{"assize.yaml": limited("envs"), "envs/prod/main.tf": stackFile("p1", "")})
	p := w.open("change", files{"envs/prod/main.tf": stackFile("bad", "")})
	p.shows("Not planned", "matches a folder")
	p.checks(forge.Failure, forge.Failure)

	p.push(files{"assize.yaml": limited("envs/**")})
	p.shows("Policy denies", "on the default branch")
	p.push(files{"envs/prod/main.tf": stackFile("p2", "")})
	p.shows("Ready")
}

func TestCycleBlocksOnlyAnUnclearOrder(t *testing.T) {
	const only = "propagate: {dependents: false}\ndrift: {open_issue: true}\n"
	w := newWorld(t, files{"assize.yaml": only, "net/.assize.yaml": "depends_on: [dns]\n", "dns/.assize.yaml": "depends_on: [net]\n"})
	p := w.open("change", setDNS("d2"))
	p.shows("Ready")
	if stacks := p.rollout().Stacks; len(stacks) != 1 || len(stacks[0].After) > 0 {
		t.Errorf("got %+v, want dns after nothing", stacks)
	}
	p.push(setNet("n2"))
	p.shows("Not planned", "dependency cycle")

	w.setCloud("dns", "edited")
	w.ok(w.send(v1.StartDrift{Repository: w.repository}))
	// Each stack reads the other, so both have drifted.
	w.until("an issue for each stack", func() (any, bool) {
		var titles []string
		for _, issue := range w.Issues() {
			titles = append(titles, issue.Title)
		}
		slices.Sort(titles)
		return titles, slices.Equal(titles, []string{"Drift in `dns`", "Drift in `net`"})
	})
}
