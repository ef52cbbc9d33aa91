package web

import (
	"cmp"
	"net/http"
	"net/url"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/server/control"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/support/problem"
)

func isNotFound(err error) bool { return err != nil && problem.Code(err) == api.NotFound }

// objectGone refuses a form whose object no longer exists, even if another now has its name.
func objectGone(noun string) error {
	return problem.New(api.NotFound, "nothing was changed: the %s of that page was deleted, or you no longer have access", noun).
		WithHint("open the current %s from its list", noun)
}

// checkFormID compares the ID that a form sends in a field with that of the object that its path names.
func (r *request) checkFormID(field, id, noun string) error {
	if sent := r.PostForm.Get(field); sent != "" && sent != id {
		return objectGone(noun)
	}
	return nil
}

func (s *server) stackByID(r *request, id string) (postgres.Stack, error) {
	k, err := control.Read(r.ctx, s.control, r.who, (*postgres.View).Stack, id)
	if err == nil && k.Organisation != r.org.ID {
		return postgres.Stack{}, notFound()
	}
	return k, err
}

// findStack returns the stack of a page or a form. Forms send the stack's ID, because its
// name can pass to another stack while the page is open.
func (s *server) findStack(r *request) (postgres.Stack, error) {
	if id := r.PostForm.Get("stack_id"); id != "" {
		k, err := s.stackByID(r, id)
		if isNotFound(err) {
			return k, objectGone("stack")
		}
		return k, err
	}
	k, err := s.control.StackByName(r.ctx, r.who, r.org.ID, r.PathValue("stack"))
	if isNotFound(err) && r.Method != http.MethodPost {
		return s.renamedStack(r, r.PathValue("stack"))
	}
	return k, err
}

func (s *server) renamedStack(r *request, name string) (k postgres.Stack, err error) {
	err = s.control.View(r.ctx, func(v *postgres.View) error {
		k, err = v.StackByFormerName(r.ctx, r.who, r.org.ID, name)
		return err
	})
	return k, err
}

// redirectToRenamed redirects a URL with a stack's former name.
func (r *request) redirectToRenamed(k postgres.Stack) error {
	parts := strings.Split(r.URL.RequestURI(), "/") // /orgs/ORG/stacks/STACK
	if _, query, last := strings.Cut(parts[4], "?"); last {
		parts[4] = url.PathEscape(k.Name) + "?" + query
	} else {
		parts[4] = url.PathEscape(k.Name)
	}
	if r.isBackground() {
		return r.redirectTo(strings.Join(parts, "/"), "")
	}
	return r.redirectTo(strings.Join(parts, "/"), "The stack "+r.PathValue("stack")+" was renamed to "+k.Name+".")
}

// findNamedStack returns the stack that a user has named by its ID, name or key.
func (s *server) findNamedStack(r *request, text string) (k postgres.Stack, err error) {
	if identity.IsID(identity.StackID, text) {
		return s.stackByID(r, text)
	}
	err = s.control.View(r.ctx, func(v *postgres.View) error {
		k, err = v.FindStack(r.ctx, r.who, r.org.ID, text)
		return err
	})
	return k, err
}

// readStackFilter returns the ID of the stack in ?stack=, which can also be a former name, or "".
func (s *server) readStackFilter(r *request) (string, error) {
	text := r.queryValue("stack")
	if text == "" || r.stack.ID != "" {
		return r.stack.ID, nil
	}
	k, err := s.findNamedStack(r, text)
	if isNotFound(err) {
		k, err = s.renamedStack(r, text)
	}
	if err == nil {
		r.stack = k
	}
	return r.stack.ID, err
}

// ScopedStack returns the stack that the page belongs to or is filtered by. It may be zero.
func (v view) ScopedStack() postgres.Stack { return v.r.stack }

// StackFilter returns the value of ?stack= for the page's links and forms: an ID if there is one.
func (v view) StackFilter() string { return cmp.Or(v.r.stack.ID, v.Query("stack")) }
