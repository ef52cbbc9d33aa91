package postgres

import (
	"context"
	"encoding/json"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/vcslink"
)

// EditVCSLink changes the link of a stack, policy set or module, or removes it if edit is
// nil. It creates a missing policy set or module, and returns the target's ID.
func (u *Update) EditVCSLink(ctx context.Context, who identity.Principal, organisation string, kind vcslink.Kind, name string, edit func(*vcslink.Link)) (string, error) {
	target, settings, err := u.findLinkTarget(ctx, who, organisation, kind, name, edit != nil)
	if err != nil {
		return "", err
	}
	spec, err := u.currentSpec(ctx, who, organisation, target)
	if err != nil {
		return "", err
	}
	switch {
	case edit == nil && spec == nil:
		return "", problem.New(api.NotFound, "%s %s follows no repository", kind, name).WithHint("assize repo links")
	case edit == nil:
		spec = nil
	default:
		if spec == nil {
			spec = unlinkedSpec(kind, settings)
		}
		edit(spec)
		if err := spec.Validate(kind); err != nil {
			return "", err
		}
	}
	c, err := u.writeLinkSettings(ctx, who, organisation, target, spec)
	if err != nil {
		return "", err
	}
	if spec == nil {
		c.action = "repository:unlink"
		return target, u.guardChange(ctx, c, func() error { u.deleteVCSLink(target); return nil })
	}
	c.action, c.detail["repository"], c.detail["branch"] = "repository:link", spec.Repository, spec.Branch
	return target, u.guardChange(ctx, c, func() error { return u.saveVCSLink(ctx, who, organisation, target, *spec) })
}

func (u *Update) currentSpec(ctx context.Context, who identity.Principal, organisation, target string) (*vcslink.Link, error) {
	found, err := u.VCSLinks(ctx, who, organisation, target)
	if err != nil || len(found) == 0 {
		return nil, err
	}
	return &found[0].Spec, nil
}

// unlinkedSpec returns the directory and triggers in the settings of a stack, policy set or module that is not linked
// to a repository.
func unlinkedSpec(kind vcslink.Kind, settings json.RawMessage) *vcslink.Link {
	all := map[string]any{}
	_ = json.Unmarshal(settings, &all) // a policy set of the native API has no settings
	all["vcs-repo"] = struct{}{}
	text, _ := json.Marshal(all) // the map was decoded from JSON, so it encodes
	if spec, _ := vcslink.FromSettings(kind, text); spec != nil {
		return spec
	}
	return &vcslink.Link{Directory: "."}
}

// writeLinkSettings copies a VCS link into its target's settings, where /api/v2 shows it. It returns the call against
// which the change is authorised.
func (u *Update) writeLinkSettings(ctx context.Context, who identity.Principal, organisation, target string, spec *vcslink.Link) (call, error) {
	switch kind := kindOf(target); kind {
	case publishedSetID:
		return u.policySetCall(ctx, who, "", identity.PolicyAdmin, target)
	case identity.StackID:
		s, err := u.readStack(ctx, target)
		if err != nil {
			return call{}, err
		}
		if s.Settings, err = vcslink.WriteSettings(vcslink.Stack, s.Settings, spec); err != nil {
			return call{}, err
		}
		_, err = u.ChangeStack(ctx, who, s)
		return stackCall(who, "", identity.StackAdmin, s), err
	default:
		d, err := u.ChangeResource(ctx, who, kind, target, func(d *Resource) (err error) {
			d.Settings, err = vcslink.WriteSettings(linkKind(target), d.Settings, spec)
			return err
		})
		return resourceCall(who, "", kind.changePermission(), identity.Scope{Organisation: organisation}, d), err
	}
}

func (u *Update) findLinkTarget(ctx context.Context, who identity.Principal, organisation string, kind vcslink.Kind, name string, create bool) (id string, settings json.RawMessage, err error) {
	switch kind {
	case vcslink.Stack:
		s, err := u.FindStack(ctx, who, organisation, name)
		if err != nil && problem.Code(err) == api.NotFound {
			err = withCause(problem.New(api.NotFound, "stack %.100q not found, or you do not have access", name).
				WithHint("see assize stack list, or create it with assize stack create"), err)
		}
		return s.ID, s.Settings, err
	case vcslink.PolicySet:
		return u.findLinkedPolicySet(ctx, who, organisation, name, create)
	case vcslink.Module:
		d, err := u.findLinkedModule(ctx, who, organisation, name, create)
		return d.ID, d.Settings, err
	}
	return "", nil, problem.New(api.Invalid, "invalid kind %.40q: must be stack, policy-set or module", kind)
}

// findLinkedPolicySet finds a policy set by name or ID. It searches the sets of both /api/v2 and the native API, which
// have separate namespaces.
func (u *Update) findLinkedPolicySet(ctx context.Context, who identity.Principal, organisation, name string, create bool) (id string, settings json.RawMessage, err error) {
	sets, err := u.Resources(ctx, who, PolicySet, organisation)
	if err != nil {
		return "", nil, err
	}
	published, err := u.PolicySets(ctx, who, organisation)
	if err != nil {
		return "", nil, err
	}
	for _, set := range published {
		sets = append(sets, Resource{ID: set.ID, Name: set.Name})
	}
	sets = slices.DeleteFunc(sets, func(d Resource) bool { return d.ID != name && !strings.EqualFold(d.Name, name) })
	switch {
	case len(sets) == 1:
		return sets[0].ID, sets[0].Settings, nil
	case len(sets) > 1:
		return "", nil, problem.New(api.Conflict, "two policy sets are named %s", name).WithHint("use the ID %s or %s", sets[0].ID, sets[1].ID)
	case !create:
		return "", nil, problem.New(api.NotFound, "policy set %.100q not found", name).WithHint("assize repo links")
	}
	set, err := u.CreatePolicySet(ctx, who, "", organisation, name)
	return set.ID, nil, err
}

func (u *Update) findLinkedModule(ctx context.Context, who identity.Principal, organisation, address string, create bool) (Resource, error) {
	name, provider, _ := strings.Cut(address, "/")
	if !vcslink.IsModuleWord(name) || !vcslink.IsModuleWord(provider) {
		return Resource{}, problem.New(api.Invalid, "invalid module %.140q: must be NAME/PROVIDER", address).WithHint("each has 1 to 64 letters and digits, with - and _ between them")
	}
	all, err := u.Resources(ctx, who, Module, organisation)
	if err != nil {
		return Resource{}, err
	}
	if i := slices.IndexFunc(all, func(d Resource) bool { return strings.EqualFold(d.Name, privateModulePrefix+address) }); i >= 0 {
		return all[i], nil
	}
	if !create {
		return Resource{}, problem.New(api.NotFound, "module %s not found", address).WithHint("assize repo links")
	}
	d := NewResource(Module, organisation)
	d.Name = privateModulePrefix + address
	if d.Settings, err = json.Marshal(map[string]string{"registry-name": "private", "name": name, "provider": provider}); err != nil {
		return Resource{}, err
	}
	return u.CreateResource(ctx, who, d)
}
