package pullrequest

import (
	"context"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/rollout/flow"
	"github.com/assize-iac/assize/internal/rollout/hosted"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/support/problem"
)

// A subjectReader reads the stored reconciliation state and rollouts of a repository's pull requests and branches.
type subjectReader struct {
	Store      Store
	repository string // ID
}

// readPullRequests returns the pull requests that are open, unread, or merged as one of the commits, without their
// rollouts.
func (sr *subjectReader) readPullRequests(ctx context.Context, commits []string) ([]flow.Contributor, error) {
	subjects, err := sr.Store.PullRequestSubjects(ctx, sr.repository, commits)
	if err != nil {
		return nil, err
	}
	return sr.decodePullRequests(subjects)
}

func (sr *subjectReader) decodePullRequests(subjects []postgres.PullRequestSubject) ([]flow.Contributor, error) {
	all := make([]flow.Contributor, len(subjects))
	for i, s := range subjects {
		all[i] = flow.Contributor{Record: &flow.Record{}, RolloutID: s.Rollout, Due: s.Due, Failures: s.Failures}
		if err := sr.Store.DecodeRecord(s.Record, all[i].Record); err != nil {
			return nil, err
		}
	}
	return all, nil
}

func (sr *subjectReader) readRolloutOrEmpty(ctx context.Context, id string) (*hosted.Rollout, error) {
	if id != "" {
		if r, err := sr.Store.StoredRollout(ctx, id); problem.Code(err) != api.NotFound {
			return r, err
		}
	}
	return &hosted.Rollout{}, nil
}

// readRecord returns the stored reconciliation state of another pull request or branch. It may be empty.
func (sr *subjectReader) readRecord(ctx context.Context, subject string) (*flow.Record, error) {
	record := &flow.Record{}
	stored, err := sr.Store.SubjectRecords(ctx, sr.repository, subject)
	if err == nil && len(stored) > 0 {
		err = sr.Store.DecodeRecord(stored[0], record)
	}
	return record, err
}
