package control

import (
	"cmp"
	"context"
	"io"
	"maps"
	"slices"
	"time"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/plan/codeedit"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/server/artifact"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/support/executable"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/tofu/diagnostic"
	"github.com/assize-iac/assize/internal/worker/attempt"
)

// phaseFiles returns the files that a phase may download and upload.
func phaseFiles(phase run.Phase) (inputs, outputs []run.File) {
	switch phase {
	case run.PhasePlan:
		return []run.File{run.FileConfiguration, run.FileFormerCode}, []run.File{run.FileDependencies, run.FilePlan, run.FileObserved, run.FilePrepared}
	case run.PhasePolicy:
		return []run.File{run.FileConfiguration, run.FileDependencies, run.FilePlan}, []run.File{run.FilePlanJSON, run.FileSchemas, run.FileSupplement}
	case run.PhaseCheck:
		return []run.File{run.FileConfiguration, run.FileBase, run.FileDependencies, run.FilePrepared, run.FilePlanJSON}, []run.File{run.FileCheck}
	}
	return []run.File{run.FileConfiguration, run.FileDependencies, run.FilePlan, run.FileObserved, run.FilePlanJSON}, []run.File{run.FileEmergency, run.FileBackup}
}

// OpenSession redeems a bootstrap token for the attempt's manifest and secrets.
func (c *Control) OpenSession(ctx context.Context, bootstrap identity.Token, s attempt.Session) (attempt.Manifest, error) {
	if s.Protocol != attempt.Protocol || len(s.Digest) != len(bootstrap.Digest()) || len(s.ToolDigest) != len(s.Digest) || s.Version != "" && invalidLabel(s.Version) {
		return attempt.Manifest{}, problem.New(api.Invalid, "invalid session: the server needs runner protocol %d and two token digests", attempt.Protocol)
	}
	a, err := c.store.OpenSession(ctx, bootstrap, s)
	if err != nil {
		return attempt.Manifest{}, err
	}
	if s.IsOutdated() {
		return attempt.Manifest{}, c.refuseOutdated(ctx, a)
	}
	inputs, outputs := phaseFiles(a.Phase)
	r, err := c.beginAttempt(ctx, a, outputs)
	if err != nil {
		return attempt.Manifest{}, err
	}
	m := attempt.Manifest{Attempt: a.ID, Run: r.ID, Phase: a.Phase, Deadline: a.Deadline, Organisation: r.Organisation.Name, Project: r.Stack.Above.Name,
		Stack: r.Stack.Name, StackID: c.PublicID(r.Stack.ID), Directory: r.Provenance.Source.WorkingDirectory, Request: r.Request, Tool: r.Tool, Files: maps.Clone(r.Files)}
	if r.Request.ForceUnlock != "" && a.Phase == run.PhasePlan {
		if m.LiveRun, err = c.store.LiveRun(ctx, r.Stack.ID, r.ID); err != nil {
			return attempt.Manifest{}, err
		}
	}
	m.ToolChoice, m.ProviderHost, m.HostUse = r.ToolChoice, c.runs.ProviderHost, r.HostUse
	maps.DeleteFunc(m.Files, func(f run.File, _ string) bool { return !slices.Contains(inputs, f) })
	if r.OfRepositoryStack() {
		m.Repository = describeMembership(r.Rollout)
	}
	if m.Repository != nil && (a.Phase == run.PhasePlan || a.Phase == run.PhaseApply) {
		if err := c.describeModuleAccess(ctx, r, m.Repository); err != nil {
			return attempt.Manifest{}, err
		}
		m.Repository.RelaysModules = m.Repository.RelaysModules && a.Phase == run.PhasePlan
	}
	m.ChecksFollow = a.Phase == run.PhasePlan && slices.ContainsFunc(r.Policies, func(p run.Policy) bool { return p.CheckStage == run.CheckAfterPlan })
	if a.Phase == run.PhaseCheck {
		err = c.describeCheck(ctx, r, &m)
	} else if a.Phase != run.PhasePolicy {
		err = c.describeInputs(ctx, r, &m)
	} else if s.Extracts && r.HostUse != "" && c.runs.ProviderHost != "off" {
		m.Extract, err = c.store.AssignExtraction(ctx, a)
	}
	return m, err
}

// describeInputs adds a run's inputs to the manifest of a plan or an apply. Apply-only variables leave the server only
// through [Control.GrantApply].
func (c *Control) describeInputs(ctx context.Context, r *postgres.Run, m *attempt.Manifest) error {
	inputs, err := c.toolInputs(ctx, r)
	if err != nil {
		return err
	}
	m.Inputs = inputs.ForManifest()
	m.GrantHasVariables = m.Phase == run.PhaseApply && len(inputs.ApplyVariables) > 0
	return nil
}

// refuseOutdated fails the attempt of an outdated runner, so that the run shows the reason and is not tried again.
func (c *Control) refuseOutdated(ctx context.Context, a postgres.Attempt) error {
	refusal := problem.New(api.Refused, "the runner is too old for this server").
		WithHint("install assize %s on the agent, in the runner image or in the workflow", executable.Build())
	a.Outcome = run.OutcomeFailed
	return cmp.Or(c.store.EndAttempt(ctx, a, a.Outcome, problem.Public(refusal), diagnostic.Report{}), error(refusal))
}

// beginAttempt returns an attempt's run. If necessary, it first stores the run's choice of tool, removes the outputs of
// an earlier attempt, and marks the start of the plan.
func (c *Control) beginAttempt(ctx context.Context, a postgres.Attempt, outputs []run.File) (*postgres.Run, error) {
	r, err := c.store.AttemptRun(ctx, a)
	if err != nil {
		return nil, err
	}
	choice, err := c.selectTool(ctx, r)
	if err != nil || choice == nil && a.Phase != run.PhasePlan && !slices.ContainsFunc(outputs, func(f run.File) bool { return r.Files[f] != "" }) {
		return r, err
	}

	return c.store.ChangeAttempt(ctx, a, func(r *postgres.Run, by run.Actor) error {
		r.ToolChoice = cmp.Or(r.ToolChoice, choice)
		for _, f := range outputs {
			delete(r.Files, f) // an earlier attempt that was lost may have stored this output
		}
		if a.Phase == run.PhasePlan {
			r.BeginPlan(by, r.Now.State)
		}
		return nil
	})
}

// AuthenticateRunner returns the running attempt of a session token.
func (c *Control) AuthenticateRunner(ctx context.Context, session identity.Token) (postgres.Attempt, error) {
	return c.store.AuthenticateSession(ctx, session)
}

// Heartbeat waits up to ten seconds for a cancellation that the runner does not know of.
func (c *Control) Heartbeat(ctx context.Context, session identity.Token, a postgres.Attempt, known attempt.Heartbeat) (_ attempt.Heartbeat, err error) {
	wake, stop := c.store.Listen(postgres.AttemptTopic(a.Run))
	defer stop()
	for expired := time.After(10 * time.Second); err == nil && (!a.Canceled || known.Cancel); a, err = c.AuthenticateRunner(ctx, session) {
		select {
		case <-wake:
			continue
		case <-time.After(c.store.PollInterval()):
			continue
		case <-expired:
		case <-c.runs.Stopping:
		case <-ctx.Done():
		}
		break
	}
	return attempt.Heartbeat{Cancel: a.Canceled}, err
}

// OpenAttemptFile opens one of an attempt's inputs.
func (c *Control) OpenAttemptFile(ctx context.Context, a postgres.Attempt, f run.File) (*artifact.Reader, error) {
	if inputs, _ := phaseFiles(a.Phase); !slices.Contains(inputs, f) {
		return nil, problem.New(api.Forbidden, "the %s phase cannot read %.40q", a.Phase, f)
	}
	file, err := c.store.AttemptFile(ctx, a, f)
	if err != nil {
		return nil, err
	}
	return c.openArtifact(ctx, artifact.Name(file))
}

// StoreAttemptFile stores one of an attempt's outputs, which cannot be replaced.
func (c *Control) StoreAttemptFile(ctx context.Context, a postgres.Attempt, f run.File, body io.Reader) error {
	if _, outputs := phaseFiles(a.Phase); !slices.Contains(outputs, f) {
		return problem.New(api.Forbidden, "the %s phase cannot write %.40q", a.Phase, f)
	}
	if f == run.FileEmergency || f == run.FileBackup {
		return c.quarantineAttemptState(ctx, a, f, body)
	}
	tooLarge := problem.New(api.TooLarge, "the run's %s file exceeds %d bytes", f, attempt.FileMax).WithHint("split the stack")
	name, _, err := c.addArtifact(ctx, postgres.RunFileKind(f), a.Stack, &limit{from: body, left: attempt.FileMax, over: tooLarge})
	if err != nil {
		return err
	}
	_, err = c.store.ChangeAttempt(ctx, a, func(r *postgres.Run, _ run.Actor) error {
		if stored := r.Files[f]; stored != "" && stored != name.Digest {
			return problem.New(api.Conflict, "the run's %s file is already stored with other content", f)
		}
		r.Files[f] = name.Digest
		return nil
	})
	return err
}

// GrantApply issues the run's only apply grant, if the gate still allows it.
func (c *Control) GrantApply(ctx context.Context, a postgres.Attempt) (attempt.Grant, error) {
	if a.Phase != run.PhaseApply {
		return attempt.Grant{}, problem.New(api.Forbidden, "the %s phase cannot apply", a.Phase)
	}

	r, err := c.store.AttemptRun(ctx, a)
	if err != nil {
		return attempt.Grant{}, err
	}
	// The inputs are read first, so that a failure does not use up the single-use permission to apply.
	inputs, err := c.runInputs(ctx, r)
	if err != nil {
		return attempt.Grant{}, err
	}

	r, err = c.store.GrantApply(ctx, a)
	if err != nil {
		return attempt.Grant{}, err
	}
	if r.Granted == nil {
		return attempt.Grant{}, problem.New(api.Refused, "the apply is refused; the run's status is now %s", r.Stage)
	}
	return attempt.Grant{Facts: r.Facts(r.Now, time.Time{}), Variables: inputs.ApplyVariables}, nil
}

// EndAttempt records a runner's result. If the attempt is the last before the run's review, EndAttempt first evaluates
// the policies. The runner repeats its request until a replica has finished that evaluation.
func (c *Control) EndAttempt(ctx context.Context, a postgres.Attempt, result attempt.Result) error {
	report, err := c.cleanReport(ctx, a, result)
	if err != nil {
		return err
	}
	a.Outcome, report.Untouched = result.Outcome, result.Untouched
	switch {
	case result.Deferred && a.Phase == run.PhasePlan:
		_, err = c.store.ChangeAttempt(ctx, a, func(r *postgres.Run, by run.Actor) error {
			r.RecordReport(report) // a warning in the report may say why the plan was deferred
			r.EndAttempt(by, run.OutcomeFailed, result.Failure())
			if r.Rollout != nil {
				r.Rollout.Deferred = true
			}
			return nil
		})
	case result.Extracted && result.Outcome == run.OutcomeSucceeded && a.Phase == run.PhasePolicy:
		err = c.store.EndExtraction(ctx, a)
	case result.Outcome != run.OutcomeSucceeded || a.Phase == run.PhaseApply:
		return c.store.EndAttempt(ctx, a, result.Outcome, result.Failure(), report)
	case a.Phase == run.PhasePlan:
		_, err = c.store.ChangeAttempt(ctx, a, func(r *postgres.Run, by run.Actor) error {
			r.HasChanges, r.UpdatesState = result.Changes, result.UpdatesState
			r.CodeDiffs = codeedit.Limit(result.CodeDiffs)
			r.Reach = result.Reach.Limit()
			if r.Rollout != nil {
				r.Rollout.OwnBackend, r.Rollout.LeavesNothing = result.OwnBackend, result.LeavesNothing
			}
			r.HostUse = ""
			if result.HostUse == run.HostEnabled || result.HostUse == run.HostBypassed {
				r.HostUse = result.HostUse
			}
			r.RecordReport(report)
			if err := recordFlags(r, result); err != nil {
				return err
			}
			return r.EndPlan(by)
		})
	default:
		// A proxy may cut this long request short. The runner's retry then waits for the policy evaluation that is
		// already running.
		_, err, _ = c.checks.Do(a.ID, func() (any, error) {
			ctx, cancel := context.WithDeadline(context.WithoutCancel(ctx), a.Deadline)
			defer cancel()
			return nil, c.endStep(ctx, a, report.Timings, result.UnusedOutputs)
		})
	}
	if err != nil && !Retryable(err) {
		return c.store.EndAttempt(ctx, a, run.OutcomeFailed, problem.Public(err), report)
	}
	return err
}

func recordFlags(r *postgres.Run, result attempt.Result) error {
	if result.Flags == nil {
		return nil
	}
	settings, err := r.Stack.RunSettings()
	if err != nil {
		return err
	}
	return r.RecordFlags(*result.Flags, settings)
}

// Retryable reports whether an operation that failed with err may succeed unchanged.
func Retryable(err error) bool {
	return slices.Contains([]api.Code{api.Unavailable, api.Limited, api.Internal}, problem.Code(err))
}

// Describe returns an error's message and hint for the users of a run.
func Describe(err error) string { return problem.Public(err).Line() }

// RunAttempts returns a run's attempts, oldest first.
func (c *Control) RunAttempts(ctx context.Context, who identity.Principal, id string) ([]v1.Attempt, error) {
	return Read(ctx, c, who, (*postgres.View).RunAttempts, id)
}

func describeMembership(m *run.Membership) *attempt.Repository {
	r := &attempt.Repository{Key: m.Key, Mode: m.Mode, Branch: m.Branch, PastMoves: m.PastMoves, StackInputs: m.StackInputs,
		LocalStates: map[string]string{}, LocalStacks: map[string]string{}, DependencyStates: map[string]stack.State{}}
	for _, u := range m.Upstream {
		if u.Key != "" {
			r.Dependencies = append(r.Dependencies, u.Key)
			r.DependencyStates[u.Key] = u.State
		}
		if u.Path != "" {
			r.LocalStacks[u.Key] = u.Name
		}
		// An upstream state at the stack's own state path is left out, so that a new instance does not start from the
		// state of another instance.
		if u.Path != "" && u.Path != m.StateFile {
			r.LocalStates[u.Path] = u.Name
		}
	}
	return r
}
