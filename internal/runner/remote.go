package runner

import (
	"context"
	"os"
	"path/filepath"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/plan"
)

// A remote run spreads the steps of [Stack.Plan] over sandboxes, and its server binds
// the inputs. This file exposes those steps.

// Secrets returns the values that the stack's settings keep out of logs.
func (s *Stack) Secrets() []string { return s.secrets(nil) }

// Compile writes the configuration of a specification, using the session's tool.
func (s *Stack) Compile(ctx context.Context) error {
	if !s.Specified() {
		return nil
	}
	return s.specify(ctx)
}

// Init initialises the directory with the stack's backend settings and workspace.
func (s *Stack) Init(ctx context.Context) error { return s.initialise(ctx, false) }

// PlanArguments returns the flags that the stack's settings add to a plan.
func (s *Stack) PlanArguments(f plan.Flags) ([]string, error) {
	args, err := s.varFiles()
	if !s.refreshes(f, api.State{}) {
		args = append(args, "-refresh=false")
	}
	return args, err
}

// HasHook reports whether [Stack.Hook] would do anything.
func (s *Stack) HasHook(name string) bool {
	script, err := s.hookScript(name)
	return s.root != "" && (script != "" || err != nil)
}

// Backend returns the type and settings of the initialised backend.
func (s *Stack) Backend() (kind string, config map[string]any, err error) { return s.recordedBackend() }

// A RemotePlan is a saved plan for which a server grants the apply, once.
type RemotePlan struct {
	File     string
	Document []byte // its JSON
	Flags    plan.Flags
	Mode     string // of the settings that it was planned with
	Lock     bool   // false if the server holds the state's lock
}

// TakeRemote prepares a plan for [Stack.Apply], which then returns no state. It refuses
// a plan whose upstream outputs have changed.
func (s *Stack) TakeRemote(ctx context.Context, p RemotePlan) (*Saved, error) {
	dir, err := os.MkdirTemp(filepath.Dir(p.File), temporaryPrefix)
	if err != nil {
		return nil, unwritable(filepath.Dir(p.File), err)
	}
	v := &Saved{remote: &p, copy: p.File, private: &private{path: dir},
		binding: api.Binding{Flags: Arguments(p.Flags), Mode: p.Mode, VarFiles: s.settings.VarFiles}}
	if err = s.readRemote(ctx, v); err == nil {
		v.Digest, err = fileDigest(p.File) // last, because reading outputs can run providers
	}
	if err != nil {
		v.Close()
		return nil, err
	}
	return v, nil
}

func (s *Stack) readRemote(ctx context.Context, v *Saved) error {
	reads, err := plan.StateReads(v.remote.Document)
	if err != nil || len(reads)+len(s.settings.Env) == 0 {
		return err
	}
	if v.binding.Outputs, err = s.hashOutputs(reads, v.binding.Salt); err != nil {
		return err
	}
	p, err := s.decode(v.remote.Document, v.remote.Flags)
	if err == nil {
		v.freeze(p)
		_, err = s.VerifyUpstream(ctx, v, p)
	}
	return err
}
