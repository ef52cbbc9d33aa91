package tofu

import (
	"io"
	"slices"
	"time"

	"github.com/assize-iac/assize/internal/support/redact"
	"github.com/assize-iac/assize/internal/tofu/diagnostic"
)

// A Config describes a new [Session].
type Config struct {
	Console
	Tool    Tool
	Version *VersionCache // shared by the sessions of one program; if nil, the session gets a cache of its own
	Dir     string

	// Defaults and Options are command-line options that go to every command that accepts them; see
	// [Session.Effective].
	Defaults, Options Options
	// Withheld names the command-line options that are never passed to the tool.
	Withheld []string
	// Destroying says that the session's plan and apply replace the tool's destroy command, so they get that
	// command's options too.
	Destroying bool
	// Variables are the -var and -var-file options for every command that evaluates variables.
	Variables Options
	// Wrapper is the command that the user runs instead of the tool, for hints; it may be "".
	Wrapper string

	// Plugins is a directory of providers that stacks share (see [Tool.PluginCache]).
	// If it is "", the tool decides where to keep providers.
	Plugins string
	// Host lets commands use the provider host, a proxy that speeds up providers. If Host is nil, the tool starts
	// its providers itself.
	Host *Hosting
	// Secrets are redacted from tool output that passes through this process; it may be nil.
	Secrets *redact.Set
}

// A Console connects commands to their user. It receives their output, and interrupts them.
type Console struct {
	Out   io.Writer // the tool's standard output, streamed
	Err   io.Writer // the tool's standard error
	Plain bool      // print no colours
	Terse bool      // show the output of init only on failure

	Recorder  *diagnostic.Recorder  // collects errors and warnings; may be nil
	Stopwatch *diagnostic.Stopwatch // times the commands; may be nil

	// Force is closed by a second Ctrl-C. It may be nil.
	Force <-chan struct{}
	// Grace is the time between the second interrupt, which tells the tool to exit at once,
	// and killing the tool. The default is ten seconds.
	Grace time.Duration
	// Kill is set where no user can send a second interrupt, as in a sandbox. Closing the channel kills an
	// interrupted command. A command that holds no lock and writes no state is killed earlier, after Grace.
	Kill <-chan struct{}
}

// A Session runs one tool in one directory, with one environment. A Session is immutable: the methods whose names
// start with With return a new session. A session and the sessions derived from it run one command at a time.
type Session struct {
	// [Config] and [Console] describe these fields.
	tool       Tool
	version    *VersionCache
	dir        string
	defaults   Options
	options    Options
	withheld   []string
	destroying bool
	variables  Options
	wrapper    string
	plugins    string
	host       *Hosting
	secrets    *redact.Set
	out, err   io.Writer
	plain      bool
	terse      bool
	recorder   *diagnostic.Recorder
	stopwatch  *diagnostic.Stopwatch
	force      <-chan struct{}
	grace      time.Duration
	kill       <-chan struct{}

	spool  string             // see [Session.WithSpool]
	relay  *Relay             // see [Session.WithRelay]
	rescue func(state []byte) // see [Session.WithRescue]
}

// NewSession returns the session that c describes. It copies the slices of c, so later changes to them do not
// affect the session.
func NewSession(c Config) Session {
	if c.Version == nil {
		c.Version = NewVersionCache("")
	}
	s := Session{
		version:    c.Version,
		dir:        c.Dir,
		defaults:   slices.Clone(c.Defaults),
		options:    slices.Clone(c.Options),
		withheld:   slices.Clone(c.Withheld),
		destroying: c.Destroying,
		variables:  slices.Clone(c.Variables),
		wrapper:    c.Wrapper,
		plugins:    c.Plugins,
		host:       c.Host,
		secrets:    c.Secrets,
		out:        c.Out,
		err:        c.Err,
		plain:      c.Plain,
		terse:      c.Terse,
		recorder:   c.Recorder,
		stopwatch:  c.Stopwatch,
		force:      c.Force,
		grace:      c.Grace,
		kill:       c.Kill,
	}
	return s.WithTool(c.Tool)
}

// Tool returns the program, with a copy of its environment.
func (s Session) Tool() Tool {
	s.tool.Env = slices.Clone(s.tool.Env)
	return s.tool
}

// Dir returns the directory in which commands run.
func (s Session) Dir() string { return s.dir }

// Options returns a copy of [Config.Options].
func (s Session) Options() Options { return slices.Clone(s.options) }

// Variables returns a copy of the -var and -var-file options that commands get.
func (s Session) Variables() Options { return slices.Clone(s.variables) }

// Withheld returns the names of the command-line options that are never passed to the tool.
func (s Session) Withheld() []string { return slices.Clone(s.withheld) }

// Plugins returns the directory of shared providers, or "".
func (s Session) Plugins() string { return s.plugins }

// Secrets returns the mask for the output of commands. It may be nil.
func (s Session) Secrets() *redact.Set { return s.secrets }

// Out returns the destination of the tool's standard output.
func (s Session) Out() io.Writer { return s.out }

// Err returns the destination of the tool's standard error.
func (s Session) Err() io.Writer { return s.err }

// Force returns the channel that a second Ctrl-C closes. It may be nil.
func (s Session) Force() <-chan struct{} { return s.force }

// Recorder returns the collector of errors and warnings. It may be nil.
func (s Session) Recorder() *diagnostic.Recorder { return s.recorder }

// Stopwatch returns the timer of commands. It may be nil.
func (s Session) Stopwatch() *diagnostic.Stopwatch { return s.stopwatch }

// WithTool returns a session that runs tool, with the environment of tool. The new session keeps the cached
// version, so tool must be the same release as the session's current tool.
func (s Session) WithTool(tool Tool) Session {
	s.tool = tool
	return s.WithEnviron(tool.Env)
}

// WithEnviron returns a session whose whole environment is environ.
func (s Session) WithEnviron(environ []string) Session {
	s.tool.Env = slices.Clone(environ)
	return s
}

// WithEnv returns a session whose environment also has the NAME=VALUE entries. They override earlier values.
func (s Session) WithEnv(entries ...string) Session {
	s.tool.Env = append(slices.Clone(s.tool.Environ()), entries...)
	return s
}

// WithDir returns a session that runs in dir.
func (s Session) WithDir(dir string) Session {
	s.dir = dir
	return s
}

// WithVariables returns a session whose commands get these -var and -var-file options instead of the current
// session's variables.
func (s Session) WithVariables(variables Options) Session {
	s.variables = slices.Clone(variables)
	return s
}

// WithSecrets returns a session that redacts its output with another mask.
func (s Session) WithSecrets(mask *redact.Set) Session {
	s.secrets = mask
	return s
}

// WithHost returns a session whose commands may use the provider host.
func (s Session) WithHost(host *Hosting) Session {
	s.host = host
	return s
}

// WithOut returns a session that writes the tool's standard output to w.
func (s Session) WithOut(w io.Writer) Session {
	s.out = w
	return s
}

// WithErr returns a session that writes the tool's standard error to w.
func (s Session) WithErr(w io.Writer) Session {
	s.err = w
	return s
}

// WithoutDiagnostics returns a session that neither prints nor records errors and warnings.
func (s Session) WithoutDiagnostics() Session {
	s.err = io.Discard
	s.recorder = nil
	return s
}

// WithTerseInit returns a session that shows the output of init only on failure.
func (s Session) WithTerseInit() Session {
	s.terse = true
	return s
}

// WithoutForce returns a session that ignores a second Ctrl-C.
func (s Session) WithoutForce() Session {
	s.force = nil
	return s
}

// WithKill returns a session with another [Console.Kill] channel.
func (s Session) WithKill(kill <-chan struct{}) Session {
	s.kill = kill
	return s
}

// WithSpool returns a session that buffers the output of an apply in dir, and not in the system's temporary directory,
// if it cannot do so in memory.
func (s Session) WithSpool(dir string) Session {
	s.spool = dir
	return s
}

// WithRescue returns a session whose apply hands rescue the state that the tool prints if it can write that state
// nowhere. The state then stays out of the session's streams, which would mask it. rescue may be nil.
func (s Session) WithRescue(rescue func(state []byte)) Session {
	s.rescue = rescue
	return s
}

// WithRelay returns a session whose apply is still logged, by the relay, if this process is killed. relay may be nil.
func (s Session) WithRelay(relay *Relay) Session {
	s.relay = relay
	return s
}
