package tofu

import (
	"context"
	"errors"
	"os/exec"
	"slices"

	"github.com/assize-iac/assize/internal/providerhost"
)

// This file has the commands that Terragrunt needs.

// RunProgram runs another program than the tool, in the directory and with the streams of the
// session. It is interrupted like a hook.
func (s *Session) RunProgram(ctx context.Context, name, path string, args, env []string) error {
	_, err := s.execute(ctx, call{args: []string{name}, script: path, operands: args, env: env, out: s.Out, err: s.Err, quick: true})
	if errors.Is(err, exec.ErrWaitDelay) { // it has succeeded, and left a process such as a tunnel
		return nil
	}
	return err
}

// Print shows another program's output without the session's secrets.
func (s *Session) Print(output []byte) { s.complain(output) }

// InitForOutputs initialises a directory only as far as [Session.Outputs] needs. If possible, it
// installs no provider.
func (s *Session) InitForOutputs(ctx context.Context, flags []string) error {
	flags = Options(flags).Without("-upgrade", "-lockfile")
	if packages := s.unverifiedPackages(); len(packages) > 0 {
		args, err := s.arguments(ctx, "init", slices.Concat([]string{"-input=false", "-lockfile=readonly"}, flags)...)
		if err != nil {
			return err
		}
		var output buffer
		if _, err = s.execute(ctx, s.withoutProviders(call{args: args, out: &output, err: &output, quick: true}, packages)); err == nil {
			return nil
		}
	}
	return s.init(ctx, true, flags...)
}

// Outputs returns the root outputs as JSON, in which secrets are in clear.
func (s *Session) Outputs(ctx context.Context, flags []string) ([]byte, error) {
	var out, diagnostics buffer
	c := call{args: append([]string{"output"}, flags...), out: &out, err: &diagnostics, quick: true}
	if _, err := s.execute(ctx, s.withoutProviders(c, s.unverifiedPackages())); err != nil {
		s.complain(diagnostics.held.Bytes())
		return nil, err
	}
	return skipWarnings(out.held.Bytes()), nil
}

// unverifiedPackages returns the locked providers, for a command that starts none of them.
func (s *Session) unverifiedPackages() (packages []providerhost.Package) {
	for _, lock := range s.locks() {
		packages = append(packages, providerhost.Package{Address: lock.Address})
	}
	return packages
}
