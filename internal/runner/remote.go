package runner

import (
	"cmp"
	"context"
	"os"
	"path/filepath"
	"slices"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/runner/disk"
	"github.com/assize-iac/assize/internal/runner/hashing"
	"github.com/assize-iac/assize/internal/runner/planflags"
	"github.com/assize-iac/assize/internal/runner/planstore"
	"github.com/assize-iac/assize/internal/runner/privatedir"
)

// A remote run spreads the steps of [Stack.Plan] over sandboxes, and its server binds
// the inputs. This file exposes those steps.

// Configure sets the variables of a plan and returns all its flags. base is as in
// [variables.Set.Load]. Unless the plan is speculative, options and variables that would
// keep it from being applied are refused now.
func (s *Stack) Configure(ctx context.Context, given plan.Flags, speculative bool, base ...string) (plan.Flags, error) {
	flags, err := planflags.Resolve(s.Work, given)
	setErr := s.Variables.Load(base...)
	if err := cmp.Or(err, setErr); err != nil {
		return flags, err
	}
	s.Init.SetUpgrade(slices.Contains(flags.Options, "-upgrade") && !s.IsUnit())
	if speculative {
		return flags, nil
	}
	_, errVariables := s.Variables.CheckApply()
	_, errEncryption := s.Variables.EncryptionEnviron(ctx)
	return flags, cmp.Or(planflags.CheckApplyOptions(s.Work, flags), errVariables, errEncryption)
}

// PlanArguments returns the tool's arguments for the flags that [Stack.Configure] returned.
func (s *Stack) PlanArguments(f plan.Flags) []string {
	f.SkipRefresh = f.SkipRefresh || !s.Spec.NeedsRefresh(f, api.State{})
	return planflags.Arguments(f)
}

// A RemotePlan is a saved plan for which a server grants the apply, once.
type RemotePlan struct {
	File      string
	Document  []byte // the plan's JSON
	Flags     plan.Flags
	Mode      string   // the mode of the settings that the plan was made with
	Arguments []string // override the session's options
}

// TakeRemote prepares a plan for [Stack.Apply], which then returns no state. It refuses
// a plan whose upstream outputs have changed.
func (s *Stack) TakeRemote(ctx context.Context, p RemotePlan) (*Saved, error) {
	dir, err := os.MkdirTemp(filepath.Dir(p.File), privatedir.ScratchPrefix)
	if err != nil {
		return nil, disk.WriteError(filepath.Dir(p.File), err)
	}
	v := &Saved{remote: &p, flags: p.Flags, Taken: &planstore.Taken{File: p.File, Scratch: privatedir.HoldScratch(dir)},
		binding: api.Binding{Flags: planflags.Arguments(p.Flags), Mode: p.Mode}}
	if err = s.readRemote(ctx, v); err == nil {
		v.Digest, err = hashing.File(p.File) // last, because reading outputs can run providers
	}
	if err != nil {
		v.Close()
		return nil, err
	}
	return v, nil
}

func (s *Stack) readRemote(ctx context.Context, v *Saved) error {
	reads, err := plan.StateReads(v.remote.Document)
	if err != nil || (len(reads)+len(s.Work.Settings.Env) == 0 && !s.IsUnit()) {
		return err
	}
	if v.binding.Outputs, err = s.Binder.HashOutputs(reads, v.binding.Salt); err != nil {
		return err
	}
	p, err := s.decodePlan(v.remote.Document, v.remote.Flags)
	if err == nil {
		v.freezeVariables(p, s.Work.Module())
		_, err = s.VerifyUpstream(ctx, v, p)
	}
	return err
}
