package runner

import (
	"context"
	"encoding/json"
	"io"
	"maps"
	"slices"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/plan/secret"
	"github.com/assize-iac/assize/internal/rootmodule"
	"github.com/assize-iac/assize/internal/runner/masking"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/state/statediff"
	"github.com/assize-iac/assize/internal/tofu"
)

// This file collects a run's secrets (docs/reference/plans.md#sensitive-values).

// Secrets returns the values to keep out of the tool's output: those of environment variables, env
// settings of every mode, backend settings and -var options with secret-like names, and of sensitive inputs.
func (s *Stack) Secrets() secret.Catalog {
	options := slices.Concat(s.Session.Variables, s.Session.Options)
	for _, command := range []string{"init", "plan", "apply"} {
		fromEnvironment, _ := s.Session.EnvironmentOptions(command) // invalid ones never reach the tool
		options = append(options, fromEnvironment...)
	}

	named := s.settings.NamedValues(masking.HoldsSecret, slices.Concat(options.Values("-var"), options.Values("-backend-config"))...)
	named = slices.AppendSeq(named, maps.Values(s.Session.Tool.Matching(masking.HoldsSecret)))
	return secret.Given(slices.Concat(named, s.ownSecrets, s.dependencySecrets())...)
}

// maskSecrets keeps the current [Stack.Secrets] and more out of the output of later commands.
func (s *Stack) maskSecrets(more ...string) {
	s.ownSecrets = append(s.ownSecrets, more...)
	s.Session.Secrets = s.Secrets().ForLog()
}

// SensitiveVariables returns the values of the variables that are declared sensitive or ephemeral.
func (s *Stack) SensitiveVariables() secret.Catalog {
	return s.variableSecrets(func(v rootmodule.Variable) bool { return v.Sensitive || v.Ephemeral })
}

func (s *Stack) variableSecrets(selects func(rootmodule.Variable) bool) secret.Catalog {
	m := s.Module()
	collected := secret.Collector{}
	for name, value := range m.WithDefaults(m.Resolve(s.Session.Tool.Variables(), s.Session.Variables)) {
		if selects(m.Variables[name]) {
			var decoded any
			if text, err := json.Marshal(value); err == nil && json.Unmarshal(text, &decoded) == nil {
				collected.Variable(name, decoded)
			}
		}
	}
	return collected.Catalog().Distinctive()
}

// stateSecrets returns the secrets of the current state. They are incomplete if its format is unknown.
func (s *Stack) stateSecrets(ctx context.Context) secret.Catalog {
	contents, _ := s.readStateContents(ctx)
	return contents.Secrets().Distinctive()
}

func (s *Stack) readStateContents(ctx context.Context) (*statediff.Contents, error) {
	quiet := *s // before init, the failure is expected
	quiet.Session.Recorder = nil
	quiet.Session.Err = io.Discard
	state, raw, err := quiet.stateAfter(ctx)
	if err != nil || *state == (api.State{}) { // then no plan or hook has read one either
		raw = nil
	}
	return statediff.Read(raw)
}

// maskFormerInputs keeps the earlier values of sensitive inputs out of the tool's text, which shows
// their unmarked copies. That text is streamed, so it cannot wait for the plan as [Stack.MaskLog] does.
func (s *Stack) maskFormerInputs(ctx context.Context, session *tofu.Session) error {
	if !slices.ContainsFunc(s.settings.Inputs, func(in stack.Input) bool { return s.Module().Variables[in.Variable].Sensitive }) {
		return nil
	}

	contents, err := s.readStateContents(ctx)
	s.maskSecrets(contents.Secrets().Texts()...)
	session.Secrets = s.Session.Secrets
	return err
}

// markedSecrets returns the secrets of which the tool may have printed unmarked copies. No plan
// records an ephemeral variable.
func (s *Stack) markedSecrets() secret.Catalog {
	return s.found.With(s.variableSecrets(func(v rootmodule.Variable) bool { return v.Ephemeral }))
}

// redactReport removes the [Stack.markedSecrets] from the report. The recorder has removed the others.
func (s *Stack) redactReport() {
	if r := s.Session.Recorder; r != nil && len(r.Report.Diagnostics)+len(r.Report.Sections) > 0 {
		r.Report = r.Report.Redact(s.markedSecrets().ForMessage())
	}
}

// MaskLog removes the [Stack.markedSecrets] from the output of finished commands, before it is published.
func (s *Stack) MaskLog(text string) string {
	return s.markedSecrets().Distinctive().ForMessage()(text)
}

// readableByHook returns the sensitive values of a hook's inputs, which it does not hide as the tool
// does. planJSON may be nil.
func (s *Stack) readableByHook(hook string, planJSON []byte) secret.Catalog {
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
