package scan

import (
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/support/lazy"
)

// A target holds everything besides the backend block that decides a stack's state.
type target struct {
	stack.Target
	settings settings.Effective
	getenv   func(name string) string
	runDir   string // where the tool runs
	hooked   bool   // a Terragrunt hook may select a workspace
}

// targetFacts returns the settings and environment that decide which state a plan of the stack with the settings e
// uses.
func (s *scanner) targetFacts(e settings.Effective) stack.TargetFacts {
	facts := e.TargetFacts(settings.Plan)
	if m := s.Machine; m != nil {
		facts.Process = m.Getenv
		facts.Selection = func(dataDir string) string { return m.readSelection(e.Path, dataDir) }
	}
	if env := s.External.Env[stack.Key{Path: e.Path, Instance: e.Instance}.String()]; env != nil {
		facts.Process = func(name string) string { return env[name] }
	}
	return facts
}

func (s *scanner) resolveTarget(e settings.Effective) target {
	facts := s.targetFacts(e)
	return target{Target: stack.ResolveTarget(facts), settings: e, getenv: facts.Getenv, runDir: e.Path}
}

// StateOf names the state of a fully resolved backend or terraform_remote_state
// configuration as the graph does. dir is the directory where the tool runs,
// relative to the root, and getenv its environment. The result is zero if the state cannot be named.
func StateOf(backend string, config map[string]any, workspace, dir string, getenv func(string) string) stack.State {
	return configuredLocation(backend, config).withEnvironment(getenv).storedState(workspace, dir)
}

func configuredLocation(backend string, config map[string]any) location {
	p := newLocation(backend)
	p.overlayObject(fromJSON(config))
	return p
}

// storedState is like [location.stateOf], but also sets Store, which identifies the service that holds the state.
func (p location) storedState(workspace, dir string) stack.State {
	state := p.stateOf(workspace, dir)
	if state != (stack.State{}) {
		state.Store = storeDigest(p.storeParts(dir)...)
	}
	return state
}

// locateTarget sets the state of a stack, given the location that the repository's files declare.
// workspace is t's, or "" if the stack may also have workspaces that no setting lists.
func (s *scanner) locateTarget(st *stack.Stack, declared location, t target, workspace string) {
	p := declared.clone()
	entries, reconfigures := s.initEntries(t)
	certain := s.overlayEntries(p, entries) && !s.selectsLate(t)

	var recorded stack.State
	// The record of the last init describes the present backend, so its optional settings must not be applied to the
	// backend of another commit.
	ignoresRecord := s.backends != nil && p.stateOf(workspace, t.runDir) != (stack.State{})
	if len(entries) == 0 && !reconfigures && !ignoresRecord {
		recorded = s.completeFromRecord(p, t)
	}
	if s.backends != nil {
		s.backends[st.Key] = p.describeBackend(t)
	}
	p = p.withEnvironment(t.getenv)
	p.locateState(st, workspace, t.runDir)

	if id := st.State.ID; p.kind == "local" && id != "" && !stack.IsStateFile(id) && !path.IsAbs(id) {
		lock := path.Join(path.Dir(id), "."+path.Base(id)+".lock.info")
		st.Written = append(st.Written, settings.QuoteGlob(id), settings.QuoteGlob(id+".backup"), settings.QuoteGlob(lock))
	}
	if listed := declared.stateOf(t.Workspace, t.runDir); listed != st.State.Address() {
		st.Declared = listed
	}
	switch {
	case st.State == (stack.State{}):
	// On a server, each stack can have its own environment variables, which may select the service that holds its
	// state.
	case !certain, s.Machine == nil && p.lacksService(t.runDir):
		st.State.Store = stack.UnknownStore(st.Key)
	case recorded != (stack.State{}) && recorded != st.State:
		// The last init recorded a different state: either init overrode the backend block, or the block was edited
		// since. Another stack certainly has the same state only if both its declared and its recorded address agree
		// with this stack's.
		st.State.Store, st.Initialised = storeDigest(st.State.Store, recorded.ID, recorded.Store), recorded
	}
}

// initEntries returns the -backend-config values of init in their order, with files absolute or from the root.
func (s *scanner) initEntries(t target) (entries []string, reconfigures bool) {
	options := slices.Concat(parseOptions(new(t.getenv(argsVariable+"_init"))), parseOptions(new(t.getenv(argsVariable))), s.External.options)
	for _, o := range options {
		switch {
		case o.name == "reconfigure":
			reconfigures = o.value != "false"
		case o.name != "backend-config":
		case o.namesFile() && !filepath.IsAbs(o.value):
			entries = append(entries, path.Join(t.settings.Path, o.value))
		default:
			entries = append(entries, o.value)
		}
	}

	entries = append(entries, t.settings.BackendConfig...)
	if s.Machine != nil {
		entries = append(entries, s.Machine.BackendConfig...)
	}
	return entries, reconfigures
}

// overlayEntries applies backend_config entries to p, and reports whether it could read them all. A missing file is not
// an error, because a hook may generate it.
func (s *scanner) overlayEntries(p location, entries []string) (complete bool) {
	complete = true
	for _, entry := range entries {
		if name, value, isPair := strings.Cut(entry, "="); isPair {
			p.setOption(name, value)
			continue
		}

		c := s.cachedConfig(entry)
		if c.err != nil && s.Machine != nil {
			c = s.Machine.readConfig(entry)
		}
		p.overlayBody(c.fields, new(directory).constantScope())
		complete = complete && c.err == nil
	}
	return complete
}

// completeFromRecord fills in the unset attributes of p from the record of an earlier init, because an init without
// -backend-config keeps them. It returns the state that the earlier init selected, if there was one.
func (s *scanner) completeFromRecord(p location, t target) stack.State {
	ownsDataDir := t.DataDir != "" && !filepath.IsAbs(t.DataDir) && t.runDir == t.settings.Path
	if s.Machine == nil || !ownsDataDir {
		return stack.State{}
	}
	record, ok := s.Machine.readBackend(t.runDir, t.DataDir)
	if !ok || record.backend != p.backend || p.backend == "cloud" { // a cloud block takes no -backend-config
		return stack.State{}
	}

	for name, text := range record.values {
		if p.attributeText(name) == "" {
			p.setAttribute(name, text, true)
		}
	}
	if len(p.unknown) > 0 { // with unknown attributes, the declared and the recorded address cannot be compared
		return stack.State{}
	}
	return record.withEnvironment(t.getenv).storedState(t.Workspace, t.runDir)
}

var selectsWorkspace = lazy.Regexp(`\bworkspace\s+(select|new)\b`)

// selectsLate reports whether a hook may choose a workspace that the scan does not know.
func (s *scanner) selectsLate(t target) bool {
	s.selectOnce.Do(func() {
		hook, _, _ := s.tree.readFile(prePlanHook) // the runner reports an unreadable hook
		s.hookSelects = len(hook) > 0 && selectsWorkspace().Match(commentLine().ReplaceAll(hook, nil))
	})
	return t.ChosenBy == stack.ByDefault && (t.hooked || s.hookSelects)
}
