package tofu

import (
	"bytes"
	"context"
	"errors"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/assize-iac/assize/internal/tofu/diagnostic/ansi"
	"github.com/assize-iac/assize/internal/tofu/providerhost"
)

// initWithHost runs init without letting the tool hash the hosted packages, if the lock file already has all
// providers that the configuration needs. In any other case it runs an ordinary init, so that only the tool
// ever selects versions and writes the lock file (docs/concepts/provider-host.md#verification).
func (s Session) initWithHost(ctx context.Context, c call) (int, error) {
	reselects := slices.ContainsFunc(c.args, func(arg string) bool {
		return arg == "-upgrade" || arg == "-backend=false"
	})
	// An init that downloads a provider must run in the ordinary way, because a download can add checksums to the lock file.
	downloads := slices.ContainsFunc(s.providerLocks(), func(lock providerhost.Lock) bool {
		return findPackage(lock, s.providersDir(), s.plugins) == "" || s.extendsLock(lock)
	})
	if reselects || downloads || s.usesPluginDir(c.args) || s.host.mode != "on" && s.hashesQuickly() {
		return s.executeCall(ctx, c)
	}
	packages, _ := s.hostedPackages(ctx, s.providersDir(), s.plugins) // the plan later reports why the host is not used
	if len(packages) == 0 || slices.ContainsFunc(s.providerLocks(), s.isUnavailable) {
		return s.executeCall(ctx, c)
	}
	var output buffer
	attempt := s.withoutProviders(c, packages)
	attempt.args, attempt.out, attempt.err = append(slices.Clip(c.args), "-lockfile=readonly"), &output, &output
	exit, err := s.executeCall(ctx, attempt)
	if errors.Is(err, ErrInterrupted) || errors.Is(err, ErrKilled) {
		_, _ = output.held.WriteTo(c.err)
		return exit, err
	}
	if err != nil || bytes.Contains(output.held.Bytes(), []byte("lock file not updated")) || !s.installHosted(ctx, packages) {
		return s.executeCall(ctx, c)
	}

	// From 1.16, Terraform warns of TF_REATTACH_PROVIDERS, which Assize sets for this init but an ordinary init lacks.
	// Hide that warning, and repeat init in the ordinary way if there are other warnings to show.
	switch text := output.held.String(); {
	case !strings.Contains(text, "Unmanaged providers are in effect"):
		_, _ = io.WriteString(c.out, text)
	case strings.Count(text, "Warning: ") > 1:
		return s.executeCall(ctx, c)
	}
	return 0, nil
}

// hashesQuickly reports whether init hashes the locked packages in less time than [Session.installHosted] needs for its command.
func (s Session) hashesQuickly() bool {
	var size int64
	_, dirs := listInstalled(s.providerLocks(), s.providersDir(), s.plugins)
	for _, dir := range dirs {
		size += providerhost.PackageSize(dir)
	}
	return size < largeProvider
}

// usesPluginDir reports whether an init has -plugin-dir, or an earlier one has stored it.
func (s Session) usesPluginDir(args []string) bool {
	isPluginDir := func(arg string) bool { return strings.HasPrefix(arg, "-plugin-dir=") }
	return slices.ContainsFunc(args, isPluginDir) || pathExists(filepath.Join(s.DataDir(), "plugin_path"))
}

// isUnavailable reports whether the CLI configuration may offer no way to install a provider.
func (s Session) isUnavailable(lock providerhost.Lock) bool {
	return slices.ContainsFunc(s.tool.allConfigFiles(), func(file string) bool {
		config, _ := os.ReadFile(file) // the tool reports an unreadable configuration file
		return !providerhost.Installable(config, s.dir, lock)
	})
}

// installHosted does what init skips for reattached providers: it checks their version
// constraints and links them into the data directory. It reports whether both succeeded.
func (s Session) installHosted(ctx context.Context, packages []providerhost.Package) bool {
	args, err := s.commandArguments(ctx, "providers")
	if err != nil {
		return false
	}
	var requirements buffer
	if _, err := s.executeCall(ctx, s.withoutProviders(call{args: args, out: &requirements, err: io.Discard, quick: true}, packages)); err != nil {
		return false
	}
	for _, lock := range s.providerLocks() {
		if !lock.Satisfies(ansi.Strip(requirements.held.String())) {
			return false
		}
		link := filepath.Join(s.providersDir(), lock.Path())
		if pathExists(link) {
			continue
		}
		if !slices.ContainsFunc(packages, func(pkg providerhost.Package) bool { return pkg.Address == lock.Address }) {
			return false
		}
		_ = os.Remove(link) // remove any dangling link into a cache that has moved
		if os.MkdirAll(filepath.Dir(link), 0o755) != nil || os.Symlink(filepath.Join(s.plugins, lock.Path()), link) != nil {
			return false
		}
	}
	return true
}
