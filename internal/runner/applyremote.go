package runner

import (
	"context"
	"io"
	"os"
	"path/filepath"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/gate"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/runner/disk"
	"github.com/assize-iac/assize/internal/runner/hashing"
	"github.com/assize-iac/assize/internal/runner/planflags"
	"github.com/assize-iac/assize/internal/runner/planstore"
	"github.com/assize-iac/assize/internal/runner/privatedir"
)

// A RemotePlan is a saved plan that a server has allowed a remote run to apply once.
type RemotePlan struct {
	File      string
	Document  []byte // the plan's JSON
	Flags     plan.Flags
	Mode      string   // the mode of the settings that the plan was made with
	Arguments []string // options of the apply command, which override the session's options
}

// TakeRemote prepares a plan for [Stack.ApplyRemote]. It refuses
// a plan whose upstream outputs have changed.
func (s *Stack) TakeRemote(ctx context.Context, p RemotePlan) (*Saved, error) {
	dir, err := os.MkdirTemp(filepath.Dir(p.File), privatedir.ScratchPrefix)
	if err != nil {
		return nil, disk.WriteError(filepath.Dir(p.File), err)
	}
	v := &Saved{remote: &p, flags: p.Flags, Taken: &planstore.Taken{File: p.File, Scratch: privatedir.HoldScratch(dir)},
		binding: api.Binding{Flags: planflags.Arguments(p.Flags), Mode: p.Mode}}
	if err = s.readRemote(ctx, v); err == nil {
		v.Digest, err = hashing.File(p.File) // the file is hashed last, because reading upstream outputs can run providers
	}
	if err != nil {
		v.Close()
		return nil, err
	}
	return v, nil
}

func (s *Stack) readRemote(ctx context.Context, v *Saved) error {
	s.Secrets.RecallState(ctx, v.File)
	p, err := s.decodePlan(v.remote.Document, v.remote.Flags)
	if err != nil {
		return err
	}
	v.plan = p
	reads, err := plan.StateReads(v.remote.Document)
	if err != nil || (len(reads)+len(s.Work.Settings.Env) == 0 && !s.IsUnit()) {
		return err
	}
	if v.binding.Outputs, err = s.Binder.HashOutputs(reads, v.binding.Salt); err != nil {
		return err
	}
	v.freezeVariables(p, s.Work.Module())
	_, err = s.VerifyUpstream(ctx, v, p)
	return err
}

// CaptureApply returns a writer that passes the output of a remote apply to log, and keeps a copy for the
// error hooks of a Terragrunt unit. The caller must already have removed any state that the tool has printed.
func (s *Stack) CaptureApply(log io.Writer) io.Writer {
	return s.Wrapper.CaptureOutput(s.Session().WithErr(log)).Err()
}

// ApplyRemote applies a plan from [Stack.TakeRemote], if the gate's decision d allows it.
// The tool writes to output. The caller stores the state, and then calls [Wrapper.Finish].
func (s *Stack) ApplyRemote(ctx context.Context, v *Saved, d gate.Decision, output io.Writer) error {
	session, err := s.openApplySession(ctx, v, d)
	if err != nil {
		return err
	}
	session, flush := s.Secrets.MaskAppliedOutputs(session.WithOut(output).WithErr(output))
	defer flush()

	v.started = true
	err = session.Apply(ctx, v.File, v.remote.Arguments...)
	v.noteExit(err)
	return err
}
