package control

import (
	"context"
	"crypto/sha256"
	"fmt"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/worker/attempt"
	"github.com/assize-iac/assize/internal/worker/workload"
)

// stackProfiles returns a stack's current profiles and their digest for
// [attempt.Inputs], which is "" if the run needs no tokens.
func (c *Control) stackProfiles(ctx context.Context, stack string, inputs attempt.Inputs) ([]workload.Profile, string, error) {
	profiles, err := c.store.StackProfiles(ctx, stack)
	if err != nil || len(profiles)+len(workload.VariablesOf(inputs)) == 0 {
		return nil, "", err
	}
	hash := sha256.New()
	for _, p := range profiles {
		fmt.Fprintln(hash, p.Fingerprint(c.Issuer()))
	}
	return profiles, fmt.Sprintf("sha256:%x", hash.Sum(nil)), nil
}

// credentialSources returns the sources of a run's cloud credentials. It refuses the run if the stack's credential
// profiles have changed since the run was created, because its plan may describe another cloud account.
func (c *Control) credentialSources(ctx context.Context, r *postgres.Run) ([]workload.Source, error) {
	inputs, err := c.runInputs(ctx, r)
	if err != nil {
		return nil, err
	}
	profiles, digest, err := c.stackProfiles(ctx, r.Stack.ID, inputs)
	if err != nil {
		return nil, err
	}
	if digest != inputs.Credentials {
		return nil, problem.New(api.Stale, "the stack's credential profiles have changed since the run was created").WithHint("start a new run")
	}
	return workload.Sources(c.Issuer(), profiles, workload.VariablesOf(inputs))
}

// IssueCredentials signs an attempt's tokens. The runner cannot influence their content.
func (c *Control) IssueCredentials(ctx context.Context, a postgres.Attempt) (credentials []attempt.Credential, _ error) {
	if a.Phase != run.PhasePlan && a.Phase != run.PhaseApply {
		return nil, problem.New(api.Forbidden, "the %s phase gets no cloud credentials", a.Phase)
	}
	r, err := c.Run(ctx, postgres.Server(), a.Run)
	if err != nil {
		return nil, err
	}
	sources, err := c.credentialSources(ctx, r)
	if err != nil || len(sources) == 0 {
		return nil, err
	}
	signer, err := c.activeSigner(ctx)
	if err != nil {
		return nil, err
	}
	holder := workload.Holder{Run: r.ID, Phase: workload.PhaseOf(&r.Remote),
		Names: workload.Path{Organisation: r.Organisation.Name, Project: r.Stack.Above.Name, Stack: r.Stack.Name},
		IDs:   workload.Path{Organisation: r.Organisation.ID, Project: r.Stack.Project, Stack: r.Stack.ID}}
	var audit []map[string]string
	for _, s := range sources {
		credential := c.issuer.Credential(s, holder.Phase)
		if _, entitled := s.Identities[holder.Phase]; entitled {
			// The token outlasts the attempt's deadline, because the tool then still has to save its state and unlock
			// it.
			if credential.Token, err = signer.Sign(s.Claims(holder), a.Deadline.Add(attempt.KillDelay)); err != nil {
				return nil, err
			}
			detail := map[string]string{"phase": string(holder.Phase), "cloud": s.Cloud, "alias": s.Alias}
			// The identity is audited only for a credential profile. Otherwise it comes from variables, which can be
			// sensitive.
			if s.Profile != nil {
				detail["profile"], detail["identity"] = s.Profile.Name, credential.Identity
			}
			audit = append(audit, detail)
		}
		credentials = append(credentials, credential)
	}
	if err := c.store.AuditTokens(ctx, a, audit); err != nil {
		return nil, err
	}
	return credentials, nil
}
