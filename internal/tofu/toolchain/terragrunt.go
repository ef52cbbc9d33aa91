package toolchain

import (
	"bytes"
	"cmp"
	"context"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/lazy"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/tofu"
)

const terragruntName = "terragrunt"

// InstalledTerragrunt returns the path of the program that ASSIZE_TERRAGRUNT_BIN names, or else of terragrunt
// on PATH. It returns "" if that program is not found.
func InstalledTerragrunt(getenv func(string) string) string {
	path, err := exec.LookPath(cmp.Or(getenv(binVariable(terragruntName)), terragruntName))
	if err == nil {
		path, err = filepath.Abs(path)
	}
	if err != nil {
		return ""
	}
	return path
}

// FindTerragrunt returns the installed Terragrunt if it has exactly the given version. An empty version
// accepts any release from 1.0. Otherwise FindTerragrunt takes the given release from the cache or the mirror.
func (l Local) FindTerragrunt(ctx context.Context, version string) (tofu.Tool, error) {
	variable := binVariable(terragruntName)
	program := tofu.Tool{Name: terragruntName, Path: InstalledTerragrunt(l.getenv), Env: l.Env, Digests: l.Digests}
	missing := problem.New(api.NotFound, "no terragrunt was found on the PATH")
	switch {
	case program.Path == "" && l.getenv(variable) != "":
		return program, problem.New(api.NotFound, "%s names %s, which is not an executable file", variable, l.getenv(variable))
	case program.Path != "" && version == "":
		installed := l.terragruntVersion(ctx, program)
		// Reject only Terragrunt 0.x. An unknown version is accepted, because a build from source reports none.
		if !strings.HasPrefix(installed, "0.") {
			return program, nil
		}
		missing = problem.New(api.Unavailable, "%s has version %s, which is too old", program.Path, installed)
	case program.Path != "":
		installed := l.terragruntVersion(ctx, program)
		if installed == version {
			return program, nil
		}
		missing = problem.New(api.Unavailable, "%s has version %s, and terragrunt.version asks for %s", program.Path, cmp.Or(installed, "unknown"), version)
	}
	store, download, err := l.openStore()
	if err != nil {
		return program, err
	}
	// Terragrunt is downloaded only from a mirror. Its official releases have another layout, and no signature by
	// a key that Assize trusts.
	if version == "" || !download || store.opts.Mirror == "" || store.opts.Dir == "" {
		return program, missing.WithHint("install Terragrunt %s where the unit runs, or set %s to that program", cmp.Or(version, "1.0 or later"), variable)
	}
	store.opts.Downloading = nil
	pin, err := store.installRelease(ctx, terragruntName, version)
	if err != nil {
		return program, problem.New(api.Unavailable, "%s; cannot download it: %w", missing.Message, err).WithHint("install it, or add it to ASSIZE_TOOL_MIRROR")
	}
	program.Path = store.binaryPath(pin)
	return program, nil
}

var (
	reportedVersion = lazy.Regexp(`(?m)^terragrunt version v?(\d+\.\d+\.\d+\S*)`)
	condaRecord     = lazy.Regexp(`^terragrunt-(\d+\.\d+\.\d+)-`)
)

// terragruntVersion returns the version of a Terragrunt program, or "". The build from conda-forge reports no
// version, so conda's package record is read instead.
func (l Local) terragruntVersion(ctx context.Context, program tofu.Tool) string {
	var out bytes.Buffer
	session := tofu.NewSession(tofu.Config{Dir: l.Dir, Console: tofu.Console{Out: &out, Err: &out}})
	if session.RunProgram(ctx, "terragrunt --version", program.Path, []string{"--version"}, program.Environ()) != nil {
		return ""
	}
	if match := reportedVersion().FindSubmatch(out.Bytes()); match != nil {
		return string(match[1])
	}
	file, _ := filepath.EvalSymlinks(program.Path) // the program has just run, so its path resolves
	records, _ := fs.Glob(os.DirFS(filepath.Join(filepath.Dir(file), "..", "conda-meta")), "terragrunt-*.json")
	for _, name := range records {
		if match := condaRecord().FindStringSubmatch(name); match != nil {
			return match[1]
		}
	}
	return ""
}
