package postgres

import (
	"cmp"
	"context"
	"encoding/json"
	"maps"
	"strconv"
	"strings"

	"github.com/jackc/pgx/v5"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/worker/workload"
)

const credentialProfilesMax = 1000 // per organisation

func profileCall(who identity.Principal, action string, p workload.Profile) call {
	detail := map[string]string{"name": p.Name, "cloud": p.Cloud, "project": p.Project, "stack": p.Stack, "alias": p.Alias,
		"plan": p.Plan, "apply": p.Apply, "speculative": p.Speculative, "tenant": p.Tenant, "provider": p.Provider}
	maps.DeleteFunc(detail, func(_, value string) bool { return value == "" })
	return call{who: who, action: "credential_profile:" + action, needs: identity.OrganisationAdmin, at: identity.Scope{Organisation: p.Organisation}, object: p.ID, detail: detail}
}

// sqlCredentialProfiles selects the credential profiles of an organisation, or those that cover a stack.
const sqlCredentialProfiles = `
	WITH covered AS (SELECT organisation, project FROM stacks WHERE id = @stack)
	SELECT c.id, c.organisation, c.settings, c.verified, o.name, coalesce(p.name, ''), coalesce(s.name, '')
	FROM credential_profiles c JOIN organisations o ON o.id = c.organisation
		LEFT JOIN stacks s ON s.id = c.stack LEFT JOIN projects p ON p.id = coalesce(s.project, c.project)
	WHERE c.organisation = coalesce((SELECT organisation FROM covered), @organisation)
		AND (@stack = '' OR coalesce(c.stack = @stack, c.project = (SELECT project FROM covered), true))
	ORDER BY lower(c.settings->>'name')`

func scanProfile(row pgx.CollectableRow) (p workload.Profile, err error) {
	err = row.Scan(&p.ID, &p.Organisation, &p.CredentialSettings, &p.Verified, &p.Names.Organisation, &p.Names.Project, &p.Names.Stack)
	return p, err
}

// CredentialProfiles lists an organisation's profiles for a principal with the given permission.
func (v *View) CredentialProfiles(ctx context.Context, who identity.Principal, organisation string, needs identity.Permission) ([]workload.Profile, error) {
	c := profileCall(who, "change", workload.Profile{Organisation: organisation})
	if needs == identity.OrganisationRead {
		c.action, c.needs = "credential_profile:read", needs
	}
	if err := v.permitCall(ctx, c); err != nil {
		return nil, err
	}
	rows, err := v.tx.Query(ctx, sqlCredentialProfiles, pgx.NamedArgs{"organisation": organisation, "stack": ""})
	if err != nil {
		return nil, err
	}
	return pgx.CollectRows(rows, scanProfile)
}

// StackProfiles returns the profiles that a stack's runs use.
func (s *Store) StackProfiles(ctx context.Context, stack string) ([]workload.Profile, error) {
	covering, err := queryRows(ctx, s, sqlCredentialProfiles, pgx.NamedArgs{"organisation": "", "stack": stack}, scanProfile)
	return workload.Narrowest(covering), err
}

const sqlSaveCredentialProfile = `
	INSERT INTO credential_profiles (id, organisation, project, stack, settings)
	SELECT @id, @organisation, nullif(@project::text, ''), nullif(@stack::text, ''), @settings
	WHERE (@project = '' OR EXISTS (SELECT FROM projects WHERE id = @project AND organisation = @organisation))
		AND (@stack = '' OR EXISTS (SELECT FROM stacks WHERE id = @stack AND organisation = @organisation))
	ON CONFLICT (id) DO UPDATE SET project = excluded.project, stack = excluded.stack, settings = excluded.settings`

// SaveCredentialProfile adds or replaces a profile.
func (u *Update) SaveCredentialProfile(ctx context.Context, who identity.Principal, organisation string, in v1.SaveCredentialProfile) error {
	all, err := u.CredentialProfiles(ctx, who, organisation, identity.OrganisationAdmin)
	if err := cmp.Or(err, workload.Validate(in.CredentialSettings)); err != nil {
		return err
	}
	p := workload.Profile{Organisation: organisation, CredentialSettings: in.CredentialSettings}
	for _, other := range all {
		switch same := strings.EqualFold(other.Name, p.Name); {
		case same && in.Replace:
			p.ID = other.ID
		case same:
			return problem.New(api.Conflict, "credential profile %s already exists", other.Name).WithHint("choose another name, or replace it")
		case other.Cloud == p.Cloud && other.Alias == p.Alias && other.Project == p.Project && other.Stack == p.Stack:
			return problem.New(api.Conflict, "credential profile %s already configures %s in this scope", other.Name, p.Cloud).WithHint("choose another scope or alias")
		}
	}
	if p.ID == "" && len(all) >= credentialProfilesMax {
		return problem.New(api.Invalid, "an organisation can have at most %d credential profiles", credentialProfilesMax).WithHint("use one profile for a whole project")
	}
	p.ID = cmp.Or(p.ID, newID("crp_"))
	settings, err := json.Marshal(p.CredentialSettings)
	if err != nil {
		return err
	}
	return u.guardChange(ctx, profileCall(who, "save", p), func() error {
		return u.changeProfile(ctx, sqlSaveCredentialProfile, p, pgx.NamedArgs{"project": p.Project, "stack": p.Stack, "settings": json.RawMessage(settings)})
	})
}

func (u *Update) changeProfile(ctx context.Context, query string, p workload.Profile, args pgx.NamedArgs) error {
	args["id"], args["organisation"] = p.ID, p.Organisation
	tag, err := u.tx.Exec(ctx, query, args)
	if err == nil && tag.RowsAffected() == 0 {
		return notFound()
	}
	return err
}

const sqlRecordVerification = `
	UPDATE credential_profiles SET verified = @verified WHERE id = @id AND organisation = @organisation`

// RecordVerification stores p.Verified.
func (u *Update) RecordVerification(ctx context.Context, who identity.Principal, p workload.Profile) error {
	c := profileCall(who, "verify", p)
	c.detail["passed"] = strconv.FormatBool(p.Verified != "")
	return u.guardChange(ctx, c, func() error {
		return u.changeProfile(ctx, sqlRecordVerification, p, pgx.NamedArgs{"verified": p.Verified})
	})
}

const sqlDeleteCredentialProfile = `
	DELETE FROM credential_profiles WHERE id = @id AND organisation = @organisation`

// DeleteCredentialProfile deletes a profile.
func (u *Update) DeleteCredentialProfile(ctx context.Context, who identity.Principal, p workload.Profile) error {
	return u.guardChange(ctx, profileCall(who, "delete", p), func() error { return u.changeProfile(ctx, sqlDeleteCredentialProfile, p, pgx.NamedArgs{}) })
}

// AuditTokens records the tokens issued to an attempt. It fails if the attempt is over.
func (s *Store) AuditTokens(ctx context.Context, a Attempt, details []map[string]string) error {
	_, err := s.inAttempt(ctx, a, func(u *Update, r *Run, _ run.Actor) error {
		for _, detail := range details {
			c := runCall(r.Runner(), "run:token_issued", "", r)
			maps.Copy(c.detail, detail)
			u.entries = append(u.entries, c.auditEntry(done))
		}
		return nil
	})
	return err
}
