package toolchain

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/tofu"
	"github.com/assize-iac/assize/internal/tofu/toolchain/selection"
)

// Local finds the tool for a command on the user's machine. Unlike a [Store], it runs
// programs where they are, so wrappers and version managers' shims work.
type Local struct {
	Env     []string // the tool's environment
	Dir     string   // the stack's directory, where a shim looks for version files
	Digests *tofu.Digests
	Notify  func(string) // told about downloads and warnings; may be nil
}

func (l Local) getenv(name string) string { return tofu.Tool{Env: l.Env}.Getenv(name) }

func binVariable(tool string) string { return "ASSIZE_" + strings.ToUpper(tool) + "_BIN" }

// Find returns the program for a choice of tool. It takes the program that ASSIZE_TOFU_BIN or
// ASSIZE_TERRAFORM_BIN names, or else looks on PATH, then in the cache, and then downloads a release.
func (l Local) Find(ctx context.Context, choice selection.Choice) (tofu.Tool, error) {
	choice, tools, err := l.installedTools(choice)
	if err != nil {
		return tofu.Tool{}, err
	}
	// If the stack accepts any version, as most do, the tool need not be started to ask for its version.
	anyVersion := len(tools) > 0 && len(choice.Candidates[0].Requirements) == 0
	if anyVersion && (len(tools) == 1 || choice.StateVersion == "") {
		return tools[0], nil
	}
	programs, failures := make([]selection.Program, len(tools)), make([]error, len(tools))
	for i, tool := range tools {
		session := tofu.NewSession(tofu.Config{Tool: tool, Dir: l.Dir, Console: tofu.Console{Out: io.Discard, Err: io.Discard}})
		// A version manager's shim fails if the version that it selects is not installed. The shim then matches no
		// candidate.
		if programs[i].Version, failures[i] = session.Version(ctx); failures[i] == nil {
			programs[i].Tool = tool.Name
		}
		// If the first candidate tool has the version that wrote the state, choose it at once, without hashing or
		// starting the other tool.
		if i == 0 && anyVersion && programs[0].Version == choice.StateVersion {
			return tool, nil
		}
	}
	choice = choice.Narrow(programs)
	if i := choice.Pick(programs); i >= 0 {
		return l.preferRelease(ctx, choice, tools[i], programs[i]), nil
	}
	// No installed program meets the version requirements, so try a release. If the stack names neither OpenTofu nor
	// Terraform, use a tool of which the user has installed another version.
	candidate := choice.Candidates[0]
	missing := problem.New(api.NotFound, "no %s was found on the PATH", cmp.Or(choice.Tool(), "tofu or terraform"))
	if i := slices.IndexFunc(tools, func(t tofu.Tool) bool { return t.Name == candidate.Tool }); i >= 0 && failures[i] != nil {
		missing = problem.New(api.Unavailable, "cannot use %s: %w", tools[i].Path, failures[i])
	} else if i >= 0 {
		unmet, _ := candidate.Unmet(programs[i].Version)
		missing = problem.New(api.Unavailable, "%s is version %s, and %s asks for %s", tools[i].Path, programs[i].Version, unmet.Source, unmet.Text)
	}
	return l.fromReleases(ctx, choice, missing)
}

// preferRelease handles a required_version that the installed OpenTofu would ignore. It returns a release that
// meets the constraint if one is available, and otherwise the installed tool.
func (l Local) preferRelease(ctx context.Context, choice selection.Choice, installed tofu.Tool, p selection.Program) tofu.Tool {
	preferred, ok := choice.Preferred(p)
	if !ok {
		return installed
	}
	choice.Candidates = []selection.Candidate{preferred}
	if tool, err := l.fromReleases(ctx, choice, problem.New(api.NotFound, "no matching release")); err == nil {
		return tool
	}
	if l.Notify != nil {
		unmet, _ := preferred.Unmet(p.Version)
		l.Notify(fmt.Sprintf("Warning: %s asks for version %s, which OpenTofu %s ignores; set tool_version to choose another", unmet.Source, unmet.Text, p.Version))
	}
	return installed
}

// installedTools looks up the installed program of each candidate tool. It drops the candidates without a
// program, unless that would leave no candidate.
func (l Local) installedTools(choice selection.Choice) (selection.Choice, []tofu.Tool, error) {
	var tools []tofu.Tool
	var candidates []selection.Candidate
	for _, candidate := range choice.Candidates {
		named := l.getenv(binVariable(candidate.Tool)) != ""
		tool, err := tofu.Find(candidate.Tool, l.getenv)
		if err != nil && named && len(tools) == 0 {
			return choice, nil, err
		} else if err != nil {
			continue
		}
		if named { // an ASSIZE_*_BIN variable overrides version files, and the tool itself checks required_version
			candidate.Requirements = slices.DeleteFunc(slices.Clone(candidate.Requirements), func(r selection.Requirement) bool { return r.Kind != selection.FromSetting })
		}
		tool.Env, tool.Digests = l.Env, l.Digests
		tools, candidates = append(tools, tool), append(candidates, candidate)
		if named {
			break
		}
	}
	if len(candidates) > 0 {
		choice.Candidates = candidates
	}
	return choice, tools, nil
}

// fromReleases returns a cached release of the first candidate, or downloads one if the user allows downloads.
// Otherwise it returns the error missing, with a hint.
func (l Local) fromReleases(ctx context.Context, choice selection.Choice, missing *problem.Error) (tofu.Tool, error) {
	candidate := choice.Candidates[0]
	wanted := strings.TrimSuffix(candidate.Tool+" "+candidate.Wanted(), " latest")
	if variable := binVariable(candidate.Tool); l.getenv(variable) != "" {
		return tofu.Tool{}, missing.WithHint("install %s, and set %s to that program or unset it", wanted, variable)
	}
	store, download, err := l.openStore()
	if err != nil {
		return tofu.Tool{}, err
	}
	if tool, ok := l.cachedRelease(store, candidate); ok {
		return tool, nil
	}
	other := ""
	if choice.Reason != "" && !choice.Explicit {
		other = fmt.Sprintf("; %s selects %s, to override that %s", choice.Reason, selection.Product(candidate.Tool), choice.HowToSet("tofu|terraform"))
	}
	if !download {
		return tofu.Tool{}, missing.WithHint("install %s, set %s to such a program, or set ASSIZE_TOOL_DOWNLOAD=true%s", wanted, binVariable(candidate.Tool), other)
	}
	if store.opts.Dir == "" {
		return tofu.Tool{}, missing.WithHint("a download needs a cache directory: set XDG_CACHE_HOME")
	}
	pin, err := store.fromRelease(ctx, candidate)
	if err != nil {
		code := api.NotFound
		if errors.Is(err, ErrUnavailable) {
			code = api.Unavailable
		}
		return tofu.Tool{}, problem.New(code, "%s; cannot download %s: %w", missing.Message, wanted, err).
			WithHint("install it yourself, or check the version and ASSIZE_TOOL_MIRROR%s", other)
	}
	return tofu.Tool{Name: pin.Name, Path: store.binaryPath(pin), Env: l.Env, Digests: l.Digests}, nil
}

// openStore returns the user's cache of releases, and whether it may download more.
func (l Local) openStore() (store *Store, download bool, err error) {
	o := Options{Dir: tofu.CacheDir("tools"), Mirror: l.getenv("ASSIZE_TOOL_MIRROR")}
	if l.Notify != nil {
		o.Downloading = func(release string) { l.Notify("Downloading " + release) }
		o.Warn = func(text string) { l.Notify("Warning: " + text) }
	}
	if o.Keyring, err = ReadKeyring(l.getenv("ASSIZE_TOOL_KEYRING")); err != nil {
		return nil, false, problem.New(api.Invalid, "invalid ASSIZE_TOOL_KEYRING: %w", err)
	}
	download = o.Mirror != ""
	if text := l.getenv("ASSIZE_TOOL_DOWNLOAD"); text != "" {
		if download, err = strconv.ParseBool(text); err != nil {
			return nil, false, problem.New(api.Invalid, "invalid ASSIZE_TOOL_DOWNLOAD %.40q: must be true or false", text)
		}
	}
	return New(o), download, nil
}

// cachedRelease returns the newest intact release in the cache that a candidate accepts.
func (l Local) cachedRelease(store *Store, candidate selection.Candidate) (tofu.Tool, bool) {
	if store.opts.Dir == "" {
		return tofu.Tool{}, false
	}
	release := cmp.Or(candidate.Exact(), candidate.Newest(store.recordedVersions(candidate.Tool)))
	pin, ok := store.readRecord(candidate.Tool, release)
	if !ok {
		return tofu.Tool{}, false
	}
	store.markUsed(pin)
	tool := tofu.Tool{Name: pin.Name, Path: store.binaryPath(pin), Env: l.Env, Digests: l.Digests}
	digest, err := tool.Digest()
	return tool, err == nil && digest == pin.Digest && canRun(tool.Path)
}
