package githubtest

import (
	"errors"
	"fmt"
	"net/http"
	"slices"
)

// Protect makes merging require these checks and an approval.
func (r *Repository) Protect(checks ...string) {
	defer r.server.lock()()
	r.required = checks
}

// SetRuleset makes merging require these checks and resolved conversations, through a
// ruleset instead of a protection rule.
func (r *Repository) SetRuleset(checks ...string) {
	defer r.server.lock()()
	r.ruleset = checks
}

// SetConversation starts or resolves a pull request's one review thread.
func (r *Repository) SetConversation(number int, resolved bool) {
	defer r.server.lock()()
	r.issues[number-1].threads = []object{{"isResolved": resolved}}
}

// latestReviews returns each reviewer's last decision.
func (p *Issue) latestReviews() (latest []object) {
	seen := map[string]bool{}
	for _, review := range slices.Backward(p.reviews) {
		if login, state := stringField(review["user"], "login"), stringField(review, "state"); !seen[login] && state != "COMMENTED" {
			seen[login], latest = true, append(latest, review)
		}
	}
	return latest
}

// reviewDecision is nil unless a protection rule requires reviews.
func (r *Repository) reviewDecision(p *Issue) any {
	if r.required == nil {
		return nil
	}
	for _, state := range []string{"CHANGES_REQUESTED", "APPROVED"} {
		if slices.ContainsFunc(p.latestReviews(), func(review object) bool { return review["state"] == state }) {
			return state
		}
	}
	return "REVIEW_REQUIRED"
}

func (r *Repository) checkMergeable(p *Issue) error {
	for _, name := range slices.Concat(r.required, r.ruleset) {
		if !slices.Contains([]string{"success", "neutral", "skipped"}, r.latestCheck(p.head, name).State) {
			return fmt.Errorf("required check %s has not passed", name)
		}
	}
	if decision := r.reviewDecision(p); decision != nil && decision != "APPROVED" {
		return errors.New("an approval is required")
	}
	if r.ruleset != nil && len(p.threads) > 0 && p.threads[0]["isResolved"] == false {
		return errors.New("a conversation must be resolved")
	}
	return nil
}

func (r *Repository) mergeableState(p *Issue) string {
	switch {
	case p.mergeable == nil:
		return "unknown"
	case !*p.mergeable:
		return "dirty"
	case r.checkMergeable(p) != nil:
		return "blocked"
	}
	return "clean"
}

func (s *Server) protectionRoutes() {
	const repo = " /repos/{owner}/{repo}"
	s.Handle("GET"+repo+"/branches/{branch}", "contents:read", func(c *Call) (int, any) {
		checks := []object{}
		for _, name := range c.Repository.required {
			checks = append(checks, object{"context": name, "app_id": nil})
		}
		return http.StatusOK, object{"protected": len(checks) > 0, "protection": object{"required_status_checks": object{"checks": checks}}}
	})
	s.Handle("GET"+repo+"/rules/branches/{branch}", "metadata:read", func(c *Call) (int, any) {
		var checks, rules []object
		for _, name := range c.Repository.ruleset {
			checks = append(checks, object{"context": name})
		}
		if checks != nil {
			rules = []object{{"type": "required_status_checks", "parameters": object{"required_status_checks": checks}},
				{"type": "pull_request", "parameters": object{"required_review_thread_resolution": true}}}
		}
		return http.StatusOK, c.requestedPage(append(rules, c.Repository.reviewRules...))
	})
	s.Handle("PUT"+repo+"/pulls/{pull_number}/merge", "contents:write", s.withoutLock(func(c *Call) (int, any) {
		defer s.lock()() // sends the merge's webhooks
		return withIssue(mergePull)(c)
	}))
}

func mergePull(c *Call, p *Issue) (int, any) {
	if sha := stringField(c.Body, "sha"); sha != "" && sha != p.head {
		return errorResponse(http.StatusConflict, "Head branch was modified. Review and try the merge again.")
	}
	if err := c.Repository.mergePull(p, Bot, stringField(c.Body, "merge_method")); err != nil {
		return errorResponse(http.StatusMethodNotAllowed, err.Error())
	}
	return http.StatusOK, object{"merged": true, "sha": p.mergeCommit}
}

// reviewData is the response to the GraphQL query about a pull request's reviews.
func (r *Repository) reviewData(p *Issue) object {
	var reviews []object
	for _, review := range p.latestReviews() {
		reviews = append(reviews, object{"state": review["state"], "author": object{"login": stringField(review["user"], "login")}, "commit": object{"oid": review["commit_id"]}})
	}
	return object{"reviewDecision": r.reviewDecision(p), "baseRef": object{"refUpdateRule": r.updateRule()},
		"latestOpinionatedReviews": object{"nodes": reviews}, "reviewThreads": object{"nodes": p.threads, "pageInfo": object{"hasNextPage": false}}}
}
