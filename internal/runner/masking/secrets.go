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
	"github.com/assize-iac/assize/internal/runner/terragrunt/unitmarks"
	"github.com/assize-iac/assize/internal/runner/workdir"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/state/statediff"
	"github.com/assize-iac/assize/internal/support/redact"
	"github.com/assize-iac/assize/internal/tfconfig/rootmodule"
	"github.com/assize-iac/assize/internal/tofu"
)

// Secrets holds the secrets that a stack's run has met so far, and owns the mask of its output.
// ownSecrets has the secrets that the environment and the settings do not show.
type Secrets struct {
	// SensitiveReads names the outputs of other states whose values stay out of diffs and the
	// report. It is called only for a plan that reads a state, and may be nil.
	SensitiveReads func() []string
	// OnMask, if set, receives the new mask after each [Secrets.Mask].
	OnMask func(*redact.Set)

	work       *workdir.Dir
	ownSecrets []string
	mask       *redact.Set // the result of the last [Secrets.Mask]

	found secret.Catalog // the secrets of the latest plan, and of the state if it was read since

	// Terragrunt passes sensitive outputs to the tool in clear.
	fromDependencies []string            // the texts in those outputs
	secretOutputs    []string            // the names of the module's outputs that depend on them
	redactPlan       func(string) string // masks the secrets of the latest plan; nil if the tool knows them all
}

// New returns the Secrets of the stack in work.
func New(work *workdir.Dir, ownSecrets []string) *Secrets {
	return &Secrets{work: work, ownSecrets: ownSecrets}
}

// Given returns the values to keep out of the tool's output: those of environment variables, env
// settings of every mode, backend settings and -var options with secret-like names, and of sensitive inputs.
func (s *Secrets) Given() secret.Catalog {
	options := slices.Concat(s.work.Session().Variables(), s.work.Session().Options())
	for _, command := range []string{"init", "plan", "apply"} {
		fromEnvironment, _ := s.work.Session().EnvironmentOptions(command) // invalid ones never reach the tool
		options = append(options, fromEnvironment...)
	}

	holdsSecret := s.secretNames()
	named := s.work.Settings.NamedValues(holdsSecret, slices.Concat(options.Values("-var"), options.Values("-backend-config"))...)
	named = slices.AppendSeq(named, maps.Values(s.work.Tool().Matching(holdsSecret)))
	return secret.Given(slices.Concat(named, s.ownSecrets, s.fromDependencies)...)
}

// Mask keeps the current [Secrets.Given] and more out of the output of later commands.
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

// OfState returns the secrets of the current state. They are incomplete if its format is unknown.
func (s *Secrets) OfState(ctx context.Context) secret.Catalog {
	contents, _ := s.readStateContents(ctx, s.work.Session())
	return contents.Secrets().Distinctive()
}

func (s *Secrets) readStateContents(ctx context.Context, session tofu.Session) (*statediff.Contents, error) {
	state, raw, err := s.work.ReadState(ctx, session.WithoutDiagnostics()) // before init, the failure is expected
	if err != nil || *state == (api.State{}) {                             // then no plan or hook has read a state either
		raw = nil
	}
	return statediff.Read(raw)
}

// MaskFormerInputs keeps the earlier values of sensitive inputs out of the tool's text, which shows
// their unmarked copies. That text is streamed, so it cannot wait for the plan as [Secrets.MaskLog] does.
// The earlier values are read from the state of session.
func (s *Secrets) MaskFormerInputs(ctx context.Context, session tofu.Session) error {
	if !slices.ContainsFunc(s.work.Settings.Inputs, func(in stack.Input) bool { return s.work.Module().Variables[in.Variable].Sensitive }) {
		return nil
	}

	contents, err := s.readStateContents(ctx, session)
	s.Mask(contents.Secrets().Texts()...)
	return err
}

// markedSecrets returns the secrets of which the tool may have printed unmarked copies. No plan
// records an ephemeral variable.
func (s *Secrets) markedSecrets() secret.Catalog {
	return s.found.With(s.variableSecrets(func(v rootmodule.Variable) bool { return v.Ephemeral }))
}

// RedactReport removes the [Secrets.markedSecrets] from the report. The recorder has removed the given secrets.
func (s *Secrets) RedactReport() {
	if r := s.work.Session().Recorder(); r != nil && len(r.Report.Diagnostics)+len(r.Report.Sections) > 0 {
		r.Report = r.Report.Redact(s.markedSecrets().ForMessage())
	}
}

// MaskLog removes the [Secrets.markedSecrets] from the output of finished commands, before it is published.
func (s *Secrets) MaskLog(text string) string {
	return s.markedSecrets().Distinctive().ForMessage()(text)
}

// ReadableByHook returns the sensitive values of a hook's inputs, which it does not hide as the tool
// does. planJSON may be nil.
func (s *Secrets) ReadableByHook(hook string, planJSON []byte) secret.Catalog {
	secrets := s.found.With(s.SensitiveVariables())
	p, err := plan.Decode(planJSON)
	if err == nil {
		secrets = secrets.With(p.WithSensitiveReads(s.SensitiveReads).Secrets())
	}
	if hook != "post-apply" { // the plan has the state
		secrets.Incomplete = planJSON != nil && err != nil
	}
	return secrets
}

// SetFromDependencies masks the texts in the sensitive outputs that Terragrunt has read so far.
func (s *Secrets) SetFromDependencies(texts []string) {
	s.fromDependencies = texts
	s.Mask()
}

// NotePlan records the secrets of a decoded plan. If a unit's marks were added to it, the tool does
// not know them all, so they are also masked in its output.
func (s *Secrets) NotePlan(p *plan.Plan, marks unitmarks.Uses) {
	s.found = p.Secrets()
	if !marks.IsEmpty() {
		s.redactPlan = p.Redact
		s.secretOutputs = marks.Outputs
		s.Mask(s.found.Texts()...)
	}
}

// NoteApply records the secrets of an applied plan and of the resulting state, which may be nil.
func (s *Secrets) NoteApply(p *plan.Plan, state *statediff.Contents) {
	s.found = p.Secrets().With(state.Secrets().Distinctive())
}

// MaskPlanText removes the secrets that the tool does not know from its text of the noted plan.
func (s *Secrets) MaskPlanText(text []byte) []byte {
	if s.redactPlan == nil {
		return text
	}
	return []byte(s.redactPlan(string(text)))
}
