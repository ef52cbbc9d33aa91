package tofu

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/tofu/providerhost"
	"github.com/assize-iac/assize/internal/tofu/providerrpc"
)

// largeProvider is the size of a provider package from which a command takes seconds longer without the provider host.
const largeProvider = 100 << 20

// Hosting lets the commands of one stack use the provider host.
type Hosting struct {
	// Cache, if set, replaces the provider host's cache in the user's cache directory. A remote run has its own cache.
	Cache providerhost.Cache
	// Shared returns the server's copy of a package's schema, or nil if the server has none. Shared may be nil.
	Shared func(providerhost.Package) *providerhost.SharedSchema
	// Planned receives the provider schemas with which a plan was made. Planned may be nil.
	Planned func(providerhost.Package, *providerhost.SharedSchema)
	// Refusal, if set, is a reason not to use the provider host. It is reported only if [Session.missesHost].
	Refusal error

	mode       string // auto, on or off
	reattached bool   // the user has set TF_REATTACH_PROVIDERS to run providers of their own

	stateRead  bool
	stateTypes []string // the resource types in the state, when it was last pulled

	required    bool // a minimal refresh needs the provider host
	unrefreshed int
	shown       shownPlan
}

// NewHosting returns the Hosting for mode, a value of the provider_host setting. tool must have the
// environment from before Assize adds any provider to TF_REATTACH_PROVIDERS.
func NewHosting(mode string, tool Tool) *Hosting {
	return &Hosting{mode: mode, reattached: tool.Getenv(providerrpc.Variable) != ""}
}

// HostCache returns the provider host's cache, or "" if the user has no usable cache directory.
func HostCache() providerhost.Cache { return providerhost.Cache(CacheDir("provider-host")) }

func (h *Hosting) hostCache() providerhost.Cache {
	if h.Cache != "" {
		return h.Cache
	}
	return HostCache()
}

func (s Session) providersDir() string { return filepath.Join(s.DataDir(), "providers") }

// findPackage returns the package's directory in the first of roots that has it, or "".
func findPackage(lock providerhost.Lock, roots ...string) string {
	for _, root := range roots {
		if dir := filepath.Join(root, lock.Path()); root != "" && pathExists(dir) {
			return dir
		}
	}
	return ""
}

// listInstalled returns the providers that are installed in one of roots, and their directories.
func listInstalled(all []providerhost.Lock, roots ...string) (locks []providerhost.Lock, dirs []string) {
	for _, lock := range all {
		if dir := findPackage(lock, roots...); dir != "" {
			locks, dirs = append(locks, lock), append(dirs, dir)
		}
	}
	return locks, dirs
}

// missesHost reports whether running without the provider host is worth a note: the user has asked for the
// host, or the loss is large.
func (s Session) missesHost() bool {
	_, dirs := listInstalled(s.providerLocks(), s.providersDir())
	isLarge := func(dir string) bool { return providerhost.PackageSize(dir) >= largeProvider }
	return s.host.mode == "on" || s.host.required || slices.ContainsFunc(dirs, isLarge)
}

// hostedPackages returns the verified packages for the provider host to serve. An error says why no package is
// hosted. It returns all providers or none, because a provider that the tool started itself would pass the host's
// address on to the programs that it runs.
func (s Session) hostedPackages(ctx context.Context, roots ...string) (packages []providerhost.Package, err error) {
	if s.host.mode == "off" || runtime.GOOS != "linux" && s.host.mode != "on" {
		return nil, nil
	}
	locks, dirs := listInstalled(s.providerLocks(), roots...)
	if len(locks) == 0 {
		return nil, nil
	}
	if err := s.CheckHost(); err != nil {
		return nil, err
	}
	for i, lock := range locks {
		pkg, err := s.host.hostCache().Verify(ctx, lock, dirs[i])
		if err != nil {
			return nil, fmt.Errorf("%s: %w", lock.Address, err)
		}
		packages = append(packages, pkg)
	}
	return packages, nil
}

// CheckHost returns an error if the provider host is turned off or unavailable, or if using it could change a command's result.
func (s Session) CheckHost() error {
	const turnOn = "set provider_host in assize.yaml, or ASSIZE_PROVIDER_HOST, to "
	switch {
	case s.host == nil || s.host.mode == "off":
		return problem.New(api.Invalid, "it is turned off").WithHint(turnOn + "auto or on")
	case s.host.Refusal != nil:
		return s.host.Refusal
	case !providerhost.Supported:
		return problem.New(api.Invalid, "it needs Linux or macOS").WithHint("on Windows, use WSL")
	case runtime.GOOS != "linux" && s.host.mode != "on":
		return problem.New(api.Invalid, "it is off by default on macOS").WithHint(turnOn + "on")
	case s.host.reattached:
		return problem.New(api.Invalid, "%s is set", providerrpc.Variable).WithHint("unset it")
	case s.host.hostCache() == "":
		return problem.New(api.Invalid, "there is no cache directory").WithHint("set XDG_CACHE_HOME")
	}
	for _, name := range []string{"TF_LOG", "TF_LOG_PROVIDER", "TF_TEMP_LOG_PATH"} {
		if level := s.tool.Getenv(name); level != "" && !strings.EqualFold(level, "off") {
			return problem.New(api.Invalid, "%s is set, and the tool logs only the providers that it starts", name).WithHint("unset it, or use TF_LOG_CORE")
		}
	}
	for _, file := range s.tool.allConfigFiles() {
		text, _ := os.ReadFile(file)
		for line := range strings.Lines(string(text)) {
			if line = strings.TrimSpace(line); strings.Contains(line, "dev_overrides") && line[0] != '#' && !strings.HasPrefix(line, "//") {
				return problem.New(api.Invalid, "%s has dev_overrides", file).WithHint("remove that block, or name another file in TF_CLI_CONFIG_FILE")
			}
		}
	}
	return nil
}

// DescribeHost says when this directory's commands use the provider host. If they never do, the error gives the reason.
func (s Session) DescribeHost(ctx context.Context) (string, error) {
	if err := s.CheckHost(); err != nil {
		return "", err
	}
	packages, err := s.hostedPackages(ctx, s.providersDir())
	switch {
	case err != nil:
		return "", problem.New(api.Invalid, "%w", err).WithHint("run assize plan, whose init completes the lock file")
	case s.HostBypassed():
		return "", problem.New(api.Invalid, "%w", ErrHostBypassed).WithHint("run assize plan, whose note gives the cause; for a wrapper, name the tool itself in %s", binVariable(s.tool.Name))
	case len(packages) > 0:
		return "serves this stack's providers", nil
	}
	return "serves every provider", nil
}

// allConfigFiles returns [Tool.ConfigFiles] and the further *.tfrc files in the tools' configuration directories.
func (t Tool) allConfigFiles() []string {
	files, home := t.ConfigFiles(), t.Getenv("HOME")
	if t.Getenv("TF_CLI_CONFIG_FILE")+t.Getenv("TERRAFORM_CONFIG") != "" {
		// If TF_CLI_CONFIG_FILE or TERRAFORM_CONFIG is set, the tools read no other configuration file.
		return files
	}
	for _, dir := range []string{filepath.Join(home, ".terraform.d"), filepath.Join(home, ".config", "opentofu"), filepath.Join(t.Getenv("XDG_CONFIG_HOME"), "opentofu")} {
		entries, _ := os.ReadDir(dir)
		for _, entry := range entries {
			if strings.HasSuffix(strings.TrimSuffix(entry.Name(), ".json"), ".tfrc") {
				files = append(files, filepath.Join(dir, entry.Name()))
			}
		}
	}
	return files
}
