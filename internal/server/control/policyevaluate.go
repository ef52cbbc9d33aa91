package control

import (
	"context"
	"encoding/json"
	"io"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/plan/secret"
	"github.com/assize-iac/assize/internal/policy"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/server/artifact"
	"github.com/assize-iac/assize/internal/server/policyset"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/settings"
)

// evaluatePolicies returns one verdict per policy, with the results of the run's checks. An
// error means that the evaluation should be retried.
func (c *Control) evaluatePolicies(ctx context.Context, r *postgres.Run, policies []run.Policy, p *plan.Plan, secrets secret.Catalog) ([]api.Verdict, error) {
	if len(policies) == 0 {
		return nil, nil
	}
	s := r.Stack
	checks, err := c.readCheckResults(ctx, r)
	if err != nil {
		return nil, err
	}
	facts, err := c.runFacts(ctx, &r.Remote, r.Organisation, s)
	if err != nil {
		return nil, err
	}
	read := func(p run.Policy) ([]byte, error) {
		name := artifact.Name{Kind: resourceArtifactKind, Owner: p.Version, Digest: p.Digest}
		if p.Kind == run.PolicyPublished {
			name.Kind, name.Owner = postgres.KindPolicyBundle, s.Organisation
		}
		return c.readPolicyArtifact(ctx, name)
	}
	e := policyset.Evaluation{Engines: c.runs.Engines, Plan: p, Provenance: r.Provenance, Facts: facts, Secrets: secrets, Now: time.Now(), Read: read, Checks: checks}
	if e.Stack, err = c.describeStack(ctx, r); err != nil {
		return nil, err
	}
	e.StackName = s.Name
	if r.OfRepositoryStack() {
		e.StackKey = r.Rollout.Key
	}
	return e.Verdicts(ctx, policies)
}

// describeStack returns the key and environment that policies see. A run outside a rollout takes them from the stack's
// last run that belonged to a rollout. A stack without a repository has its name as its key.
func (c *Control) describeStack(ctx context.Context, r *postgres.Run) (policy.Stack, error) {
	membership := r.Rollout
	if !r.OfRepositoryStack() {
		var err error
		if membership, err = c.store.FindLastMembership(ctx, r.Stack.ID); err != nil {
			return policy.Stack{}, err
		}
	}
	if membership == nil {
		return policy.Stack{Key: r.Stack.Name, Environment: settings.DefaultEnvironment}, nil
	}
	_, instance, _ := strings.Cut(membership.Key, ":")
	return policy.Stack{Key: membership.Key, Instance: instance, Environment: membership.Environment}, nil
}

func (c *Control) readPolicyArtifact(ctx context.Context, name artifact.Name) ([]byte, error) {
	content, err := c.openArtifact(ctx, name)
	if err != nil {
		return nil, err
	}
	defer content.Close()
	return io.ReadAll(content)
}

// runFacts returns input.run in HCP Terraform's schema.
func (c *Control) runFacts(ctx context.Context, r *run.Remote, o postgres.Organisation, s postgres.Stack) ([]byte, error) {
	type object = map[string]any
	var settings object
	if err := json.Unmarshal(s.Settings, &settings); err != nil {
		return nil, err
	}
	inputs, err := c.runInputs(ctx, &postgres.Run{Remote: *r, Stack: s})
	if err != nil {
		return nil, err
	}
	variables := object{}
	for _, v := range inputs.Variables {
		category := "terraform"
		if v.Env {
			category = "env"
		}
		variables[v.Key] = object{"category": category, "sensitive": v.Sensitive}
	}
	tags, bindings := []string{}, []object{}
	for _, key := range slices.Sorted(maps.Keys(r.Provenance.Subject.Metadata)) {
		tags, bindings = append(tags, key), append(bindings, object{"key": key, "value": r.Provenance.Subject.Metadata[key]})
	}
	q, mode := r.Request, run.ModeRemote
	if r.AgentPool != "" {
		mode = run.ModeAgent
	}
	return json.Marshal(object{"run": object{
		"id": r.ID, "created_at": r.Time("created"), "created_by": r.Creator.Name, "message": q.Message, "commit_sha": r.Provenance.Source.CommitSHA,
		"is_destroy": q.Destroy, "refresh": !q.SkipRefresh, "refresh_only": q.RefreshOnly, "speculative": q.PlanOnly,
		"replace_addrs": append([]string{}, q.Replace...), "target_addrs": append([]string{}, q.Targets...),
		"exclude_addrs": append([]string{}, q.Exclude...),
		"organization":  object{"name": o.Name}, "project": object{"id": s.Project, "name": s.Above.Name}, "variables": variables,
		"workspace": object{"id": identity.PublicID(s.ID), "name": s.Name, "created_at": s.Created.UTC(), "description": settings["description"],
			"tags": tags, "tag_bindings": bindings, "execution_mode": mode,
			"auto_apply": settings["auto-apply"] == true, "working_directory": settings["working-directory"], "vcs_repo": vcsRepoFacts(settings)},
	}})
}
