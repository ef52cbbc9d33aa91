package tofu

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/support/lazy"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/tfconfig"
	"github.com/assize-iac/assize/internal/tofu/diagnostic"
	"github.com/assize-iac/assize/internal/tofu/providerhost"
)

// UserCommand returns the start of a command with which the user runs the tool in this directory.
func (s Session) UserCommand() string { return cmp.Or(s.wrapper, s.tool.Name) }

// DataDir returns the directory in which the tool stores modules and the selected workspace.
func (s Session) DataDir() string {
	name := stack.ResolveTarget(stack.TargetFacts{Process: s.tool.Getenv}).DataDir
	if filepath.IsAbs(name) {
		return name
	}
	return filepath.Join(s.dir, name)
}

// Workspace returns the workspace that the tool uses with the session's environment.
func (s Session) Workspace() (_ string, err error) {
	target := stack.ResolveTarget(stack.TargetFacts{Process: s.tool.Getenv, Selection: func(string) string {
		var data []byte
		data, err = os.ReadFile(filepath.Join(s.DataDir(), stack.SelectionFile))
		return strings.TrimSpace(string(data))
	}})
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		return "", problem.New(api.Unavailable, "the workspace cannot be read: %w", err)
	}
	return target.Workspace, nil
}

// Version returns the tool's version. It rejects a program that does not respond like either tool.
func (s Session) Version(ctx context.Context) (string, error) {
	out, err := s.versionJSON(ctx)
	if err != nil {
		return "", err
	}
	var v struct {
		Version string `json:"terraform_version"` // OpenTofu uses the same key
	}
	if json.Unmarshal(out, &v) != nil || v.Version == "" {
		return "", problem.New(api.Unavailable, "%s did not report a version; is it %s?", s.tool.Path, s.tool.Name)
	}
	// Reject unprintable characters, because the version is displayed and a user-selected program can print anything.
	if strings.ContainsFunc(v.Version, func(r rune) bool { return r <= ' ' || r > '~' }) {
		return "", problem.New(api.Unavailable, "%s reported an invalid version: %q", s.tool.Path, v.Version)
	}
	return v.Version, nil
}

// Init initialises the directory. If it was initialised before, output is shown only on failure,
// and a note names the providers whose locked version has changed.
func (s Session) Init(ctx context.Context, flags ...string) error {
	quiet, before := pathExists(s.DataDir()), s.providerLocks()
	err := s.init(ctx, quiet, flags...)
	if changes := describeSelections(before, s.providerLocks()); err == nil && (quiet || s.terse) && len(before) > 0 && changes != "" {
		s.printStderr(fmt.Appendf(nil, "assize: note: init changed %s: %s; review and commit it\n", tfconfig.LockFileName, changes))
	}
	return err
}

// InitLocked is like [Session.Init], but leaves the lock file unchanged.
func (s Session) InitLocked(ctx context.Context, flags ...string) error {
	// Show init's progress only if it must download the locked providers, that is, if there is a lock file but no data
	// directory.
	quiet := pathExists(s.DataDir()) || !pathExists(filepath.Join(s.dir, tfconfig.LockFileName))
	file := filepath.Join(s.dir, tfconfig.LockFileName)
	locked, _ := os.ReadFile(file)
	if s.tool.Name != "tofu" || !bytes.Contains(locked, []byte(`provider "registry.terraform.io/hashicorp/`)) {
		return s.init(ctx, quiet, append([]string{"-lockfile=readonly"}, flags...)...)
	}
	// OpenTofu adds entries for its own registry to a lock file that names Terraform's registry, even unused
	// entries, and so fails with -lockfile=readonly. Run init without that flag and restore the file. Init still
	// installs the locked versions, and later commands verify them against the restored file.
	err := s.init(ctx, quiet, flags...)
	if now, _ := os.ReadFile(file); !bytes.Equal(now, locked) {
		err = errors.Join(err, os.WriteFile(file, locked, 0o644))
	}
	return err
}

// Select selects a workspace, creating a missing one if create is set. Output is shown only on
// failure.
func (s Session) Select(ctx context.Context, name string, create bool) (created bool, err error) {
	operands := []string{name}
	if create {
		operands = []string{"-or-create", name}
	}
	args, err := s.commandArguments(ctx, "workspace select", operands...)
	if err != nil {
		return false, err
	}
	defer s.stopwatch.StartCommand(args[0])()
	var output buffer
	_, err = s.run(ctx, call{args: args, out: &output, err: &output})
	if err != nil {
		s.recordFailure(args, output.held.Bytes())
		s.printStderr(output.held.Bytes())
		return false, err
	}
	return bytes.Contains(output.held.Bytes(), []byte("Created and switched to workspace")), nil
}

func (s Session) init(ctx context.Context, quiet bool, flags ...string) error {
	args, err := s.commandArguments(ctx, "init", append([]string{"-input=false"}, flags...)...)
	if err != nil {
		return err
	}
	out, errs, finish := s.redactedStreams()
	defer finish()
	var stderr buffer
	c := call{args: args, out: out, err: errs}
	if quiet || s.terse {
		c.out, c.err = &stderr, &stderr
	}
	var diagnostics buffer
	same := SameStream(c.out, c.err)
	c.err = io.MultiWriter(c.err, &diagnostics)
	if same { // Standard output and standard error share one writer, because separate writers would reorder their lines.
		c.out = c.err
	}
	defer s.stopwatch.StartCommand(diagnostic.StepInit)()
	at := s
	if s.usesPluginDir(args) && s.plugins == DownloadCache().Dir {
		// -plugin-dir names the only source of providers, so Assize's cache is not used.
		at.plugins = ""
	}
	cache, err := at.newInitCache(ctx, args)
	if err != nil {
		return err
	}
	if cache != nil {
		defer s.linkFiles()
		defer cache.close()
		at = at.WithEnv(cacheVariable + "=" + cache.path)
	}
	end := s.recordOutput(diagnostic.StepInit, &c)
	err = at.initWithCache(ctx, c, cache)
	end(err)
	if err == nil && s.recorder != nil {
		s.recorder.NoteInit(diagnostics.held.String())
	}
	if err != nil {
		s.printStderr(stderr.held.Bytes())
	} else if cache != nil {
		err = cmp.Or(s.checkDataDir(cache), cache.storePackages(ctx, s.providerLocks()))
	}
	if e, ok := errors.AsType[*problem.Error](err); ok && migrationPrompt().Match(diagnostics.held.Bytes()) {
		e.Cause = errors.Join(e.Cause, ErrMigration)
		e.Hint = "Assize does not migrate state: run " + s.migrateCommand() + ` yourself, or for workspaces with backend "local", ` +
			"remove that block and the stack's .assize/instances/*/terraform, and list the directory in stacks.include"
	} else if ok && bytes.Contains(diagnostics.held.Bytes(), []byte("Backend configuration changed")) {
		e.Hint = "add --reconfigure if this directory is a copy of another stack, or the new backend already has its state; " +
			"otherwise declare the move (docs/guides/rename-or-remove.md), or move the state with " + s.migrateCommand()
	}
	return err
}

// migrateCommand returns the command with which the user moves the state to a changed backend. It may set TF_DATA_DIR,
// because the former backend is recorded in the data directory, and each instance has its own data directory.
func (s Session) migrateCommand() string {
	if s.wrapper == "" && s.tool.Getenv("TF_DATA_DIR") != "" {
		return s.CommandWithDirs() + " init -migrate-state"
	}
	return s.UserCommand() + " init -migrate-state"
}

// CommandWithDirs returns the start of a shell command that runs the tool on this session's state, from any directory.
func (s Session) CommandWithDirs() string {
	return fmt.Sprintf("TF_DATA_DIR=%s %s -chdir=%s", problem.ShellWord(s.DataDir()), s.tool.Name, problem.ShellWord(s.dir))
}

var migrationPrompt = lazy.Regexp(`asking for state migration action|ask approval for state migration`)

func pathExists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}

// Plan creates a plan and saves it in file; it reports whether anything changes.
func (s Session) Plan(ctx context.Context, file string, flags []string) (changes bool, err error) {
	args, err := s.commandArguments(ctx, "plan", append([]string{"-input=false", "-detailed-exitcode", "-out=" + file}, flags...)...)
	if err != nil {
		return false, err
	}
	out, errs, finish := s.redactedStreams()
	defer finish()
	c := call{args: args, out: out, err: errs, ok: []int{2}}
	defer s.stopwatch.StartCommand(diagnostic.StepPlan)()
	end := s.recordOutput(diagnostic.StepPlan, &c)
	exit, err := s.runPlan(ctx, c, file)
	end(err)
	// A plan can still succeed after a late interrupt. But the tool has then tried to save the state, which can give
	// the plan a lineage that the stored state does not have. So the plan counts as interrupted.
	if err == nil && ctx.Err() != nil {
		return false, s.interruptedError(c, "was interrupted", ctx.Err())
	}
	return exit == 2, err
}

// Show returns a saved plan as JSON. The JSON contains secrets in clear text, so it is never printed.
func (s Session) Show(ctx context.Context, file string) ([]byte, error) {
	if document := s.host.takeShown(file); document != nil {
		return document, nil
	}
	out, err := s.showPlan(ctx, file, "-json")
	return skipWarnings(out), err
}

// ShowText returns a saved plan as the tool prints it, without the session's secrets.
func (s Session) ShowText(ctx context.Context, file string, color bool) ([]byte, error) {
	var flags []string
	if !color {
		flags = append(flags, "-no-color")
	}
	text, err := s.showPlan(ctx, file, flags...)
	return []byte(s.secrets.Text(string(text))), err
}

// Schemas returns the schemas of the directory's providers as JSON.
func (s Session) Schemas(ctx context.Context) ([]byte, error) {
	return s.runQuery(ctx, "providers schema", "-json")
}

// SchemasOf is [Session.Schemas] for a caller that needs only the schemas of some resource types, and can do without them.
// With the provider host, it starts no provider and omits all other types. It neither prints nor records the tool's errors.
func (s Session) SchemasOf(ctx context.Context, types []string) ([]byte, error) {
	args, err := s.commandArguments(ctx, "providers schema", "-json")
	if err != nil {
		return nil, err
	}
	defer s.stopwatch.StartCommand("show")()
	var out buffer
	_, err = s.run(ctx, call{args: args, out: &out, err: io.Discard, quick: true, schemas: &providerhost.TypeSources{Names: types}})
	return skipWarnings(out.held.Bytes()), err
}

// Functions returns the signatures of the tool's functions, as JSON.
func (s Session) Functions(ctx context.Context) ([]byte, error) {
	return s.runQuery(ctx, "metadata functions", "-json")
}

// Apply applies a saved plan. The tool keeps running if this process or the readers of its output
// exit.
func (s Session) Apply(ctx context.Context, file string, flags ...string) (err error) {
	args, err := s.commandArguments(ctx, "apply", append([]string{"-input=false"}, flags...)...)
	if err != nil {
		return err
	}
	out, errs, finish := s.redactedStreams()
	defer finish() // runs after the spool's remaining output has been shown
	c := call{args: append(args, file), out: out, err: errs, survives: true}
	defer s.stopwatch.StartCommand(diagnostic.StepApply)()
	end := s.recordOutput(diagnostic.StepApply, &c)
	defer func() { end(err) }()
	endGuard := s.guardState(&c)
	defer func() { endGuard(err) }()
	shown := newSpool()
	if c, err = shown.redirectCall(s.spool, c); err != nil {
		return problem.New(api.Unavailable, "cannot create a temporary file for the output of %s, which was not started: %w", s.commandName(args), err)
	}
	go shown.forwardUntilClosed()
	defer s.relay.startProcess(shown, &c)()
	defer shown.close()
	_, err = s.run(ctx, c)
	return err
}

// ErrMigration marks the failure of an init that asked whether to migrate a state.
var ErrMigration = errors.New("init wants to migrate a state")
