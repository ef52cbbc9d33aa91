package moves

import (
	"cmp"
	"context"
	"errors"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/repo/scan"
	"github.com/assize-iac/assize/internal/repo/terragrunt"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/state/statemove"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/tfconfig"
	"github.com/assize-iac/assize/internal/tofu"
)

// This file reaches the states that no stack uses any more, with the credentials of a stack that exists.

// IsFormerStateEmpty reports whether the state that a stack used to have in backend is known
// to hold no objects. It is false if that state cannot be read.
func (mv *Mover) IsFormerStateEmpty(ctx context.Context, key string, backend statemove.Backend) bool {
	read := parseState(mv.pullFormerState(ctx, key, backend))
	return read.err == nil && !read.state.Has("")
}

func (mv *Mover) pullFormerState(ctx context.Context, key string, backend statemove.Backend) (file []byte, err error) {
	if backend.Type == "local" && mv.StoredState != nil {
		return mv.StoredState(key)
	}
	err = mv.inFormerState(key, backend, func(session tofu.Session, _ string) (err error) {
		// The tool's errors are not reported, because the plan may succeed without the former state.
		file, err = session.WithoutDiagnostics().PullUninitialised(ctx)
		return err
	})
	if err != nil && backend.ID != "" {
		return nil, problem.New(api.Unavailable, "%s %s: %w", backend.Type, backend.ID, err).
			WithHint("give this stack access to it; if it no longer exists, list its address under abandon_states")
	}
	return file, err
}

// inFormerState calls use with a session for a stack's former state, and with a temporary
// private directory. It does not call use if there is no such state.
func (mv *Mover) inFormerState(key string, backend statemove.Backend, use func(session tofu.Session, scratch string) error) error {
	private, err := mv.work.NewScratch()
	if err != nil {
		return err
	}
	defer private.Close()

	var session *tofu.Session
	switch {
	case backend.Unknown:
		err = problem.New(api.Conflict, "this branch lacks that stack, and its files do not give the address").
			WithHint("if this branch is behind, merge or rebase; for a new object, choose another name")
	case backend.ID == "":
		session, err = mv.openByFormerPath(key, private.Path)
	case backend.Type == "local":
		session, err = openStateFile(mv.work, backend.ID, private.Path)
	default:
		session, err = mv.openBackend(backend, private.Path)
	}
	if session == nil || err != nil {
		return err
	}
	return use(*session, private.Path)
}

// openBackend returns a session for a former state in a remote backend. Settings that former
// lacks, such as credentials, come from this stack's own backend if that has the same type.
func (mv *Mover) openBackend(former statemove.Backend, scratch string) (*tofu.Session, error) {
	kind, config, err := mv.work.Backend()
	if err != nil {
		return nil, err
	}
	if kind != former.Type {
		config = map[string]any{}
	}
	for name, text := range former.Settings {
		setBackendAttribute(config, name, text)
	}
	if scan.StateOf(former.Type, config, former.Workspace, mv.work.Settings.Path, mv.work.Tool().Getenv).ID != former.ID {
		return nil, errors.New("its address contains credentials, or comes from other environment variables")
	}

	session, err := mv.work.Session().WithBackend(filepath.Join(scratch, "data"), former.Type, config)
	if err != nil {
		return nil, err
	}
	workspace := cmp.Or(former.Workspace, stack.DefaultWorkspace)
	if former.Type == "cloud" { // the cloud backend has no default workspace, so its settings name one
		workspace = cmp.Or(former.Settings["workspaces.name"], workspace)
	}
	return new(session.WithEnv(stack.WorkspaceVariable + "=" + workspace)), nil
}

func setBackendAttribute(config map[string]any, name, text string) {
	if outer, inner, nested := strings.Cut(name, "."); nested {
		block, _ := config[outer].(map[string]any)
		if block == nil && text != "" {
			block = map[string]any{}
			config[outer] = block
		}
		config = block
		name = inner
	}
	switch {
	case text == "":
		delete(config, name)
	case name == "config_paths":
		config[name] = strings.Split(text, ":")
	default:
		config[name] = text // the tools convert the text to the attribute's type
	}
}

// addressSettings are the backend settings whose values can contain a stack's directory path.
var addressSettings = []string{"key", "prefix", "path", "address", "lock_address", "unlock_address"}

// openByFormerPath guesses the former state of a renamed stack whose address no commit
// gives. It returns a session for this stack's own backend, with the former directory path
// in place of the current path. It returns nil if that leads to no other state.
func (mv *Mover) openByFormerPath(key, scratch string) (*tofu.Session, error) {
	former, errKey := stack.ParseKey(key)
	kind, config, errBackend := mv.work.Backend()
	if err := cmp.Or(errKey, errBackend); err != nil || former.Instance != mv.work.Settings.Instance || former.Path == mv.work.Settings.Path {
		return nil, err
	}
	entries, _ := os.ReadDir(filepath.Join(mv.work.Root, former.Path)) // the stack's former directory usually no longer exists
	isCode := func(e os.DirEntry) bool { return tfconfig.HasExtension(e.Name()) || e.Name() == terragrunt.ConfigName }
	if slices.ContainsFunc(entries, isCode) {
		return nil, problem.New(api.Invalid, "its directory has configuration, but it is not a stack").WithHint("name a stack that assize stacks lists")
	}

	if kind == "local" {
		file, _ := replacePath(mv.work.InitialisedState().ID, mv.work.Settings.Path, former.Path)
		return openStateFile(mv.work, file, scratch)
	}

	follows := false
	for _, name := range addressSettings {
		value, _ := config[name].(string)
		if replaced, ok := replacePath(value, mv.work.Settings.Path, former.Path); ok {
			config[name] = replaced
			follows = true
		}
	}
	if !follows {
		return nil, nil
	}
	session, err := mv.work.Session().WithBackend(filepath.Join(scratch, "data"), kind, config)
	return &session, err
}

// replacePath replaces dir with former in a state's address, and reports whether dir occurred exactly once. The
// address may omit leading directories that both paths share, as it does with Terragrunt's root configuration.
func replacePath(address, dir, former string) (string, bool) {
	for {
		found := regexp.MustCompile(`(?:^|^/|[^/]/)(`+regexp.QuoteMeta(dir)+`)(?:$|/|\.tfstate$)`).FindAllStringSubmatchIndex(address, 2)
		if len(found) == 1 {
			return address[:found[0][2]] + former + address[found[0][3]:], true
		}
		parent, below, nested := strings.Cut(dir, "/")
		formerBelow, shared := strings.CutPrefix(former, parent+"/")
		if len(found) > 1 || !nested || !shared {
			return "", false
		}
		dir = below
		former = formerBelow
	}
}
