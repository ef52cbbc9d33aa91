package repo

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"reflect"
	"slices"

	"github.com/assize-iac/assize/internal/repo/scan"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/state/statemove"
)

// A comparison finds the changes that need the base's files: deleted stacks, changed settings and
// former state addresses (docs/concepts/scan.md#changed-settings-and-states).
type comparison struct {
	*Repository
	changes  *stack.Changes
	warnings []string
}

// compareBase adds to changes whatever only the base's files can show, such as deleted stacks and changed settings. It
// reads the base only if the changed paths make that necessary.
func (r *Repository) compareBase(ctx context.Context, changes *stack.Changes) (warnings []string, err error) {
	c := comparison{Repository: r, changes: changes}
	if len(changes.Paths) == 0 || !c.mayHaveDeleted() && !c.configChanged() && !r.Graph.HasLooseReads() && !c.mayHaveAdmitted() {
		return nil, nil
	}
	changes.Settings = map[stack.Key][]string{}
	for _, commit := range r.Base.Commits {
		tree, err := r.checkout.Tree(ctx, commit)
		if err != nil {
			return nil, err
		}
		if err := errors.Join(c.compareWithBase(tree), tree.Close()); err != nil {
			return nil, err
		}
	}
	return sortedSet(c.warnings), nil
}

// mayHaveDeleted reports whether a path outside the current stacks changed, a stack
// may have become a module, or a directory may have different instances.
func (c *comparison) mayHaveDeleted() bool {
	outside := func(name string) bool { return len(c.Graph.In(path.Dir(name))) == 0 }
	return len(c.Scan.Called) > 0 || slices.ContainsFunc(c.changes.Paths, outside) || len(c.Config.Redefined(c.Scan.Stacks, c.changes.Paths)) > 0
}

func (c *comparison) configChanged() bool {
	// assize.yaml may be a symbolic link, so check its target too
	target, _ := c.Config.RelativeDir(filepath.Join(c.Config.Root, ConfigName))
	return slices.Contains(c.changes.Paths, ConfigName) || slices.Contains(c.changes.Paths, target)
}

func (c *comparison) compareWithBase(base fs.FS) error {
	if err := c.addDeleted(base, c.Config, c.Scan); err != nil {
		return err
	}
	if err := c.addAdmittedUnits(base); err != nil {
		return err
	}
	c.addMovePartners(base)
	old := c.Config
	if c.configChanged() {
		var err error
		if old, err = old.withRootOf(base); err != nil {
			c.warnings = append(c.warnings, ConfigName+" cannot be read at the base, so every stack counts as affected")
			for _, key := range c.Keys() {
				c.changes.Settings[key] = []string{ConfigName}
			}
			return nil
		}
		if err := c.compareSettings(base, old); err != nil {
			return err
		}
	}
	c.addReaddressed(base)
	return c.addFormerStates(base, old)
}

// addMovePartners marks the source stack of each moved entry that the change adds or removes as having changed
// settings.
func (c *comparison) addMovePartners(base fs.FS) {
	for _, name := range c.changes.Paths {
		if path.Base(name) != DirectoryConfigName {
			continue
		}
		before, after := c.readMoves(base, name), c.readMoves(os.DirFS(c.Config.Root), name)
		for _, e := range slices.Concat(before, after) {
			isSame := func(other statemove.Entry) bool { return other.Bare() == e.Bare() }
			if stays := slices.ContainsFunc(before, isSame) && slices.ContainsFunc(after, isSame); !stays && !e.Gone {
				source := parseKey(e.Source)
				c.changes.Settings[source] = append(c.changes.Settings[source], movedKey)
			}
		}
	}
}

// addDeleted adds the stacks that cfg finds in base, but not in now.
func (c *comparison) addDeleted(base fs.FS, cfg Config, now scan.Result) error {
	if !c.mayHaveDeleted() {
		return nil
	}
	gone, unknown, err := cfg.Gone(base, now, c.changes.Paths)
	c.changes.Deleted, c.warnings = append(c.changes.Deleted, gone...), append(c.warnings, unknown...)
	return err
}

// compareSettings applies the old and the new assize.yaml to the current files,
// which isolates the effect of that file.
func (c *comparison) compareSettings(base fs.FS, old Config) error {
	was, err := old.Stacks(c.Scan.Repo)
	if err != nil {
		return err
	}
	for _, s := range c.standIns {
		if _, broken := was.Faults[s.Key.Path]; broken {
			was.Stacks = append(was.Stacks, s)
		}
	}
	// Look for deleted stacks under the old settings too, because a stack may be deleted together with the assize.yaml
	// entry that selected it.
	if err := c.addDeleted(base, old, was); err != nil {
		return err
	}
	before, after := old.settingsOf(was.Stacks), c.Config.settingsOf(c.Scan.Stacks)
	for key, values := range after {
		if before[key] == nil {
			c.changes.Settings[key] = append(c.changes.Settings[key], "stacks")
			continue
		}
		for name, value := range values {
			if !reflect.DeepEqual(value, before[key][name]) {
				c.changes.Settings[key] = append(c.changes.Settings[key], name)
			}
		}
	}
	var dropped []string
	for key := range before {
		replaced := key.Instance == "" && len(c.Graph.In(key.Path)) > 0
		if after[key] == nil && !replaced && !slices.Contains(c.Scan.Broken, key.Path) {
			dropped = append(dropped, key.String())
		}
	}
	if len(dropped) > 0 {
		c.warnings = append(c.warnings, fmt.Sprintf("%s no longer selects %s; their resources may still exist", ConfigName, abbreviateNames(dropped)))
	}
	return nil
}

// settingsOf returns, by configuration key, the settings of each stack that
// assize.yaml can change.
func (c Config) settingsOf(stacks []stack.Stack) map[stack.Key]map[string]any {
	all := map[stack.Key]map[string]any{}
	for _, s := range stacks {
		if all[s.Key] != nil {
			continue
		}
		policySet := c.Settings.PolicySet("", s.Key.Path)
		for i := range policySet.Policies {
			policySet.Policies[i].At = settings.Position{}
		}
		// The scan has already resolved these settings, so the error can be ignored.
		instances, _, _ := c.instanceSettings(s.Key.Path)
		for _, e := range instances {
			var unit settings.UnitSettings
			if s.Unit != "" {
				unit = e.Terragrunt
			}
			all[stack.Key{Path: e.Path, Instance: e.Instance}] = map[string]any{
				"tool": e.Tool, "tool_version": e.ToolVersion, "workspace": e.Workspace, "environment": e.Environment,
				"backend_config": e.BackendConfig, "var_files": e.VarFiles, "env": e.Env, "watch": e.Watch,
				"tool_options": e.ToolOptions, "plan_output": e.PlanOutput, "apply.allowed_teams": e.AllowedTeams,
				"policies": policySet.Policies, "exceptions": policySet.Exceptions.Value, "terragrunt": unit,
			}
		}
	}
	return all
}

// addFormerStates scans the changed and deleted stacks as they were at the base.
func (c *comparison) addFormerStates(base fs.FS, old Config) error {
	keys, hasReaders := c.changes.Deleted, c.Graph.HasLooseReads()
	if hasReaders {
		direct := *c.changes
		direct.Only = true
		a, err := stack.Affected(c.Graph, direct)
		if err != nil {
			return err
		}
		keys = slices.Concat(c.KeysOf(a), keys)
	} else if len(keys) == 0 {
		return nil
	}
	former, broken, err := old.scanBase(base, keys)
	if len(broken) > 0 && hasReaders {
		c.warnings = append(c.warnings, abbreviateNames(broken)+" cannot be read at the base; if a state address changed, plan its readers too")
	}
	c.changes.Former = append(c.changes.Former, former...)
	return err
}

// withRootOf returns c with the assize.yaml of another commit.
func (c Config) withRootOf(base fs.FS) (Config, error) {
	data, err := scan.ReadFile(base, ConfigName)
	if err == nil || errors.Is(err, fs.ErrNotExist) {
		c.Settings, err = settings.ParseRoot(ConfigName, data)
	}
	return c, err
}

// scanBase returns the stacks that the directories of keys have in another commit.
func (c Config) scanBase(base fs.FS, keys []stack.Key) (stacks []stack.Stack, broken []string, err error) {
	var dirs []string
	for _, key := range keys {
		dirs = append(dirs, key.Path)
	}
	return scan.StacksIn(base, c.optionsFor(base), sortedSet(dirs))
}

// optionsFor returns the options for scanning another tree with its own settings files.
func (c Config) optionsFor(base fs.FS) scan.Options {
	o := c.atBase()
	// Scan with the same external inputs as the work tree, so that an unchanged stack gets the same state address.
	o.Machine, o.External = c.machine(), c.External
	o.Instances = func(dir string) ([]settings.Effective, []string, error) {
		d, matched, err := c.directoryIn(base, dir)
		if err != nil {
			return nil, nil, err
		}
		return c.resolveInstances(dir, d, matched)
	}
	return o
}

func sortedSet(names []string) []string { return slices.Compact(slices.Sorted(slices.Values(names))) }

func abbreviateNames(names []string) string { return stack.Abbreviate(sortedSet(names), 10) }
