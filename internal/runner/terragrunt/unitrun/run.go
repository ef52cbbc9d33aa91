package unitrun

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"net"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/repo/terragrunt"
	"github.com/assize-iac/assize/internal/runner/disk"
	"github.com/assize-iac/assize/internal/support/lazy"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/tofu"
	"github.com/assize-iac/assize/internal/tofu/diagnostic/ansi"
)

const (
	printInterval = 50 * time.Millisecond
	pendingMax    = 16 << 20 // the most bytes of Terragrunt's output that are buffered between two prints
	tailMax       = 4 << 10  // the bytes at the end of Terragrunt's output that are kept to explain a failure
)

// Options configure a [Run].
type Options struct {
	Program string   // the Terragrunt program
	Command []string // the tool's command, which selects hooks and extra_arguments
	Version string   // the tool's version
	// Instance is the stack instance that uses Terragrunt's cache directories. It is "" if the stack has no instance,
	// or if no other instance can use those directories.
	Instance string
	Planned  Outputs // outputs that replace the upstreams' current outputs; may be nil

	// Reserved reports the environment variables that the configuration may not set. It may be nil.
	Reserved func(name string) bool
	// Print receives Terragrunt's output, in the goroutine that calls the run's methods.
	Print func([]byte)
}

// A Call is Terragrunt's call of the tool for the unit itself, as opposed to a dependency.
// Terragrunt is paused until [Run.Next], [Run.Fail] or [Run.Finish] answers the call.
type Call struct {
	Dir  string
	Args []string
	Env  []string // the entries that Terragrunt has added or changed

	reply chan response
}

// A Run is one Terragrunt process. Its methods run one at a time.
type Run struct {
	Options
	unit    *Unit
	session tofu.Session
	env     []string // Terragrunt's environment
	cache   string

	calls  chan *Call
	paused *Call
	cancel func()
	kill   chan struct{}
	ended  chan struct{}
	result error // the result of the process, once it has ended

	untilPause, untilEnd []func()
	serving              sync.WaitGroup
	output               output

	inheritance     *inheritance
	skipsUnreadable bool // treat an upstream whose outputs cannot be read as having no outputs

	mu      sync.Mutex
	given   Outputs
	marked  Outputs // the outputs in given, with inherited sensitivity; nil until [Run.Outputs] runs
	secrets []any
	refusal error // the first reason for which a call of the tool was refused
}

// Start starts Terragrunt for a unit, with the tool, environment and provider cache of a session.
// The caller must call [Run.Close].
func (u *Unit) Start(ctx context.Context, session tofu.Session, o Options) (*Run, error) {
	if runtime.GOOS == "windows" {
		return nil, problem.New(api.Invalid, "%s is a Terragrunt unit, which Assize cannot run on Windows", u.Dir).WithHint("use WSL, or a pull request")
	}
	u.commands = o.Command[:1:1]
	// A plan may also use the mock outputs that are allowed for the command that applies it: destroy or apply.
	if slices.Contains(o.Command, "-destroy") {
		u.commands = append(u.commands, "destroy")
	} else if o.Command[0] == "plan" {
		u.commands = append(u.commands, "apply")
	}
	env, err := u.terragruntEnvironment(session.Tool())
	if err != nil {
		return nil, err
	}
	r := &Run{Options: o, unit: u, env: env, cache: filepath.Join(disk.RealPath(u.absolutePath(u.Dir)), terragrunt.CacheDir),
		calls: make(chan *Call), kill: make(chan struct{}), given: Outputs{}}
	r.session = tofu.NewSession(tofu.Config{
		Tool:     session.Tool(),
		Dir:      u.absolutePath(u.Dir),
		Plugins:  session.Plugins(),
		Version:  tofu.NewVersionCache(o.Version),
		Withheld: session.Withheld(),
		Console:  tofu.Console{Out: &r.output, Err: &r.output, Force: session.Force(), Kill: r.kill, Plain: true},
	})
	ctx, r.cancel = context.WithCancel(ctx)
	if err := r.startTerragrunt(ctx); err != nil {
		r.Close()
		return nil, err
	}
	return r, nil
}

func (r *Run) startTerragrunt(ctx context.Context) error {
	if err := r.generateUnits(ctx); err != nil {
		return err
	}
	if err := r.overrideSource(); err != nil {
		return err
	}
	if err := r.checkExclusion(ctx); err != nil {
		return err
	}
	if err := r.readIndirectOutputs(ctx); err != nil {
		return err
	}
	if err := r.lockCaches(ctx); err != nil {
		return err
	}
	r.ended = make(chan struct{})
	shim, err := r.listenForShim(ctx)
	if err != nil {
		close(r.ended)
		return unpreparedError(err)
	}
	if r.Command[0] != "plan" {
		r.untilEnd = append(r.untilEnd, func() { seenMarks.Delete(r.unit.absolutePath(r.unit.Dir)) })
	}
	r.output.shim = shim
	r.hideProviders()
	command := r.Command
	if r.hasStandIn() {
		command, r.unit.commands = []string{r.unit.standIn}, append(r.unit.commands, r.unit.standIn)
	}
	go func() {
		defer close(r.ended)
		args := append([]string{"run", "--tf-path", shim, "--"}, command...)
		r.result = r.session.RunProgram(ctx, "terragrunt "+r.Command[0], r.Program, args, r.env)
	}()
	return nil
}

func unpreparedError(err error) error {
	return problem.New(api.Unavailable, "cannot prepare Terragrunt: %w", err).WithHint("set TMPDIR to a writable directory with a short path")
}

func (u *Unit) terragruntEnvironment(tool tofu.Tool) ([]string, error) {
	env, err := u.FilterEnvironment(u.root, tool.Environ())
	if err != nil {
		return nil, err
	}
	return append(env, "TG_TF_PATH="+tool.Path, // TG_TF_PATH is for a nested Terragrunt that a hook starts
		"TG_NON_INTERACTIVE=true", "TG_NO_AUTO_PROVIDER_CACHE_DIR=true", "TG_NO_DEPENDENCY_FETCH_OUTPUT_FROM_STATE=true", "TG_NO_ENGINE=true",
		"TG_NO_TIPS=true", "TG_LOG_LEVEL="+cmp.Or(tool.Getenv("TG_LOG_LEVEL"), "error"), "TG_LOG_CUSTOM_FORMAT=terragrunt: %msg"), nil
}

// listenForShim creates the shim, a link to this program that Terragrunt calls as its tool, and
// returns its path. It also starts serving the calls that the shim forwards over a socket.
func (r *Run) listenForShim(ctx context.Context) (shim string, err error) {
	program, err := os.Executable()
	if err != nil {
		return "", err
	}
	dir, err := os.MkdirTemp("", shimPrefix)
	if err != nil {
		return "", err
	}
	r.untilEnd = append(r.untilEnd, func() { _ = os.RemoveAll(dir) })
	if shim, err = filepath.Abs(filepath.Join(dir, filepath.Base(program))); err != nil {
		return "", err
	}
	if err := errors.Join(os.Symlink(program, shim), os.Symlink(r.session.Tool().Path, filepath.Join(dir, toolLink))); err != nil {
		return "", err
	}
	listener, err := net.Listen("unix", filepath.Join(dir, socketName))
	if err != nil {
		return "", err
	}
	context.AfterFunc(ctx, func() { _ = listener.Close() })
	r.serving.Go(func() {
		for {
			conn, err := listener.Accept()
			if err != nil {
				return
			}
			r.serving.Go(func() { r.serveCall(ctx, conn) })
		}
	})
	return shim, nil
}

// Next tells Terragrunt that the paused call of the tool, if any, has succeeded, and returns Terragrunt's next call.
func (r *Run) Next() (*Call, error) {
	r.resumeTerragrunt(response{})
	r.waitForPause()
	r.mu.Lock()
	refusal := r.refusal
	r.mu.Unlock()
	switch {
	case refusal != nil: // a refused call fails the run even if Terragrunt has ignored the refusal
		return nil, refusal
	case r.paused != nil:
		return r.paused, nil
	case r.result != nil:
		return nil, r.explainFailure(r.result)
	}
	return nil, problem.New(api.Conflict, "terragrunt ended without running %s for %s", r.Command[0], r.unit.Dir).
		WithHint("an exclude block skips the unit, or errors.ignore hides a failure; remove that, or add the unit to stacks.exclude")
}

// Fail tells Terragrunt that the paused call of the tool has failed with the given output, and waits for
// the error hooks. It returns the next call if Terragrunt retries, and nil if Terragrunt has ended.
func (r *Run) Fail(out, diagnostics []byte) *Call {
	if r.paused == nil {
		return nil
	}
	wasInit := r.paused.Args[0] == "init"
	r.resumeTerragrunt(response{Out: out, Err: diagnostics, Exit: 1})
	for r.waitForPause(); !wasInit && r.paused != nil && r.paused.Args[0] == "init"; r.waitForPause() {
		r.resumeTerragrunt(response{}) // skip a repeated init, because the directory is initialised
	}
	return r.paused
}

// Finish tells Terragrunt that the paused call of the tool has succeeded, and waits for the after hooks. If Terragrunt
// retries, it gets the same answer, and the tool does not run again. The result is Terragrunt's own error, if any.
func (r *Run) Finish() error {
	for r.paused != nil {
		r.resumeTerragrunt(response{})
		r.waitForPause()
	}
	return r.explainFailure(r.result)
}

func (r *Run) resumeTerragrunt(reply response) {
	if r.paused != nil {
		r.paused.reply <- reply
		r.paused, r.output.tail, r.output.failedHooks = nil, nil, nil
		r.output.echoes = lineSet(string(reply.Out) + "\n" + string(reply.Err))
	}
}

// waitForPause prints Terragrunt's output until it pauses or ends.
func (r *Run) waitForPause() {
	tick := time.NewTicker(printInterval)
	defer tick.Stop()
	defer r.printOutput(true)
	for {
		select {
		case r.paused = <-r.calls:
			runAll(&r.untilPause)
			return
		case <-r.ended:
			return
		case <-tick.C:
			r.printOutput(false)
		}
	}
}

func runAll(functions *[]func()) {
	for _, f := range slices.Backward(*functions) {
		f()
	}
	*functions = nil
}

// Close kills Terragrunt if it is still running, so that no further hook starts.
func (r *Run) Close() {
	close(r.kill)
	r.cancel()
	if r.ended != nil {
		<-r.ended
	}
	r.serving.Wait()
	runAll(&r.untilPause)
	runAll(&r.untilEnd)
}

// A Failure is an error of Terragrunt itself.
type Failure struct {
	Err    error
	Output string   // Terragrunt's last lines, which may hold secrets
	Hooks  []string // the names of the hooks that have failed
}

func (f *Failure) Error() string { return f.Err.Error() }
func (f *Failure) Unwrap() error { return f.Err }

// LacksOutputs reports whether Terragrunt failed because a dependency has no outputs.
func (f *Failure) LacksOutputs() bool { return strings.Contains(f.Output, "but detected no outputs") }

func (r *Run) explainFailure(err error) error {
	if err == nil {
		return nil
	}
	r.printOutput(true)
	return &Failure{err, strings.TrimSpace(ansi.Strip(string(r.output.tail))), r.output.failedHooks}
}

// failedHook matches Terragrunt's report of a failed hook, and captures the hook's name.
var failedHook = lazy.Regexp(`(?m)^terragrunt: (?:Hook "(.{1,100}?)" \(command: |Error running hook (\S{1,100}) with )`)

// An output buffers the text that Terragrunt prints. The text cannot be written directly,
// because the tool's commands write to the same streams.
type output struct {
	mu      sync.Mutex
	pending []byte
	tail    []byte // the end of the output

	failedHooks []string // the hooks that have failed since the last pause

	echoes map[string]bool // the tool's lines in the last reply to Terragrunt, which the user has already seen
	shim   string
}

func (o *output) Write(p []byte) (int, error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if len(o.pending) < pendingMax {
		o.pending = append(o.pending, p...)
	}
	return len(p), nil
}

// printOutput prints Terragrunt's buffered output. Unless all is true or the buffer is full,
// it prints only whole lines, so that no secret is split and escapes masking.
func (r *Run) printOutput(all bool) {
	o := &r.output
	o.mu.Lock()
	end := bytes.LastIndexByte(o.pending, '\n') + 1
	if all || len(o.pending) >= pendingMax {
		end = len(o.pending)
	}
	text := o.pending[:end:end]
	o.pending = o.pending[end:]
	o.mu.Unlock()
	if text = o.tidyText(text, r.session.Tool().Name); len(text) == 0 {
		return
	}
	r.Print(text)
	for _, match := range failedHook().FindAllStringSubmatch(ansi.Strip(string(text)), -1) {
		if name := match[1] + match[2]; !slices.Contains(o.failedHooks, name) {
			o.failedHooks = append(o.failedHooks, name)
		}
	}
	for o.tail = append(o.tail, text...); len(o.tail) > tailMax; {
		_, o.tail, _ = bytes.Cut(o.tail, []byte("\n"))
	}
}
