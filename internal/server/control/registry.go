package control

import (
	"archive/tar"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"io"
	"strings"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/server/moduledoc"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/support/lazy"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/vcslink"
)

// PrivateRegistry is the registry whose modules this server serves.
const PrivateRegistry = "private"

// ModuleSettings are the stored settings of a registry module, named as in the Terraform Cloud API.
type ModuleSettings struct {
	Registry  string `json:"registry-name"`
	Namespace string `json:"namespace,omitempty"` // a private module uses the organisation's name instead
	Name      string `json:"name"`
	Provider  string `json:"provider"`
	NoCode    bool   `json:"no-code"`
}

// Key returns the name under which the module is stored.
func (s ModuleSettings) Key() string {
	return strings.Join([]string{s.Registry, s.Namespace, s.Name, s.Provider}, "/")
}

// moduleProvider matches the provider names that the tools accept in a module's source address.
var moduleProvider = lazy.Regexp(`^[0-9a-z]{1,64}$`)

// Validate checks the parts of a new module's address.
func (s ModuleSettings) Validate() error {
	switch {
	case s.Registry != PrivateRegistry && s.Registry != "public":
		return problem.New(api.Invalid, "invalid registry name").WithHint("use private or public")
	case !vcslink.IsModuleWord(s.Name) || !vcslink.IsModuleWord(s.Provider) || s.Registry == "public" && !vcslink.IsModuleWord(s.Namespace):
		return problem.New(api.Invalid, "invalid module name, provider or namespace").WithHint("1 to 64 letters and digits, with - and _ between them")
	}
	return nil
}

// ValidateModuleVersion accepts a semantic version of up to 128 bytes.
func ValidateModuleVersion(version string) error {
	if !vcslink.IsVersion(version) {
		return problem.New(api.Invalid, "invalid module version").WithHint("use a semantic version such as 1.2.3; see docs/reference/protocol.md")
	}
	return nil
}

// RegistryModules returns the private modules of an organisation, by its name.
func (c *Control) RegistryModules(ctx context.Context, who identity.Principal, organisation string) ([]v1.RegistryModule, error) {
	return viewResult(ctx, c, func(v *postgres.View) ([]v1.RegistryModule, error) {
		o, err := v.Home(ctx, who, organisation)
		if err != nil {
			return nil, err
		}
		stored, err := v.Resources(ctx, who, postgres.Module, o.ID)
		var all []v1.RegistryModule
		for _, d := range stored {
			if !strings.HasPrefix(d.Name, PrivateRegistry+"/") {
				continue
			}
			m, err := describeModule(ctx, v, who, d)
			if err != nil {
				return nil, err
			}
			all = append(all, m)
		}
		return all, err
	})
}

func describeModule(ctx context.Context, v *postgres.View, who identity.Principal, d postgres.Resource) (v1.RegistryModule, error) {
	var s ModuleSettings
	if err := json.Unmarshal(d.Settings, &s); err != nil {
		return v1.RegistryModule{}, err
	}
	m := v1.RegistryModule{ID: d.ID, Name: s.Name, Provider: s.Provider, Versions: []string{}}
	versions, err := v.Resources(ctx, who, postgres.ModuleVersion, d.ID)
	for _, version := range versions {
		if version.Digest != "" {
			m.Versions = append(m.Versions, version.Name)
		}
	}
	return m, err
}

// findOrPrepare returns the stored resource of the given kind and name, or a new resource that is not stored yet.
func findOrPrepare(ctx context.Context, v *postgres.View, who identity.Principal, kind postgres.ResourceKind, parent, name string) (postgres.Resource, error) {
	all, err := v.Resources(ctx, who, kind, parent)
	for _, d := range all {
		if strings.EqualFold(d.Name, name) {
			return d, nil
		}
	}
	d := postgres.NewResource(kind, parent)
	d.Name = name
	return d, err
}

func findModule(ctx context.Context, v *postgres.View, who identity.Principal, at v1.ModuleAddress) (postgres.Resource, error) {
	o, err := v.Home(ctx, who, at.Organisation)
	if err != nil {
		return postgres.Resource{}, err
	}
	s := ModuleSettings{Registry: PrivateRegistry, Name: at.Name, Provider: at.Provider}
	if err := s.Validate(); err != nil {
		return postgres.Resource{}, err
	}
	d, err := findOrPrepare(ctx, v, who, postgres.Module, o.ID, s.Key())
	if err == nil && d.Created.IsZero() {
		d.Settings, err = json.Marshal(s)
	}
	return d, err
}

// PublishModule uploads a version that does not exist yet, or whose upload has failed.
func (c *Control) PublishModule(ctx context.Context, who identity.Principal, at v1.ModuleAddress, number string, archive io.Reader) (v1.RegistryModule, error) {
	// The version is first created in a transaction that is rolled back, only to check the request. That way a refused
	// archive leaves no empty module or version.
	var version postgres.Resource
	rollBack := problem.New(api.Conflict, "the reservation was only a check")
	err := c.Update(ctx, func(u *postgres.Update) (err error) {
		if version, err = reserveModuleVersion(ctx, u, who, at, number, ""); err == nil {
			_, err = u.ResourceToChange(ctx, who, postgres.ModuleVersion, version.ID)
		}
		return cmp.Or(err, error(rollBack))
	})
	if !errors.Is(err, rollBack) {
		return v1.RegistryModule{}, err
	}
	kept, err := c.storeUpload(ctx, postgres.ModuleVersion, version.ID, archive, readModuleArchive)
	if err != nil {
		return v1.RegistryModule{}, err
	}
	id := version.ID // The stored archive belongs to this ID, so the version that is now created for good must have the same ID.
	version, err = updateResult(ctx, c, func(u *postgres.Update) (postgres.Resource, error) {
		if _, err := reserveModuleVersion(ctx, u, who, at, number, id); err != nil {
			return postgres.Resource{}, err
		}
		return u.KeepUpload(ctx, who, postgres.ModuleVersion, id, kept)
	})
	if err != nil {
		return v1.RegistryModule{}, err
	}
	return viewResult(ctx, c, func(v *postgres.View) (v1.RegistryModule, error) {
		module, err := v.Resource(ctx, who, postgres.Module, version.Parent)
		if err != nil {
			return v1.RegistryModule{}, err
		}
		return describeModule(ctx, v, who, module)
	})
}

// reserveModuleVersion finds or creates a module version that has no archive. If id is not "", the version must have
// that ID.
func reserveModuleVersion(ctx context.Context, u *postgres.Update, who identity.Principal, at v1.ModuleAddress, number, id string) (version postgres.Resource, _ error) {
	module, err := findModule(ctx, &u.View, who, at)
	if err != nil {
		return version, err
	}
	if !moduleProvider().MatchString(at.Provider) {
		return version, problem.New(api.Invalid, "invalid provider %q: a module's source allows only lowercase letters and digits", at.Provider)
	}
	if err := ValidateModuleVersion(number); err != nil {
		return version, err
	}
	if module.Created.IsZero() {
		if module, err = u.CreateResource(ctx, who, module); err != nil {
			return version, err
		}
	}
	version, err = findOrPrepare(ctx, &u.View, who, postgres.ModuleVersion, module.ID, number)
	switch {
	case err != nil:
		return version, err
	case version.Digest != "":
		return version, problem.New(api.Conflict, "version %s of module %s/%s already exists", number, at.Name, at.Provider).
			WithAction(problem.DeleteModule.For(at.Name+"/"+at.Provider, number).Between("publish a new version, or first run ", ""))
	case version.Created.IsZero():
		version.ID = cmp.Or(id, version.ID)
		return u.CreateResource(ctx, who, version)
	case id != "" && id != version.ID:
		return version, problem.New(api.Conflict, "version %s of module %s/%s is being published by another request", number, at.Name, at.Provider)
	}
	return version, nil
}

// DeleteModule deletes one version or, if number is empty, the module with all versions.
func (c *Control) DeleteModule(ctx context.Context, who identity.Principal, at v1.ModuleAddress, number string) error {
	return c.Update(ctx, func(u *postgres.Update) error {
		module, err := findModule(ctx, &u.View, who, at)
		switch {
		case err != nil:
			return err
		case module.Created.IsZero():
			return problem.New(api.NotFound, "module %s/%s not found", at.Name, at.Provider).WithAction(problem.ListModules.Action())
		case number == "":
			return u.DeleteResource(ctx, who, postgres.Module, module.ID)
		}
		version, err := findOrPrepare(ctx, &u.View, who, postgres.ModuleVersion, module.ID, number)
		if err != nil {
			return err
		}
		if version.Created.IsZero() {
			return problem.New(api.NotFound, "module %s/%s has no version %.128q", at.Name, at.Provider, number).WithAction(problem.ListModules.Action())
		}
		return u.DeleteResource(ctx, who, postgres.ModuleVersion, version.ID)
	})
}

// DescribeModuleVersion returns the documentation in a version's archive.
func (c *Control) DescribeModuleVersion(ctx context.Context, who identity.Principal, module, number string) (doc moduledoc.Module, _ error) {
	version, err := viewResult(ctx, c, func(v *postgres.View) (postgres.Resource, error) {
		return findOrPrepare(ctx, v, who, postgres.ModuleVersion, module, number)
	})
	if err != nil {
		return doc, err
	}

	release, err := c.Heavy(ctx)
	if err != nil {
		return doc, err
	}
	defer release()
	archive, err := c.Download(ctx, who, postgres.ModuleVersion, version.ID)
	if err != nil {
		return doc, err
	}
	defer archive.Close()

	err = walkArchive(archive, func(h *tar.Header, content io.Reader) error { return doc.Add(h.Name, content) })
	return doc, err
}
