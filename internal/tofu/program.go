package tofu

import (
	"context"
	"errors"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"github.com/assize-iac/assize/internal/tofu/providerhost"
)

// This file has the commands that Assize runs for Terragrunt units.

// RunProgram runs another program than the tool, in the directory and with the streams of the
// session. It is interrupted like a hook.
func (s Session) RunProgram(ctx context.Context, name, path string, args, env []string) error {
	_, err := s.executeCall(ctx, call{args: []string{name}, script: path, operands: args, env: env, out: s.out, err: s.err, quick: true})
	if errors.Is(err, exec.ErrWaitDelay) { // the program has succeeded, but left a process running, such as a tunnel
		return nil
	}
	return err
}

// Print shows another program's output without the session's secrets.
func (s Session) Print(output []byte) { s.printStderr(output) }

// InitForOutputs initialises a directory only as far as [Session.Outputs] needs. If possible, it installs no provider.
func (s Session) InitForOutputs(ctx context.Context, flags []string) error {
	flags = Options(flags).Without("-upgrade", "-lockfile")
	own := slices.Concat([]string{"-input=false", "-lockfile=readonly"}, flags)
	// With -get=false, Terragrunt's directory has only the backend's configuration, so let init install no providers.
	// Init looks for the state's providers only after it has set up the backend, so its failure to find them does no
	// harm.
	backendOnly := slices.Contains(flags, "-get=false")
	if backendOnly {
		own = append(own, "-plugin-dir="+s.dir)
	}
	if packages := s.unverifiedPackages(); len(packages) > 0 || backendOnly {
		args, err := s.commandArguments(ctx, "init", own...)
		if err != nil {
			return err
		}
		var output buffer
		_, err = s.executeCall(ctx, s.withoutProviders(call{args: args, out: &output, err: &output, quick: true}, packages))
		if err == nil || backendOnly && lacksOnlyProviders(output.held.String()) {
			return nil
		}
	}
	if backendOnly {
		// The init with -plugin-dir has left the file plugin_path. Remove it, or later inits would keep using that plugin
		// directory.
		_ = os.Remove(filepath.Join(s.DataDir(), "plugin_path"))
	}
	return s.init(ctx, true, flags...)
}

// InitBackend records the backend in a new data directory, and downloads nothing. Once the backend is
// recorded, the tool's failure to find modules and providers is ignored. output is set only with an error.
func (s Session) InitBackend(ctx context.Context, flags []string) (output []byte, err error) {
	at := s
	at.withheld = []string{"-backend-config", "-upgrade", "-lockfile", "-plugin-dir", "-get"}
	args, err := at.commandArguments(ctx, "init", append([]string{"-input=false", "-get=false", "-lockfile=readonly", "-plugin-dir=" + s.DataDir()}, flags...)...)
	if err != nil {
		return nil, err
	}

	var printed buffer
	_, err = s.executeCall(ctx, call{args: args, out: io.Discard, err: &printed, quick: true})
	if ctx.Err() == nil && pathExists(filepath.Join(s.DataDir(), "terraform.tfstate")) {
		return nil, nil
	}
	return printed.held.Bytes(), err
}

func lacksOnlyProviders(output string) bool {
	found := Errors(output)
	return len(found) > 0 && !slices.ContainsFunc(found, func(d Diagnostic) bool { return !strings.HasSuffix(d.Summary, "provider packages") })
}

// Outputs returns the root module's outputs as JSON, with secrets in clear text.
func (s Session) Outputs(ctx context.Context, flags []string) ([]byte, error) {
	var out, diagnostics buffer
	c := call{args: append([]string{"output"}, flags...), out: &out, err: &diagnostics, quick: true}
	if _, err := s.executeCall(ctx, s.withoutProviders(c, s.unverifiedPackages())); err != nil {
		s.printStderr(diagnostics.held.Bytes())
		return nil, err
	}
	return skipWarnings(out.held.Bytes()), nil
}

// ReadOutputs is [Session.Outputs] with the session's variables, which a backend may need.
func (s Session) ReadOutputs(ctx context.Context) ([]byte, error) {
	args, err := s.commandArguments(ctx, "output", "-json")
	if err != nil {
		return nil, err
	}
	return s.Outputs(ctx, args[1:])
}

// unverifiedPackages returns the providers in the lock file without verifying them. It is only for commands
// that start no provider.
func (s Session) unverifiedPackages() (packages []providerhost.Package) {
	for _, lock := range s.providerLocks() {
		packages = append(packages, providerhost.Package{Address: lock.Address})
	}
	return packages
}
