package postgres

import (
	"context"
	"encoding/json"
	"errors"
	"slices"

	"github.com/jackc/pgx/v5"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/support/problem"
)

// RunSettings returns the settings that remote runs use.
func (s Stack) RunSettings() (run.Settings, error) {
	settings := run.DefaultSettings()
	err := json.Unmarshal(s.Settings, &settings)
	return settings, err
}

const sqlStackMode = `
	SELECT mode, pool FROM stack_modes WHERE stack = @stack`

// ExecutionMode returns a stack's own or inherited execution mode.
func (v *View) ExecutionMode(ctx context.Context, who identity.Principal, stack string) (mode string, err error) {
	if _, err := v.Stack(ctx, who, stack); err != nil {
		return "", err
	}
	err = v.tx.QueryRow(ctx, sqlStackMode, pgx.NamedArgs{"stack": stack}).Scan(&mode, nil)
	return mode, err
}

// StackAgentPool returns the ID of a stack's own or inherited agent pool, or "".
func (v *View) StackAgentPool(ctx context.Context, who identity.Principal, stack string) (pool string, err error) {
	if _, err := v.Stack(ctx, who, stack); err != nil {
		return "", err
	}
	err = v.tx.QueryRow(ctx, sqlStackMode, pgx.NamedArgs{"stack": stack}).Scan(nil, &pool)
	return pool, err
}

const sqlDefaultMode = `
	UPDATE stacks s SET settings = s.settings || jsonb_build_object('execution-mode', @mode::text) FROM projects p, organisations o
	WHERE s.id = @stack AND p.id = s.project AND o.id = s.organisation
		AND concat(s.settings->>'execution-mode', p.settings->>'default-execution-mode', o.settings->>'default-execution-mode') = ''`

// DefaultExecutionMode sets the mode of a new stack, unless it has or inherits one.
func (u *Update) DefaultExecutionMode(ctx context.Context, who identity.Principal, s Stack, mode string) error {
	if err := u.permitCall(ctx, stackCall(who, "stack:change", identity.StackAdmin, s)); err != nil {
		return err
	}
	u.tx.queueStatement(sqlDefaultMode, pgx.NamedArgs{"stack": s.ID, "mode": mode})
	return nil
}

const sqlStackSSHKey = `
	SELECT k.id, k.name, k.value, k.pull_requests FROM stacks s JOIN ssh_keys k ON k.organisation = s.organisation AND k.id = s.settings->>'ssh-key-id'
	WHERE s.id = @of`

const sqlPrioritySets = `
	SELECT array(SELECT id FROM variable_sets WHERE organisation = @organisation AND priority)`

// RunInputs are a stack's effective variables and its SSH key, still encrypted.
type RunInputs struct {
	Variables    []Variable
	PrioritySets []string // IDs
	SSHKey       SSHKey
	Withheld     []run.WithheldSecret // the secrets that forbid the run, if its code is unreviewed
}

// A RunCode describes the code of a rollout's run, as far as that decides its inputs.
type RunCode struct {
	Key        string   // the stack's key in the rollout
	Unreviewed bool     // the run may get only the secrets that were chosen for pull requests
	Reads      []string // the IDs of the stacks whose states the code reads or takes over
}

// RunInputs returns the inputs of a run that the caller is starting.
func (v *View) RunInputs(ctx context.Context, who identity.Principal, stack string, code RunCode) (in RunInputs, err error) {
	s, err := v.readStack(ctx, stack)
	if err == nil {
		err = v.permitRun(ctx, stackCall(who, "run:create", identity.RunPlan, s))
	}
	if err != nil {
		return in, err
	}
	if err := s.checkMigrated(); err != nil {
		return in, err
	}
	if in, err = v.readInputs(ctx, s, code.Key); err == nil && code.Unreviewed {
		in.Withheld, err = v.listWithheld(ctx, stack, in, code.Reads)
	}
	return in, err
}

func (v *View) readInputs(ctx context.Context, s Stack, key string) (in RunInputs, err error) {
	args := pgx.NamedArgs{"of": s.ID, "organisation": s.Organisation}
	if err := v.tx.QueryRow(ctx, sqlStackSSHKey, args).Scan(&in.SSHKey.ID, &in.SSHKey.Name, &in.SSHKey.Value, &in.SSHKey.PullRequests); err != nil && !errors.Is(err, pgx.ErrNoRows) {
		return in, err
	}
	if err := v.tx.QueryRow(ctx, sqlPrioritySets, args).Scan(&in.PrioritySets); err != nil {
		return in, err
	}
	in.Variables, err = v.effectiveVariables(ctx, s.ID, key)
	return in, err
}

// CreateRun snapshots a stack's settings and policies and queues a run. inputs is the
// digest of its stored variables. If the ID exists, it returns that run.
func (u *Update) CreateRun(ctx context.Context, who identity.Principal, stack, id, inputs string, q run.Request) (*Run, error) {
	if q.Source == run.FromPush {
		if err := u.checkPendingPush(ctx, stack, q.Configuration); err != nil {
			return nil, err
		}
	}
	return u.createRun(ctx, who, stack, id, inputs, q, nil)
}

// RolloutInputs are what a rollout supplies to a run. They replace the stack's configuration and tool, and add to its
// policies.
type RolloutInputs struct {
	run.Membership
	Archive, Directory string
	BaseArchive        string // may be ""
	FormerCode         string // digest of the [run.FileFormerCode]; may be ""
	Tool               api.Tool
	Policies           []run.Policy
}

// CreateRolloutRun is [Update.CreateRun] for a stack of a rollout.
func (s *Store) CreateRolloutRun(ctx context.Context, stack, id, inputs string, q run.Request, from RolloutInputs) (r *Run, err error) {
	err = s.UpdateStack(ctx, stack, func(u *Update) error {
		r, err = u.createRun(ctx, Server(), stack, id, inputs, q, &from)
		return err
	})
	return r, err
}

const sqlInRepository = `
	SELECT EXISTS (SELECT FROM repository_stacks WHERE stack = @stack)`

const sqlRepositoryGate = `
	SELECT EXISTS (SELECT FROM repository_stacks WHERE stack = @stack),
		coalesce((SELECT progress->>'unenforceable' FROM vcs_links WHERE target = @stack), '')`

const sqlOnTrial = `
	SELECT EXISTS (SELECT FROM repository_stacks s JOIN repositories r ON r.id = s.repository WHERE s.stack = @stack AND r.plan_only)`

// permitBypass lets only administrators apply a repository's stack without a pull request, and nobody apply a linked
// stack whose directory has requirements in the repository.
func (u *Update) permitBypass(ctx context.Context, who identity.Principal, s Stack, source run.Source) error {
	var gated bool
	var unenforceable string
	switch err := u.tx.QueryRow(ctx, sqlRepositoryGate, pgx.NamedArgs{"stack": s.ID}).Scan(&gated, &unenforceable); {
	case unenforceable != "":
		return problem.New(api.Refused, "stack %s cannot be applied, because %s", s.Name, unenforceable)
	case err != nil || !gated:
		return err
	}
	if err := u.permitCall(ctx, stackCall(who, "run:create", identity.StackAdmin, s)); err != nil {
		return withCause(problem.New(api.Forbidden, "stack %s is applied from pull requests; other applies require %s", s.Name, identity.StackAdmin).WithHint("open a pull request"), err)
	}

	// A repository that is connected for plans only still accepts runs from the CLI, because that is how the team's
	// other tool applies a stack with a cloud block.
	var onTrial bool
	if err := u.tx.QueryRow(ctx, sqlOnTrial, pgx.NamedArgs{"stack": s.ID}).Scan(&onTrial); err != nil || !onTrial || source == run.FromCLI {
		return err
	}
	return problem.New(api.Conflict, "the repository of %s is connected for plans only", s.Name).WithHint("to turn applies on: assize repo connect REPOSITORY --apply")
}

func (u *Update) createRun(ctx context.Context, who identity.Principal, stack, id, inputs string, q run.Request, from *RolloutInputs) (*Run, error) {
	s, err := u.readStack(ctx, stack)
	if err != nil {
		return nil, err
	}
	if err := u.permitRun(ctx, stackCall(who, "run:create", q.Permission(), s)); err != nil {
		return nil, err
	}
	if r, err := u.loadRun(ctx, who, id); err == nil || problem.Code(err) != api.NotFound {
		return r, err
	}
	pool, err := u.admitRun(ctx, s)
	if err != nil {
		return nil, err
	}
	if s, err = u.withStackDetails(ctx, s); err != nil {
		return nil, err
	}
	r, err := u.newRun(ctx, who, s, id, q, from)
	if err == nil && from != nil {
		err = u.requireRecovered(ctx, stack)
	} else if err == nil && !r.Request.PlanOnly {
		err = u.permitBypass(ctx, who, s, q.Source)
	}
	if err != nil {
		return nil, err
	}
	r.Files[run.FileInputs], r.AgentPool = inputs, pool
	if q.Source != run.FromDrift {
		if r.Policies, err = u.snapshotPolicies(ctx, s, id); err != nil {
			return nil, err
		}
	}
	if from != nil {
		r.Policies = append(r.Policies, from.Policies...)
		if from.BaseArchive != "" {
			r.Files[run.FileBase] = from.BaseArchive
		}
		if from.FormerCode != "" {
			r.Files[run.FileFormerCode] = from.FormerCode
		}
		for _, p := range from.Policies {
			u.addReference(id, KindPolicyBundle, s.Organisation, p.Digest)
		}
	}
	u.adoptConfiguration(r.Request)
	u.setUploadRun(r, q.Configuration != "")
	if err := u.saveRun(ctx, r); err != nil {
		return nil, err
	}
	return u.loadRun(ctx, who, id)
}

func (u *Update) newRun(ctx context.Context, who identity.Principal, s Stack, id string, q run.Request, from *RolloutInputs) (*Run, error) {
	settings, err := s.RunSettings()
	if err != nil {
		return nil, err
	}
	c := run.Creation{ID: id, Request: q, By: run.Actor{Principal: who, At: u.at}, Settings: settings,
		Subject: api.InputSubject{ID: s.ID, Metadata: s.policyMetadata()}}
	if from != nil {
		c.Archive, c.Rollout, c.Settings = from.Archive, &from.Membership, settings.ForRollout(from.Directory, from.Tool)
	} else if c.Archive, c.Uploader, err = u.selectConfiguration(ctx, s, &c.Request); err != nil {
		return nil, err
	}
	r := &Run{Stack: s}
	if r.grants, err = u.grantsOf(ctx, who); err != nil {
		return nil, err
	}
	c.MayApply = r.May(identity.RunApply)
	r.Remote, err = run.Create(c)
	return r, err
}

// policyMetadata returns the tags that policies see.
func (s Stack) policyMetadata() map[string]string {
	metadata := map[string]string{}
	for _, tag := range slices.Concat(s.Above.Tags, s.Tags) {
		metadata[tag.Key] = tag.Value
	}
	return metadata
}

const activeRunsMax = 200 // per stack

const sqlRunAdmission = `
	SELECT mode, coalesce((SELECT pool FROM agent_pool_access WHERE m.mode = 'agent' AND pool = m.pool AND stack = @stack), ''),
		(SELECT count(*) FROM runs WHERE stack = @stack AND ended_at IS NULL) FROM stack_modes m WHERE stack = @stack`

// admitRun returns the agent pool of a new run, if it has one.
func (u *Update) admitRun(ctx context.Context, s Stack) (pool string, err error) {
	var mode string
	var active int
	switch err := u.tx.QueryRow(ctx, sqlRunAdmission, pgx.NamedArgs{"stack": s.ID}).Scan(&mode, &pool, &active); {
	case err != nil:
		return "", err
	case mode != run.ModeRemote && mode != run.ModeAgent:
		return "", problem.New(api.Invalid, "stack %s has execution mode %s; the server only runs stacks in remote or agent mode", s.Name, mode).
			WithAction(problem.SetStack.For(s.Name, "--execution-mode", "remote"))
	case mode == run.ModeAgent && pool == "":
		return "", problem.New(api.Invalid, "stack %s is not allowed to use its agent pool", s.Name).
			WithAction(problem.SetAgentPool.Action().Between("change the pool's scope with: ", ""))
	case active >= activeRunsMax:
		return "", problem.New(api.Conflict, "stack %s has reached its limit of %d unfinished runs", s.Name, activeRunsMax).WithAction(problem.ListRuns.For(s.Name))
	}
	return pool, u.checkLaunch(ctx, s, run.PhasePlan)
}

// sqlAcceptedConfiguration selects the configuration of a stack's last accepted run. It also reports whether another
// configuration has been applied since, or is being applied.
const sqlAcceptedConfiguration = `
	SELECT a.record #>> '{request,configuration}', a.record #>> '{files,configuration}',
		EXISTS (SELECT FROM runs r WHERE r.stack = @stack AND (r.ended_at > a.ended_at OR r.ended_at IS NULL)
			AND r.record @> '{"events": [{"action": "applying"}]}' AND r.record #> '{request,refresh_only}' IS DISTINCT FROM 'true'
			AND r.record #> '{files,configuration}' <> a.record #> '{files,configuration}')
	FROM (SELECT record, ended_at FROM runs WHERE stack = @stack AND accepted ORDER BY ended_at DESC LIMIT 1) a`

const sqlRunConfiguration = `
	SELECT id, coalesce(digest, ''), creator_id, creator_kind = 'server', speculative FROM configurations
	WHERE stack = @stack AND (NOT @linked::boolean OR creator_kind = 'server') AND (id = @id OR @id = '' AND (promoted_at IS NOT NULL OR status = 'uploaded' AND NOT speculative AND NOT provisional))
	ORDER BY coalesce(promoted_at, created_at) DESC LIMIT 1`

// selectConfiguration sets the configuration of the run request q, and returns its archive's digest. Unattended runs
// prefer the last accepted configuration to a newer upload that nobody has reviewed; then uploader is "".
func (u *Update) selectConfiguration(ctx context.Context, s Stack, q *run.Request) (archive, uploader string, err error) {
	args := pgx.NamedArgs{"stack": s.ID, "id": q.Configuration}
	if q.Source == run.FromTrigger || q.Source == run.FromDrift {
		if archive, err = u.selectAccepted(ctx, s, q); archive != "" || err != nil {
			return archive, "", err
		}
	}
	var link *VCSLink
	if q.Configuration == "" {
		if link, err = u.readStackLink(ctx, s.ID); err != nil {
			return "", "", err
		}
	}
	var fromLink, speculative bool
	args["linked"] = link != nil && link.Progress.Stored != ""
	err = u.tx.QueryRow(ctx, sqlRunConfiguration, args).Scan(&q.Configuration, &archive, &uploader, &fromLink, &speculative)
	// Refuse the run if the stack's VCS link has stored no commit yet: the stored configuration then comes from an
	// earlier repository or branch, or from before the link.
	if link != nil && link.Progress.Stored == "" && link.replacesFiles(fromLink) {
		return "", "", link.missingCommit()
	}
	if errors.Is(err, pgx.ErrNoRows) || err == nil && archive == "" {
		err = problem.New(api.Invalid, "the run's configuration version has not been uploaded to stack %s", s.Name).
			WithAction(problem.StartRun.Action().Between("run tofu apply, or pass --archive to ", ""))
	}
	q.PlanOnly = q.PlanOnly || speculative
	return archive, uploader, err
}

// selectAccepted sets the configuration of the run request q to the stack's last accepted one, and returns the digest
// of its archive. It returns "" if there is none, or if the stack's VCS link has since been pointed at other files.
func (u *Update) selectAccepted(ctx context.Context, s Stack, q *run.Request) (string, error) {
	var id, archive string
	var outdated bool
	err := u.tx.QueryRow(ctx, sqlAcceptedConfiguration, pgx.NamedArgs{"stack": s.ID}).Scan(&id, &archive, &outdated)
	if errors.Is(err, pgx.ErrNoRows) {
		return "", nil
	} else if err != nil {
		return "", err
	}
	earlier, err := u.hasEarlierSource(ctx, s.ID, id)
	if err != nil {
		return "", err
	}
	// Do not auto-apply a triggered run: it could destroy resources that a partial apply, or the VCS link's earlier
	// source, created.
	if (outdated || earlier) && q.Source == run.FromTrigger {
		q.AutoApply = new(false)
	}
	if earlier {
		return "", nil
	}
	q.Configuration = id
	return archive, nil
}
