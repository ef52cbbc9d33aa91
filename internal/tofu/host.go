package tofu

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/assize-iac/assize/internal/support/lazy"
	"github.com/assize-iac/assize/internal/tofu/diagnostic/ansi"
	"github.com/assize-iac/assize/internal/tofu/providerhost"
	"github.com/assize-iac/assize/internal/tofu/providerrpc"
)

// This file runs commands with the provider host (docs/concepts/provider-host.md).

// unhostedMarker names a file in the data directory. The file records that the last plan succeeded only
// without the provider host, so the show and the apply of that plan do not use the host either.
const unhostedMarker = "assize-unhosted"

// ErrHostBypassed is the reason not to use the provider host for a plan that succeeded only when it was
// repeated without the host.
var ErrHostBypassed = errors.New("the plan succeeded only without it")

// HostBypassed reports whether the last plan succeeded only without the provider host.
func (s Session) HostBypassed() bool { return pathExists(filepath.Join(s.DataDir(), unhostedMarker)) }

// hostSymptom matches the errors that the provider host can cause, through a missing or outdated schema or a
// lost provider. It matches only the errors' summaries, because a detail can quote any program's output.
var hostSymptom = lazy.Regexp(`(?im)^panic:|^[│ ]*Error: .*(?:schema|plugin|instantiate provider|Provider produced|Missing required|Invalid provider configuration|Incorrect attribute value type|` +
	`(Invalid|Unknown|Unsupported) (resource type|data source|ephemeral|action|list resource|provider function)|Function not found|` +
	`Unsupported (argument|attribute|block type)|(Insufficient|Too many) \S+ blocks)`)

// run runs a command to its end, with the provider host if the stack has providers.
func (s Session) run(ctx context.Context, c call) (int, error) {
	defer s.holdPackages()()
	if s.host == nil || c.script != "" {
		return s.executeCall(ctx, c)
	}
	switch command := c.args[0]; {
	case command == "init":
		return s.initWithHost(ctx, c)
	case command == "show" && planOperand(c) != "", c.schemas != nil:
		if s.runWithSchemas(ctx, c) {
			return 0, nil
		}
		return s.runWithHost(ctx, c)
	case command == "plan", command == "apply":
		return s.runWithHost(ctx, c)
	case command == "workspace", command == "state" && (c.args[1] == "pull" || c.args[1] == "rm" && !s.usesCloud()):
		packages, _ := s.hostedPackages(ctx, s.providersDir())
		return s.executeCall(ctx, s.withoutProviders(c, packages))
	}
	return s.executeCall(ctx, c)
}

// planOperand returns the saved plan that a command reads, or "".
func planOperand(c call) string {
	if last := c.args[len(c.args)-1]; c.args[0] != "plan" && c.schemas == nil && !strings.HasPrefix(last, "-") {
		return last
	}
	return ""
}

// withoutProviders keeps the tool from hashing the provider packages in a command that starts no provider. It
// tells the tool that those providers are already running, on a socket that cannot exist.
func (s Session) withoutProviders(c call, packages []providerhost.Package) call {
	endpoints := map[string]providerrpc.Endpoint{}
	for _, pkg := range packages {
		endpoints[pkg.Address] = providerrpc.Endpoint{Socket: os.DevNull + "/provider", Protocol: 5, PID: os.Getpid()}
	}
	return s.withReattach(c, endpoints)
}

func (s Session) withReattach(c call, endpoints map[string]providerrpc.Endpoint) call {
	if entry, err := providerrpc.Reattach(s.tool.Getenv(providerrpc.Variable), endpoints); err == nil && len(endpoints) > 0 {
		c.env = []string{entry}
	}
	return c
}

func (s Session) runWithHost(ctx context.Context, c call) (int, error) {
	if c.args[0] == "plan" {
		_ = os.Remove(filepath.Join(s.DataDir(), unhostedMarker))
	}
	host, packages, err := s.startHost(ctx, c)
	if host == nil {
		if err != nil && ctx.Err() == nil && !c.quick && s.missesHost() {
			printNote(c, "not using the provider host: %v", err)
		}
		return s.executeCall(ctx, c)
	}
	hosted := s.withReattach(c, host.Endpoints)
	hosted.hostPID = host.PID()
	hosted.started = func(pid int) {
		host.Follow(pid)
		if c.started != nil {
			c.started(pid)
		}
	}
	// Hold back the errors, because they would mislead the user if the command is repeated without the provider host.
	var errs buffer
	shown := &notingWriter{to: c.out}
	if !c.survives {
		hosted.err = &errs
	}
	if !c.survives && c.out != nil && !outlivesProcess(c.out) { // the tool writes to a file directly
		hosted.out = shown
	}
	stopSharing := shareTerminal(host.PID())
	exit, err := s.executeCall(ctx, hosted)
	if err == nil && c.minimal != nil {
		c.minimal.err = s.confirmPlan(ctx, host, c.minimal)
	}
	stopSharing()
	report := host.Close(errors.Is(err, ErrKilled))
	if err != nil {
		_, _ = io.WriteString(hosted.err, report.Output)
	} else if c.args[0] == "plan" {
		s.reportSchemas(c, packages)
	}
	stopped := ctx.Err() != nil || errors.Is(err, ErrInterrupted) || errors.Is(err, ErrKilled)
	switch output := ansi.Strip(errs.held.String()); {
	case err == nil || stopped:
	case report.Refusal != "" && (len(report.Schemas) == 0 || !c.survives):
		// An apply is repeated only if the provider host served no schema, because an apply without schemas cannot have
		// changed anything.
		if !c.quick && s.missesHost() {
			printNote(c, "not using the provider host: %s", report.Refusal)
		}
		return s.repeatWithoutHost(ctx, c, report)
	case !c.survives && (report.Failed || hostSymptom().MatchString(output)):
		return s.repeatAfterError(ctx, c, report, output, shown.wrote && !c.quick || s.missesHost())
	}

	if c.minimal != nil {
		c.minimal.postponed = report.Postponed
	}
	_, _ = errs.held.WriteTo(c.err)
	return exit, err
}

func (s Session) reportSchemas(c call, packages []providerhost.Package) {
	if s.host.Planned == nil {
		return
	}
	for _, pkg := range packages {
		s.host.Planned(pkg, s.host.hostCache().Served(pkg, s.environFor(c)))
	}
}

var errorSummary = lazy.Regexp(`(?m)^[│ ]*Error: (.{1,200})`)

// quoteFirstError returns the summary of the first error in output, in parentheses, or "". A note quotes it,
// so that the failure stays visible even if the repeated command succeeds.
func quoteFirstError(output string) string {
	if m := errorSummary().FindStringSubmatch(output); m != nil {
		return " (" + m[1] + ")"
	}
	return ""
}

// repeatAfterError repeats a command whose error the provider host may have caused. The cause is usually a mistake in the
// configuration, so a repetition that the user would not notice is not announced, and is mentioned only if it succeeds.
func (s Session) repeatAfterError(ctx context.Context, c call, report providerhost.Report, output string, announced bool) (int, error) {
	if announced {
		printNote(c, "repeating the %s without the provider host, which may have caused an error%s", c.args[0], quoteFirstError(output))
	}
	exit, err := s.repeatWithoutHost(ctx, c, report)
	if err == nil && !announced {
		printNote(c, "repeated the %s without the provider host, which may have caused an error%s", c.args[0], quoteFirstError(output))
	}
	return exit, err
}

// A notingWriter notes whether anything but white space was written.
type notingWriter struct {
	to    io.Writer
	wrote bool
}

func (w *notingWriter) Write(p []byte) (int, error) {
	w.wrote = w.wrote || len(bytes.TrimSpace(p)) > 0
	return w.to.Write(p)
}

func (s Session) repeatWithoutHost(ctx context.Context, c call, report providerhost.Report) (int, error) {
	if captured, ok := c.out.(*buffer); ok {
		*captured = buffer{}
	}
	exit, err := s.executeCall(ctx, c)
	if err == nil {
		s.host.hostCache().ForgetSchemas(report)
		_ = os.WriteFile(filepath.Join(s.DataDir(), unhostedMarker), nil, 0o600)
	}
	return exit, err
}

func printNote(c call, format string, args ...any) {
	text := strings.Join(strings.Fields(fmt.Sprintf(format, args...)), " ")
	fmt.Fprintf(c.err, "assize: note: %s\n", text)
}

// startHost starts the provider host for a command. It returns no host and no error if no provider needs hosting.
func (s Session) startHost(ctx context.Context, c call) (*providerhost.Host, []providerhost.Package, error) {
	packages, err := s.hostedPackages(ctx, s.providersDir())
	if len(packages) == 0 {
		return nil, nil, err
	}
	if c.args[0] != "plan" && s.HostBypassed() {
		return nil, nil, ErrHostBypassed
	}
	if c.args[0] == "plan" && !s.host.stateRead {
		// Pull the state to learn its resource types. If that fails, the provider host serves complete schemas instead
		// of only those of the types in use.
		_, _ = s.WithoutDiagnostics().Snapshot(ctx)
	}
	request := providerhost.Request{Packages: packages, Cache: s.host.hostCache(), Prestart: c.args[0] == "plan" || c.args[0] == "apply"}
	request.TwoPasses = c.args[0] == "plan" && slices.Contains(c.args, "-destroy")
	request.Wrapped = !s.tool.isOriginal()
	if c.minimal != nil {
		request.Minimal = &c.minimal.request
	}

	request.Types = s.locateTypes(c)
	if request.DataDir, err = s.provisionerDataDir(c); err != nil {
		return nil, nil, err
	}
	if s.host.Shared != nil {
		for _, pkg := range packages {
			request.Cache.Adopt(pkg, s.environFor(c), func() *providerhost.SharedSchema { return s.host.Shared(pkg) })
		}
	}
	host, err := providerhost.Start(ctx, request, s.dir, s.environFor(c))
	return host, packages, err
}

// locateTypes returns the places to search for the names of the resource types that a command uses, such as the modules
// or a saved plan. It returns nil if those places are unknown.
func (s Session) locateTypes(c call) *providerhost.TypeSources {
	if c.schemas != nil {
		return c.schemas
	}
	if plan := planOperand(c); plan != "" {
		return &providerhost.TypeSources{Plan: plan, Names: s.host.stateTypes}
	}
	modules, err := s.locateModules()
	if err != nil || !s.host.stateRead {
		return nil
	}
	return &providerhost.TypeSources{Modules: slices.Compact(slices.Sorted(maps.Values(modules))), Names: s.host.stateTypes}
}

// provisionerDataDir returns the data directory for the provider host's local-exec plugin, or "" if the command does not
// need the plugin. A plan gets the plugin too, because it validates provisioners. So if the plugin lacks an argument that a
// newer tool has added, the plan is repeated without the host, and the apply then does not use the host either.
func (s Session) provisionerDataDir(c call) (string, error) {
	switch command := c.args[0]; {
	case command == "apply" && s.usesPluginDir(nil):
		return "", errors.New("after an init with -plugin-dir, provisioners would inherit its address")
	case command == "apply", command == "plan":
		return filepath.Abs(s.DataDir())
	}
	return "", nil
}

// locateModules returns the absolute directories of all modules, by key.
func (s Session) locateModules() (map[string]string, error) {
	modules, err := ReadModules(s.DataDir())
	root, absErr := filepath.Abs(s.dir)
	if err := cmp.Or(err, absErr); err != nil {
		return nil, err
	}
	dirs := map[string]string{}
	for _, m := range modules {
		if !filepath.IsAbs(m.Dir) {
			m.Dir = root + string(filepath.Separator) + m.Dir // filepath.Join would resolve .. wrongly across a symbolic link
		}
		if pathExists(m.Dir) { // modules.json still lists modules that were removed
			dirs[m.Key] = m.Dir
		}
	}
	dirs[""] = root
	return dirs, nil
}
