package ci

import (
	"slices"
	"strings"

	"github.com/assize-iac/assize/internal/repo"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/stack"
)

// DescribeUnenforced names the settings of the repository and of some stacks that a pipeline ignores or cannot meet, or returns "".
func DescribeUnenforced(cfg repo.Config, keys []stack.Key) string {
	root := cfg.Settings
	var names, unmet []string
	add := func(name string, set bool) {
		if set {
			names = append(names, name)
		}
	}
	add("apply.mode", root.Apply.Mode.Value == "before_merge" && root.Apply.Mode.At != (settings.Position{}))
	add("apply.auto_merge", root.Apply.AutoMerge.Value != "off")
	add("hooks.source", root.HooksSource.Value == "default_branch")
	add("drift.schedule", root.Drift.Schedule.Value != "")

	for _, k := range keys {
		own, _ := cfg.Declared(k) // invalid settings are reported by the stack's plan
		if slices.ContainsFunc(root.ListWritten(own), settings.Written.NeedsServer) {
			unmet = append(unmet, k.String())
		}
		add("plan.require_approval", own.Requirements.PlanApproval.Value)
		add("plan.require_comment", own.Requirements.PlanComment.Value)
	}
	var parts []string
	if len(unmet) > 0 {
		parts = append(parts, "a pipeline cannot meet the requirements of "+stack.Abbreviate(unmet, 10)+", and will not apply them")
	}
	if len(root.ApprovalRules.Value) > 0 {
		parts = append(parts, "a pipeline cannot use approval_rules")
	}
	if slices.Sort(names); len(names) > 0 {
		parts = append(parts, "a pipeline does not enforce "+strings.Join(slices.Compact(names), ", "))
	}
	if len(parts) == 0 {
		return ""
	}
	return strings.Join(parts, "; ") + "; use the forge's own rules, or a server"
}
