package masking

import (
	"slices"

	"github.com/assize-iac/assize/internal/plan/secret"
	"github.com/assize-iac/assize/internal/repo/rootmodule"
)

// A Receiver passes the outputs of other stacks to a stack's variables, as the inputs setting and Terragrunt do. It takes
// care of the sensitive outputs, but an unmarked one may pass on a secret, and no state records its value.
type Receiver interface {
	// UnmarkedOutputs returns the outputs that the run has read so far, apart from the sensitive ones.
	UnmarkedOutputs() []secret.Reading
	// ReceivedVariables returns the outputs that each variable gets.
	ReceivedVariables() rootmodule.Received
	// DroppedVariables returns the variables that got another output before the change.
	DroppedVariables(former rootmodule.Version) []string
}

// noReceiver is the [Receiver] of a stack that gets no outputs as variables.
type noReceiver struct{}

func (noReceiver) UnmarkedOutputs() []secret.Reading            { return nil }
func (noReceiver) ReceivedVariables() rootmodule.Received       { return nil }
func (noReceiver) DroppedVariables(rootmodule.Version) []string { return nil }

// listReadings returns the values from elsewhere that may be secret.
func (s *Secrets) listReadings() []secret.Reading {
	return slices.Concat(s.sources.readings, s.listPassed())
}

// listPassed returns the received outputs that may pass on a secret.
func (s *Secrets) listPassed() (passed []secret.Reading) {
	received := s.Receiver.UnmarkedOutputs()
	if len(received) == 0 {
		return nil
	}
	declared := s.Declarations()
	for _, r := range received {
		r.Received = true
		known := declared.Classify(r)
		r.Passed = known.Passed
		r.Presumed = known.Presumed
		if r.Passed {
			passed = append(passed, r)
		}
	}
	return passed
}

// findPassedVariables returns the variables that get one of the outputs of [Secrets.listPassed].
func (s *Secrets) findPassedVariables() rootmodule.Received {
	passed := secret.OutputNames(s.listPassed())
	if len(passed) == 0 {
		return nil
	}
	variables := rootmodule.Received{}
	for variable, outputs := range s.Receiver.ReceivedVariables() {
		for _, name := range outputs {
			if passed[name] || name == secret.AnyOutput {
				variables[variable] = append(variables[variable], name)
			}
		}
	}
	return variables
}
