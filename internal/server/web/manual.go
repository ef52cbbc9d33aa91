package web

import (
	"html/template"
	"io/fs"
	"net/http"
	"path"
	"strings"

	"github.com/assize-iac/assize/internal/server/manualpage"
	"github.com/assize-iac/assize/internal/support/manual"
)

// manualRoutes are public, because pull request comments link to them and their readers need no account.
func (s *server) manualRoutes() []route {
	return []route{publicRoute(getRoute("/docs/{page...}", s.showManual))}
}

func (s *server) showManual(r *request) error {
	name := r.PathValue("page")
	if path.Dir(name) == "images" && s.Manual != nil {
		if _, err := fs.Stat(s.Manual, name); err != nil {
			return notFound()
		}
		http.ServeFileFS(r.w, r.Request, s.Manual, name)
		return nil
	}

	address := manual.ParseAddress(name)
	if err := manual.CheckPage(s.Manual, address); err != nil {
		return err
	}
	if address.Page != name { // relative links work only at the page's own address
		return r.redirectTo("/"+address.String(), "")
	}
	rendered, err := s.renderManualPage(name)
	if err != nil {
		return err
	}
	data := struct {
		Content template.HTML
		Version string
	}{template.HTML(rendered.HTML), s.Version}
	return r.renderPage("manual", page{Title: strings.ReplaceAll(rendered.Title, "`", ""), Data: data})
}

// renderManualPage renders each page once, because anyone can request it.
func (s *server) renderManualPage(name string) (manualpage.Page, error) {
	if cached, ok := s.manualPages.Load(name); ok {
		return cached.(manualpage.Page), nil
	}
	rendered, err := manualpage.Render(s.Manual, name, manual.SourceSite(s.Version))
	if err == nil {
		s.manualPages.Store(name, rendered)
	}
	return rendered, err
}
