package ci

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/url"
	"os"
	"path"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/ci/shown"
	"github.com/assize-iac/assize/internal/forge/gitlab"
	"github.com/assize-iac/assize/internal/report/comment"
	"github.com/assize-iac/assize/internal/support/problem"
)

// A Report is the outcome of a job.
type Report struct {
	v1.Rollout
	Verdicts    map[string][]api.Verdict  // by stack
	Shown       map[string][]shown.Change // the changes that the job shows for review, by stack
	Variables   shown.Variables
	HasNotices  bool // a change is not planned, which deserves a comment even without stacks
	HidesOutput bool // the job's log lacks the plan of a stack

	// The following fields are for a job after the merge.
	Stage    Stage
	Audience Audience
}

func (r Report) hasNews() bool {
	return r.HasNotices || len(r.Stacks)+len(r.Blockers)+len(r.Risks)+len(r.Removed)+len(r.Diagnostics) > 0
}

func (r Report) render(limit int) string {
	if r.HidesOutput {
		return comment.PullRequestWithoutLog(r.Rollout, limit)
	}
	return comment.PullRequestWithin(r.Rollout, limit)
}

// MaskMessages applies mask to the report's errors and warnings.
func (r *Report) MaskMessages(mask func(string) string) {
	for i, s := range r.Stacks {
		r.Stacks[i].Error = mask(s.Error)
	}
	for i, b := range r.Blockers {
		r.Blockers[i].Message = mask(b.Message)
		r.Blockers[i].Hint = mask(b.Hint)
	}
	for _, texts := range [][]string{r.Warnings, r.Risks} {
		for i, text := range texts {
			texts[i] = mask(text)
		}
	}
}

// AddDestroys adds the destroy plans of deleted stacks that another report has, and returns their keys. It leaves out
// the plans that have failed or are denied.
func (r *Report) AddDestroys(destroys Report) (keys []string) {
	for _, s := range destroys.Stacks {
		if !s.Status.Good() || len(destroys.Shown[s.Key]) == 0 {
			continue
		}
		if r.Shown == nil {
			r.Shown, r.Verdicts = map[string][]shown.Change{}, map[string][]api.Verdict{}
		}
		keys = append(keys, s.Key)
		r.Stacks = append(r.Stacks, s)
		r.Shown[shown.DestroyKey(s.Key)] = destroys.Shown[s.Key]
		r.Verdicts[s.Key] = destroys.Verdicts[s.Key]
	}
	if len(keys) > 0 {
		diffs := maps.Clone(destroys.Diffs)
		maps.Copy(diffs, r.Diffs)
		r.Diffs = diffs
	}
	return keys
}

// WriteReports writes the comment's Markdown, and GitLab's terraform and code quality reports.
func (j *Job) WriteReports(dir string, r Report) error {
	counts, issues := map[string]int{"create": 0, "update": 0, "delete": 0}, []map[string]any{}
	for _, s := range r.Stacks {
		if n := s.Summary; n != nil {
			counts["create"] += n.Create + n.Replace
			counts["update"] += n.Update
			counts["delete"] += n.Destroy
		}
		for _, v := range r.Verdicts[s.Key] {
			for _, f := range v.Findings {
				issues = append(issues, j.qualityIssue(s.Key, v, f))
			}
		}
	}

	markdown := j.Manual.LinkMarkdown(r.render(comment.PullRequestMax), comment.LinkedMax)
	err := os.WriteFile(filepath.Join(dir, "comment.md"), []byte(gitlab.WithoutQuickActions(markdown)), 0o644)
	for name, value := range map[string]any{"terraform.json": counts, "codequality.json": issues} {
		text, errEncode := json.Marshal(value)
		err = errors.Join(err, errEncode, os.WriteFile(filepath.Join(dir, name), text, 0o644))
	}
	return err
}

// qualityIssue returns a finding as an entry of GitLab's code quality report. The entry points at the line that a
// scanner gives, or else at the stack's directory.
func (j *Job) qualityIssue(key string, v api.Verdict, f api.Finding) map[string]any {
	severity := "minor"
	if f.Excepted {
		severity = "info"
	} else if f.Level == api.Deny && v.Enforcement != api.Advisory {
		severity = "blocker"
	}

	file, _, _ := strings.Cut(key, ":")
	line := 1
	if f.Engine == api.Checks && len(f.Positions) > 0 {
		parts := strings.Split(f.Positions[0]+":", ":")
		if n, err := strconv.Atoi(parts[1]); err == nil {
			file, line = parts[0], n
		}
	}

	text := strings.TrimSpace(key+" "+f.Address) + ": " + f.Message
	return map[string]any{
		"description": text,
		"check_name":  f.Rule,
		"severity":    severity,
		"fingerprint": fmt.Sprintf("%x", sha256.Sum256(fmt.Appendf(nil, "%q", []string{v.Path, f.Rule, file, text}))),
		"location":    map[string]any{"path": path.Join(j.Dir, file), "lines": map[string]int{"begin": line}},
	}
}

// markerStart begins the first line of a job's comment.
const markerStart = "<!-- assize:ci "

// Comment reports on the job's pull request, or on those that were merged since the base.
func (j *Job) Comment(ctx context.Context, r Report) error {
	switch {
	case len(j.Queued) > 0: // in a merge queue, do not comment, so that the existing comment keeps the plan that was reviewed
	case j.PullRequest != 0:
		return j.commentOnProposal(ctx, r)
	case j.Forge.Token == "":
	case j.Branch != "":
		return j.commentOnMerges(ctx, r)
	case j.event.Name == "" || j.event.Name == pullEvent:
		return problem.New(api.Invalid, "the job does not know its pull request").WithHint("pass --pull-request NUMBER")
	}
	return nil
}

// marker returns the first line of the job's comment about an applied commit, or about the review for "".
func (j *Job) marker(commit string) string {
	return markerStart + url.QueryEscape(commit+":"+j.Dir+j.Selection) + " -->"
}

// renderComment returns the visible part of a comment whose hidden lines have a number of bytes.
func (j *Job) renderComment(r Report, hidden int) string {
	return j.Manual.LinkMarkdown(r.render(comment.PullRequestMax-hidden), comment.LinkedMax-hidden)
}

// commitsSince returns the branch's newest commits after base, or without a base only the newest.
func (j *Job) commitsSince(ctx context.Context, base string, limit int) ([]string, error) {
	newest := j.Commit
	if len(j.Queued) > 0 { // a queued job's own commit is not merged yet
		newest = j.Tip
	}
	if base == "" {
		return []string{newest}, nil
	}
	return j.Checkout.FirstParents(ctx, base, newest, limit)
}
