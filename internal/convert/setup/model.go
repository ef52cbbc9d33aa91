package setup

import (
	"cmp"
	"fmt"
	"path"
	"strings"
)

// The tools whose projects are converted.
const (
	atlantis  = "Atlantis"
	digger    = "Digger"
	terrateam = "Terrateam"
)

// A source is one configuration file of another tool, as its reader understood it.
type source struct {
	product, file string
	base          string // the directory at which its paths start
	unread        bool   // it cannot be converted, so its projects are unknown

	projects  []*project
	ignored   []string // directories that the tool is told to leave alone
	defaults  rule     // the requirements of a project that is added later
	branch    string   // the branch of a project that is added later
	autoMerge string   // the merge method, or ""
}

// A project is one state that another tool manages.
type project struct {
	source               *source
	Name, Dir, Workspace string

	discovered    bool   // found by the tool, and not listed in its file
	inTree        bool   // one unit of a project over a tree of units
	unsupported   bool   // run by an engine other than OpenTofu, Terraform and Terragrunt
	labelOnly     bool   // the tool does not select Workspace
	stateDoubt    string // why its stack may have another state; "" if nothing suggests that
	tool, version string
	workflow      workflow

	rule       rule
	branch     string // "" for the default branch
	manualPlan bool
	onMerge    bool     // applied when the pull request is merged
	watch      []string // patterns, relative to Dir

	group            int // lower groups of the same source go first
	dependsOn, after []*project

	unconverted, review []string // reported under the stack's key, once that is known

	conversion
}

// A workflow holds the steps that give a project its variables and backend.
type workflow struct {
	name, file    string // file is "" without custom steps
	stages        map[string]stage
	variables     map[string]string // that the tool sets for steps
	varFile       string            // the var file that the built-in plan step passes last, if it exists
	missing       bool              // defined in a file that was not read
	noPolicyCheck bool
}

// A conversion is what the converter has derived from a project so far.
type conversion struct {
	key      string // the key of the stack that the project becomes; "" if none
	settings *layer

	commandTool string   // the tool that the project's run steps call
	planInputs  []string // the -var, -var-file and -backend-config arguments of its plan stage

	planFiles  []string          // the files in which the project's steps save the plan's JSON
	lateEnv    map[string]string // set after the plan, and so only for scanners
	tflintInit string            // the command that installs plugins, as a prefix
	context    stepContext
}

func (s *source) addProject(name, dir, workspace string) *project {
	p := &project{source: s, Name: name, Dir: dir, Workspace: cmp.Or(workspace, "default")}
	s.projects = append(s.projects, p)
	return p
}

// findProjects returns the projects with the names that p depends on.
func (s *source) findProjects(p *project, names []string) (found []*project) {
	for _, name := range names {
		before := len(found)
		for _, other := range s.projects {
			if other.Name == name {
				found = append(found, other)
			}
		}
		if len(found) == before {
			p.skip(fmt.Sprintf("depends on %q, which is not a converted %s project", name, s.product))
		}
	}
	return found
}

func (p *project) skip(message string) { p.unconverted = append(p.unconverted, message) }
func (p *project) warn(message string) { p.review = append(p.review, message) }

// selectedWorkspace returns the workspace that holds the state, or "" for the default one.
func (p *project) selectedWorkspace() string {
	if p.labelOnly || p.Workspace == "default" {
		return ""
	}
	return p.Workspace
}

// addWatch adds a pattern that starts at the source's base. A leading ! excludes.
func (p *project) addWatch(pattern string) {
	if !strings.HasPrefix(pattern, "!") {
		pattern = relativePath(p.Dir, path.Join(p.source.base, pattern))
	}
	p.watch = append(p.watch, pattern)
}

// requireNamed adds apply requirements by the names that Atlantis and Digger share.
func (p *project) requireNamed(names []string) {
	for _, name := range names {
		switch name {
		case "approved":
			p.rule.approvals = 1
		case "mergeable":
			p.rule.mergeable = true
		case "undiverged":
			p.rule.upToDate = true
		case "policies_passed": // always required
		default:
			p.rule.unknown = true
			p.skipRequirement(name, "the apply requirement "+name+" has no equivalent")
		}
	}
}

// skipRequirement records a requirement without a setting, for both the table and the notes.
func (p *project) skipRequirement(label, message string) {
	p.rule.other = append(p.rule.other, label)
	p.skip(message)
}
