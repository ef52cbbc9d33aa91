package runner

import (
	"context"
	"os"
	"path/filepath"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/plan"
)

// TakeRemote prepares the plan of a remote run for [Stack.Apply]; document is its JSON.
// It refuses a plan whose upstream outputs have changed. The server holds the state
// lock, grants the apply only once and knows the resulting state.
func (s *Stack) TakeRemote(ctx context.Context, file string, document []byte, flags plan.Flags) (*Saved, error) {
	dir, err := os.MkdirTemp(filepath.Dir(file), temporaryPrefix)
	if err != nil {
		return nil, unwritable(filepath.Dir(file), err)
	}
	v := &Saved{remote: true, copy: file, private: &private{path: dir}, binding: api.Binding{Flags: Arguments(flags)}}
	if err = s.verifyRemoteUpstream(ctx, v, document, flags); err == nil {
		v.Digest, err = fileDigest(file) // last, because reading outputs can run providers
	}
	if err != nil {
		v.Close()
		return nil, err
	}
	return v, nil
}

func (s *Stack) verifyRemoteUpstream(ctx context.Context, v *Saved, document []byte, flags plan.Flags) error {
	reads, err := plan.StateReads(document)
	if err != nil || len(reads) == 0 {
		return err
	}
	if v.binding.Outputs, err = s.hashOutputs(reads, v.binding.Salt); err != nil {
		return err
	}
	p, err := s.decode(document, flags)
	if err == nil {
		_, err = s.VerifyUpstream(ctx, v, p)
	}
	return err
}
