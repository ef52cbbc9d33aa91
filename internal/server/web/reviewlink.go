package web

import (
	"net/url"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/report/group"
)

// reviewLinkRoutes are public, because the link is the reader's credential. The server does not log the value of a path
// wildcard that is named {secret}.
func (s *server) reviewLinkRoutes() []route {
	return []route{publicRoute(getRoute("/reviews/{rollout}/{secret}", s.showLinkedReview))}
}

// A linkedReview is the page of a review link, or a guest's page of a rollout or a run.
type linkedReview struct {
	v1.Rollout
	Report *group.Report
	Stack  string // the key of the only stack that is shown, or "" for all

	ForGuest    bool
	IsReplaced  bool   // the stack has a later run than the one that is shown
	Logs        string // the path of the run's logs, if the guest may read them
	HasApplyLog bool
}

// StackLink returns the address of the page that has the whole diff of a stack. That of a review link is relative, so
// that it keeps the secret.
func (v linkedReview) StackLink(key string) string {
	if !v.ForGuest {
		return "?stack=" + url.QueryEscape(key)
	}
	for _, s := range v.Stacks {
		if s.Key == key {
			return s.RunURL
		}
	}
	return ""
}

func (s *server) showLinkedReview(r *request) error {
	r.w.Header().Set("Referrer-Policy", "no-referrer")
	r.w.Header().Set("X-Robots-Tag", "noindex, nofollow")

	key := r.URL.Query().Get("stack")
	x, err := s.readLinkedReview(r, key)
	if err != nil {
		return err
	}
	return r.renderPage("review", page{Title: "Review of " + x.RepositoryName, Data: linkedReview{Rollout: x, Report: group.Rollout(x), Stack: key}})
}

// readLinkedReview loads the review that a review link names, one request at a time. Anyone can have the link of a
// public repository, so these requests must not use up the capacity that runs need.
func (s *server) readLinkedReview(r *request, key string) (v1.Rollout, error) {
	s.reviewing.Lock()
	defer s.reviewing.Unlock()
	return s.control.LinkedReview(r.ctx, r.PathValue("rollout"), r.PathValue("secret"), key)
}
