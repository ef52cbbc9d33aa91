# Limits each stack's monthly cost by environment. Per-resource rules cannot
# compute sums, and the downstream cost of adding a zone to a network is easy
# to overlook.
package main

import rego.v1

budget_eur := {"dev": 120, "staging": 200, "prod": 900}

environment := input.variables.environment.value

limit := budget_eur[environment]

# Includes every resource that exists after apply, even if unchanged.
present contains rc if {
	some rc in input.resource_changes
	rc.type == "terraform_data"
	rc.change.after != null
}

priced(rc) if is_number(rc.change.after.input.monthly_eur)

deny contains result if {
	cost := sum([rc.change.after.input.monthly_eur | some rc in present; priced(rc)])
	cost > limit
	result := {
		"rule": "budget",
		"msg": sprintf("%s would cost %d EUR a month here, and may cost %d", [environment, cost, limit]),
	}
}

# An unknown cost must not pass as within budget. Negate a helper rule, because
# "not" on an expression with an undefined argument is itself undefined.
deny contains {"rule": "budget", "msg": "there is no budget for this environment"} if not limit

deny contains result if {
	some rc in present
	not priced(rc)
	result := {"rule": "price", "msg": "monthly_eur is missing, or known only after the apply", "address": rc.address}
}
