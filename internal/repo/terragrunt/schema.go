package terragrunt

import (
	"maps"
	"slices"
	"strings"

	"github.com/hashicorp/hcl/v2/hclsyntax"
)

// A schema has the members of a body that the scan knows. The key * stands for any label, and a
// nil schema accepts everything.
type schema map[string]schema

func listMembers(names string, blocks schema) schema {
	s := schema{}
	maps.Copy(s, blocks)
	for name := range strings.FieldsSeq(names) {
		s[name] = nil
	}
	return s
}

var (
	expansionSchema = schema{"expansion": listMembers("count for_each", nil)}
	componentSchema = schema{"*": listMembers("source path values enabled autoinclude mutable no_dot_terragrunt_stack no_validation update_source_with_cas", expansionSchema)}
	mockSchema      = listMembers("allowed_commands merge_with_state", nil)
	hookSchema      = schema{"*": listMembers("commands execute if on_errors run_on_error suppress_stdout working_dir", nil)}
	valuesSchema    = schema{"value": {"*": listMembers("default description nullable type", schema{"validation": listMembers("condition error_message", nil)})}}

	stackSchema = listMembers("include dependency", schema{"values": valuesSchema, "unit": componentSchema, "stack": componentSchema})
	unitSchema  = listMembers(`catalog download_dir engine errors feature iam_assume_role_duration iam_assume_role_session_name iam_role
		iam_web_identity_token inputs prevent_destroy retry_max_attempts retry_sleep_interval_sec retryable_errors skip terraform_binary
		terraform_version_constraint terragrunt_version_constraint`, schema{
		"dependencies": listMembers("paths", nil),
		"dependency": {"*": listMembers(`config_path enabled mock_outputs mock_outputs_allowed_terraform_commands
			mock_outputs_merge_strategy_with_state mock_outputs_merge_with_state skip_outputs`, expansionSchema)},
		"exclude":      listMembers("actions exclude_dependencies if no_run", nil),
		"generate":     {"*": listMembers("comment_prefix contents disable disable_signature hcl_fmt if_disabled if_exists mutable path", nil)},
		"include":      {"*": listMembers("expose merge_strategy path", nil)},
		"outputs":      {"mock_strategy": mockSchema, "output": {"*": listMembers("mock_value", schema{"mock_strategy": mockSchema})}},
		"remote_state": listMembers("backend config disable_dependency_optimization disable_init encryption generate", nil),
		"terraform": listMembers("copy_terraform_lock_file exclude_from_copy include_in_copy mutable no_dot_terragrunt_cache source update_source_with_cas version", schema{
			"after_hook": hookSchema, "before_hook": hookSchema, "error_hook": hookSchema,
			"extra_arguments": {"*": listMembers("arguments commands env_vars optional_var_files required_var_files", nil)},
		}),
		"values":    valuesSchema,
		"variables": listMembers("inputs kind nullable validate", nil),
	})
)

// noteUnsupported records the blocks and attributes that the schema lacks, such as additions in a later Terragrunt
// release. They may read any file, so every change then affects the unit.
func (c *config) noteUnsupported(s schema) {
	for _, name := range slices.Sorted(maps.Keys(c.file.sections)) {
		c.checkMember(s, "", name, c.file.sections[name])
	}
}

func (c *config) checkMember(s schema, parent, name string, expr hclsyntax.Expression) {
	inner, known := s[name]
	if !known {
		inner, known = s["*"]
	}

	switch {
	case !known:
		c.unit.Globs = append(c.unit.Globs, Everything)
		c.addUnknown(Unknown{Position: formatPosition(expr.Range()), Subject: quotePath(parent + name), Glob: Everything, Unsupported: true})
	case inner != nil:
		for member, value := range objectMembers(expr) {
			c.checkMember(inner, parent+name+".", member, value)
		}
	}
}
