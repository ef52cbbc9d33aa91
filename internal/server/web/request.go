package web

import (
	"cmp"
	"context"
	"errors"
	"io"
	"mime"
	"net/http"
	"net/url"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/server/control"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/support/problem"
)

const (
	formMax = 1 << 20

	// The form-action directive comes last, so that a page can append another allowed origin to it.
	contentSecurityPolicy = "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; " +
		"base-uri 'none'; frame-ancestors 'none'; form-action 'self'"
)

type request struct {
	*http.Request
	w        http.ResponseWriter
	ctx      context.Context
	who      identity.Principal
	session  postgres.BrowserSession
	guest    control.Guest         // set only for the handlers of guests
	org      postgres.Organisation // named by {org}
	stack    postgres.Stack        // the stack that the path's {stack} or else ?stack= names; may be zero
	archive  io.Reader             // the file of a multipart form, if any
	rejected error                 // why the submitted form is shown again
}

func (s *server) serveRoute(rt route, w http.ResponseWriter, raw *http.Request) {
	w.Header().Set("Content-Security-Policy", contentSecurityPolicy)
	w.Header().Set("Referrer-Policy", "same-origin") // no-referrer would blank Origin, the CSRF check's fallback
	w.Header().Set("Cache-Control", "no-store")
	r := &request{Request: raw, w: w, ctx: raw.Context()}
	err := s.dispatchRoute(rt, r)
	if err != nil {
		err = s.serveGuest(rt, r, err)
	}
	if err == nil {
		return
	}
	s.Failed(raw, err)
	if problem.Code(err) == api.Unauthenticated && r.who.ID == "" && !rt.public && !r.isBackground() {
		if raw.Method == http.MethodPost {
			setCookie(w, noticeCookie, "Your session has ended, so nothing was saved. Sign in to return to the form.", 60)
		}
		http.Redirect(w, raw, "/login?next="+url.QueryEscape(r.returnPath()), http.StatusSeeOther)
		return
	}
	r.rejected = nil
	status := statusOf(err)
	if err := r.writeBlock(status, "error", "layout", page{Title: http.StatusText(status), Data: publicError(err)}); err != nil {
		http.Error(w, "cannot render the page", http.StatusInternalServerError)
	}
}

func (s *server) dispatchRoute(rt route, r *request) error {
	if new(http.CrossOriginProtection).Check(r.Request) != nil {
		return problem.New(api.Forbidden, "this form was sent from another site").WithHint("open Assize directly and try again")
	}
	if !rt.public {
		if err := s.authenticateRequest(r); err != nil {
			return err
		}
		if err := r.mergeRepeatedFilters(); err != nil {
			return err
		}
	}
	if err := r.parseForm(cmp.Or(rt.bodyMax, formMax)); err != nil {
		return err
	}
	err := rt.handle(r)
	if err == nil || rt.form == nil {
		return err
	}
	s.Failed(r.Request, err)
	r.rejected = err
	return rt.form(r)
}

func (s *server) authenticateRequest(r *request) (err error) {
	if r.session, err = s.control.BrowserSession(r.ctx, r.cookieValue(sessionCookie), !r.isBackground()); err != nil {
		return err
	}
	r.who = r.session.Who
	name := r.PathValue("org")
	if name == "" {
		return nil
	}
	for _, o := range r.session.Organisations {
		if strings.EqualFold(o.Name, name) {
			r.org = o
			return nil
		}
	}
	return notFound()
}

func (r *request) parseForm(limit int64) error {
	r.Body = http.MaxBytesReader(r.w, r.Body, limit)
	if r.ParseForm() == nil {
		return nil
	}
	return problem.New(api.Invalid, "invalid form: malformed or larger than %d MiB", limit>>20).WithHint("go back and check your input")
}

// isBackground reports whether a script sent the request.
func (r *request) isBackground() bool {
	return r.Header.Get("X-Background") != "" || r.Header.Get("Accept") == "text/event-stream"
}

// returnPath is the page to show after signing in. For a form, that is the page it was on.
func (r *request) returnPath() string {
	if r.Method != http.MethodPost {
		return r.URL.RequestURI()
	}
	if from, err := url.Parse(r.Referer()); err == nil {
		return from.RequestURI()
	}
	return "/"
}

// FormPage returns the address of the page that a rejected form was on, if the browser has sent it.
func (v view) FormPage() string {
	if path := localPath(v.r.returnPath()); v.Who.ID != "" && path != "/" {
		return path
	}
	return ""
}

// formField returns a form or query value without surrounding space.
func (r *request) formField(name string) string { return strings.TrimSpace(r.FormValue(name)) }

// formText is [request.formField] for a textarea. It converts the CRLF line breaks that browsers send to LF.
func (r *request) formText(name string) string {
	return strings.ReplaceAll(r.formField(name), "\r\n", "\n")
}

// normaliseText returns text as a textarea holds it: valid UTF-8, with LF for every line break.
func normaliseText(text string) string {
	return strings.NewReplacer("\r\n", "\n", "\r", "\n").Replace(string([]rune(text)))
}

// editedText returns a textarea's exact value. Browsers rewrite line breaks, so an untouched value is
// returned as stored, and an edited one keeps CRLF if all stored lines had it.
func (r *request) editedText(name, stored string) string {
	text, breaks := normaliseText(r.PostFormValue(name)), strings.Count(stored, "\r\n")
	switch {
	case text == normaliseText(stored):
		return stored
	case breaks > 0 && breaks == strings.Count(stored, "\n"):
		return strings.ReplaceAll(text, "\n", "\r\n")
	}
	return text
}

// editedProse is like formText, but returns the stored text if the user has not edited the field.
func (r *request) editedProse(name, stored string) string {
	text, shown := r.formText(name), strings.TrimSpace(normaliseText(stored))
	if text == shown {
		return stored
	}
	return text
}

// editedLine is like editedProse, but for a single-line input, from which browsers drop line breaks.
func (r *request) editedLine(name, stored string) string {
	if r.formField(name) == strings.TrimSpace(strings.ReplaceAll(normaliseText(stored), "\n", "")) {
		return stored
	}
	return r.formField(name)
}

// formLines returns the non-empty lines of a textarea.
func (r *request) formLines(name string) (lines []string) {
	for line := range strings.Lines(r.formField(name)) {
		if line = strings.TrimSpace(line); line != "" {
			lines = append(lines, line)
		}
	}
	return lines
}

// setAttachment makes the response a download.
func (r *request) setAttachment(name, contentType string) {
	r.w.Header().Set("Content-Type", contentType)
	r.w.Header().Set("Content-Disposition", mime.FormatMediaType("attachment", map[string]string{"filename": name}))
}

// can reports whether the user has a permission. It only decides which controls a page shows; package control enforces
// the permission.
func (r *request) can(p identity.Permission, at identity.Scope) bool {
	return identity.Allowed(r.session.Grants, p, at)
}

// redirectTo sends the browser to path, which shows notice once unless it is empty.
func (r *request) redirectTo(path, notice string) error {
	if notice != "" {
		setCookie(r.w, noticeCookie, notice, 60)
	}
	http.Redirect(r.w, r.Request, path, http.StatusSeeOther)
	return nil
}

func statusOf(err error) int {
	switch problem.Code(err) {
	case api.Invalid:
		return http.StatusUnprocessableEntity
	case api.Unauthenticated:
		return http.StatusUnauthorized
	case api.Forbidden:
		return http.StatusForbidden
	case api.NotFound:
		return http.StatusNotFound
	case api.TooLarge:
		return http.StatusRequestEntityTooLarge
	case api.Limited:
		return http.StatusTooManyRequests
	case api.Unavailable:
		return http.StatusServiceUnavailable
	case api.Internal:
		return http.StatusInternalServerError
	}
	return http.StatusConflict
}

// publicError returns the part of an error that a user may see.
func publicError(err error) *problem.Error {
	if p, ok := errors.AsType[*problem.Error](err); ok && statusOf(err) != http.StatusInternalServerError {
		return p
	}
	return problem.New(api.Internal, "internal server error").WithHint("see the server log")
}
