// Package masking collects the secrets of a run, and keeps them out of its log and its report
// (docs/reference/plans.md#sensitive-values).
package masking

import (
	"context"
	"encoding/json"
	"maps"
	"slices"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/plan/secret"
	"github.com/assize-iac/assize/internal/repo/rootmodule"
	"github.com/assize-iac/assize/internal/runner/terragrunt/unitmarks"
	"github.com/assize-iac/assize/internal/runner/workdir"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/state/statediff"
	"github.com/assize-iac/assize/internal/support/redact"
	"github.com/assize-iac/assize/internal/tofu"
	"github.com/assize-iac/assize/internal/tofu/diagnostic"
)

// Secrets holds the secrets that a stack's run has met so far, and owns the mask for the output of its
// commands. The field ownSecrets has the values that can no longer be found in the environment or the settings.
type Secrets struct {
	// SensitiveReads returns the outputs of other states whose values must be masked in diffs
	// and in the report. It is called only for a plan that reads another state, and may be nil.
	SensitiveReads func() []string
	// OnMask, if set, receives the new mask after each [Secrets.Mask].
	OnMask func(*redact.Set)

	work       *workdir.Dir
	ownSecrets []string
	mask       *redact.Set // the result of the last [Secrets.Mask]

	found secret.Catalog // the secrets of the latest plan, and of the state if it was read since
	// hidesErrors says why the errors of a failed apply must be hidden: they may quote secrets that are missing from
	// the field found. It is empty if the errors can be shown.
	hidesErrors diagnostic.Reason

	// Terragrunt passes the sensitive outputs of dependencies to the tool as ordinary values, so
	// the following fields track them.
	fromDependencies []string // the texts in the sensitive outputs of dependencies
	secretOutputs    []string // the module's outputs that depend on a dependency's secret
	// redactPlan masks the secrets of the latest plan in a text. It is nil if the tool itself knows that they are all
	// sensitive.
	redactPlan func(string) string
}

// New returns the Secrets of the stack in work.
func New(work *workdir.Dir, ownSecrets []string) *Secrets {
	return &Secrets{work: work, ownSecrets: ownSecrets}
}

// Given returns the secrets that the stack was given, which must stay out of the tool's output.
// They are the values of sensitive inputs, and the values with secret-like names among the
// environment variables, the env settings of every mode, the backend settings and the -var options.
func (s *Secrets) Given() secret.Catalog {
	options := slices.Concat(s.work.Session().Variables(), s.work.Session().Options())
	for _, command := range []string{"init", "plan", "apply"} {
		fromEnvironment, _ := s.work.Session().EnvironmentOptions(command) // invalid options never reach the tool
		options = append(options, fromEnvironment...)
	}

	holdsSecret := s.secretNames()
	named := s.work.Settings.NamedValues(holdsSecret, slices.Concat(options.Values("-var"), options.Values("-backend-config"))...)
	named = slices.AppendSeq(named, maps.Values(s.work.Tool().Matching(holdsSecret)))
	return secret.Given(slices.Concat(named, s.ownSecrets, s.fromDependencies)...)
}

// Mask rebuilds the mask for the output of later commands, from the current [Secrets.Given]
// and the additional secrets in more.
func (s *Secrets) Mask(more ...string) {
	s.ownSecrets = append(s.ownSecrets, more...)
	s.mask = s.Given().ForLog()
	if s.OnMask != nil {
		s.OnMask(s.mask)
	}
}

// CurrentMask returns the mask for the output of the next command. It is nil before the first [Secrets.Mask].
func (s *Secrets) CurrentMask() *redact.Set { return s.mask }

// SensitiveVariables returns the values of the variables that are declared sensitive or ephemeral.
func (s *Secrets) SensitiveVariables() secret.Catalog {
	return s.variableSecrets(func(v rootmodule.Variable) bool { return v.Sensitive || v.Ephemeral })
}

func (s *Secrets) variableSecrets(selects func(rootmodule.Variable) bool) secret.Catalog {
	m := s.work.Module()
	collected := secret.Collector{}
	for name, value := range m.WithDefaults(m.Resolve(s.work.Tool().Variables(), s.work.Session().Variables())) {
		if selects(m.Variables[name]) {
			var decoded any
			if text, err := json.Marshal(value); err == nil && json.Unmarshal(text, &decoded) == nil {
				collected.Variable(name, decoded)
			}
		}
	}
	return collected.Catalog().Distinctive()
}

// OfState returns the secrets in the current state. The result is marked as incomplete if the state's format is unknown.
func (s *Secrets) OfState(ctx context.Context) secret.Catalog {
	contents, _ := s.readStateContents(ctx, s.work.Session())
	return contents.Secrets().Distinctive()
}

func (s *Secrets) readStateContents(ctx context.Context, session tofu.Session) (*statediff.Contents, error) {
	// Errors from reading the state are not printed, because reading is expected to fail before init.
	state, raw, err := s.work.ReadState(ctx, session.WithoutDiagnostics())
	if err != nil || *state == (api.State{}) {
		// An unreadable state counts as empty, because no plan or hook can have seen its secrets either.
		raw = nil
	}
	return statediff.Read(raw)
}

// MaskFormerInputs masks the earlier values of sensitive inputs, which it reads from the state of session.
// The tool's text of a plan shows copies of those values that the state does not mark as sensitive. That
// text is streamed, so masking cannot wait for the finished plan, as [Secrets.MaskLog] does.
func (s *Secrets) MaskFormerInputs(ctx context.Context, session tofu.Session) error {
	if !slices.ContainsFunc(s.work.Settings.Inputs, func(in stack.Input) bool { return s.work.Module().Variables[in.Variable].Sensitive }) {
		return nil
	}

	contents, err := s.readStateContents(ctx, session)
	s.Mask(contents.Secrets().Texts()...)
	return err
}

// markedSecrets returns the values that the plan or the state marks as sensitive, of which the tool
// may have printed unmarked copies. It adds the values of ephemeral variables, which no plan records.
func (s *Secrets) markedSecrets() secret.Catalog {
	return s.found.With(s.variableSecrets(func(v rootmodule.Variable) bool { return v.Ephemeral }))
}

// RedactReport removes the sensitive values of the plan and the state from the report. The
// recorder has already removed the secrets of [Secrets.Given].
func (s *Secrets) RedactReport() {
	if r := s.work.Session().Recorder(); r != nil && len(r.Report.Diagnostics)+len(r.Report.Sections) > 0 {
		r.Report = r.Report.Redact(s.markedSecrets().ForMessage())
	}
}

// MaskLog removes the sensitive values of the plan and the state from the output of finished
// commands, before that output is published.
func (s *Secrets) MaskLog(text string) string {
	if s.hidesErrors != "" {
		text = diagnostic.LogWithoutErrorText(text, s.hidesErrors)
	}
	return s.markedSecrets().Distinctive().ForMessage()(text)
}

// ReadableByHook returns the sensitive values that a hook can read from its variables and from the
// plan. Unlike the tool, a hook does not hide such values when it prints. planJSON may be nil.
func (s *Secrets) ReadableByHook(hook string, planJSON []byte) secret.Catalog {
	secrets := s.found.With(s.SensitiveVariables())
	p, err := plan.Decode(planJSON)
	if err == nil {
		secrets = secrets.With(p.WithSensitiveReads(s.SensitiveReads).Secrets())
	}
	if hook != "post-apply" { // Before the apply, the state need not be read, because the plan includes its secrets.
		secrets.Incomplete = planJSON != nil && err != nil
	}
	return secrets
}

// SetFromDependencies masks the texts in the sensitive outputs that Terragrunt has read so far.
func (s *Secrets) SetFromDependencies(texts []string) {
	s.fromDependencies = texts
	s.Mask()
}

// NotePlan records the secrets of a decoded plan. If marks has added sensitive values for a Terragrunt
// unit, the tool does not know all the secrets, so they are also masked in the tool's output.
func (s *Secrets) NotePlan(p *plan.Plan, marks unitmarks.Uses) {
	s.found = p.Secrets()
	if !marks.IsEmpty() {
		s.redactPlan = p.Redact
		s.secretOutputs = marks.Outputs
		s.Mask(s.found.Texts()...)
	}
}

// NoteApply records the secrets of an applied plan and of the resulting state, which may be nil. If a failed provisioner's
// error may quote the value of an ephemeral resource, the errors' text is withheld from [Secrets.MaskLog].
func (s *Secrets) NoteApply(p *plan.Plan, state *statediff.Contents) {
	s.found = p.Secrets().With(state.Secrets().Distinctive())
	r := s.work.Session().Recorder()
	if r != nil && r.SecretCommandFailed && rootmodule.MayHaveEphemeralResources(s.work.ToolDir(), s.work.Session().DataDir(), s.work.Tool().Name) {
		s.hidesErrors = diagnostic.EphemeralValue
	}
}

// NoteCreated records the secrets of the state that has a failed apply's new objects, which the apply's errors can quote.
// If that state is nil because it could not be read, the errors' text is withheld from the report and from [Secrets.MaskLog].
func (s *Secrets) NoteCreated(state *statediff.Contents) {
	s.found = s.found.With(state.Secrets().Distinctive())
	if state != nil {
		return
	}
	s.hidesErrors = diagnostic.UnreadState
	if r := s.work.Session().Recorder(); r != nil {
		r.Report = r.Report.WithoutErrorText()
	}
}

// MaskPlanText masks the tool's text of the plan that was passed to [Secrets.NotePlan]. It
// is needed for a Terragrunt unit's secrets, which the tool does not know to be sensitive.
func (s *Secrets) MaskPlanText(text []byte) []byte {
	if s.redactPlan == nil {
		return text
	}
	return []byte(s.redactPlan(string(text)))
}
