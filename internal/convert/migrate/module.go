package migrate

import (
	"context"
	"io"
	"net/http"
	"net/url"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/convert/origin"
	"github.com/assize-iac/assize/internal/support/problem"
)

func (p *pass) copyModules(ctx context.Context) error {
	collection := p.destination.organisationPath("registry-modules")
	existing, err := p.listExisting(ctx, "registry-modules")
	if err != nil {
		return err
	}
	type version struct {
		module         origin.Resource
		number, status string // the status is the destination's; "" if it lacks the version
	}
	var versions []version
	var followers []follower
	for _, module := range p.modules {
		name := moduleName(module)
		if module.Text("registry-name") == "public" || !strings.EqualFold(module.Text("namespace"), p.source.ID) {
			p.recordOmission(kindModule, module.Text("namespace")+"/"+name, "it belongs to the public registry or to another organisation")
			continue
		}
		p.noteIneffective(kindModule, name, "registry-modules", pickAttributes(module.Attributes, "no-code", "test-config"))
		o := object{kind: kindModule, name: name, sourceID: module.ID, collection: collection, Resource: origin.Resource{Type: "registry-modules"},
			initial: pickAttributes(module.Attributes, "name", "provider", "registry-name")}
		stored, ok := p.ensureObject(ctx, o, takeMatch(&existing, func(r origin.Resource) bool {
			return r.Text("registry-name") == "private" && strings.EqualFold(moduleName(r), name)
		}))
		if !ok {
			continue
		}
		if !isEmpty(module.Object("vcs-repo")["branch"]) {
			p.recordOmission(kindRepository, "module "+name, "modules are published from tags, not from a branch")
		} else {
			followers = append(followers, follower{name: "module " + name, path: p.modulePath(module), source: module, stored: stored})
		}
		have := versionStatuses(stored)
		wanted := versionStatuses(module)
		for number := range have {
			if wanted[number] == "" {
				p.noteSurplus(kindModuleVersion, name+" "+number, reasonKept)
			}
		}
		for number, status := range wanted {
			switch {
			case status != "ok" && have[number] == "ok":
				p.noteSurplus(kindModuleVersion, name+" "+number, "the source no longer serves it; use assize module delete")
			case status != "ok":
				p.recordOmission(kindModuleVersion, name+" "+number, "the source has not published it")
			default:
				versions = append(versions, version{module, number, have[number]})
			}
		}
	}
	p.noteUnmatched(kindModule, existing)
	forEach(ctx, p.Options, "copying module versions", versions, func(v version) {
		p.ensureModuleVersion(ctx, v.module, v.number, v.status)
	})
	// Link repositories last, so that the server does not publish the same versions while they are copied.
	for _, f := range followers {
		p.copyRepository(ctx, f)
	}
	return nil
}

// ensureModuleVersion copies a module version. If the destination already has it, with the status "ok", it compares the
// two instead, and replaces a different version if that is allowed.
func (p *pass) ensureModuleVersion(ctx context.Context, module origin.Resource, number, status string) {
	name := moduleName(module) + " " + number
	write := func() error { return p.copyModuleVersion(ctx, module, number, status) }
	id := p.idOf(module.ID)
	key := p.journalKey(kindModuleVersion, id, number)
	if status != "ok" {
		p.checkError(kindModuleVersion, name, p.createPart(key, id, kindModuleVersion, name, write))
		return
	}
	p.remember(key, id)
	different, err := p.compareModuleVersion(ctx, module, number)
	if err == nil {
		err = p.replaceIfAllowed(kindModuleVersion, name, different, write)
	}
	p.checkError(kindModuleVersion, name, err)
}

func (p *pass) modulePath(module origin.Resource) string {
	return joinPath(p.destination.organisationPath("registry-modules"), "private", p.destination.Organisation, module.Name(), module.Text("provider"))
}

func moduleName(module origin.Resource) string { return module.Name() + "/" + module.Text("provider") }

func versionStatuses(module origin.Resource) map[string]string {
	statuses := map[string]string{}
	for _, entry := range module.List("version-statuses") {
		members, _ := entry.(map[string]any)
		version := origin.Resource{Attributes: members}
		statuses[version.Text("version")] = version.Text("status")
	}
	return statuses
}

// compareModuleVersion reads both archives, because a deleted version can be published again with other files.
func (p *pass) compareModuleVersion(ctx context.Context, module origin.Resource, number string) ([]string, error) {
	name, provider := module.Name(), module.Text("provider")
	res, err := p.destination.Do(ctx, http.MethodGet, joinPath("/api/registry/v1/modules", p.destination.Organisation, name, provider, number, "download"), "", nil)
	if err != nil {
		return nil, err
	}
	res.Body.Close()
	stored, err := url.Parse(res.Header.Get("X-Terraform-Get"))
	if err != nil || stored.Path == "" {
		return nil, problem.New(api.Unavailable, "%s returned HTTP %d for the archive to compare with", p.destination.Address(), res.StatusCode)
	}
	return p.compareArchives(ctx, func() (io.ReadCloser, error) { return p.source.DownloadModule(ctx, name, provider, number) }, stored.RequestURI())
}

// copyModuleVersion replaces a published version, and reuses one that an interrupted pass has left without its archive.
func (p *pass) copyModuleVersion(ctx context.Context, module origin.Resource, number, status string) error {
	name, provider, path := module.Name(), module.Text("provider"), p.modulePath(module)
	open := func() (io.ReadCloser, error) { return p.source.DownloadModule(ctx, name, provider, number) }
	return p.transferArchive(ctx, open, func() (_ string, err error) {
		var stored origin.Resource
		if status == "ok" {
			if _, err := p.destination.callAPI(ctx, http.MethodDelete, "/api/v2/"+joinPath(path, number), nil, nil); err != nil {
				return "", err
			}
		}
		if status != "" && status != "ok" {
			stored, err = p.destination.getResource(ctx, path+"/version?module_version="+url.QueryEscape(number))
		} else {
			wanted := origin.Resource{Type: "registry-module-versions", Attributes: map[string]any{"version": number}}
			stored, _, err = p.destination.writeResource(ctx, http.MethodPost, path+"/versions", wanted)
		}
		address, _ := stored.Links["upload"].(string)
		return address, err
	})
}
