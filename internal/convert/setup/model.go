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

// A source is the parsed form of one configuration file of another tool, such as Atlantis or Digger.
type source struct {
	product, file string
	base          string // the directory that the paths in the file are relative to
	unread        bool   // the file cannot be converted, so its projects are unknown

	projects  []*project
	ignored   []string // directories that the tool is told to leave alone
	defaults  rule     // the requirements of a project that is added later
	branch    string   // the branch that applies to a project that is added later
	autoMerge string   // the merge method, or ""
}

// A project is one state that another tool manages.
type project struct {
	source               *source
	Name, Dir, Workspace string

	discovered    bool   // the other tool discovers the project, which its configuration file does not list
	inTree        bool   // one Terragrunt unit of a project that covers a whole directory tree
	unsupported   bool   // run by an engine other than OpenTofu, Terraform and Terragrunt
	labelOnly     bool   // Workspace is only a label: the other tool does not select that workspace
	stateDoubt    string // why the converted stack may use another state than the project; "" if nothing suggests that
	tool, version string
	workflow      workflow

	rule       rule
	branch     string // "" for the default branch
	manualPlan bool
	onMerge    bool     // applied when the pull request is merged
	watch      []string // patterns, relative to Dir

	group            int // lower groups of the same source go first
	dependsOn, after []*project

	unconverted, review []string // notes for the report, which lists them under the stack's key once the key is known

	conversion
}

// A workflow holds the steps that give a project its variables and backend.
type workflow struct {
	name, file    string // file is "" if the workflow has no custom steps
	stages        map[string]stage
	variables     map[string]string // the environment variables that the other tool sets for the workflow's steps
	varFile       string            // the var file that the built-in plan step passes last, if it exists
	missing       bool              // the workflow is defined in a file that was not read
	noPolicyCheck bool
}

// A conversion is what the converter has derived from a project so far.
type conversion struct {
	key      string // the key of the stack that the project becomes; "" if none
	settings *layer

	commandTool string   // the tool that the project's run steps call
	planInputs  []string // the -var, -var-file and -backend-config arguments of the project's plan stage

	planFiles  []string          // the files in which the project's steps save the plan's JSON
	lateEnv    map[string]string // environment variables that are set after the plan step, and so reach only scanners
	tflintInit string            // the command that installs tflint's plugins, as a prefix for the tflint command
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

// addWatch adds a pattern of files whose changes trigger the project. The pattern is relative to the source's base
// directory, and a leading ! excludes files.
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
		case "undiverged":
			p.rule.upToDate = true
		case "mergeable", "policies_passed": // Assize requires these without a setting
		default:
			p.rule.unknown = true
			p.skipRequirement(name, "the apply requirement "+name+" has no equivalent")
		}
	}
}

// skipRequirement records an apply requirement that Assize has no setting for, in both the report's table and its
// notes.
func (p *project) skipRequirement(label, message string) {
	p.rule.other = append(p.rule.other, label)
	p.skip(message)
}
