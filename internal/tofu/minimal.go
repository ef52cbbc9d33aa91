package tofu

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strconv"

	"github.com/assize-iac/assize/internal/support/lazy"
	"github.com/assize-iac/assize/internal/tfconfig"
	"github.com/assize-iac/assize/internal/tofu/diagnostic/ansi"
	"github.com/assize-iac/assize/internal/tofu/providerhost"
	"github.com/assize-iac/assize/internal/tofu/refresh"
)

// MinimalRefresh is the option of [Session.Plan] that refreshes only the objects on which the plan's changes
// depend (docs/reference/large-stacks.md). The option is never passed to the tool, because Terraform's own
// option of that name does not refresh the objects that a change refers to.
const MinimalRefresh = "-minimal-refresh"

// minimalPassesMax limits how many plans a minimal refresh tries before it falls back to a full refresh. Each
// plan can reveal further outside changes.
const minimalPassesMax = 4

// A minimalPass is one plan of a minimal refresh. The provider host answers the plan's reads from the stored
// state, and postpones the real reads until the plan is complete.
type minimalPass struct {
	request providerhost.MinimalRefresh
	file    string

	postponed int
	result    providerhost.Confirmation
	document  []byte
	err       error // why the plan of the minimal refresh could not be confirmed
}

// A shownPlan caches the JSON of a plan file, so that the tool need not render the plan twice.
type shownPlan struct {
	digest   string // the digest of the plan file that was rendered
	document []byte
}

// Unrefreshed returns the number of objects that the last plan left unread because of [MinimalRefresh].
func (s Session) Unrefreshed() int {
	if s.host == nil {
		return 0
	}
	return s.host.unrefreshed
}

// refreshLine matches the line that the tool prints for every object, even if a minimal refresh did not read the object.
var refreshLine = lazy.Regexp(`(?m)^\S.*: Refreshing state\.\.\..*\n`)

// runPlan runs the tool's plan command, which saves the plan in file.
func (s Session) runPlan(ctx context.Context, c call, file string) (int, error) {
	minimal := slices.Contains(c.args, MinimalRefresh) && !slices.Contains(c.args, "-refresh=false")
	c.args = Options(c.args).Without(MinimalRefresh)
	if s.host != nil {
		s.host.unrefreshed, s.host.shown = 0, shownPlan{}
	}
	if !minimal || len(s.providerLocks()) == 0 {
		return s.run(ctx, c)
	}

	exit, err := s.planMinimally(ctx, c, file)
	if reason, ok := errors.AsType[fullRefreshError](err); ok {
		if ctx.Err() == nil {
			printNote(c, "refreshing every object: %v", reason)
		}
		return s.run(ctx, c)
	}
	return exit, err
}

// A fullRefreshError says why a minimal refresh has produced no plan.
type fullRefreshError struct{ error }

// planMinimally repeats the plan until every object that the plan depends on was either read during the plan,
// or found afterwards to equal its stored state.
func (s Session) planMinimally(ctx context.Context, c call, file string) (int, error) {
	if err := s.CheckHost(); err != nil {
		return 0, fullRefreshError{fmt.Errorf("a minimal refresh needs the provider host: %w", err)}
	}
	s.host.required = true
	defer func() { s.host.required = false }()

	request := providerhost.MinimalRefresh{Parallelism: 10}
	for _, value := range Options(c.args).Values("-parallelism") {
		request.Parallelism, _ = strconv.Atoi(value)
	}
	for range minimalPassesMax {
		var out, errs buffer
		attempt, pass := c, &minimalPass{request: request, file: file}
		attempt.out, attempt.err, attempt.minimal = &out, &errs, pass
		exit, err := s.run(ctx, attempt)

		switch {
		case errors.Is(err, ErrInterrupted), errors.Is(err, ErrKilled):
		case err != nil && pass.postponed > 0:
			return 0, fullRefreshError{errors.New("the plan failed, perhaps because the stored state is out of date" + quoteFirstError(ansi.Strip(errs.held.String())))}
		case pass.err != nil:
			return 0, fullRefreshError{pass.err}
		case pass.result.Changed:
			request.Read = append(request.Read, pass.result.Read...)
			continue
		}

		text := out.held.Bytes()
		if pass.result.Unread > 0 {
			text = refreshLine().ReplaceAll(text, nil)
			printNote(attempt, "objects that the minimal refresh did not read: %d", pass.result.Unread)
		} else if err == nil && pass.postponed+len(request.Read) == 0 && refreshLine().Match(text) {
			printNote(c, "refreshed every object: the provider host could answer none of the reads")
		}
		_, _ = c.out.Write(text)
		_, _ = errs.held.WriteTo(c.err)
		s.host.unrefreshed, s.host.shown = pass.result.Unread, shownPlan{planDigest(file), pass.document}
		return exit, err
	}
	return 0, fullRefreshError{fmt.Errorf("each of %d plans found more outside changes", minimalPassesMax)}
}

// confirmPlan has the provider host read the objects that the finished plan depends on, to confirm that their
// stored states are current.
func (s Session) confirmPlan(ctx context.Context, host *providerhost.Host, pass *minimalPass) error {
	sources, err := s.readSources()
	if err != nil {
		return err
	}
	quiet := s.WithoutDiagnostics()
	quiet.stopwatch = nil
	if pass.document, err = quiet.Show(ctx, pass.file); err != nil {
		return err
	}

	unneeded, err := refresh.Unneeded(tfconfig.New(sources), pass.document)
	if err == nil {
		pass.result, err = host.Confirm(ctx, unneeded)
	}
	return err
}

func (s Session) readSources() (tfconfig.Sources, error) {
	modules, err := s.locateModules()
	if err != nil {
		return nil, err
	}
	sources := tfconfig.Sources{}
	for key, dir := range modules {
		sources[key] = map[string][]byte{}
		err := providerhost.ReadModule(dir, func(name string, text []byte) error {
			sources[key][name] = text
			return nil
		})
		if err != nil {
			return nil, err
		}
	}
	return sources, nil
}

// planDigest returns the digest of a plan file, or "" if the file cannot be opened.
func planDigest(file string) string {
	f, err := os.Open(file)
	if err != nil {
		return ""
	}
	defer f.Close()
	digest, _ := digestOf(f)
	return digest
}

// ShowAhead is [Session.Show], and caches the result for the next call of Show on the same plan file.
func (s Session) ShowAhead(ctx context.Context, file string) ([]byte, error) {
	document, err := s.Show(ctx, file)
	if s.host != nil {
		s.host.shown = shownPlan{planDigest(file), document}
	}
	return document, err
}

// takeShown returns the cached JSON of a plan file that was just rendered, and clears the cache. It returns nil if the
// JSON of that file is not cached.
func (h *Hosting) takeShown(file string) []byte {
	if h == nil || h.shown.digest == "" || h.shown.digest != planDigest(file) {
		return nil
	}
	defer func() { h.shown = shownPlan{} }()
	return h.shown.document
}
