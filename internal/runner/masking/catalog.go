package masking

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/json"
	"maps"
	"slices"

	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/plan/mark"
	"github.com/assize-iac/assize/internal/plan/secret"
	"github.com/assize-iac/assize/internal/repo/rootmodule"
	"github.com/assize-iac/assize/internal/report/review"
	"github.com/assize-iac/assize/internal/state/statediff"
	"github.com/assize-iac/assize/internal/tofu"
)

// This file collects the secrets of both sides of a change, before and beside the plan's JSON.

// sources holds what a run has learnt from states and from the plans of its dependencies.
type sources struct {
	state    []byte           // the digest of the state that was noted last, or nil
	reads    []plan.StateRead // the other states that the stack read at its last apply
	readings []secret.Reading // the values that it read then, and the planned outputs of its dependencies
	marked   secret.Collector
	names    []string

	provenance  secret.Provenance
	derivations []secret.Derivation // valid if isTraced is set
	isTraced    bool
}

// NoteState learns the secrets of the state that a plan starts from, and masks them in later output. A state in an
// unknown format adds none.
func (s *Secrets) NoteState(state []byte) {
	digest := sha256.Sum256(state)
	if bytes.Equal(digest[:], s.sources.state) {
		return
	}
	s.sources.state = digest[:]
	found, _ := statediff.ReadSecrets(state)
	s.sources.reads = append(s.sources.reads, plan.StoredReads(state)...)
	s.sources.readings = append(s.sources.readings, found.Readings...)
	s.sources.marked = s.sources.marked.With(found.Marked)
	s.sources.names = append(s.sources.names, found.Names...)
	s.sources.provenance = s.sources.provenance.With(found.Provenance)
	s.sources.isTraced = false
	s.maskMarked()
}

// RecallState makes sure that the state behind a saved plan has been noted, where the run has not read the state.
func (s *Secrets) RecallState(ctx context.Context, planFile string) {
	if s.sources.state != nil {
		return
	}
	state, _ := tofu.ReadPreviousState(planFile) // the tool reports an unreadable plan file
	if state == nil && s.work.EncryptsState() {
		_, state, _ = s.work.ReadState(ctx, s.work.Session().WithoutDiagnostics())
	}
	s.NoteState(state)
}

// NoteUpstream learns the secret outputs of the dependencies' plans, as they are before and after those plans.
func (s *Secrets) NoteUpstream(planned map[string]map[string]plan.Output) {
	var declared secret.Declarations
	if len(planned) > 0 {
		declared = s.Declarations()
	}
	var readings []secret.Reading
	for _, outputs := range planned {
		for name, o := range outputs {
			r := secret.Reading{Name: name, Output: true}
			r.Sensitive = !o.Public && (mark.Any(o.BeforeSensitive) || mark.Any(o.AfterSensitive))
			known := declared.Classify(r)
			r.Presumed = known.Presumed || o.PassesSecret && !slices.Contains(declared.Public, name)
			r.Passed = known.Passed || r.Presumed
			if !r.Sensitive && !r.Passed {
				continue
			}
			for _, value := range []any{o.Before, o.After} {
				r.Value = value
				readings = append(readings, r)
			}
		}
	}
	if len(readings) > 0 {
		s.sources.readings = append(s.sources.readings, readings...)
		s.maskMarked()
	}
}

// StoredReads returns the other states that the stack read at its last apply, as far as the run has seen its state.
func (s *Secrets) StoredReads() []plan.StateRead { return s.sources.reads }

// StoredOutputs returns the names of the outputs that the stack has read from those states.
func (s *Secrets) StoredOutputs() []string {
	return slices.Sorted(maps.Keys(secret.OutputNames(s.sources.readings)))
}

// Outside returns the facts that a plan of the stack needs to find the secrets that it does not mark.
func (s *Secrets) Outside() plan.Outside { return s.findOutside(true) }

// findOutside traces the code only for a plan that may drop a value, because that needs the code before the change.
func (s *Secrets) findOutside(mayDrop bool) plan.Outside {
	o := plan.Outside{Readings: s.listReadings()}
	if mayDrop {
		o.Derivations = s.findDerivations(o.Readings)
	}
	for name, v := range s.work.Module().Variables {
		if v.Public {
			o.PublicVariables = append(o.PublicVariables, name)
		}
	}
	slices.Sort(o.PublicVariables)
	return o
}

// mayHoldOutdated reports whether the stack's objects may hold a secret of a dependency that no state records.
func (s *Secrets) mayHoldOutdated(readings []secret.Reading, dropped []string) bool {
	if len(dropped)+len(s.sources.provenance.LostReads()) > 0 {
		return true
	}
	return secret.HasOutput(readings) && (s.Declarations().HasSecrets() || s.HasUndeclaredReads())
}

// findDerivations traces the code once for each state that the run has noted.
func (s *Secrets) findDerivations(readings []secret.Reading) []secret.Derivation {
	if s.sources.isTraced {
		return s.sources.derivations
	}
	var former rootmodule.Version
	if s.FormerCode != nil {
		former = rootmodule.NewVersion(s.FormerCode())
	}
	dropped := s.Receiver.DroppedVariables(former)
	if !s.mayHoldOutdated(readings, dropped) {
		return nil
	}
	reads := rootmodule.Reads{Stored: s.sources.provenance, Received: s.findPassedVariables(), Dropped: dropped}
	s.sources.derivations = rootmodule.Derivations(s.work.ToolDir(), s.work.Session().DataDir(), s.work.Tool().Name, former, reads)
	s.sources.isTraced = true
	return s.sources.derivations
}

// Complete returns a copy of p that also masks the secrets which the run knows from elsewhere.
func (s *Secrets) Complete(p *plan.Plan) *plan.Plan {
	return review.WithFormerSecrets(p.WithOutside(s.findOutside(p.DropsValues()), s.Declarations))
}

// Known returns every secret that the run has met so far, apart from those of [Secrets.Given]: the values that the
// variables, the states, the dependencies or the plan mark as sensitive.
func (s *Secrets) Known() secret.Catalog {
	readings := s.listReadings()
	var declared secret.Declarations
	if secret.HasOutput(readings) {
		declared = s.Declarations()
	}
	collected, public := s.collectVariables()
	collected.Merge(s.sources.marked)
	collected.Merge(secret.CollectReadings(readings, declared, nil))
	collected = collected.WithoutGuessesOf(append(public, secret.PublicValues(readings, declared)...))

	// Some of the marked texts are settings that the configuration has in clear.
	switch {
	case s.plan != nil:
		collected = collected.ExceptPublic(s.plan.IsPublic)
	case s.Literals != nil:
		collected = collected.ExceptLiterals(s.Literals)
	}
	return s.found.With(collected.Catalog().Distinctive()).Keeping(s.sources.names)
}

// SensitiveVariables returns the values of the variables that are declared sensitive or ephemeral.
func (s *Secrets) SensitiveVariables() secret.Catalog {
	collected, _ := s.collectVariables()
	return collected.Catalog().Distinctive()
}

// collectVariables returns the secrets in the sensitive and ephemeral variables, and the values of the variables that
// are declared with sensitive = false.
func (s *Secrets) collectVariables() (collected secret.Collector, public []any) {
	collected = secret.Collector{}
	m := s.work.Module()
	for name, value := range m.WithDefaults(m.Resolve(s.work.Tool().Variables(), s.work.Session().Variables())) {
		switch v := m.Variables[name]; {
		case v.Sensitive || v.Ephemeral:
			collected.Variable(name, decodeValue(value))
		case v.Public:
			public = append(public, decodeValue(value))
		}
	}
	return collected, public
}

// decodeValue returns a variable's value as decoded JSON, or nil if it has none.
func decodeValue(value any) (decoded any) {
	if text, err := json.Marshal(value); err == nil {
		_ = json.Unmarshal(text, &decoded) // the text has just been encoded
	}
	return decoded
}
