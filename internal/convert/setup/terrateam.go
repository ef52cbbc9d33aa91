package setup

import (
	"cmp"
	"fmt"
	"maps"
	"path"
	"reflect"
	"slices"
	"strings"

	"github.com/assize-iac/assize/internal/settings"
)

// terrateamConfig holds the keys of .terrateam/config.yml that are converted.
type terrateamConfig struct {
	Version, Definitions any // Definitions holds only YAML anchors

	Enabled   *bool
	Dirs      map[string]terrateamDir
	Stacks    struct{ Names map[string]terrateamStack }
	Workflows []terrateamWorkflow
	Hooks     struct{ All, Plan, Apply terrateamHooks }
	Engine    terrateamEngine
	Automerge struct {
		Enabled  bool
		Strategy string `yaml:"merge_strategy"`
	}

	DefaultVersion  string                           `yaml:"default_tf_version"`
	SelectWorkspace *bool                            `yaml:"create_and_select_workspace"`
	Trigger         terrateamTrigger                 `yaml:"when_modified"`
	Requirements    struct{ Checks terrateamChecks } `yaml:"apply_requirements"`
	Access          terrateamAccess                  `yaml:"access_control"`
	Builder         struct{ Enabled bool }           `yaml:"config_builder"`
}

type terrateamWorkspace struct {
	Tags    []string
	Trigger terrateamTrigger `yaml:"when_modified"`
}

type terrateamDir struct {
	terrateamWorkspace `yaml:",inline"`
	Workspaces         map[string]terrateamWorkspace
	SelectWorkspace    *bool `yaml:"create_and_select_workspace"`
}

type terrateamTrigger struct {
	Autoplan, Autoapply *bool
	Patterns            []string             `yaml:"file_patterns"`
	DependsOn           *terrateamDependency `yaml:"depends_on"`
}

func (t terrateamTrigger) inherit(outer terrateamTrigger) terrateamTrigger {
	return terrateamTrigger{cmp.Or(t.Autoplan, outer.Autoplan), cmp.Or(t.Autoapply, outer.Autoapply), orList(t.Patterns, outer.Patterns), cmp.Or(t.DependsOn, outer.DependsOn)}
}

// A dirspace is a Terrateam project, with the tags that queries select it by.
type dirspace struct {
	*project
	tags       []string
	dependency *terrateamDependency
}

var terrateamAdvice = map[string]string{
	"cost_estimation":         "for estimates, add a check with format: infracost",
	"delete_branch":           "enable the forge's own setting",
	"destination_branches":    "pull requests into the default branch apply all stacks; list other branches under branches",
	"drift":                   "set drift.schedule",
	"indexer":                 "Assize always follows module calls",
	"lock_policy":             "stacks are always locked from the apply to the merge",
	"parallel_runs":           "set apply.max_parallel",
	"variables":               "set them under env",
	"apply_autoapprove":       noBypass,
	"apply_force":             noBypass,
	"superapproval":           noBypass,
	"ci_config_update":        codeownersAdvice,
	"files":                   codeownersAdvice,
	"terrateam_config_update": codeownersAdvice,

	"apply_with_superapproval":             noBypass,
	"apply_require_all_dirspace_access":    "",
	"create_completed_apply_check_on_noop": "",
	"create_pending_apply_check":           "",
	"ignore_matching":                      "",
	"plan_require_all_dirspace_access":     "",
	"require_explicit_apply":               "",
	"require_ready_for_review_pr":          "",
	"unlock":                               "",
}

const (
	noBypass         = "every apply must meet the requirements"
	codeownersAdvice = "protect the files with CODEOWNERS and branch protection"
)

func (d *draft) readTerrateam(s *source) error {
	var c terrateamConfig
	if err := d.decodeSource(s, &c, terrateamAdvice); err != nil {
		return err
	}
	s.base = path.Dir(s.base)

	if c.Automerge.Enabled {
		s.autoMerge = c.Automerge.Strategy
		if s.autoMerge == "" || s.autoMerge == "auto" {
			s.autoMerge = "merge"
		}
	}
	if !isOn(c.Enabled) {
		d.review.add("has enabled: false, and is converted nevertheless", s.file)
	}
	if c.Builder.Enabled {
		s.defaults.unknown = true
		d.unconverted.add("the script is not run; merge its output into the file, and run `assize init --diff`", s.file+" config_builder")
	}
	// In Terrateam's top-level file patterns, a leading wildcard stands for each project's own directory.
	for i, pattern := range c.Trigger.Patterns {
		if strings.HasPrefix(pattern, "*") {
			c.Trigger.Patterns[i] = "${DIR}/" + strings.TrimPrefix(pattern, "**/")
		}
	}

	all := d.findDirspaces(s, c)
	c.describeOrder(all)
	used := map[int]bool{}
	for _, ds := range all {
		ds.rule = s.defaults
		if c.Builder.Enabled {
			ds.doubt("config_builder may change its workflow")
		}
		c.describeRule(ds)
		if at := c.describeWorkflow(ds); d.canBeStack(ds.Dir) && !d.mayBeModule(ds.project) {
			used[at] = true
		}
	}
	if len(used) == 0 && !reflect.ValueOf(c.Hooks).IsZero() {
		d.unconverted.add("no converted project runs them", s.file+" hooks")
	}
	for i := range c.Workflows {
		if !used[i] {
			d.unconverted.add(unusedWorkflow, fmt.Sprintf("%s workflows[%d]", s.file, i))
		}
	}

	later := &dirspace{project: &project{source: s, Dir: path.Join(s.base, newStackName)}, tags: []string{"workspace:default"}}
	c.describeRule(later)
	later.rule.unknown = false // This placeholder for future projects need not match any apply_requirements entry.
	s.defaults = s.defaults.combine(later.rule)
	return nil
}

// findDirspaces returns a project for each workspace of the listed and the discovered directories.
func (d *draft) findDirspaces(s *source, c terrateamConfig) (all []*dirspace) {
	keys := d.matchTerrateamDirs(s, c)
	for _, dir := range slices.Sorted(maps.Keys(keys)) {
		entry, own := c.Dirs[keys[dir]], relativePath(s.base, dir)
		if len(entry.Workspaces) == 0 {
			entry.Workspaces = map[string]terrateamWorkspace{"default": {}}
		}

		for _, name := range slices.Sorted(maps.Keys(entry.Workspaces)) {
			trigger := entry.Workspaces[name].Trigger.inherit(entry.Trigger).inherit(c.Trigger)
			if trigger.Patterns != nil && len(trigger.Patterns) == 0 {
				s.ignored = append(s.ignored, dir)
				if name != "default" {
					d.leftOut.add("has empty file_patterns, so Terrateam never ran it", dir+":"+name)
				}
				continue
			}

			for _, covered := range d.coveredDirs(dir, nil) {
				p := s.addProject("", covered, name)
				p.inTree = covered != dir
				p.discovered, p.labelOnly = keys[dir] == "", !isOn(cmp.Or(entry.SelectWorkspace, c.SelectWorkspace))
				p.manualPlan, p.onMerge = !isOn(trigger.Autoplan), trigger.Autoapply != nil && *trigger.Autoapply
				for _, pattern := range trigger.Patterns {
					p.addWatch(strings.NewReplacer("${DIR}", own, "${WORKSPACE}", name).Replace(pattern))
				}
				tags := slices.Concat([]string{"dir:" + own, "workspace:" + name}, entry.Tags, entry.Workspaces[name].Tags)
				all = append(all, &dirspace{p, tags, trigger.DependsOn})
			}
		}
	}
	return all
}

// matchTerrateamDirs returns the key of dirs for each directory, or "". An exact key wins,
// and then the longest glob that matches one of the directory's files.
func (d *draft) matchTerrateamDirs(s *source, c terrateamConfig) map[string]string {
	keys := map[string]string{}
	for _, dir := range d.rootModuleDirs(s.base) {
		keys[dir] = ""
	}

	for _, key := range slices.Sorted(maps.Keys(c.Dirs)) {
		if !strings.Contains(key, "*") {
			continue
		}
		glob, matched := path.Join(settings.QuoteGlob(s.base), key), false
		for _, name := range d.files {
			if !matchesGlob(glob, name) {
				continue
			}
			matched = true
			if best, ok := keys[path.Dir(name)]; ok && len(key) > len(best) {
				keys[path.Dir(name)] = key
			}
		}
		if !matched {
			d.unconverted.add("matches no file", s.file+" dirs."+key)
		}
	}

	for _, key := range slices.Sorted(maps.Keys(c.Dirs)) {
		if !strings.Contains(key, "*") {
			keys[path.Join(s.base, key)] = key
		}
	}
	return keys
}
