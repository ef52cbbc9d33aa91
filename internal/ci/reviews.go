package ci

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/assize-iac/assize/internal/ci/shown"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/repo"
	"github.com/assize-iac/assize/internal/stack"
)

// reviewedCommitsMax limits the commits whose pull requests are read for one stack.
const reviewedCommitsMax = 200

// Reviews reads the records of merged pull requests, each at most once.
type Reviews struct {
	job        *Job
	repository *repo.Repository
	byCommit   map[string][]shown.Record
	byNumber   map[int][]shown.Record
	edited     map[string][]stack.Key // for each commit without a review record, the stacks that it edits
	dependents map[string][]stack.Key // for each commit in edited, the dependents of the edited stacks
	err        error                  // the forge is not asked again after a failure
}

// NewReviews returns a reader for the job's branch.
func (j *Job) NewReviews(r *repo.Repository) *Reviews {
	return &Reviews{
		job: j, repository: r, byCommit: map[string][]shown.Record{}, byNumber: map[int][]shown.Record{},
		edited: map[string][]stack.Key{}, dependents: map[string][]stack.Key{},
	}
}

// Since returns the changes to a stack that were shown for review by the pull requests merged after base, or queued
// with the job. recorded is true if a record of such a plan exists, and no commit without a record affects the stack.
func (r *Reviews) Since(ctx context.Context, base string, k stack.Key) (changes []shown.Change, recorded bool, _ error) {
	commits, err := r.readSince(ctx, base)
	if err != nil || r.job.Forge.Token == "" {
		return nil, false, err
	}

	// A later pull request's plan includes the unapplied merges before it, so a destroy that it no longer shows stops
	// counting as reviewed. A replacement still counts if the stack has dependencies, because the later plan may lack a
	// replacement that an unapplied dependency causes.
	var bases []string
	var unrecorded, superseded bool
	independent := len(r.repository.Graph.Dependencies(k)) == 0
	isWithdrawn := func(c shown.Change) bool { return superseded && (c.Kind == "destroy" || c.IsLoss() && independent) }
	for _, commit := range commits {
		superseded = superseded || slices.Contains(bases, commit)
		for _, record := range r.byCommit[commit] {
			recorded = true
			changes = append(changes, slices.DeleteFunc(r.listShown(record, k, commits), isWithdrawn)...)
			if _, planned := record.Stacks[k.String()]; planned {
				bases = append(bases, record.Base)
			}
		}
		unrecorded = unrecorded || len(r.byCommit[commit]) == 0 && r.affects(commit, k)
	}
	if len(r.job.Queued) > 0 {
		var queued []shown.Change
		if queued, recorded, r.err = r.readQueued(ctx, k, commits); r.err != nil {
			return nil, false, r.err
		}
		changes = append(changes, queued...)
	}
	return changes, recorded && !unrecorded, nil
}

// DestroySince returns the destroy of a deleted stack as the pull requests merged after base have shown it.
func (r *Reviews) DestroySince(ctx context.Context, base, key string) (changes []shown.Change, _ error) {
	commits, err := r.readSince(ctx, base)
	for _, commit := range commits {
		for _, record := range r.byCommit[commit] {
			changes = append(changes, record.Stacks[shown.DestroyKey(key)]...)
		}
	}
	return changes, err
}

// VariablesSince returns the variables with which the pull requests merged after base were planned.
func (r *Reviews) VariablesSince(ctx context.Context, base string) (variables []shown.Variables, _ error) {
	commits, err := r.readSince(ctx, base)
	for _, commit := range commits {
		for _, record := range r.byCommit[commit] {
			variables = append(variables, record.Variables)
		}
	}
	return variables, err
}

// readSince reads the records of the commits after base, and returns those commits. Without a token, it returns none.
func (r *Reviews) readSince(ctx context.Context, base string) ([]string, error) {
	if r.job.Forge.Token == "" || r.err != nil {
		return nil, r.err
	}
	commits, err := r.job.commitsSince(ctx, base, reviewedCommitsMax)
	if err != nil {
		return nil, err
	}
	for _, commit := range commits {
		if r.err = r.readCommit(ctx, commit); r.err != nil {
			return nil, r.err
		}
	}
	return commits, nil
}

// listShown returns a copy of the changes that a record has for a stack. It marks the changes if an unreviewed commit
// has edited the stack since the record's plan. commits lists the branch's commits, newest first.
func (r *Reviews) listShown(record shown.Record, k stack.Key, commits []string) []shown.Change {
	if end := slices.Index(commits, record.Base); end >= 0 {
		commits = commits[:end]
	}
	isEdited := slices.ContainsFunc(commits, func(commit string) bool { return slices.Contains(r.edited[commit], k) })
	changes := slices.Clone(record.Stacks[k.String()])
	for i := range changes {
		changes[i].PrecedesUnreviewedEdit = isEdited
	}
	return changes
}

// affects reports whether a commit without a review has edited a stack or one of its dependencies.
func (r *Reviews) affects(commit string, k stack.Key) bool {
	return slices.Contains(r.edited[commit], k) || slices.Contains(r.dependents[commit], k)
}

func (r *Reviews) readCommit(ctx context.Context, commit string) error {
	if _, read := r.byCommit[commit]; read {
		return nil
	}
	numbers, err := r.job.Forge.findMerges(ctx, []string{commit})
	if err != nil {
		return err
	}

	var records []shown.Record
	for _, n := range numbers {
		own, err := r.readPullRequest(ctx, n)
		if err != nil {
			return err
		}
		records = append(records, own...)
	}
	r.byCommit[commit] = records
	if !slices.ContainsFunc(records, func(record shown.Record) bool { return record.Stacks != nil }) {
		r.edited[commit], err = r.repository.EditedByCommit(ctx, commit)
		r.dependents[commit] = r.repository.Graph.Dependents(r.edited[commit]...)
	}
	return err
}

func (r *Reviews) readPullRequest(ctx context.Context, number int) (_ []shown.Record, err error) {
	if _, read := r.byNumber[number]; !read {
		if r.byNumber[number], err = r.job.readRecords(ctx, number); err != nil {
			return nil, fmt.Errorf("pull request %d: %w", number, err)
		}
	}
	return r.byNumber[number], nil
}

// readRecords returns the records in the job's own comments on a merged or queued pull request.
func (j *Job) readRecords(ctx context.Context, number int) (records []shown.Record, _ error) {
	p, err := readPatiently(ctx, j.Forge.client.PullRequest, number)
	if err != nil {
		return nil, err
	}
	comments, err := readPatiently(ctx, j.Forge.client.Comments, number)
	if err != nil {
		return nil, err
	}

	for _, n := range comments {
		// Read only the comment's first two lines, the marker and the record, because later lines hold text that users
		// control.
		marker, rest, _ := strings.Cut(n.Body, "\n")
		line, _, _ := strings.Cut(rest, "\n")
		if !n.Own || !strings.HasPrefix(marker, markerStart) {
			continue
		}
		record, found, err := shown.Decode(line)
		if err != nil {
			return nil, fmt.Errorf("the record in comment %d is damaged: %w", n.ID, err)
		}
		if !forge.IsCommit(record.Head, p.Head) || record.Target != cmp.Or(j.Branch, j.Target) {
			// Ignore the record's contents, because it is for another commit or target branch than the merge.
			record.Stacks, record.Variables = nil, shown.Variables{}
		}
		if found && record.Dir == j.Dir {
			records = append(records, record)
		}
	}
	return records, nil
}
