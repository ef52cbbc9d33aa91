package linkfollow

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/report"
	"github.com/assize-iac/assize/internal/report/page"
	"github.com/assize-iac/assize/internal/rollout"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/server/postgres"
)

const (
	runsCheck       = "assize/linked runs" // the space keeps this from colliding with a user's named check
	linkedPushesMax = 50
	listedRunsMax   = 50
)

// A linkedPush is a commit that has started runs of linked stacks.
type linkedPush struct {
	Commit string               `json:"commit"`
	Runs   map[string]linkedRun `json:"runs"`             // by the stack's name
	Status string               `json:"status,omitempty"` // digest of the commit status
}

// A linkedRun has either an ID or an error.
type linkedRun struct {
	ID    string `json:"id,omitempty"`
	URL   string `json:"url,omitempty"`
	Error string `json:"error,omitempty"`
}

func (f *Follower) noteLinkedRun(commit string, l *postgres.VCSLink, x linkedRun) {
	i := slices.IndexFunc(f.Pushes, func(push *linkedPush) bool { return push.Commit == commit })
	switch {
	case commit == "":
	case i >= 0:
		f.Pushes[i].Runs[l.Name] = x
	default:
		f.Pushes, _ = rollout.Limit(slices.Insert(f.Pushes, 0, &linkedPush{Commit: commit, Runs: map[string]linkedRun{l.Name: x}}), linkedPushesMax)
	}
}

// PublishPushes writes one commit status for all runs of a commit, and forgets the commit once they have succeeded. A
// commit with a failed run is kept, because the runs of another branch with the same commit would otherwise hide the
// failure.
func (f *Follower) PublishPushes(ctx context.Context, write func(commit string, c forge.Check) error) error {
	var ids []string
	for _, push := range f.Pushes {
		for _, x := range push.Runs {
			ids = append(ids, x.ID)
		}
	}
	if len(ids) == 0 {
		return nil
	}
	stages, err := f.Store.RunStages(ctx, ids)
	if err != nil {
		return err
	}
	f.Pushes = slices.DeleteFunc(f.Pushes, func(push *linkedPush) bool {
		check := push.describeStatus(stages)
		if written := rollout.ShortDigest(check.State, check.Title); written != push.Status {
			if failed := write(push.Commit, check); failed != nil {
				err = cmp.Or(err, failed)
				return false
			}
			push.Status = written
		}
		return check.State == forge.Success
	})
	return err
}

// describeStatus returns the commit status, which links to the run that most needs attention.
func (push *linkedPush) describeStatus(stages map[string]run.Stage) (c forge.Check) {
	const failed, waiting, running, succeeded = "did not succeed", "to confirm", "in progress", "succeeded"
	urls, rows := map[string][]string{}, []string{}
	for _, name := range slices.Sorted(maps.Keys(push.Runs)) {
		x, outcome := push.Runs[name], running
		switch stage := stages[x.ID]; {
		case stage.In(run.StageApplied, run.StageFinished):
			outcome = succeeded
		case stage == "" || stage.Final() || stage == run.StageUncertain:
			outcome = failed
		case stage.Reviewable():
			outcome = waiting
		}
		urls[outcome] = append(urls[outcome], x.URL)
		if x.Error != "" {
			rows = append(rows, "- "+report.Code(name)+": "+report.Prose(page.Clip(x.Error, 500)))
		} else {
			rows = append(rows, "- "+report.Code(name)+": ["+outcome+"]("+x.URL+")")
		}
	}
	var counts []string
	for _, outcome := range []string{failed, waiting, running, succeeded} {
		if n := len(urls[outcome]); n > 0 {
			counts, c.URL = append(counts, page.Plural(n, "run")+" "+outcome), cmp.Or(c.URL, urls[outcome][0])
		}
	}
	ended := len(urls[waiting])+len(urls[running]) == 0
	switch {
	case len(urls[failed]) > 0:
		c.State = forge.Failure
	case ended:
		c.State = forge.Success
	default:
		c.State = forge.Pending
	}
	rows, _ = rollout.Limit(rows, listedRunsMax)
	c.Name, c.Title, c.Summary = runsCheck, strings.Join(counts, ", "), strings.Join(rows, "\n")
	return c
}
