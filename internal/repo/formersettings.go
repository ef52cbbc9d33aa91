package repo

import (
	"context"
	"errors"
	"os"
	"path/filepath"

	"github.com/assize-iac/assize/internal/repo/git"
	"github.com/assize-iac/assize/internal/settings"
)

// formerVersionsMax limits the search for a readable assize.yaml.
const formerVersionsMax = 200

// RestoreSettings ensures that a server's work tree at commit has a readable assize.yaml, and returns its settings. If
// the file is missing or invalid, it writes the latest readable version from the history, or leaves no file if there is
// none.
func RestoreSettings(ctx context.Context, checkout *git.Checkout, commit string) (Config, error) {
	root, err := os.OpenRoot(checkout.Dir())
	if err != nil {
		return Config{}, err
	}
	defer root.Close()
	if err := root.RemoveAll(misnamed); err != nil {
		return Config{}, err
	}
	_, absent := root.Lstat(ConfigName)
	if cfg, err := Settings(checkout.Dir()); err == nil && absent == nil {
		return cfg, nil
	}
	source := Config{Root: checkout.Dir()}.settingsSource()
	commits, err := checkout.Changing(ctx, commit, source, formerVersionsMax)
	if err := errors.Join(err, root.RemoveAll(ConfigName)); err != nil {
		return Config{}, err
	}
	for _, former := range commits {
		data, err := checkout.ReadAt(ctx, former, source)
		if err != nil || len(data) > settingsMax { // the file was deleted in that commit, or is too large
			continue
		}
		if _, err := settings.ParseRoot(ConfigName, data); err == nil {
			return settingsFrom(root, checkout.Dir(), data)
		}
	}
	if err := ctx.Err(); err != nil {
		return Config{}, err
	}
	return Settings(checkout.Dir())
}

// settingsSource returns the file that assize.yaml links to, or its own name.
func (c Config) settingsSource() string {
	if target, err := c.RelativeDir(filepath.Join(c.Root, ConfigName)); err == nil {
		return target
	}
	return ConfigName
}

func settingsFrom(root *os.Root, dir string, data []byte) (Config, error) {
	if err := root.WriteFile(ConfigName, data, 0o600); err != nil {
		return Config{}, err
	}
	return Settings(dir)
}
