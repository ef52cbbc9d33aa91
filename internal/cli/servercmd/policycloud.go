package servercmd

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/convert/migrate"
	"github.com/assize-iac/assize/internal/convert/origin"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/report"
	"github.com/assize-iac/assize/internal/support/httpbind"
	"github.com/assize-iac/assize/internal/support/problem"
)

// A cloudSet is a policy set of the Terraform Cloud API, the kind that assize migrate and the tfe provider create. Its
// attachments pin no version, and each policy has its own enforcement level.
type cloudSet struct {
	origin.Resource
	server migrate.Destination
}

// cloudSets returns the organisation's policy sets of the Terraform Cloud API. If the user may not list them, it
// returns no sets and no error.
func (r *connection) cloudSets(ctx context.Context) (all []cloudSet, _ error) {
	in, err := r.ResolveOrganisation(ctx)
	if err != nil {
		return nil, err
	}
	server := migrate.Destination{Client: r.Client, Organisation: in}
	sets, err := server.PolicySets(ctx)
	if err != nil && problem.Code(err) != api.NotFound && problem.Code(err) != api.Forbidden {
		return nil, err
	}
	for _, set := range sets {
		all = append(all, cloudSet{set, server})
	}
	return all, nil
}

// findCloudSet finds a policy set of the Terraform Cloud API by name or ID. It returns nil if there is no such set, or if a
// set from "assize policy publish" has the same name.
func (r *connection) findCloudSet(ctx context.Context, called string) (*cloudSet, error) {
	if _, err := r.policySet(ctx, called); err == nil {
		return nil, nil
	}
	all, err := r.cloudSets(ctx)
	for _, s := range all {
		if s.ID == called || strings.EqualFold(s.Name(), called) {
			return &s, nil
		}
	}
	return nil, err
}

// A listedPolicySet is a row of "assize policy list": a policy set of the native API or of the Terraform Cloud API.
type listedPolicySet struct {
	v1.PolicySet
	Kind string `json:"kind"` // published, opa or sentinel
}

func (s cloudSet) toListed() listedPolicySet {
	created, _ := time.Parse(time.RFC3339, s.Text("created-at")) // the server always writes a valid time
	return listedPolicySet{v1.PolicySet{ID: s.ID, Name: s.Name(), Attachments: len(s.attachments()), Created: created}, s.Text("kind")}
}

// relatedIDs returns the IDs in one of the set's relationships, such as "workspaces", converted to the native API's form.
func (s cloudSet) relatedIDs(relationship string) (ids []string) {
	for _, id := range s.Many(relationship) {
		ids = append(ids, identity.StoredID(id))
	}
	return ids
}

func (s cloudSet) newAttachment(scope, target, name string) v1.PolicyAttachment {
	return v1.PolicyAttachment{Set: s.ID, SetName: s.Name(), Scope: scope, Target: target, TargetName: name}
}

// attachments returns the organisation, projects and stacks to which the set is attached. For projects and stacks, the
// ID stands in for the name.
func (s cloudSet) attachments() (all []v1.PolicyAttachment) {
	if s.Flag("global") {
		all = append(all, s.newAttachment("organisation", "", s.server.Organisation))
	}
	for _, id := range s.relatedIDs("projects") {
		all = append(all, s.newAttachment("project", id, id))
	}
	for _, id := range s.relatedIDs("workspaces") {
		all = append(all, s.newAttachment("stack", id, id))
	}
	return all
}

// A policyTarget is the scope to which a policy set is attached: the organisation, a project, or a stack with its project.
type policyTarget struct{ scope, project, stack, name string }

func (t policyTarget) id() string { return cmp.Or(t.stack, t.project) }

func (r *connection) findPolicyTarget(ctx context.Context, at grantScope) (policyTarget, error) {
	if at.stack != "" {
		s, err := r.enterStack(ctx, at.stack)
		return policyTarget{"stack", s.Project, s.ID, s.Name}, err
	}
	in, project, _, err := at.resolve(ctx, r)
	if project != "" {
		return policyTarget{"project", project, "", at.project}, err
	}
	return policyTarget{scope: "organisation", name: in}, err
}

func (s cloudSet) excludes(t policyTarget) bool {
	return slices.Contains(s.relatedIDs("workspace-exclusions"), t.stack) || slices.Contains(s.relatedIDs("project-exclusions"), t.project)
}

// coversFromAbove reports whether the set is attached to a scope that contains the target: the organisation, or a stack's
// project. It ignores exclusions.
func (s cloudSet) coversFromAbove(t policyTarget) bool {
	return t.project != "" && s.Flag("global") || t.stack != "" && slices.Contains(s.relatedIDs("projects"), t.project)
}

func (s cloudSet) isAttachedTo(t policyTarget) bool {
	return slices.ContainsFunc(s.attachments(), func(a v1.PolicyAttachment) bool { return a.Target == t.id() })
}

// relate adds or removes a relationship between the set and a target. The suffix "s" selects an attachment, and
// "-exclusions" an exclusion.
func (s cloudSet) relate(ctx context.Context, t policyTarget, suffix string, add bool) error {
	if t.scope == "organisation" {
		return s.server.SetPolicySetGlobal(ctx, s.ID, add)
	}
	kind := "project"
	if t.stack != "" {
		kind = "workspace"
	}
	return s.server.RelatePolicySet(ctx, s.ID, kind+suffix, kind+"s", t.id(), add)
}

// cloudAttachments returns the attachments of Terraform Cloud API policy sets that overlap a scope.
func (r *connection) cloudAttachments(ctx context.Context, at grantScope) (all []v1.PolicyAttachment, _ error) {
	sets, err := r.cloudSets(ctx)
	if err != nil || len(sets) == 0 {
		return nil, err
	}
	in := sets[0].server.Organisation
	t, err := r.findPolicyTarget(ctx, at)
	if err != nil {
		return nil, err
	}
	stacks, err := listItems[v1.Stack](ctx, r, 0, func(p v1.Paging) httpbind.Request { return v1.ListStacks{Organisation: in, Paging: p} })
	projects, _ := r.listProjects(ctx, in) // if projects cannot be listed, their IDs stand in for their names
	names, parents := map[string]string{}, map[string]string{}
	for _, s := range stacks {
		names[s.ID], parents[s.ID] = s.Name, s.Project
	}
	for _, p := range projects {
		names[p.ID] = p.Name
	}
	for _, s := range slices.DeleteFunc(sets, func(s cloudSet) bool { return s.excludes(t) }) {
		var excluded []string
		for _, id := range slices.Concat(s.relatedIDs("project-exclusions"), s.relatedIDs("workspace-exclusions")) {
			excluded = append(excluded, cmp.Or(names[id], id))
		}
		for _, a := range s.attachments() {
			if t.id() != "" && !slices.Contains([]string{"", t.project, t.stack}, a.Target) && parents[a.Target] != t.id() {
				continue
			}
			if len(excluded) > 0 && t.stack == "" {
				a.Warning, excluded = "not enforced on its exclusions: "+strings.Join(excluded, ", "), nil
			}
			a.TargetName = cmp.Or(names[a.Target], a.TargetName)
			all = append(all, a)
		}
	}
	return all, err
}

// attachCloudSet attaches a policy set of the Terraform Cloud API to a scope. It also removes any exclusion of that scope,
// which would override the attachment.
func (r *connection) attachCloudSet(ctx context.Context, s *cloudSet, at grantScope) error {
	t, err := r.findPolicyTarget(ctx, at)
	switch attached := s.isAttachedTo(t) || s.coversFromAbove(t); {
	case err != nil:
		return err
	case t.stack != "" && s.excludes(policyTarget{project: t.project}):
		return problem.New(api.Conflict, "policy set %s excludes the project of %s", s.Name(), t.name).WithHint("attach it to that with --project")
	case attached && !s.excludes(t):
		return problem.New(api.Conflict, "policy set %s already covers %s %s", s.Name(), t.scope, t.name).WithHint("assize policy attachments")
	case !attached:
		err = s.relate(ctx, t, "s", true)
	}
	if err == nil && s.excludes(t) {
		err = s.relate(ctx, t, "-exclusions", false)
	}
	if err != nil {
		return err
	}
	return printResult(r.g, r, s.newAttachment(t.scope, t.id(), t.name), "Attached %s to %s %s.", s.Name(), t.scope, t.name)
}

// detachCloudSet detaches a policy set of the Terraform Cloud API from a scope. If an attachment to a wider scope would still
// cover it, the scope is added to the set's exclusions.
func (r *connection) detachCloudSet(ctx context.Context, s *cloudSet, at grantScope) error {
	t, err := r.findPolicyTarget(ctx, at)
	exclude, verb := s.coversFromAbove(t) && !s.excludes(t), "Detached %s from %s %s."
	switch {
	case err != nil:
		return err
	case s.isAttachedTo(t):
		err = s.relate(ctx, t, "s", false)
	case !exclude:
		return notAttached(s.Name())
	}
	if err == nil && exclude {
		err, verb = s.relate(ctx, t, "-exclusions", true), "%s now excludes %s %s."
	}
	if err != nil {
		return err
	}
	if t.stack == "" && !exclude && len(s.attachments()) > 1 {
		report.Problem(r.g.Err, "warning", s.Name()+" keeps its other attachments; see assize policy attachments")
	}
	return printResult(r.g, r, s.newAttachment(t.scope, t.id(), t.name), verb, s.Name(), t.scope, t.name)
}

func (r *connection) deleteCloudSet(ctx context.Context, s *cloudSet) error {
	if len(s.attachments()) > 0 {
		return problem.New(api.Conflict, "policy set %s is still attached", s.Name()).WithHint("see assize policy attachments, then use assize policy detach")
	}
	if err := s.server.DeletePolicySet(ctx, s.ID); err != nil {
		return err
	}
	return printResult(r.g, r, s.toListed(), "Deleted policy set %s.", s.Name())
}

// listCloudPolicies prints the contents of a set: its policies, or its current version.
func (r *connection) listCloudPolicies(ctx context.Context, s *cloudSet) error {
	type member struct {
		ID          string `json:"id"`
		Name        string `json:"name"`
		Enforcement string `json:"enforcement_level,omitempty"`
		Query       string `json:"query,omitempty"`
	}
	all, err := s.server.Policies(ctx)
	if err != nil {
		return err
	}
	members := []member{}
	for _, p := range all {
		if slices.Contains(s.Many("policies"), p.ID) {
			members = append(members, member{p.ID, p.Name(), p.Text("enforcement-level"), p.Text("query")})
		}
	}
	if version := s.One("current-version").ID; version != "" {
		members = append(members, member{ID: version, Name: "(uploaded version)"})
	}
	return printTable(r.g, r, members, "POLICY,ENFORCEMENT,ID,QUERY", func(m member) []string { return []string{m.Name, m.Enforcement, m.ID, m.Query} })
}
