# Limits a total across the plan. Per-resource rules cannot compute sums, so
# this policy uses Rego, with conftest's conventions.
package main

import rego.v1

budget_gb := 1000

written contains rc if {
	some rc in input.resource_changes
	some action in rc.change.actions
	action in {"create", "update"}
}

deny contains result if {
	total := sum([gb | some rc in written; gb := rc.change.after.input.disk_gb])
	total > budget_gb
	result := {
		"msg": sprintf("the disks of this plan come to %v GB, and the budget of one change is %v GB", [total, budget_gb]),
		"rule": "disk-budget",
	}
}

# An unknown value cannot be summed, so it must not pass as within budget.
deny contains result if {
	some rc in written
	rc.change.after_unknown.input.disk_gb == true
	result := {
		"msg": "disk_gb is known after apply, so the budget cannot be checked",
		"rule": "disk-budget",
		"address": rc.address,
	}
}
