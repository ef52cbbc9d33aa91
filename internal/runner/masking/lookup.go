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
	"time"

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

// formerTimeout limits the lookups of the states that a plan no longer reads, whose hosts may be gone.
const formerTimeout = 30 * time.Second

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
	s.askStates(ctx, planned, declare)
	s.askFormerStates(ctx)

	for _, read := range slices.Concat(planned, s.sources.reads) {
		undeclared := s.findUndeclared(read)
		if len(undeclared) == 0 {
			continue
		}
		at := s.locate(read)
		hasFailed := inUse[at] && s.marks[at] == nil
		for name, value := range read.Outputs {
			text := encodeText(value)
			isUnknown := hasFailed || !present[text] // a present value that the state lacks is a default
			switch stored := s.marks[at][name]; {
			case stored.mark == sensitiveOutput:
				s.learnt.Sensitive = append(s.learnt.Sensitive, name)
			case !slices.Contains(undeclared, name):
			case stored.mark == copiedOutput, stored.mark == missingOutput && isUnknown, declare().HasPublicNamesake(name):
				s.learnt.Presume(name)
			case stored.mark == passedOutput, !inUse[at] && isUnknown && stored.value != text:
				s.learnt.Passed = append(s.learnt.Passed, name)
			}
		}
	}
	s.learnt = s.learnt.Limit(secret.DeclarationsMax)
	return s.learnt
}

// askStates reads the marks of the states that have undeclared outputs, each once.
func (s *Secrets) askStates(ctx context.Context, reads []plan.StateRead, declare plan.Declarer) {
	for _, read := range reads {
		at := s.locate(read)
		if _, asked := s.marks[at]; !asked && len(s.marks) < lookupsMax && len(s.findUndeclared(read)) > 0 {
			s.marks[at], _ = s.readMarks(ctx, at, declare()) // a state that cannot be read fails nothing
		}
	}
}

// askFormerStates asks the states that the stack read at its last apply. The change may delete the code that showed which
// of their readings are sensitive, so all of those are presumed to be.
func (s *Secrets) askFormerStates(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, formerTimeout)
	defer cancel()
	var all secret.Declarations
	all.Presume(secret.AnyOutput)
	s.askStates(ctx, slices.DeleteFunc(slices.Clone(s.sources.reads), mayCreateState), func() secret.Declarations { return all })
}

// mayCreateState reports whether opening a state could write it. Most backends create a state that is missing, so only a
// plan that reads such a state may ask it.
func mayCreateState(read plan.StateRead) bool {
	isDefault := read.Workspace == "" || read.Workspace == "default"
	return !isDefault || !slices.Contains([]string{"local", "s3", "http", "consul"}, read.Backend)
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
func (s *Secrets) readMarks(ctx context.Context, at stateLocation, declared secret.Declarations) (map[string]storedOutput, error) {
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
	return parseMarks(state, declared)
}

// An outputMark is the sensitivity of an output, according to its state file.
type outputMark int

const (
	missingOutput outputMark = iota
	ordinaryOutput
	sensitiveOutput
	passedOutput // it holds a value that the stack has read from a further state, whose mark is unknown
	copiedOutput // it holds an output of a further state that is sensitive, or presumed to be
)

// A storedOutput is an output as its state file has it now.
type storedOutput struct {
	mark  outputMark
	value string // in JSON
}

func parseMarks(state []byte, declared secret.Declarations) (map[string]storedOutput, error) {
	found, err := statediff.ReadSecrets(bytes.TrimSpace(state))
	if err != nil {
		return nil, err
	}

	marks := map[string]storedOutput{}
	copiesSecret := secret.CopiesSecret(found.Readings, declared)
	passesOn := secret.PassesOn(found.Readings)
	for _, o := range found.Outputs {
		mark := ordinaryOutput
		switch {
		case o.Sensitive:
			mark = sensitiveOutput
		case copiesSecret(o.Value):
			mark = copiedOutput
		case passesOn(o.Value):
			mark = passedOutput
		}
		marks[o.Name] = storedOutput{mark: mark, value: encodeText(o.Value)}
	}
	return marks, nil
}

func encodeText(value any) string {
	text, _ := json.Marshal(value) // decoded JSON always encodes
	return string(text)
}
