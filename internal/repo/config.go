package repo

import (
	"cmp"
	"errors"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/repo/scan"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/support/problem"
)

// ConfigName is the name of the settings file at the root of a checkout.
const ConfigName = "assize.yaml"

// misnamed is a common misspelling of the configuration file's name.
const misnamed = "assize.yml"

// External describes the inputs of plans that come from outside the repository.
type External = scan.External

// A Config is a parsed assize.yaml and its directory.
type Config struct {
	Root     string // absolute
	Settings *settings.Root
	External External // inputs of plans that no settings file shows
	// Outer holds the configurations above this one in the checkout, the outermost first. Their policies apply as well.
	// Their own Outer is empty.
	Outer []Config

	local bool // the tool will run in this checkout, with this process's environment

	Proposed map[string][]byte // by directory: stands in for its .assize.yaml

	PlanOwner stack.PlanOwner // selects the saved plans and the last rollout that a command works on

	Destroying bool // the exclude blocks of Terragrunt units count for destroy, and not for plan and apply
}

// FindConfig reads the assize.yaml that governs dir: the nearest one in dir or
// above it, within the checkout, and those above that one. ok is false when
// there is none.
func FindConfig(dir string) (cfg Config, ok bool, err error) {
	abs, err := filepath.Abs(dir)
	if err != nil {
		return Config{}, false, problem.New(api.Invalid, "cannot resolve the absolute path of %s: %w", dir, err)
	}
	real, err := filepath.EvalSymlinks(abs)
	if err != nil {
		return Config{}, false, readError(dir, err)
	}
	found, err := readConfigs(real)
	if err != nil {
		return Config{}, false, err
	}
	if real != abs {
		if err := checkLinkAlias(abs, dir); err != nil {
			return Config{}, false, err
		}
	}
	if len(found) == 0 {
		return Config{}, false, nil
	}
	cfg, ok = found[0], true
	cfg.Outer = found[1:]
	slices.Reverse(cfg.Outer)
	return cfg, ok, nil
}

// checkLinkAlias rejects a link at alias that would select a different configuration. The link must bypass neither the
// assize.yaml above the link nor the assize.yaml above its target.
func checkLinkAlias(alias, dir string) error {
	found, err := readConfigs(alias)
	for _, cfg := range found {
		if err == nil {
			_, err = relativeToRoot(cfg.Root, dir)
		}
	}
	return err
}

// readConfigs reads every assize.yaml in abs or above it, within the checkout, the nearest first.
// Errors name each file relative to the nearest.
func readConfigs(abs string) (found []Config, err error) {
	for {
		if _, err := os.Lstat(filepath.Join(abs, misnamed)); err == nil {
			return nil, problem.New(api.Invalid, "unsupported file name %s: its settings and policies would be ignored", filepath.Join(abs, misnamed)).
				WithHint("rename it to %s, or remove it", ConfigName)
		}
		data, err := readSettings(filepath.Join(abs, ConfigName), cmp.Or(checkoutRoot(abs), abs))
		if err == nil {
			found = append(found, Config{Root: abs})
			cfg := &found[len(found)-1]
			if cfg.Settings, err = settings.ParseRoot(path.Join(cfg.rootFrom(found[0]), ConfigName), data); err != nil {
				return nil, err
			}
		} else if !errors.Is(err, fs.ErrNotExist) {
			// Only absence is acceptable: an unreadable configuration must not count as one without
			// policies.
			return nil, readError(filepath.Join(abs, ConfigName), err)
		}
		parent := filepath.Dir(abs)
		if _, err := os.Lstat(filepath.Join(abs, ".git")); err == nil || parent == abs {
			return found, nil
		}
		abs = parent
	}
}

// relativeToRoot returns dir's path relative to root. Links are resolved, so that a link cannot bypass its
// target's policies.
func relativeToRoot(root, dir string) (string, error) {
	abs, err := filepath.Abs(dir)
	if err == nil {
		abs, err = filepath.EvalSymlinks(abs)
	}
	if err == nil {
		root, err = filepath.EvalSymlinks(root)
	}
	if err != nil {
		return "", readError(dir, err)
	}
	rel, err := filepath.Rel(root, abs)
	if err != nil || rel == ".." || strings.HasPrefix(rel, ".."+string(filepath.Separator)) {
		return "", problem.New(api.Invalid, "%s resolves outside the directory of %s", dir, ConfigName).
			WithHint("use the stack's real directory")
	}
	return rel, nil
}
