package githubtest

import (
	"cmp"
	"net/http"
	"slices"
	"time"
	"unicode/utf8"
)

func (s *Server) pullRoutes() {
	const repo = " /repos/{owner}/{repo}"
	s.Handle("GET"+repo+"/pulls", "pull_requests:read", func(c *Call) (int, any) {
		var all []object
		for _, p := range slices.Backward(c.Repository.issues) {
			if p.branch != "" && !p.Closed {
				all = append(all, c.Repository.pullDocument(p))
			}
		}
		return http.StatusOK, c.requestedPage(all)
	})
	s.Handle("GET"+repo+"/commits/{commit_sha}/pulls", "pull_requests:read", func(c *Call) (int, any) {
		var found []object
		for _, p := range c.Repository.issues {
			if commit := c.PathValue("commit_sha"); commit != p.head && commit != p.mergeCommit {
				continue
			}
			document := c.Repository.pullDocument(p)
			if p.mergedBy != "" {
				document["merged_at"] = formatTimestamp(p.mergedAt)
			}
			found = append(found, document)
		}
		return http.StatusOK, c.requestedPage(found)
	})
	s.Handle("GET"+repo+"/pulls/{pull_number}", "pull_requests:read", withIssue(getPull))
	s.Handle("GET"+repo+"/activity", "contents:read", listActivity)
	s.Handle("GET"+repo+"/pulls/{pull_number}/reviews", "pull_requests:read", withIssue(func(c *Call, p *Issue) (int, any) {
		return http.StatusOK, c.requestedPage(p.reviews)
	}))
	s.Handle("GET"+repo+"/issues/{issue_number}/events", "pull_requests:read", withIssue(func(c *Call, p *Issue) (int, any) {
		return http.StatusOK, c.requestedPage(p.events)
	}))
	s.Handle("GET"+repo+"/issues/{issue_number}/comments", "pull_requests:read", withIssue(func(c *Call, p *Issue) (int, any) {
		var all []object
		for _, m := range p.comments {
			all = append(all, m.document())
		}
		return http.StatusOK, c.requestedPage(all)
	}))
	s.Handle("POST"+repo+"/issues/{issue_number}/comments", "pull_requests:write", withSizeLimit(withIssue(func(c *Call, p *Issue) (int, any) {
		return http.StatusCreated, c.Repository.addComment(p, cmp.Or(c.token.login, Bot), stringField(c.Body, "body"))
	})))
	s.Handle("PATCH"+repo+"/issues/comments/{comment_id}", "pull_requests:write", withSizeLimit(editComment))
	s.Handle("POST"+repo+"/issues/comments/{comment_id}/reactions", "issues:write", addReaction)
	s.Handle("POST"+repo+"/issues", "issues:write", withSizeLimit(func(c *Call) (int, any) {
		issue := &Issue{Number: len(c.Repository.issues) + 1}
		c.Repository.issues = append(c.Repository.issues, issue)
		return http.StatusCreated, issue.saveFields(c)
	}))
	s.Handle("PATCH"+repo+"/issues/{issue_number}", "issues:write", withSizeLimit(withIssue(func(c *Call, issue *Issue) (int, any) {
		return http.StatusOK, issue.saveFields(c)
	})))
}

func (i *Issue) saveFields(c *Call) object {
	i.Title, i.Body, i.Closed = stringField(c.Body, "title"), stringField(c.Body, "body"), c.Body["state"] == "closed"
	return object{"number": i.Number}
}

func withIssue(do func(*Call, *Issue) (int, any)) func(*Call) (int, any) {
	return func(c *Call) (int, any) {
		n := int(c.pathNumber("pull_number") + c.pathNumber("issue_number"))
		if n < 1 || n > len(c.Repository.issues) {
			return notFound()
		}
		return do(c, c.Repository.issues[n-1])
	}
}

func withSizeLimit(do func(*Call) (int, any)) func(*Call) (int, any) {
	return func(c *Call) (int, any) {
		if utf8.RuneCountInString(stringField(c.Body, "body")) > 65536 || utf8.RuneCountInString(stringField(c.Body, "title")) > 256 {
			return errorResponse(http.StatusUnprocessableEntity, "Validation Failed: the body or title is too long")
		}
		return do(c)
	}
}

// getPull computes mergeability for the next read, so the first one after a push gets null.
func getPull(c *Call, p *Issue) (int, any) {
	if !p.visible {
		p.visible = p.branch != ""
		return notFound()
	}
	out := c.Repository.pullDocument(p)
	out["mergeable"], out["merged"] = p.mergeable, p.mergedBy != ""
	out["mergeable_state"] = c.Repository.mergeableState(p)
	if p.mergedBy != "" {
		out["merged_by"], out["merge_commit_sha"] = userDocument(p.mergedBy), p.mergeCommit
		out["base"].(object)["sha"] = p.mergedInto
		out["merged_at"] = p.mergedAt.UTC().Format(time.RFC3339)
	} else if p.mergeable == nil {
		p.mergeable = new(c.Repository.checkConflict(p) == nil)
	}
	return http.StatusOK, out
}

func editComment(c *Call) (int, any) {
	for _, p := range c.Repository.issues {
		if i := slices.IndexFunc(p.comments, func(m Comment) bool { return m.ID == c.pathNumber("comment_id") }); i >= 0 {
			p.comments[i].Body, p.comments[i].updated, p.updated = stringField(c.Body, "body"), time.Now(), time.Now()
			return http.StatusOK, p.comments[i].document()
		}
	}
	return notFound()
}
