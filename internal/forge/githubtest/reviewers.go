package githubtest

import (
	"cmp"
	"encoding/base64"
	"maps"
	"net/http"
	"slices"
	"strings"
)

// AddReviewRule adds a ruleset's rule of the type pull_request. It leaves the review decision null,
// and [Repository.Merge] bypasses it.
func (r *Repository) AddReviewRule(parameters map[string]any) {
	defer r.server.lock()()
	r.reviewRules = append(r.reviewRules, object{"type": "pull_request", "parameters": parameters})
}

// TeamReview returns the parameters of a rule that requires approvals by org/team for some files.
func TeamReview(team string, approvals int, patterns ...string) map[string]any {
	return object{"required_reviewers": []object{{"file_patterns": patterns, "minimum_approvals": approvals, "reviewer": object{"id": UserID(team), "type": "Team"}}}}
}

func (s *Server) reviewerRoutes() {
	const repo = " /repos/{owner}/{repo}"
	s.Handle("GET /orgs/{org}/teams", "members:read", func(c *Call) (int, any) {
		var teams []object
		for _, team := range slices.Sorted(maps.Keys(s.teams)) {
			if slug, ok := strings.CutPrefix(team, c.PathValue("org")+"/"); ok {
				teams = append(teams, object{"id": UserID(team), "slug": slug})
			}
		}
		return http.StatusOK, c.requestedPage(teams)
	})
	s.Handle("GET"+repo+"/pulls/{pull_number}/files", "pull_requests:read", withIssue(listFiles))
	s.Handle("GET"+repo+"/contents/{path...}", "contents:read", func(c *Call) (int, any) {
		text, err := c.Repository.TryGit(nil, "cat-file", "blob", c.URL.Query().Get("ref")+":"+c.PathValue("path"))
		if err != nil {
			return notFound()
		}
		return http.StatusOK, object{"type": "file", "encoding": "base64", "content": base64.StdEncoding.EncodeToString([]byte(text))}
	})
}

func listFiles(c *Call, p *Issue) (int, any) {
	var files []object
	for line := range strings.Lines(c.Repository.RunGit("diff", "--name-status", "--find-renames", cmp.Or(p.mergedInto, p.base)+"..."+p.head)) {
		names := strings.Split(strings.TrimSpace(line), "\t")[1:]
		file := object{"filename": names[len(names)-1]}
		if len(names) == 2 {
			file["previous_filename"] = names[0]
		}
		files = append(files, file)
	}
	return http.StatusOK, c.requestedPage(files)
}
