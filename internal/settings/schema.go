package settings

import "encoding/json"

// A shape is the schema of one object. It is recorded from the keys that a reader requests, so
// every key that is read is in the schema. A nil shape records nothing.
type shape struct {
	path   string // the object's path in the settings file, such as stacks.instances
	Schema map[string]any
}

// newShape returns the shape of an object at a path, "" for the whole file.
func newShape(path string) *shape {
	return &shape{path: path, Schema: map[string]any{"type": "object", "additionalProperties": false, "properties": map[string]any{}}}
}

// Set records a key's schema.
func (s *shape) Set(name string, value map[string]any) {
	if s == nil {
		return
	}
	if text := describeKey(s.keyPath(name)); text != "" {
		value["description"] = text
	}
	s.Schema["properties"].(map[string]any)[name] = value
}

// Object records an object under a key, and returns its shape.
func (s *shape) Object(name string) *shape {
	if s == nil {
		return nil
	}
	o := newShape(s.keyPath(name))
	s.Set(name, o.Schema)
	return o
}

// DropDefaults removes the default values from the schemas of the named objects' keys, because an omitted key inherits
// its value instead.
func (s *shape) DropDefaults(objects ...string) {
	if s == nil {
		return
	}
	for _, name := range objects {
		object := s.Schema["properties"].(map[string]any)[name].(map[string]any)
		for _, key := range object["properties"].(map[string]any) {
			delete(key.(map[string]any), "default")
		}
	}
}

// keyPath returns the path of a key.
func (s *shape) keyPath(name string) string {
	if s.path == "" {
		return name
	}
	return s.path + "." + name
}

// textsSchema returns the schema of a list of non-empty strings.
func textsSchema() map[string]any {
	return map[string]any{"type": "array", "items": map[string]any{"type": "string", "minLength": 1}}
}

// variablesSchema returns the schema of an object whose keys match pattern, each with one string or
// one per mode.
func variablesSchema(pattern string, modes ...string) map[string]any {
	text := map[string]any{"type": "string"}
	each := newShape("env")
	for _, mode := range modes {
		each.Set(mode, text)
	}
	return map[string]any{"type": "object",
		"propertyNames":        map[string]any{"pattern": pattern},
		"additionalProperties": map[string]any{"oneOf": []any{text, each.Schema}}}
}

// Names returns the schema of names that match a pattern: a list, or an object that maps each to
// its settings or to nothing.
func (s *shape) Names(pattern string, longest int) map[string]any {
	name := map[string]any{"type": "string", "pattern": pattern, "maxLength": longest}
	return map[string]any{"oneOf": []any{
		map[string]any{"type": "array", "items": name, "minItems": 1, "uniqueItems": true},
		map[string]any{"type": "object", "propertyNames": name, "minProperties": 1,
			"additionalProperties": map[string]any{"oneOf": []any{map[string]any{"type": "null"}, s.Schema}}},
	}}
}

// Document returns the encoded JSON Schema.
func (s *shape) Document(title, description string) []byte {
	s.Schema["$schema"] = "https://json-schema.org/draft/2020-12/schema"
	s.Schema["title"], s.Schema["description"] = title, description
	data, _ := json.MarshalIndent(s.Schema, "", "  ") // maps of strings always encode
	return append(data, '\n')
}

// describeKey returns the description that editors and docs/reference/settings.md show, or "".
func describeKey(path string) string {
	for _, requirement := range (Requirements{}).List() {
		if requirement.Key == path {
			return requirement.Meaning
		}
	}
	return meanings[path]
}

// meanings describes the keys that are not [Requirements].
var meanings = map[string]string{
	"version":                           "File format version. Must be `1`.",
	"stacks":                            "Stack discovery.",
	"stacks.discover":                   "Globs of directories to search for stacks. Defaults to the whole repository.",
	"stacks.include":                    "Directories that are stacks even without a backend or when called as modules.",
	"stacks.exclude":                    "Globs of directories that are never stacks. Overrides `discover` and `include`.",
	"stacks.ignore":                     "Globs of files whose changes affect only stacks that read or watch them. Defaults to Markdown and README files; `[]` ignores nothing.",
	"stacks.ignore_lockfile":            "Add `**/.terraform.lock.hcl` to `ignore`.",
	"stacks.instances":                  "Automatic stack instances.",
	"stacks.instances.from_var_files":   "Glob relative to each stack directory. Each matching var file defines an instance.",
	"modules":                           "Local modules.",
	"modules.paths":                     "Globs of module directories, which are never discovered as stacks. Defaults to `modules/**`.",
	"tool":                              "Tool that plans and applies. By default the stack's version file, lock file and state decide.",
	"tool_version":                      "Version or constraint that the tool must meet. Overrides version files.",
	"provider_host":                     "Whether plans and applies use the provider host: `auto` on Linux, `on` on macOS too, `off` never.",
	"environments":                      "The environments, in the order of promotion: names, or entries with `name`, `stacks`, `shared` and settings for their stacks. A map only names environments, by `prefix`, `prefix:instance` or `:instance`.",
	"environments.name":                 "The environment's name. An instance of this name belongs to it.",
	"environments.stacks":               "Folders or globs of its stacks, each with an optional `:INSTANCE`.",
	"environments.shared":               "Its stacks serve all environments, and take no part in promotion.",
	"backend_config":                    "`-backend-config` arguments for `init`: `name=value`, or a file relative to the root.",
	"var_files":                         "`-var-file` arguments, relative to the stack directory.",
	"tool_options":                      "Options for the tool's commands. `TF_CLI_ARGS` and flags override them.",
	"tool_options.lock":                 "Lock the state. Pull request and drift plans lock it only if this is set to true.",
	"tool_options.lock_timeout":         "Time to wait for the state lock, such as `5m`.",
	"tool_options.parallelism":          "Number of concurrent operations within a stack.",
	"tool_options.refresh":              "Refresh the state before planning. Drift checks always do.",
	"tool_options.minimal_refresh":      "Refresh only the objects that a plan's changes depend on. Pull requests use the default branch's value.",
	"tool_options.exclude":              "Addresses to leave out of plans. Needs OpenTofu 1.9 or later.",
	"tool_options.upgrade":              "Upgrade modules and providers before each plan.",
	"env":                               "Environment variables for the tool and hooks. A value is a string, or an object with `plan`, `apply` and `drift`.",
	"watch":                             "Additional files, directories or globs whose changes affect the stack, relative to this file.",
	"plan_output":                       "Level of plan detail to publish. The default is full in a private repository, and otherwise summary.",
	"plan":                              "Requirements for planning a pull request. Server only.",
	"branches":                          "Environment branches: for each branch, the keys, directories or globs of the stacks that are applied from pull requests into it. Server only.",
	"trusted_bots":                      "Logins of bots whose merges, commands and approvals count like a writer's, such as `renovate[bot]`. Server only.",
	"policy_owners":                     "Who may override the soft-mandatory policies and checks of this file with the comment `assize override`. Server only.",
	"policy_owners.users":               "Logins on the forge. Server only.",
	"policy_owners.teams":               "Teams on the forge, as `team` or `org/team`. Server only.",
	"apply.auto_merge":                  "Method with which a pull request is merged after its apply. With `_when_ready`, an approved one whose stacks have no changes is merged too. Server only.",
	"approval_rules":                    "Changes that need no review by a person. Only the default branch's rules count. Server only.",
	"approval_rules.id":                 "Name in comments, evidence and the audit log.",
	"approval_rules.authors":            "Logins that may open the pull request and push to its branch, or `*` for everyone with write access.",
	"approval_rules.stack":              "Stacks that may change. Defaults to all.",
	"approval_rules.stack.key":          "Globs of stack keys, in which `*` also matches `/`.",
	"approval_rules.stack.instance":     "Globs of instance names.",
	"approval_rules.stack.environment":  "Globs of environment names.",
	"approval_rules.max_changes":        "Most resources that may change in all stacks together, up to 1,000.",
	"approval_rules.auto_apply":         "Start the apply too. With `apply.auto_merge`, the pull request is then merged.",
	"approval_rules.forge_review":       "Give one approval that the forge requires, from Assize's account, just before the automatic merge.",
	"approval_rules.notify":             "Logins and teams to mention if an automatic apply fails. Defaults to the required code owners, or else to `policy_owners`.",
	"approval_rules.accept":             "Further kinds of change to approve: `no_changes`, `markdown` or `terragrunt_inputs`.",
	"approval_rules.max_step":           "Largest upward step of any version. Without it, a version may change in any way.",
	"approval_rules.modules":            "Globs of the sources of modules that may be updated if their hidden code stays the same.",
	"approval_rules.outputs":            "Globs of the outputs that may change without following a resource.",
	"approval_rules.providers":          "Globs of the sources of providers that may be updated, such as `hashicorp/aws`.",
	"approval_rules.allow":              "Allowed changes. Any other change needs a review.",
	"approval_rules.allow.type":         "Globs of resource types. A `replace` or `delete` needs full names.",
	"approval_rules.allow.except_type":  "Globs of resource types to leave out.",
	"approval_rules.allow.address":      "Globs of resource addresses. Defaults to all.",
	"approval_rules.allow.actions":      "`create`, `update`, `replace` or `delete`. Defaults to `update`.",
	"approval_rules.allow.path":         "Attributes that may change, also inside JSON documents. Defaults to all.",
	"approval_rules.allow.inherited":    "Whether the change may be inherited, as when it undoes a change made outside. Defaults to `deny`.",
	"approval_rules.allow.unknown":      "Whether those attributes may be known only after the apply. Defaults to `deny`.",
	"hooks":                             "Settings of the scripts in `.assize/hooks`.",
	"hooks.source":                      "Where a pull request's runs get `.assize/hooks` from. Server only.",
	"apply":                             "Requirements for applying plans.",
	"apply.mode":                        "Whether a pull request is applied before or on merge. Server only.",
	"apply.require_codeowner_review":    "Require approval by a code owner of each stack. Server only.",
	"apply.require_up_to_date":          "Refuse to apply a plan when the branch is behind its base for that stack. Unless `true` is written, a server plans the merge with the base instead.",
	"apply.keep_approvals":              "Keep an approval after a push, for the stacks whose code and planned changes stay the same.",
	"apply.allowed_teams":               "Teams that may apply, as `team` or `org/team`. Server only.",
	"apply.four_eyes":                   "Forbid the author of a pull request, and anyone who pushes to it, to approve or apply it. Server only.",
	"apply.from_plan":                   "Apply the saved plan. If false, plan again and compare with it first.",
	"apply.max_parallel":                "Maximum number of stacks that a server applies at once.",
	"propagate":                         "Effect of changes on dependent stacks.",
	"propagate.dependents":              "Treat the dependents of an affected stack as affected.",
	"propagate.cross_repo":              "Plan dependents in other repositories after an apply. Server only.",
	"drift":                             "Scheduled drift detection. Server only.",
	"drift.schedule":                    "Five-field cron expression, in UTC unless prefixed with `CRON_TZ=ZONE`. Server only.",
	"drift.open_issue":                  "Open an issue for each drifted stack. Server only.",
	"terragrunt":                        "Terragrunt units.",
	"terragrunt.enabled":                "Make Terragrunt units stacks. Until then they are only reported.",
	"terragrunt.version":                "Exact version that Terragrunt must have.",
	"terragrunt.constant_mocks":         "Mock outputs that are deliberate constants. No other mock is ever applied.",
	"terragrunt.constant_mocks.stacks":  "Globs of the unit directories that may apply them. Defaults to all.",
	"terragrunt.constant_mocks.outputs": "Outputs as `DEPENDENCY.OUTPUT` or `DEPENDENCY.*`, where `DEPENDENCY` is the label of the block.",
	"policies":                          "Policies that plans are checked against.",
	"policies.path":                     "Policy file, directory or bundle, relative to the root.",
	"policies.enforcement":              "Effect of a violation. Defaults to `hard_mandatory`.",
	"policies.exclude_stacks":           "Globs of the stack directories that the policy leaves out.",
	"policies.stacks":                   "Globs of the stack directories that the policy applies to. Defaults to all.",
	"policies.data":                     "Rego data files or directories, relative to the root.",
	"policies.facts":                    "JSON or YAML files merged into the Rego input, relative to the root.",
	"policies.namespaces":               "Rego packages to evaluate.",
	"policies.all_namespaces":           "Evaluate every Rego package. Cannot be combined with `namespaces`.",
	"policies.input_shape":              "Location of the plan in the Rego input. Defaults to `auto`.",
	"policies.builtin_errors":           "Whether a failing Rego built-in is an error (default) or a warning.",
	"checks":                            "Commands, such as scanners and cost estimates, whose results become findings.",
	"checks.name":                       "Name in results and exceptions.",
	"checks.command":                    "Shell command, run in the stack directory.",
	"checks.format":                     "Format of the command's report. Defaults to `exit-code`.",
	"checks.stage":                      "When the command runs. Defaults to `after_plan`.",
	"checks.enforcement":                "Effect of a finding or a failure. Defaults to `hard_mandatory`.",
	"checks.exclude_stacks":             "Globs of the stacks that the check leaves out.",
	"checks.stacks":                     "Globs of the stacks that the check applies to, as `path` or `path:instance`. Defaults to all.",
	"checks.timeout":                    "Time limit, from `1s` to `1h`. Defaults to `10m`.",
	"checks.secrets":                    "Names of the environment variables that the command gets.",
	"checks.files":                      "Globs of further scripts and configuration that a pull request's check takes from the default branch, relative to the root.",
	"checks.scans":                      "Globs of the files that the check examines besides stack code, relative to the root. If set, even to `[]`, a server takes no other file from a pull request, and a checkout compares results with the base.",
	"checks.min_severity":               "Lowest SARIF level that blocks. Lower results only warn. Defaults to `warning`.",
	"checks.block_unchanged":            "Report results as findings even if the base has them too.",
	"exceptions":                        "File of policy exceptions, relative to the root.",
	"aliases":                           "Names that select the stack with `-p` in a pull request comment, such as its Atlantis project name. Server only.",
	"depends_on":                        "Stacks that this one depends on: `path`, `path:instance` or `owner/repo//path:instance`.",
	"after":                             "Keys or patterns of stacks that are applied first if they are in the same rollout. Their changes do not affect this stack.",
	"inputs":                            "Variables that get the outputs of other stacks, by name: `{stack: KEY, output: NAME}`. Each adds a dependency.",
	"moved":                             "Objects that move to this stack from others: `{stack: KEY, from: ADDRESS, to: ADDRESS}`.",
	"moved.stack":                       "The stack that has them, as in `depends_on`, or this stack's former key.",
	"moved.from":                        "A resource, instance or module of that stack; by default, all of it.",
	"moved.to":                          "Its address in this stack; by default, the same.",
	"inputs.stack":                      "The stack that has the output, as in `depends_on`.",
	"inputs.output":                     "The output's name; by default, the variable's.",
	"inputs.optional":                   "Keep the variable's default if the output is null or was never applied.",
	"ignore_inferred":                   "Stacks whose state this one reads without depending on them.",
	"abandon_states":                    "Former addresses of the state whose resources may be left behind and created again. Each has at most 2,000 bytes.",
	"shares_with":                       "Stacks that have the same state or objects as this one, which may still change and destroy them.",
	"instances":                         "Instances of this directory: a list of names, or an object of overrides by name.",
	"workspace":                         "OpenTofu or Terraform workspace to select.",
	"environment":                       "Deployment environment name. Defaults to the instance name, or `default`.",
}
