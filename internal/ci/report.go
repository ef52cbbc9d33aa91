package ci

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"net/url"
	"os"
	"path"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/forge/gitlab"
	"github.com/assize-iac/assize/internal/report/comment"
)

// A Report is the outcome of a job.
type Report struct {
	v1.Rollout
	Verdicts map[string][]api.Verdict // by stack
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

	err := os.WriteFile(filepath.Join(dir, "comment.md"), []byte(gitlab.WithoutQuickActions(comment.PullRequest(r.Rollout))), 0o644)
	for name, value := range map[string]any{"terraform.json": counts, "codequality.json": issues} {
		text, errEncode := json.Marshal(value)
		err = errors.Join(err, errEncode, os.WriteFile(filepath.Join(dir, name), text, 0o644))
	}
	return err
}

// qualityIssue places a finding at the line that a scanner gives, or else at its stack.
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

// caughtUpMax limits the commits whose pull requests hear of an apply.
const caughtUpMax = 20

// Comment reports on the job's pull request, or on those that were merged since the base. The
// latter get a comment for each commit that is applied, so that the reviewed plan and any failure stay.
func (j *Job) Comment(ctx context.Context, r v1.Rollout) error {
	if j.Forge.Token == "" {
		return nil
	}

	numbers, err := j.findPullRequests(ctx, r.BaseCommit)
	subject := ":" + j.Dir
	if j.Branch != "" {
		subject = j.Commit + subject
	}
	if len(numbers) > 1 {
		r.Verdict += fmt.Sprintf(" (%d merges together)", len(numbers))
	}

	marker := "<!-- assize:ci " + url.QueryEscape(subject) + " -->"
	for _, n := range numbers {
		err = errors.Join(err, j.Forge.SaveComment(ctx, n, marker, comment.PullRequest(r), len(r.Stacks)+len(r.Blockers)+len(r.Risks)+len(r.Removed) > 0))
	}
	return err
}

func (j *Job) findPullRequests(ctx context.Context, base string) ([]int, error) {
	switch {
	case j.PullRequest != 0:
		if head, err := j.Forge.HeadOf(ctx, j.PullRequest); err != nil || j.Head != "" && head != j.Head {
			return nil, err // a newer job has the comment
		}
		return []int{j.PullRequest}, nil
	case j.Branch == "":
		return nil, nil
	case base == "":
		return j.Forge.MergedBy(ctx, []string{j.Commit})
	}

	commits, err := j.Checkout.FirstParents(ctx, base, caughtUpMax)
	if err != nil {
		return nil, err
	}
	return j.Forge.MergedBy(ctx, commits)
}
