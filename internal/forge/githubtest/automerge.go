package githubtest

import (
	"net/http"
	"time"
)

// ExemptApp lets the App bypass the protection rule and all rulesets, which lifts their checks too.
func (r *Repository) ExemptApp() {
	defer r.server.lock()()
	r.exemptsApp = true
}

// RequireSignatures makes the protection rule require signed commits, and says which commits are signed.
func (r *Repository) RequireSignatures(signed ...string) {
	defer r.server.lock()()
	r.signed = map[string]bool{}
	for _, commit := range signed {
		r.signed[commit] = true
	}
}

// updateRule returns the part of the protection rule that binds the App.
func (r *Repository) updateRule() any {
	if r.required == nil || r.exemptsApp {
		return nil
	}
	return object{"requiredApprovingReviewCount": 1, "requiresSignatures": r.signed != nil}
}

func (s *Server) autoMergeRoutes() {
	const repo = " /repos/{owner}/{repo}"
	s.Handle("GET"+repo+"/rulesets/{ruleset_id}", "metadata:read", func(c *Call) (int, any) {
		if c.Repository.exemptsApp {
			return http.StatusOK, object{"current_user_can_bypass": "always"}
		}
		return http.StatusOK, object{"current_user_can_bypass": "never"}
	})
	s.Handle("GET"+repo+"/pulls/{pull_number}/commits", "pull_requests:read", withIssue(func(c *Call, p *Issue) (int, any) {
		head := object{"sha": p.head, "commit": object{"verification": object{"verified": c.Repository.signed[p.head]}}}
		return http.StatusOK, c.requestedPage([]object{head})
	}))
	s.Handle("POST"+repo+"/pulls/{pull_number}/reviews", "pull_requests:write", withIssue(func(c *Call, p *Issue) (int, any) {
		if stringField(c.Body, "event") != "APPROVE" || p.author == Bot {
			return errorResponse(http.StatusUnprocessableEntity, "Unprocessable Entity")
		}
		review := object{"id": s.newID(), "user": userDocument(Bot), "state": "APPROVED", "body": stringField(c.Body, "body"),
			"commit_id": stringField(c.Body, "commit_id"), "submitted_at": formatTimestamp(time.Now())}
		p.reviews = append(p.reviews, review)
		c.Repository.emitPullEvent(p, "pull_request_review", "submitted")
		return http.StatusOK, review
	}))
	s.Handle("PUT"+repo+"/pulls/{pull_number}/reviews/{review_id}/dismissals", "pull_requests:write", withIssue(func(c *Call, p *Issue) (int, any) {
		for _, review := range p.reviews {
			if review["id"] == c.pathNumber("review_id") {
				review["state"] = "DISMISSED"
				c.Repository.emitPullEvent(p, "pull_request_review", "dismissed")
				return http.StatusOK, review
			}
		}
		return notFound()
	}))
}
