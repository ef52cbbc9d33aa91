package masking

import (
	"bytes"
	"context"
	"encoding/json"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"sync"

	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/plan/secret"
	"github.com/assize-iac/assize/internal/runner/workdir"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/state/statediff"
)

// This file finds out which outputs of other states are sensitive, because terraform_remote_state drops that fact. The
// code of a dependency usually says so. For any other state, such as that of a CUE specification, a Terragrunt unit or
// another repository, the tool is asked.

// lookupsMax limits the states that one run asks about. Any further state counts as unreadable.
const lookupsMax = 50

// Declarations returns all that the run knows about the sensitivity of other states' outputs.
func (s *Secrets) Declarations() secret.Declarations {
	if s.Declare == nil {
		return s.learnt
	}
	return s.Declare().With(s.learnt)
}

// Learn adds the result of an earlier [Secrets.LookUp].
func (s *Secrets) Learn(found secret.Declarations) { s.learnt = s.learnt.With(found) }

// LookUp finds the sensitive outputs among those that a new plan reads, or that the stack read at its last apply. The
// caller stores the result with the plan, so that show and apply mask the same outputs.
func (s *Secrets) LookUp(ctx context.Context, planned []plan.StateRead) secret.Declarations {
	present := map[string]bool{} // the values that the plan reads
	inUse := map[stateLocation]bool{}
	for _, read := range planned {
		inUse[s.locate(read)] = true
		for _, value := range read.Outputs {
			present[encodeText(value)] = true
		}
	}
	declare := sync.OnceValue(s.Declarations)
	for _, read := range slices.Concat(planned, s.sources.reads) {
		undeclared := s.findUndeclared(read)
		if len(undeclared) == 0 {
			continue
		}
		at := s.locate(read)
		// Some backends create a state that is missing, so leave alone one that the plan has not opened.
		if _, asked := s.marks[at]; !asked && inUse[at] && len(s.marks) < lookupsMax {
			s.marks[at], _ = s.readMarks(ctx, at) // a state that cannot be read fails nothing
		}
		hasFailed := inUse[at] && s.marks[at] == nil
		for name, value := range read.Outputs {
			isUnknown := hasFailed || !present[encodeText(value)] // a present value that the state lacks is a default
			switch mark := s.marks[at][name]; {
			case mark == sensitiveOutput:
				s.learnt.Sensitive = append(s.learnt.Sensitive, name)
			case !slices.Contains(undeclared, name):
			case mark == passedOutput, mark == missingOutput && isUnknown, declare().HasPublicNamesake(name):
				s.learnt.Passed = append(s.learnt.Passed, name)
			}
		}
	}
	s.learnt = s.learnt.Limit(secret.DeclarationsMax)
	return s.learnt
}

// A Dependency is a stack of the same repository.
type Dependency struct {
	States  []stack.State // see [stack.Stack.States]
	Outputs []string      // the outputs that its HCL declares
}

// findUndeclared returns the outputs of a read that the code of the state's owner does not declare.
func (s *Secrets) findUndeclared(read plan.StateRead) []string {
	if read.Type == "tfe_outputs" { // it keeps the marks
		return nil
	}
	undeclared := slices.Collect(maps.Keys(read.Outputs))
	if s.ListDependencies == nil || len(undeclared) == 0 {
		return undeclared
	}
	states := s.work.LocateReads([]plan.StateRead{read})
	for _, d := range s.ListDependencies() {
		if stack.LikelyReads(states, d.States) {
			undeclared = slices.DeleteFunc(undeclared, func(name string) bool { return slices.Contains(d.Outputs, name) })
		}
	}
	return undeclared
}

// UndeclaredOutputs returns the outputs that the stack read at its last apply, and that their owners' code does not declare.
func (s *Secrets) UndeclaredOutputs() (names []string) {
	for _, read := range s.sources.reads {
		names = append(names, s.findUndeclared(read)...)
	}
	return names
}

// HasUndeclaredReads reports whether the stack has read a state that only [Secrets.LookUp] can tell about.
func (s *Secrets) HasUndeclaredReads() bool { return len(s.UndeclaredOutputs()) > 0 }

// A stateLocation identifies the state of a terraform_remote_state.
type stateLocation struct {
	backend   string // a configuration in JSON syntax that has only the backend
	workspace string
}

func (s *Secrets) locate(read plan.StateRead) stateLocation {
	config := s.work.ResolveBackend(read.Backend, read.Config)
	maps.DeleteFunc(config, func(_ string, value any) bool { return value == nil })
	settings := map[string]any{"backend": map[string]any{read.Backend: config}}
	if read.Backend == "cloud" {
		settings = map[string]any{"cloud": config}
	}
	return stateLocation{backend: encodeText(map[string]any{"terraform": settings}), workspace: read.Workspace}
}

// readMarks returns the marks of a state's outputs. It needs no more access than terraform_remote_state.
func (s *Secrets) readMarks(ctx context.Context, at stateLocation) (map[string]outputMark, error) {
	scratch, err := s.work.NewScratch()
	if err != nil {
		return nil, err
	}
	defer scratch.Close()
	if err := os.WriteFile(filepath.Join(scratch.Path, workdir.ConfigName), []byte(at.backend), 0o600); err != nil {
		return nil, err
	}

	session := s.work.Session().WithoutDiagnostics().WithDir(scratch.Path).WithVariables(nil).WithOut(io.Discard).WithErr(io.Discard)
	session = session.WithEnv(stack.DataDirVariable+"=", stack.WorkspaceVariable+"="+at.workspace)
	if _, err := session.InitBackend(ctx, nil); err != nil {
		return nil, err
	}
	state, err := session.PullUninitialised(ctx)
	if err != nil {
		return nil, err
	}
	return parseMarks(state)
}

// An outputMark is the sensitivity of an output, according to its state file.
type outputMark int

const (
	missingOutput outputMark = iota
	ordinaryOutput
	sensitiveOutput
	passedOutput // it holds a value that the stack has read from a further state, whose mark is unknown
)

func parseMarks(state []byte) (map[string]outputMark, error) {
	found, err := statediff.ReadSecrets(bytes.TrimSpace(state))
	if err != nil {
		return nil, err
	}

	marks := map[string]outputMark{}
	passesOn := secret.PassesOn(found.Readings)
	for _, o := range found.Outputs {
		switch {
		case o.Sensitive:
			marks[o.Name] = sensitiveOutput
		case passesOn(o.Value):
			marks[o.Name] = passedOutput
		default:
			marks[o.Name] = ordinaryOutput
		}
	}
	return marks, nil
}

func encodeText(value any) string {
	text, _ := json.Marshal(value) // decoded JSON always encodes
	return string(text)
}
