package web

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/server/control"
	"github.com/assize-iac/assize/internal/server/postgres"
)

const (
	driftGroupsMax  = 200 // the maximum number of groups in one section of the drift page
	failedChecksMax = 500
)

func (s *server) driftRoutes() []route {
	const cause = orgRoute + "/drift/cause"
	return []route{
		getRoute(orgRoute+"/drift", s.showDrift),
		getRoute(orgRoute+"/drift.csv", s.exportDrift),
		getRoute(cause, s.showDriftCause),
		postRoute(cause+"/ignore", s.ignoreDrift, s.showDriftCause),
		postRoute(cause+"/unignore", s.unignoreDrift, s.showDriftCause),
		postRoute(cause+"/revert", s.revertDrift, s.showDriftCause),
	}
}

// findDrift returns the drift that the URL's filters select. It reads one row more than exportMax, to tell whether there are more.
func (s *server) findDrift(r *request, more ...string) ([]postgres.StackDrift, postgres.ListQuery, error) {
	q, err := s.scopeQuery(r, more...)
	if err != nil {
		return nil, q, err
	}
	q.Limit = exportMax + 1
	found, err := control.Read(r.ctx, s.control, r.who, (*postgres.View).Drift, q)
	return found, q, err
}

// A driftGroup is one kind of drift with the stacks that have it.
type driftGroup struct {
	run.DriftKind
	Stacks    []postgres.StackDrift
	Resources int
}

// Title names the group by resource type and attribute.
func (g driftGroup) Title() string {
	switch {
	case g.Type == "":
		return "Drift that the check does not list"
	case g.Attribute == "" || strings.HasPrefix(g.Attribute, "["):
		return g.Type + g.Attribute
	}
	return g.Type + "." + g.Attribute
}

// Effect returns a label for the drift: what was done outside Terraform, or what an apply would do.
func (g driftGroup) Effect() string {
	switch {
	case g.Cause == api.DriftOutside && g.Action == "delete":
		return "Deleted outside"
	case g.Cause == api.DriftOutside:
		return "Changed outside"
	case g.Action == "":
		return "Unapplied"
	}
	return "Unapplied " + g.Action
}

// Sample returns the first few stacks.
func (g driftGroup) Sample() excerpt[postgres.StackDrift] { return excerptOf(g.Stacks, 3) }

// groupDrift returns the groups of the matching drift, those with the most stacks first.
func groupDrift(all []postgres.StackDrift, match func(postgres.StackDrift) bool) (groups []driftGroup) {
	index := map[run.DriftKind]int{}
	for _, d := range all {
		if !match(d) {
			continue
		}
		if _, known := index[d.DriftKind]; !known {
			index[d.DriftKind] = len(groups)
			groups = append(groups, driftGroup{DriftKind: d.DriftKind})
		}
		g := &groups[index[d.DriftKind]]
		g.Stacks = append(g.Stacks, d)
		g.Resources += len(d.Addresses)
	}
	slices.SortStableFunc(groups, func(a, b driftGroup) int {
		return cmp.Or(len(b.Stacks)-len(a.Stacks), strings.Compare(a.Title(), b.Title()))
	})
	return groups
}

// A driftSection is a card of the drift page.
type driftSection struct {
	ID, Title, Empty, Tone string
	Groups                 excerpt[driftGroup]
	Stacks                 int
}

func (c driftSection) withMatching(all []postgres.StackDrift, match func(postgres.StackDrift) bool) driftSection {
	stacks := map[string]bool{}
	for _, d := range all {
		if match(d) {
			stacks[d.Stack] = true
		}
	}
	c.Groups, c.Stacks = excerptOf(groupDrift(all, match), driftGroupsMax), len(stacks)
	return c
}

// A checkFailure is one error with the drift checks that ended in it.
type checkFailure struct {
	Error  string
	Stacks []postgres.StackStatus
}

func groupCheckFailures(stacks []postgres.StackStatus) (failures []checkFailure) {
	byError := map[string][]postgres.StackStatus{}
	for _, k := range stacks {
		text := checkError(k.FailedCheck)
		byError[text] = append(byError[text], k)
	}
	for _, text := range slices.Sorted(maps.Keys(byError)) {
		failures = append(failures, checkFailure{text, byError[text]})
	}
	slices.SortStableFunc(failures, func(a, b checkFailure) int { return len(b.Stacks) - len(a.Stacks) })
	return failures
}

// checkError returns the reason for a failed run without its position, so that stacks can share it.
func checkError(x *postgres.Run) string {
	if all := x.Report.Errors(); len(all) > 0 {
		return all[0].Summary
	}
	return x.Error
}

// A driftView is the data of the drift page.
type driftView struct {
	Controls                        listControls
	Outside, Configuration, Ignored driftSection
	Truncated                       bool
	Failures                        []checkFailure
	Failed                          int          // the number of stacks whose drift check failed
	Unstarted                       []v1.Rollout // checks of a repository that failed before they planned a stack
}

func (s *server) showDrift(r *request) error {
	all, q, err := s.findDrift(r)
	if err != nil {
		return err
	}
	unignored := func(cause api.DriftCause) func(postgres.StackDrift) bool {
		return func(d postgres.StackDrift) bool { return !d.Ignored && d.Cause == cause }
	}
	d := driftView{Truncated: len(all) > exportMax}
	d.Outside = driftSection{ID: "outside", Title: "Outside changes", Tone: "warn",
		Empty: "No check found a change made outside the configuration."}.withMatching(all, unignored(api.DriftOutside))
	d.Configuration = driftSection{ID: "configuration", Title: "Unapplied configuration", Tone: "info",
		Empty: "No check of a repository found configuration that is not applied."}.withMatching(all, unignored(api.DriftConfiguration))
	d.Ignored = driftSection{ID: "ignored", Title: "Ignored",
		Empty: "No drift is ignored."}.withMatching(all, func(d postgres.StackDrift) bool { return d.Ignored })
	q.Statuses, q.Limit = []string{postgres.StatusCheckFailed}, failedChecksMax
	failed, total, err := s.findStacks(r, q)
	if err != nil {
		return err
	}
	d.Failures, d.Failed = groupCheckFailures(failed), total
	if d.Controls, err = s.listControls(r, listKind{}); err != nil {
		return err
	}
	if d.Unstarted, err = s.unstartedChecks(r, q, d.Controls); err != nil {
		return err
	}
	return r.renderPage("drift", page{Title: "Drift", Section: "Drift", Data: d})
}

// unstartedChecks returns the last drift check of each repository, if that check failed as a whole rather than in a
// stack.
func (s *server) unstartedChecks(r *request, q postgres.ListQuery, c listControls) (failed []v1.Rollout, err error) {
	for _, repository := range c.Repositories {
		if q.Stack != "" || q.Repository != "" && q.Repository != repository.ID || q.Project != "" && q.Project != repository.Project {
			continue
		}
		last, err := s.latestRollout(r, repository.ID, v1.RolloutDrift, 0)
		if err != nil {
			return nil, err
		}
		if last.Error != "" {
			failed = append(failed, last)
		}
	}
	return failed, nil
}

func (s *server) exportDrift(r *request) error {
	all, q, err := s.findDrift(r)
	if err != nil {
		return err
	}
	var rows [][]string
	for _, d := range all {
		for _, address := range d.Addresses {
			rows = append(rows, []string{d.Label(), d.Repository, string(d.Cause), d.Type, d.Attribute, d.Action, address, "",
				csvTime(d.Until), d.IgnoredBy, d.Reason, csvTime(d.Checked), s.URL + runPath(r.org.Name, d.StackName, d.Check)})
		}
	}
	controls, err := s.listControls(r, listKind{})
	if err != nil {
		return err
	}
	unstarted, err := s.unstartedChecks(r, q, controls)
	if err != nil {
		return err
	}
	for _, x := range unstarted {
		rows = append(rows, []string{"", x.RepositoryName, "check_failed", "", "", "", "", x.Error,
			"", "", "", csvTime(x.Created), s.URL + orgPath(r.org.Name) + "/rollouts/" + x.ID})
	}
	q.Statuses = []string{postgres.StatusCheckFailed}
	err = control.Export(r.ctx, s.control, r.who, (*postgres.View).StackList, q, func(stacks []postgres.StackStatus, total int) error {
		for _, k := range stacks {
			rows = append(rows, []string{k.Label(), k.Source.Repository.Name, "check_failed", "", "", "", "", checkError(k.FailedCheck),
				"", "", "", csvTime(k.FailedCheck.Time("created")), s.URL + runPath(r.org.Name, k.Name, k.FailedCheck.ID)})
		}
		return checkExportSize(total)
	})
	if err != nil {
		return err
	}
	return r.writeCSV("drift", []string{"stack", "repository", "cause", "type", "attribute", "action", "address", "error",
		"ignored_until", "ignored_by", "reason", "checked", "url"}, rows)
}
