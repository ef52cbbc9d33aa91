package web

import (
	"html/template"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"sync"

	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/support/manual"
	"github.com/assize-iac/assize/internal/support/problem"
)

type link struct{ Text, URL string }

// A section is an entry of the main navigation. Path is relative to the organisation.
type section struct{ Name, Path, Icon string }

// A page is a handler's input to a template.
type page struct {
	Title   string
	Section string // name of the current section
	Crumbs  []link // the breadcrumbs between the organisation and the title
	Data    any
}

// A view is the data with which a page's template is executed.
type view struct {
	page
	postgres.BrowserSession
	Org      postgres.Organisation
	Base     string // the organisation's path
	Path     string
	Sections []section
	Notice   string
	Error    *problem.Error // the error of a rejected form
	r        *request
}

// Can reports whether the user has a permission in the whole organisation.
func (v view) Can(p identity.Permission) bool {
	return v.r.can(p, identity.Scope{Organisation: v.Org.ID})
}

// Query returns a parameter of the page's URL.
func (v view) Query(name string) string { return v.r.URL.Query().Get(name) }

// Form returns the rejected input of the form whose action ends with suffix.
func (v view) Form(suffix string) form {
	if v.Error == nil || !strings.HasSuffix(v.Path, suffix) {
		return form{}
	}
	return form{Rejected: true, values: v.r.PostForm, hadFile: v.r.archive != nil}
}

type form struct {
	Rejected bool
	values   url.Values
	hadFile  bool
}

// Lost reports whether the user had filled in a secret or the file, which are never sent back.
// The template must then require it, or saving again would silently leave it out.
func (f form) Lost(name string) bool {
	return f.values.Get(name) != "" || name == "archive" && f.hadFile
}

// Value returns the user's input, or initial if the form was not submitted.
func (f form) Value(name string, initial any) any {
	if f.Rejected {
		return f.values.Get(name)
	}
	return initial
}

// Has reports whether a checkbox or option is selected: by the user's input if the form was rejected, and otherwise by
// initial.
func (f form) Has(name, value string, initial bool) bool {
	if f.Rejected {
		return slices.Contains(f.values[name], value)
	}
	return initial
}

// templates caches each page's template, parsed on first use to keep start-up fast.
var templates sync.Map

func loadTemplate(name string) (*template.Template, error) {
	if t, ok := templates.Load(name); ok {
		return t.(*template.Template), nil
	}
	// The second pattern matches NAME.html and the page's own parts, NAME.PART.html.
	t, err := template.New(name).Funcs(formatFuncs()).Funcs(pageFuncs()).ParseFS(files, "templates/*.part.html", "templates/"+name+".*")
	if err == nil {
		templates.Store(name, t)
	}
	return t, err
}

// renderPage writes templates/NAME.html, which defines "main" and optionally "head", in the layout.
func (r *request) renderPage(name string, p page) error {
	if r.rejected != nil {
		return r.writeBlock(statusOf(r.rejected), name, "layout", p)
	}
	return r.writeBlock(http.StatusOK, name, "layout", p)
}

// writeBlock executes one block of a page's template.
func (r *request) writeBlock(status int, name, block string, p page) error {
	t, err := loadTemplate(name)
	if err != nil {
		return err
	}
	v := view{page: p, BrowserSession: r.session, Org: r.org, Path: r.URL.Path, Sections: sections, r: r}
	if v.Org.ID == "" && len(v.Organisations) > 0 {
		v.Org = v.Organisations[0]
	}
	v.Base = orgPath(v.Org.Name)
	if r.rejected != nil {
		v.Error = publicError(r.rejected)
	}
	if v.Notice = r.cookieValue(noticeCookie); v.Notice != "" && !r.isBackground() {
		setCookie(r.w, noticeCookie, "", -1)
	}
	var b strings.Builder
	if err := t.ExecuteTemplate(&b, block, v); err != nil {
		return err
	}
	r.w.Header().Set("Content-Type", "text/html; charset=utf-8")
	r.w.WriteHeader(status)
	_, _ = io.WriteString(r.w, manual.LinkHTML(b.String())) // fails only if the client is gone
	return nil
}
