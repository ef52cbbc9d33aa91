package masking

import (
	"context"
	"maps"
	"slices"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/plan/codeedit"
	"github.com/assize-iac/assize/internal/plan/secret"
	"github.com/assize-iac/assize/internal/repo/rootmodule"
	"github.com/assize-iac/assize/internal/runner/terragrunt/unitmarks"
	"github.com/assize-iac/assize/internal/runner/workdir"
	"github.com/assize-iac/assize/internal/state/statediff"
	"github.com/assize-iac/assize/internal/support/redact"
	"github.com/assize-iac/assize/internal/tofu/diagnostic"
)

// Secrets holds the secrets that a stack's run has met so far, and owns the mask for the output of its
// commands. The field ownSecrets has the values that can no longer be found in the environment or the settings.
type Secrets struct {
	// Declare says which outputs of other states are sensitive. It may be nil.
	Declare plan.Declarer
	// ListDependencies returns the present and former dependencies. It may be nil.
	ListDependencies func() []Dependency
	// FormerCode returns the repository's directory, and the files that the change edits as they were before. It may be nil.
	FormerCode func() (root string, files codeedit.Former)
	// Receiver gives the stack's variables the outputs of other stacks.
	Receiver Receiver
	// Literals returns the texts that the configuration has in clear, for a run that decodes no plan. It may be nil.
	Literals func() []string
	// OnMask, if set, receives the new mask after each [Secrets.Mask].
	OnMask func(*redact.Set)

	work        *workdir.Dir
	ownSecrets  []string
	mask        *redact.Set         // the result of the last [Secrets.Mask]
	givenMask   *redact.Set         // the part of mask that hides [Secrets.Given]
	maskLine    func(string) string // the part of mask that hides [Secrets.Known]; may be nil
	tracksMarks bool                // see [Secrets.maskMarked]
	hold        *hold               // not nil while the tool plans

	learnt secret.Declarations                       // see [Secrets.LookUp]
	marks  map[stateLocation]map[string]storedOutput // the results of [Secrets.readMarks]; nil for a failure

	sources sources
	plan    *plan.Plan     // the latest plan; may be nil
	found   secret.Catalog // the secrets of the latest plan, and of the state if it was read since
	// hidesErrors says why the errors of a failed apply must be hidden: they may quote secrets that are missing from
	// the field found. It is empty if the errors can be shown.
	hidesErrors diagnostic.Reason

	// Terragrunt passes the sensitive outputs of dependencies to the tool as ordinary values, so
	// the following fields track them.
	fromDependencies []string // the texts in the sensitive outputs of dependencies
	secretOutputs    []string // the module's outputs that depend on a dependency's secret
}

// New returns the Secrets of the stack in work.
func New(work *workdir.Dir, ownSecrets []string) *Secrets {
	return &Secrets{Receiver: noReceiver{}, work: work, ownSecrets: ownSecrets, marks: map[stateLocation]map[string]storedOutput{}}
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

// Mask rebuilds the mask for the output of later commands, from the current [Secrets.Given] and [Secrets.Known], and
// the additional secrets in more.
func (s *Secrets) Mask(more ...string) {
	s.ownSecrets = append(s.ownSecrets, more...)
	s.givenMask = s.Given().ForLog()
	s.mask = s.givenMask
	if s.tracksMarks {
		s.maskLine = s.Known().ForLines()
	}
	if maskLine := s.maskLine; maskLine != nil {
		s.mask = s.givenMask.WithLines(func() func(string) string { return diagnostic.ExceptPrintedState(maskLine) })
	}
	if s.OnMask != nil {
		s.OnMask(s.mask)
	}
}

// maskMarked is [Secrets.Mask] after the run has learnt marked secrets. Until then, the mask has only the given ones, so
// that a command whose job is to print a value prints it.
func (s *Secrets) maskMarked() {
	s.tracksMarks = true
	s.Mask()
}

// Extend returns a mask that also hides the marked secrets that are known now.
func (s *Secrets) Extend(mask *redact.Set) *redact.Set {
	maskLine := s.maskLine
	if maskLine == nil {
		return mask
	}
	return mask.WithLines(func() func(string) string { return maskLine })
}

// CurrentMask returns the mask for the output of the next command. It is nil before the first [Secrets.Mask].
func (s *Secrets) CurrentMask() *redact.Set {
	if s.hold != nil { // the hold masks the rest, once it knows which of the marked texts are public
		return s.givenMask
	}
	return s.mask
}

// OfState returns the secrets in the current state. The result is marked as incomplete if the state's format is unknown.
func (s *Secrets) OfState(ctx context.Context) secret.Catalog {
	// Errors from reading the state are not printed, because reading is expected to fail before init.
	state, raw, err := s.work.ReadState(ctx, s.work.Session().WithoutDiagnostics())
	if err != nil || *state == (api.State{}) {
		// An unreadable state counts as empty, because no plan or hook can have seen its secrets either.
		raw = nil
	}
	contents, _ := statediff.Read(raw)
	return contents.Secrets().Distinctive()
}

// RedactReport removes the sensitive values of the plan and the state from the report. The
// recorder has already removed the secrets of [Secrets.Given].
func (s *Secrets) RedactReport() {
	if r := s.work.Session().Recorder(); r != nil && len(r.Report.Diagnostics)+len(r.Report.Sections) > 0 {
		r.Report = r.Report.Redact(s.Known().ForMessage())
	}
}

// MaskOutput masks the output of finished commands for the person who ran them, who may need a state that the tool has
// printed, or the text of an error.
func (s *Secrets) MaskOutput(text string) string { return s.mask.Text(text) }

// MaskLog removes the sensitive values of the plan and the state from the output of finished
// commands, before that output is published.
func (s *Secrets) MaskLog(text string) string {
	if s.hidesErrors != "" {
		text = diagnostic.LogWithoutErrorText(text, s.hidesErrors)
	}
	return s.Known().Distinctive().ForMessage()(text)
}

// ReadableByHook returns the sensitive values that a hook can read from its variables and from the
// plan. Unlike the tool, a hook does not hide such values when it prints. planJSON may be nil.
func (s *Secrets) ReadableByHook(hook string, planJSON []byte) secret.Catalog {
	secrets := s.Known()
	p, err := plan.Decode(planJSON)
	if err == nil {
		secrets = secrets.With(s.Complete(p).Secrets())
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

// NotePlan masks the secrets of a decoded plan in later output. marks has the sensitive values that were added for a
// Terragrunt unit, which the tool does not know to be sensitive.
func (s *Secrets) NotePlan(p *plan.Plan, marks unitmarks.Uses) {
	s.plan = p
	s.found = p.Secrets()
	s.secretOutputs = marks.Outputs
	s.maskMarked()
}

// NoteApply records the secrets of an applied plan and of the resulting state, which may be nil. If a failed provisioner's
// error may quote the value of an ephemeral resource, the errors' text is withheld from [Secrets.MaskLog].
func (s *Secrets) NoteApply(p *plan.Plan, state *statediff.Contents) {
	s.plan = p
	s.found = p.Secrets().With(state.Secrets().Distinctive())
	s.maskMarked()
	r := s.work.Session().Recorder()
	if r != nil && r.SecretCommandFailed && rootmodule.MayHaveEphemeralResources(s.work.ToolDir(), s.work.Session().DataDir(), s.work.Tool().Name) {
		s.hidesErrors = diagnostic.EphemeralValue
	}
}

// NoteCreated records the secrets of the state that has an apply's new objects, which the apply's output can quote.
// If that state is nil because it could not be read, such output is withheld from the report and from [Secrets.MaskLog].
func (s *Secrets) NoteCreated(state *statediff.Contents) {
	s.found = s.found.With(state.Secrets().Distinctive())
	s.maskMarked()
	if state != nil {
		return
	}
	s.hidesErrors = diagnostic.UnreadState
	if r := s.work.Session().Recorder(); r != nil {
		r.Report = r.Report.WithoutErrorText()
	}
}
