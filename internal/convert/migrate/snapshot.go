package migrate

import (
	"context"
	"maps"
	"net/http"
	"net/url"
	"path"
	"slices"
	"sync"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/convert/origin"
	"github.com/assize-iac/assize/internal/server/unsupported"
	"github.com/assize-iac/assize/internal/support/problem"
)

// A snapshot holds the source organisation's objects. It is read only once, because the source's rate limit decides how
// long a migration takes.
type snapshot struct {
	pools, teams, members, sshKeys, policies, policySets, providerSets, modules []origin.Resource

	projects     []*container
	workspaces   []*container // the workspaces that are selected for the migration
	variableSets []*container
	entitlements map[string]any
	incomplete   bool // a request for one of the organisation's lists has failed

	names  map[string]string // of all workspaces, projects, teams, pools and policies, by ID
	emails map[string]string // by user ID

	noting    sync.Mutex
	omissions []Omission
	hidden    map[[2]string]bool // lists that the source does not show, by kind and owner
	warnings  []string
}

// A container is a project, workspace or variable set with the objects in it.
type container struct {
	origin.Resource
	tags                                                  map[string]string
	variables, access, notifications, consumers, triggers []origin.Resource
	variablesErr                                          error           // why variables could not be read
	currentRun                                            origin.Resource // the current run at the time when the workspaces were listed
	incomplete                                            bool            // a request for one of this workspace's or set's lists has failed
	// approvals is the approval rule, with team names instead of IDs; only an Assize source has one.
	approvals *v1.ApprovalRule
	legacy    legacyOrder
}

func (s *snapshot) addOmission(kind, name, reason string) {
	s.noting.Lock()
	defer s.noting.Unlock()
	s.omissions = append(s.omissions, Omission{Kind: kind, Name: name, Reason: reason})
}

func (m *Migration) readSource(ctx context.Context) error {
	m.names, m.emails = map[string]string{}, map[string]string{}
	m.hidden = map[[2]string]bool{}
	if err := m.readWorkspaceList(ctx); err != nil {
		return err
	}
	r := &reader{Migration: m}
	r.readEntitlements(ctx)
	r.readOrganisation(ctx)
	r.noteUnsupported(ctx)
	if r.err != nil {
		return r.err
	}
	m.incomplete = r.unknown
	setsFailed := !m.isListed(kindPolicySet, m.source.ID) && !slices.Contains(m.SourceLacks, "policies")
	for _, name := range slices.Sorted(maps.Keys(m.PolicySets)) {
		if !setsFailed && !slices.ContainsFunc(m.policySets, func(set origin.Resource) bool { return set.Name() == name && isOPA(set) }) {
			return problem.New(api.NotFound, "invalid --policy-set: the source has no OPA policy set %.100q", name).WithHint("list the sets with --dry-run")
		}
	}
	ctx, abort := context.WithCancelCause(ctx)
	defer abort(nil)
	readAll := func(step string, all []*container, read func(*reader, context.Context, *container)) {
		forEach(ctx, m.Options, step, all, func(c *container) {
			r := &reader{Migration: m}
			read(r, ctx, c)
			c.incomplete = r.unknown
			if r.err != nil {
				abort(r.err)
			}
		})
	}
	readAll("reading projects", m.projects, (*reader).readProject)
	readAll("reading variable sets", m.variableSets, (*reader).readVariableSet)
	readAll("reading workspaces", m.workspaces, (*reader).readWorkspace)
	if ctx.Err() != nil {
		return stopCause(ctx)
	}
	return nil
}

// workspaceIncludes is the include parameter for listing workspaces. It saves two further requests for each workspace.
const workspaceIncludes = "effective_tag_bindings,current_run,current_run.configuration_version"

func (m *Migration) readWorkspaceList(ctx context.Context) error {
	list := joinPath("organizations", m.source.ID, "workspaces")
	page, err := m.source.List(ctx, list+"?sort=name&include="+workspaceIncludes)
	if status := origin.Status(err); status == http.StatusBadRequest || status == http.StatusUnprocessableEntity {
		page, err = m.source.List(ctx, list)
	}
	if err != nil {
		return err
	}
	included := map[string]origin.Resource{}
	for _, related := range page.Included {
		included[related.ID] = related
	}
	unmatched := slices.Clone(m.Workspaces)
	for _, w := range page.Data {
		m.names[w.ID] = w.Name()
		matches := func(pattern string) bool {
			matched, _ := path.Match(pattern, w.Name()) // Read has checked the pattern
			return matched
		}
		if len(m.Workspaces) == 0 || slices.ContainsFunc(m.Workspaces, matches) {
			unmatched = slices.DeleteFunc(unmatched, matches)
			m.workspaces = append(m.workspaces, &container{Resource: w, tags: includedTags(w, included), currentRun: included[w.One("current-run").ID]})
		}
	}
	if len(unmatched) > 0 {
		return problem.New(api.NotFound, "no workspace of %s matches %.100q", m.source.Address(), unmatched[0]).WithHint("check --workspace, and that the token can read it")
	}
	return nil
}

// includedTags returns a workspace's own tag bindings, or nil if the list lacks them.
func includedTags(w origin.Resource, bindings map[string]origin.Resource) map[string]string {
	if w.Relationships["effective-tag-bindings"].Data == nil {
		return nil
	}
	tags := map[string]string{}
	for _, id := range w.Many("effective-tag-bindings") {
		binding, ok := bindings[id]
		if !ok {
			return nil
		}
		if binding.Links["inherited-from"] == nil {
			tags[binding.Text("key")] = binding.Text("value")
		}
	}
	return tags
}

func tagMap(bindings []origin.Resource) map[string]string {
	tags := map[string]string{}
	for _, binding := range bindings {
		tags[binding.Text("key")] = binding.Text("value")
	}
	return tags
}

func (r *reader) readOrganisation(ctx context.Context) {
	base := joinPath("organizations", r.source.ID) + "/"
	list := func(kind, collection string) []origin.Resource {
		all := r.listKind(ctx, kind, r.source.ID, base+collection).Data
		for _, each := range all {
			r.names[each.ID] = each.Name()
		}
		return all
	}
	for _, project := range list(kindProject, "projects") {
		r.projects = append(r.projects, &container{Resource: project})
	}
	r.pools, r.teams, r.sshKeys = list(kindAgentPool, "agent-pools"), list(kindTeam, "teams"), list(kindSSHKey, "ssh-keys")
	r.policies, r.policySets, r.modules = list(kindPolicy, "policies"), list(kindPolicySet, "policy-sets"), list(kindModule, "registry-modules")
	for _, set := range r.policySets {
		for _, parameter := range r.listUncopied(ctx, "policy set parameter", set.Name(), joinPath("policy-sets", set.ID, "parameters")) {
			r.addOmission("policy set parameter", set.Name()+": "+parameter.Text("key"), "policies get no parameters")
		}
	}
	members := r.listKind(ctx, kindMember, r.source.ID, base+"organization-memberships?include=user")
	for _, user := range members.Included {
		r.emails[user.ID], r.names[user.ID] = user.Text("email"), user.Text("username")
	}
	r.members = members.Data
	for _, member := range r.members {
		if email := member.Text("email"); email != "" {
			r.emails[member.One("user").ID] = email
		}
	}
	for _, set := range list(kindVariableSet, "varsets") {
		r.variableSets = append(r.variableSets, &container{Resource: set})
	}
}

// noteUnsupported lists what has no counterpart, or cannot be read through the API.
func (r *reader) noteUnsupported(ctx context.Context) {
	for _, each := range []struct{ kind, collection, reason string }{
		{"run task", "tasks", "run tasks are not supported"},
		{"provider", "registry-providers", "there is no provider registry; use a provider mirror"},
		{"HCP Terraform Stack", "stacks", "HCP Terraform Stacks are not supported"},
		{kindConnection, "oauth-clients", "credentials cannot be read; use assize forge add and assize repo connect"},
	} {
		for _, found := range r.listUncopied(ctx, each.kind, r.source.ID, joinPath("organizations", r.source.ID, each.collection)) {
			name := found.Name()
			if name == "" {
				name = found.ID
			}
			r.addOmission(each.kind, name, each.reason)
		}
	}
	r.providerSets = r.listUncopied(ctx, kindProviderSet, r.source.ID, joinPath("organizations", r.source.ID, "provider-sets"))
	r.addOmission(kindOrganisation, r.source.ID, "its settings, single sign-on, API tokens, team notifications, run history and audit trail are never copied")
	for _, setting := range unsupported.Find("organizations", r.source.Attributes) {
		r.addOmission(kindOrganisation, r.source.ID, setting.Describe())
	}
	if r.source.Assize {
		r.addOmission(kindOrganisation, r.source.ID, "this API does not show repositories and their settings, credential profiles, apply-only variables, ignored drift, users' own roles or "+
			"the sets of assize policy publish; to move a whole server, use assize server backup")
	}
	if r.source.Object("permissions")["can-update"] == false {
		r.warnings = append(r.warnings, "The source token is not an owner's, so objects that it cannot see are neither copied nor listed.")
	}
}

func (r *reader) readProject(ctx context.Context, c *container) {
	c.tags = tagMap(r.listKind(ctx, kindTag, "project "+c.Name(), joinPath("projects", c.ID, "tag-bindings")).Data)
	c.access = r.listKind(ctx, kindAccess, "project "+c.Name(), accessPath("project", c.ID)).Data
	c.notifications = r.listFeature(ctx, "project-notifications", kindNotification, "project "+c.Name(), joinPath("projects", c.ID, "notification-configurations")).Data
}

// accessPath returns the list of team access to a project or workspace.
func accessPath(scope, id string) string {
	return "team-" + scope + "s?" + url.Values{"filter[" + scope + "][id]": {id}}.Encode()
}

func (r *reader) readVariableSet(ctx context.Context, c *container) {
	page, err := r.source.List(ctx, joinPath("varsets", c.ID, "relationships", "vars"))
	c.variables, c.variablesErr = page.Data, r.requireReadable(err)
}

func inboundTriggersPath(workspace string) string {
	return joinPath("workspaces", workspace, "run-triggers") + "?" + url.Values{"filter[run-trigger][type]": {"inbound"}}.Encode()
}

func consumersPath(workspace string) string {
	return joinPath("workspaces", workspace, "relationships", "remote-state-consumers")
}

func (r *reader) readWorkspace(ctx context.Context, c *container) {
	page, err := r.source.List(ctx, joinPath("workspaces", c.ID, "vars"))
	c.variables, c.variablesErr = page.Data, r.requireReadable(err)
	// An Assize source shows the variables that a stack inherits from its project or repository only in the all-vars
	// list.
	if r.source.Assize {
		for _, v := range r.listKind(ctx, kindVariable, c.Name(), joinPath("workspaces", c.ID, "all-vars")).Data {
			if v.One("configurable").ID == "" && v.One("varset").ID == "" {
				c.variables = append(c.variables, v)
				r.addOmission("variable scope", c.Name()+": "+v.Text("key"),
					"it belongs to a project or repository, but is copied to the stack, so new stacks lack it; use assize variable set --project")
			}
		}
	}
	if r.source.Assize && r.err == nil {
		c.approvals, r.err = r.readApprovalRule(ctx, c.ID)
	}
	if c.tags == nil {
		c.tags = tagMap(r.listKind(ctx, kindTag, c.Name(), joinPath("workspaces", c.ID, "tag-bindings")).Data)
	}
	for _, tag := range c.List("tag-names") {
		if key, ok := tag.(string); ok && c.tags[key] == "" {
			c.tags[key] = ""
		}
	}
	if len(r.teams) > 0 {
		c.access = r.listKind(ctx, kindAccess, c.Name(), accessPath("workspace", c.ID)).Data
	}
	c.notifications = r.listKind(ctx, kindNotification, c.Name(), joinPath("workspaces", c.ID, "notification-configurations")).Data
	for _, n := range c.notifications {
		delete(n.Attributes, "delivery-responses") // drop the delivery log, which is large
	}
	c.triggers = r.listKind(ctx, kindTrigger, c.Name(), inboundTriggersPath(c.ID)).Data
	// Skip the list of state consumers if the state is shared with the whole organisation or project, because the list
	// would hold all of its workspaces.
	if !sharesWidely(c.Resource) {
		for _, consumer := range r.listKind(ctx, kindSharing, c.Name(), consumersPath(c.ID)).Data {
			c.consumers = append(c.consumers, origin.Resource{ID: consumer.ID})
		}
	}
	if _, listed := c.Relationships[currentConfiguration]; !listed && r.err == nil {
		c.Resource, r.err = r.source.Get(ctx, joinPath("workspaces", c.ID))
	}
}
