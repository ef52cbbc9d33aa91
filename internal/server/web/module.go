package web

import (
	"cmp"
	"html/template"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/server/moduledoc"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/vcslink"
)

func (s *server) moduleRoutes() []route {
	const registry = orgRoute + "/modules/registry"
	return []route{
		getRoute(orgRoute+"/modules", s.listModules),
		getRoute(registry, s.listRegistry),
		getRoute(registry+"/{module}/{provider}", s.showModule),
		withArchive(postRoute(registry, s.publishModule, s.listRegistry)),
		postRoute(registry+"/{module}/{provider}/delete", s.deleteModule, s.listRegistry),
	}
}

// listModules shows the modules that stacks use, and the start of the registry's list.
func (s *server) listModules(r *request) error {
	used, err := s.control.Modules(r.ctx, r.who, r.org.ID, "")
	if err != nil {
		return err
	}
	d := struct {
		listing[v1.Module]
		Published excerpt[registryModule]
	}{listing: searchRows(r, used, func(m v1.Module) string { return m.Key })}
	if r.can(identity.ModuleRead, r.orgScope()) {
		published, err := s.registryModules(r)
		if err != nil {
			return err
		}
		d.Published = excerptOf(published, 12)
	}
	return r.renderPage("modules", page{Title: "Modules", Section: "Modules", Data: d})
}

// A registryModule is a private module with its versions from the highest to the lowest.
type registryModule struct {
	v1.RegistryModule
	Latest string // the version to use
}

// registryModules returns the private modules by name.
func (s *server) registryModules(r *request) ([]registryModule, error) {
	stored, err := s.control.RegistryModules(r.ctx, r.who, r.org.Name)
	var all []registryModule
	for _, m := range stored {
		vcslink.SortVersions(m.Versions)
		latest := vcslink.LatestVersion(m.Versions)
		slices.Reverse(m.Versions)
		all = append(all, registryModule{m, latest})
	}
	slices.SortFunc(all, func(a, b registryModule) int { return strings.Compare(moduleName(a), moduleName(b)) })
	return all, err
}

func moduleName(m registryModule) string { return m.Name + "/" + m.Provider }

func (s *server) listRegistry(r *request) error {
	all, err := s.registryModules(r)
	if err != nil {
		return err
	}
	_, host, _ := strings.Cut(s.URL, "://")
	return r.renderPage("registry", r.subpage("Modules", "Private registry", struct {
		listing[registryModule]
		Host   string
		Usable bool // the host name has a dot, which a module registry needs
	}{searchRows(r, all, moduleName), host, strings.Contains(host, ".")}))
}

func (s *server) showModule(r *request) error {
	all, err := s.registryModules(r)
	if err != nil {
		return err
	}
	i := slices.IndexFunc(all, func(m registryModule) bool { return moduleName(m) == r.PathValue("module")+"/"+r.PathValue("provider") })
	if i < 0 {
		return problem.New(api.NotFound, "module not found").WithAction(problem.ListModules.Action())
	}

	m := all[i]
	version := cmp.Or(r.queryValue("version"), m.Latest)
	doc, err := s.control.DescribeModuleVersion(r.ctx, r.who, m.ID, version)
	if err != nil {
		return err
	}

	_, host, _ := strings.Cut(s.URL, "://")
	return r.renderPage("registrymodule", r.subpage("Modules", moduleName(m), struct {
		registryModule
		Host, Version string
		Doc           moduledoc.Module
		Readme        template.HTML
	}{m, host, version, doc, template.HTML(doc.Readme)}))
}

func (s *server) publishModule(r *request) error {
	archive := r.archive
	if archive == nil {
		archive = strings.NewReader("") // without a file, publishing fails as for an invalid archive
	}
	at := v1.ModuleAddress{Organisation: r.org.Name, Name: r.formField("name"), Provider: r.formField("provider")}
	_, err := s.control.PublishModule(r.ctx, r.who, at, strings.TrimPrefix(r.formField("number"), "v"), archive)
	return r.finishForm(err, "/modules/registry", "Module version published.")
}

// deleteModule deletes the version in the form, or without one the whole module.
func (s *server) deleteModule(r *request) error {
	at := v1.ModuleAddress{Organisation: r.org.Name, Name: r.PathValue("module"), Provider: r.PathValue("provider")}
	notice := "Module deleted."
	if r.formField("number") != "" {
		notice = "Module version deleted."
	}
	return r.finishForm(s.control.DeleteModule(r.ctx, r.who, at, r.formField("number")), "/modules/registry", notice)
}
