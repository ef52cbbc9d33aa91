package web

import (
	"net/url"
	"strings"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/report/group"
	"github.com/assize-iac/assize/internal/server/control"
	"github.com/assize-iac/assize/internal/support/problem"
)

// This file serves guests: members of a repository who have no role on the server (docs/reference/forges.md#guests).
// They get pages of their own at the addresses that comments link to.

const (
	guestCookie = "__Host-assize-guest"
	// The cookie outlasts its pass, so that a later request goes to the forge without a stop at the sign-in page.
	guestCookieSeconds = 12 * 60 * 60
)

// withGuests lets a guest use a route, in place of a user who is refused.
func withGuests(r route, h handler) route {
	r.guest = h
	return r
}

// serveGuest returns the result of a route's handler for guests, or refusal if the browser is no guest's.
func (s *server) serveGuest(rt route, r *request, refusal error) error {
	code := problem.Code(refusal)
	isRefused := code == api.Unauthenticated || code == api.NotFound || code == api.Forbidden
	if rt.guest == nil || !isRefused {
		return refusal
	}
	var isGuest bool
	if r.guest, isGuest = s.control.OpenGuestPass(r.ctx, r.cookieValue(guestCookie)); !isGuest {
		return refusal
	}
	if !r.guest.IsExpired() {
		return rt.guest(r)
	}
	f, err := s.control.SignInForge(r.ctx)
	if err != nil {
		return refusal
	}
	return r.redirectTo("/auth/"+f.Kind+"?next="+url.QueryEscape(r.returnPath()), "")
}

// GuestLogin returns the login of the guest who sees the page, or "".
func (v view) GuestLogin() string { return v.r.guest.Login }

func (s *server) showGuestHome(r *request) error {
	return r.renderPage("guest", page{Title: "Signed in"})
}

func (s *server) showGuestRollout(r *request) error {
	view, err := s.control.GuestRollout(r.ctx, r.guest, r.PathValue("rollout"))
	if err != nil {
		return err
	}
	return r.renderGuestReview(view)
}

func (s *server) showGuestRun(r *request) error {
	view, err := s.control.GuestRun(r.ctx, r.guest, pathRunID(r))
	if err != nil {
		return err
	}
	return r.renderGuestReview(view)
}

func (r *request) renderGuestReview(view control.GuestView) error {
	data := linkedReview{Rollout: view.Rollout, Report: group.Rollout(view.Rollout), ForGuest: true}
	if x := view.Run; x != nil {
		data.Stack = x.Rollout.Key
		data.IsReplaced = view.Stacks[0].Run != x.ID
		if view.HasLogs {
			data.Logs = runPath(x.Organisation.Name, x.Stack.Name, x.ID) + "/logs"
			data.HasApplyLog = !data.IsReplaced && hasBegunApply(view.Stacks[0])
		}
	}
	return r.renderPage("review", page{Title: "Plans of " + view.RepositoryName, Data: data})
}

func hasBegunApply(s v1.RolloutStack) bool {
	return s.Apply != nil || s.Status == api.StackApplying || s.Status == api.StackApplied || s.Status == v1.StackUncertain
}

func (s *server) downloadGuestLog(r *request) error {
	id := pathRunID(r)
	return s.writeLog(r, id, func(q control.LogQuery) (control.Log, error) { return s.control.ReadGuestLog(r.ctx, r.guest, id, q) })
}

// pathRunID returns the ID of the run that the path names as tofu and terraform print it.
func pathRunID(r *request) string { return strings.Replace(r.PathValue("run"), "-", "_", 1) }
