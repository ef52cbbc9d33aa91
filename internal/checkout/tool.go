package checkout

import (
	"cmp"
	"os"
	"path/filepath"

	"github.com/assize-iac/assize/internal/repo"
	"github.com/assize-iac/assize/internal/runner"
	"github.com/assize-iac/assize/internal/settings"
)

// OpenDirectory returns the working directory as a stack with only its tool settings,
// for commands that need the tool but no instance.
func OpenDirectory(environ []string) (*runner.Stack, error) {
	cfg, err := repo.Settings(".")
	if err != nil {
		return nil, err
	}
	dir, err := os.Getwd()
	if err == nil {
		dir, err = filepath.EvalSymlinks(dir)
	}
	if err == nil {
		dir, err = filepath.Rel(cfg.Root, dir)
	}
	if err != nil {
		return nil, err
	}
	own, err := cfg.Directory(filepath.ToSlash(dir))
	if err != nil {
		return nil, err
	}
	e := settings.Effective{Path: filepath.ToSlash(dir), Origins: map[string][]string{}, ProviderHost: cfg.Settings.ProviderHost.Value,
		Tool: cmp.Or(own.Tool.Value, cfg.Settings.Tool.Value), ToolVersion: cmp.Or(own.ToolVersion.Value, cfg.Settings.ToolVersion.Value)}
	if err := e.Override(os.Getenv); err != nil {
		return nil, err
	}
	return runner.Open(runner.Setup{Root: cfg.Root, Settings: e, Mode: settings.Plan, Environ: environ, CheckSecrets: cfg.CheckSecrets(), HostProviders: true})
}
