package origin

import (
	"context"
	"net/url"
	"slices"
	"strconv"
)

// appliedRunPages limits the search in a workspace that has only targeted or refresh-only runs.
const appliedRunPages = 10

// LastAppliedRun returns the newest run that left a workspace's state matching its whole configuration. If there is no
// such run, the result has no ID. current is the workspace's current run, if known.
func (o *Organisation) LastAppliedRun(ctx context.Context, workspace string, current Resource) (Resource, error) {
	if isCompleteApply(current) { // avoid listing runs, because a source may have a stricter rate limit for that request
		return current, nil
	}
	const size = 20
	for number := 1; number <= appliedRunPages; number++ {
		query := url.Values{"filter[status]": {"applied,planned_and_finished"}, "page[size]": {strconv.Itoa(size)}, "page[number]": {strconv.Itoa(number)}}
		var page struct{ Data []Resource }
		if err := o.server.getJSON(ctx, "workspaces/"+url.PathEscape(workspace)+"/runs?"+query.Encode(), &page); err != nil {
			return Resource{}, err
		}
		if i := slices.IndexFunc(page.Data, isCompleteApply); i >= 0 {
			return page.Data[i], nil
		}
		if len(page.Data) < size {
			break
		}
	}
	return Resource{}, nil
}

// isCompleteApply reports whether a run left the state matching the whole configuration. It checks the run's status
// itself, because not every server can filter runs by status.
func isCompleteApply(run Resource) bool {
	if run.Flag("plan-only") || run.Flag("refresh-only") || len(run.List("target-addrs")) > 0 || run.One("configuration-version").ID == "" {
		return false
	}
	// A plan without changes shows that the state matches the configuration, unless it is a destroy plan or a plan that
	// was only saved.
	unchanged := run.Text("status") == "planned_and_finished" && !run.Flag("has-changes") && !run.Flag("is-destroy") && !run.Flag("save-plan")
	return unchanged || run.Text("status") == "applied"
}
