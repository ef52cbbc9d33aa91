package setup

import (
	"bytes"
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/repo"
	"github.com/assize-iac/assize/internal/support/lazy"
	"github.com/assize-iac/assize/internal/support/problem"
)

// reposFile is the usual name of Atlantis's server-side configuration.
const reposFile = "repos.yaml"

// A serverEntry is one entry of the repos list in Atlantis's server-side configuration. A nil list keeps the value that
// an earlier entry has set.
type serverEntry struct {
	ID, Branch, Workflow string

	Requirements     commandRequirements `yaml:",inline"`
	AllowedOverrides []string            `yaml:"allowed_overrides"`
	Autodiscover     *autodiscover
	Other            map[string]any `yaml:",inline"`
}

// An atlantisServer is the server-side configuration for this repository.
type atlantisServer struct {
	serverEntry
	file      string // the path of the server-side configuration file, or "" if there is none
	workflows map[string]map[string]stage
	policies  atlantisPolicies

	authoritative      bool // the file is known to cover this repository, so a requirement that it lacks does not apply
	hookMayWrite       bool // a pre-workflow hook may write files
	hookMayAddProjects bool // a pre-workflow hook may write atlantis.yaml
	noPolicyCheck      bool // the last entry with policy_check turns it off
}

// parseServerFile reads a repos.yaml, or the one in the values of Atlantis's Helm chart.
func parseServerFile(name string, data []byte) (*yaml.Node, error) {
	node, err := parseYAML(name, data)
	if err != nil {
		return nil, err
	}
	if text := findChartConfig(node); text != "" {
		return parseServerFile(name, []byte(text))
	}
	return node, nil
}

// findChartConfig returns the text of a Helm chart's repoConfig key, or the text of a values key that contains
// repoConfig, or "".
func findChartConfig(n *yaml.Node) string {
	for i, child := range n.Content {
		if n.Kind == yaml.MappingNode && i%2 == 1 {
			if key := n.Content[i-1].Value; key == "repoConfig" || key == "values" && strings.Contains(child.Value, "repoConfig:") {
				return child.Value
			}
		}
		if text := findChartConfig(child); text != "" {
			return text
		}
	}
	return ""
}

// readAtlantisServer merges the entries that match the repository, in order.
func (d *draft) readAtlantisServer(name string, data []byte) error {
	node, err := parseServerFile(name, data)
	if err != nil {
		return err
	}
	var file struct {
		Repos     []serverEntry
		Workflows map[string]map[string]stage
		Other     map[string]any `yaml:",inline"`
	}
	if err := node.Decode(&file); err != nil {
		return cannotConvert(name, err)
	}
	if file.Repos == nil && file.Workflows == nil && file.Other["policies"] == nil {
		return problem.New(api.Invalid, "%s has no repos, workflows or policies", name).WithHint("pass the file that the Atlantis server's --repo-config names")
	}
	for key := range file.Other {
		d.unconverted.add(atlantisAdvice(key), name+" "+key)
	}
	d.server = atlantisServer{file: name, workflows: file.Workflows}
	var section struct{ Policies atlantisPolicies }
	if node.Decode(&section) == nil { // an invalid section is listed above as not converted
		d.server.policies = section.Policies
	}
	matched, matchedByID, skipped := false, false, 0
	for i, entry := range file.Repos {
		matches, err := entry.matchesRepository(d.options.AtlantisRepoID)
		if err != nil {
			return problem.New(api.Invalid, "cannot convert entry %d of %s: %w", i+1, name, err).WithHint("%s", problem.Hint(err))
		}
		if !matches {
			skipped++
			continue
		}
		expression, isRegexp := cutRegexp(entry.ID)
		matched, matchedByID = true, matchedByID || !isRegexp || !matchesEverything(expression)
		d.mergeServerEntry(entry)
	}
	d.server.authoritative = matched || len(file.Repos) == 0
	// A skipped entry may be for this repository, if the remote uses another host name such as an SSH alias.
	if matched && !matchedByID && skipped > 0 {
		d.review.add("only the entries for all repositories match "+d.options.AtlantisRepoID+"; if Atlantis has another ID for it, pass --atlantis-repo-id", name)
	}
	if !matched && len(file.Repos) > 0 {
		d.unconverted.add("no entry matches "+d.options.AtlantisRepoID+"; pass Atlantis's ID of this repository with --atlantis-repo-id", name)
	}
	return nil
}

// chooseAtlantisServer reads Atlantis's server-side configuration from the file that the user names, or else from
// repos.yaml at the root. Failing that, if mayGuess is set and found has only one file, it reads that file.
func (d *draft) chooseAtlantisServer(found []string, mayGuess bool) error {
	var used string
	switch given := d.options.AtlantisRepos; {
	case given != "":
		data, err := readLimited(given, os.Stat, os.ReadFile)
		if err != nil {
			return problem.New(api.Invalid, "cannot read --atlantis-repos: %w", err).WithHint("pass the file that the Atlantis server's --repo-config names")
		}
		if err := d.readAtlantisServer(filepath.Base(given), data); err != nil {
			return err
		}
		found = slices.DeleteFunc(found, func(name string) bool { other, _ := d.readFile(name); return bytes.Equal(data, other) })
	case slices.Contains(found, reposFile):
		used = reposFile
		data, _ := d.readFile(used) // isServerFile has already read this file without an error
		if err := d.readAtlantisServer(used, data); err != nil {
			return err
		}
	case len(found) == 1 && mayGuess && !isSampleFile(found[0]):
		data, _ := d.readFile(found[0])
		if probe := d.newProbe(); probe.readAtlantisServer(found[0], data) != nil || !probe.server.authoritative {
			break
		}
		used = found[0]
		_ = d.readAtlantisServer(used, data) // cannot fail: the probe has read the same data
		d.server.authoritative = false
		d.review.add("is assumed to configure this repository's Atlantis server; if it does not, pass --atlantis-repos FILE", used)
	}

	for _, name := range found {
		if name != used {
			d.unconverted.add("configures an Atlantis server and is not read; to use it, pass --atlantis-repos FILE", name)
		}
	}
	return nil
}

// isServerFile checks the content, because repos.yaml is also a common name for a list of repositories to manage.
func (d *draft) isServerFile(name string) bool {
	type entry struct{ ID string }
	var file struct{ Repos []entry }
	data, _ := d.readFile(name) // an unreadable file has no entries
	node, err := parseServerFile(name, data)
	return err == nil && name != repo.AtlantisFile && node.Decode(&file) == nil && len(file.Repos) > 0 &&
		!slices.ContainsFunc(file.Repos, func(e entry) bool { return strings.Count(e.ID, "/") < 2 })
}

// cutRegexp returns the regular expression between the slashes of a value such as /main/.
func cutRegexp(value string) (expression string, ok bool) {
	if len(value) < 2 || value[0] != '/' || value[len(value)-1] != '/' {
		return "", false
	}
	return value[1 : len(value)-1], true
}

func matchesEverything(expression string) bool {
	return slices.Contains([]string{"", ".*", ".+"}, strings.TrimSuffix(strings.TrimPrefix(expression, "^"), "$"))
}

func (e serverEntry) matchesRepository(id string) (bool, error) {
	expression, isRegexp := cutRegexp(e.ID)
	switch {
	case e.ID == "":
		return false, problem.New(api.Invalid, "it has no id").WithHint("add one, such as /.*/")
	case isRegexp && matchesEverything(expression):
		return true, nil
	case id == "":
		return false, problem.New(api.Invalid, "it is for some repositories only, and this checkout has no origin that names one").
			WithHint("pass --atlantis-repo-id HOST/OWNER/NAME")
	case !isRegexp:
		// Ignore case, because the Git remote's URL may spell the repository differently than the forge.
		return strings.EqualFold(e.ID, id), nil
	}
	compiled, err := regexp.Compile(expression)
	if err != nil {
		return false, problem.New(api.Invalid, "invalid id: %w", err).WithHint("correct the regular expression")
	}
	return compiled.MatchString(id), nil
}

func (d *draft) mergeServerEntry(e serverEntry) {
	s := &d.server
	if s.ID == e.ID && s.Branch != "" && s.Branch != e.Branch {
		d.review.add("has several entries with different branches; as in Atlantis, the last one's settings apply to all of them", s.file+" "+e.ID)
	}
	s.ID = e.ID
	s.Branch = e.Branch // Atlantis takes the branch only from the last matching entry, even if it is empty there
	s.Workflow, s.Autodiscover = cmp.Or(e.Workflow, s.Workflow), cmp.Or(e.Autodiscover, s.Autodiscover)
	s.Requirements = commandRequirements{Plan: orList(e.Requirements.Plan, s.Requirements.Plan),
		Apply: orList(e.Requirements.Apply, s.Requirements.Apply), Import: orList(e.Requirements.Import, s.Requirements.Import)}
	s.AllowedOverrides = orList(e.AllowedOverrides, s.AllowedOverrides)
	for key, value := range e.Other {
		restrictsWorkflows := key == "allow_custom_workflows" || key == "allowed_workflows"
		if key == "policy_check" {
			s.noPolicyCheck = value == false
		}
		switch {
		case key == "policy_check" && value == false:
		case restrictsWorkflows && value != true:
			d.unconverted.add("a pull request can change its own settings, though not the gate's, and its hooks unless hooks.source is default_branch", s.file+" "+key)
		case key == "pre_workflow_hooks" || key == "post_workflow_hooks":
			if key == "pre_workflow_hooks" {
				commands := listHookCommands(value)
				s.hookMayAddProjects = slices.ContainsFunc(commands, mayAddProjects)
				s.hookMayWrite = slices.ContainsFunc(slices.DeleteFunc(commands, isHousekeeping), mayWriteFiles)
			}
			for _, advice := range adviseOnHooks(key, value) {
				d.unconverted.add(advice, s.file+" "+key)
			}
		case !restrictsWorkflows && (key != "repo_config_file" || value != repo.AtlantisFile):
			d.unconverted.add(atlantisAdvice(key), s.file+" "+key)
		}
	}
}

// costComment matches a command that only presents the estimates of earlier steps.
var costComment = lazy.Regexp(`(^|[\s;&|(/])infracost\s+(comment|output)\s`)

// checksCode reports whether a script checks the code, and does not only present estimates.
func checksCode(script string) bool {
	return checkingCommand().MatchString(costComment().ReplaceAllString(script, " "))
}

// adviseOnCostComment returns migration advice for a command that presents cost estimates.
func adviseOnCostComment(command string) string {
	const advice = "Assize itself shows the estimate of a check with format: infracost, and a max_monthly_increase rule limits it"
	if strings.Contains(command, "--policy-path") {
		return "the cost policies of --policy-path no longer block; rewrite them for input.run.cost_estimate and list them under policies. " + advice
	}
	return advice
}

func listHookCommands(value any) (commands []string) {
	hooks, _ := value.([]any)
	for _, hook := range hooks {
		fields, _ := hook.(map[string]any)
		command, _ := fields["run"].(string)
		commands = append(commands, command)
	}
	return commands
}

// setupCommand matches the commands that log in, fetch code or install tools.
var setupCommand = lazy.Regexp(`^(git[ -](lfs|config|fetch|submodule)|aws|az|gcloud|vault|ssh-\w+|(tf|tg|tofu)(env|switch)|(asdf|mise) +install|mkdir|chmod|rm|terragrunt)(\s|$)`)

// mayAddProjects reports whether a hook may generate atlantis.yaml, so that the committed file is not the whole list.
func mayAddProjects(script string) bool {
	return slices.ContainsFunc(listCommands(script), func(command string) bool {
		onlySetsUp := setupCommand().MatchString(command) && !strings.Contains(command, "atlantis.y") && !strings.Contains(command, "|")
		return mayWriteFiles(command) && !onlySetsUp
	})
}

// adviseOnHooks returns advice for each kind of command among workflow hooks.
func adviseOnHooks(key string, value any) (advice []string) {
	commands := listHookCommands(value)
	if len(commands) == 0 {
		return []string{atlantisAdvice(key)}
	}

	for _, command := range slices.DeleteFunc(commands, isHousekeeping) {
		next := atlantisAdvice(key)
		if specific := cmp.Or(adviseOnStateChange(command), adviseOnProviders(command)); specific != "" {
			next = specific
		} else if checksCode(command) {
			next = "a command checks the code; add it under checks, which run in each stack's directory, because a pull request can change a hook"
		} else if costComment().MatchString(command) {
			next = adviseOnCostComment(command)
		}
		if !slices.Contains(advice, next) {
			advice = append(advice, next)
		}
	}
	return advice
}

// orList returns list, or fallback if list is nil because its YAML key is absent.
func orList(list, fallback []string) []string {
	if list == nil {
		return fallback
	}
	return list
}

// findWorkflow returns the named workflow, or the server's for a project that names none.
func (d *draft) findWorkflow(s *source, c atlantisConfig, name string) workflow {
	if stages, ok := c.Workflows[name]; ok {
		return workflow{name: name, file: s.file, stages: stages}
	}

	name = cmp.Or(name, d.server.Workflow, "default")
	if stages, ok := d.server.workflows[name]; ok {
		return workflow{name: name, file: d.server.file, stages: stages}
	}
	return workflow{name: name, missing: name != "default"}
}

// atlantisAdvice returns advice for a key that is not converted.
func atlantisAdvice(key string) string {
	advice := map[string]string{
		"abort_on_execution_order_fail": "an apply always stops after a failure",
		"custom_policy_check":           "converted policy_check steps block by their findings, not by the text of their output",
		"parallel_apply":                "independent stacks are applied in parallel, up to apply.max_parallel",
		"parallel_plan":                 "stacks are always planned in parallel",
		"delete_source_branch_on_merge": "enable the forge's own setting",
		"policies":                      "copy the Rego into the repository and list it under policies, or create a policy set; until then, these policies do not block",
		"policy_check":                  "policies in assize.yaml always run; add those that only the Atlantis server's policy_sets name, or attach a policy set",
		"pre_workflow_hooks":            "move the commands to .assize/hooks" + withoutStateChanges,
		"post_workflow_hooks":           "move the commands to .assize/hooks" + withoutStateChanges,
		"repo_config_file":              "unless assize.yaml lists that file as converted, copy it to atlantis.yaml and convert again",
		"repo_locking":                  "stacks are always locked from the apply to the merge",
		"repo_locks":                    "stacks are always locked from the apply to the merge",
		"team_authz":                    "use apply.allowed_teams",
	}[key]
	if advice == "" {
		return noEquivalent
	}
	return fmt.Sprintf("%s; %s", noEquivalent, advice)
}
