package tofu

import (
	"context"
	"io"
)

// ShowState returns the current state as JSON, with secrets in clear text. The JSON is not shown to the user.
func (s Session) ShowState(ctx context.Context) ([]byte, error) {
	return s.runQuery(ctx, "show", "-json")
}

// MoveState moves an object to another address in the state.
func (s Session) MoveState(ctx context.Context, from, to string) error {
	return s.editState(ctx, "state mv", "--", from, to)
}

// ForgetState removes addresses from the state in one write. The real objects are not destroyed.
func (s Session) ForgetState(ctx context.Context, addresses ...string) error {
	return s.editState(ctx, "state rm", append([]string{"--"}, addresses...)...)
}

// PushState replaces the state with an unencrypted file. The caller holds the state's lock.
func (s Session) PushState(ctx context.Context, file string) error {
	return s.editState(ctx, "state push", "-lock=false", "-ignore-remote-version", "--", file)
}

// ReplaceState is [Session.PushState], but lets the tool lock the state. The tool refuses a state of another
// lineage, or with a serial that is already used.
func (s Session) ReplaceState(ctx context.Context, file string) error {
	return s.editState(ctx, "state push", "-ignore-remote-version", "--", file)
}

// Import imports the existing object with the given ID into the state, at address.
func (s Session) Import(ctx context.Context, address, id string) error {
	return s.editState(ctx, "import", "-input=false", "--", address, id)
}

// editState runs a command that writes the state. Callers put a double dash before user-supplied names, so that the names are
// not parsed as flags. The tool does not mask its arguments, so the session's secrets are redacted from all its output.
func (s Session) editState(ctx context.Context, command string, own ...string) error {
	args, err := s.commandArguments(ctx, command, own...)
	if err != nil {
		return err
	}
	out, errs, finish := s.redactedStreams()
	defer finish()
	_, err = s.run(ctx, call{args: args, out: out, err: errs})
	return err
}

// ReleaseObjects is [Session.ForgetState] without output. With a local backend, the tool writes its backup of
// the state to the file backup.
func (s Session) ReleaseObjects(ctx context.Context, backup string, addresses []string) error {
	return s.WithOut(io.Discard).editState(ctx, "state rm", append([]string{"-backup=" + backup, "--"}, addresses...)...)
}

// PullUninitialised returns the state, with its secrets, in a directory that may lack its providers.
func (s Session) PullUninitialised(ctx context.Context) ([]byte, error) {
	bare := s.WithHost(nil).WithEnv(s.withoutProviders(call{}, s.unverifiedPackages()).env...)
	return bare.runQuery(ctx, "state pull")
}

// LockedProviders returns the source addresses in the lock file.
func (s Session) LockedProviders() (sources []string) {
	for _, lock := range s.providerLocks() {
		sources = append(sources, lock.Address)
	}
	return sources
}
