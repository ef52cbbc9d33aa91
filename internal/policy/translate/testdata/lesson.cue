// Compiled from rules by `assize policy compile --cue`. Change the rules and compile them again.

// A text that does not look like JSON: CUE cannot look into one that does.
_text: =~#"^[\s\v\x{85}\p{Z}\x{feff}]*([^\s\v\x{85}\p{Z}\x{feff}{\[]|$)"#

// What has nothing below it.
_scalar: null | bool | number | _text

// What has fields. What is known only after apply is a struct in the plan document, too.
_struct: {"$unknown"?: _|_, ...}

// What may have elements.
_some: [_, ...] | _struct

// What has elements, or is its own element.
_one: bool | number | _text | [_, ...] | _struct

// What is there.
_set: bool | number | string | [...] | _struct

// What has no unknown part.
_known: null | bool | number | string | [..._known] | {"$unknown"?: _|_, [string]: _known}

// rule: required-owner
changes: [...{
	mode:   string
	type:   string
	action: string
	after?: _
	if mode == "managed" && type =~ "^(?s:terraform_data)$" && (action == "create" || action == "create,forget" || action == "forget,create" || action == "replace" || action == "update") {
		if (after["input"]["tags"]["owner"] & _set) == _|_ {error("required-owner: every resource carries an owner tag; add tags.owner: input.tags.owner does not satisfy exists")}
	}
}]

// rule: required-env
changes: [...{
	mode:   string
	type:   string
	action: string
	after?: _
	if mode == "managed" && type =~ "^(?s:terraform_data)$" && (action == "create" || action == "create,forget" || action == "forget,create" || action == "replace" || action == "update") {
		if (after["input"]["tags"]["env"] & _set) == _|_ {error("required-env: every resource carries an environment tag; add tags.env: input.tags.env does not satisfy exists")}
	}
}]

// rule: env-values
changes: [...{
	mode:   string
	type:   string
	action: string
	after?: _
	if mode == "managed" && type =~ "^(?s:terraform_data)$" && (action == "create" || action == "create,forget" || action == "forget,create" || action == "replace" || action == "update") {
		if after != _|_ if (after & (null | "" | {"$unknown"?: _|_, "input"?: null | "" | {"$unknown"?: _|_, "tags"?: null | "" | {"$unknown"?: _|_, "env"?: null | "dev" | "staging" | "prod", ...}, ...}, ...})) == _|_ {error("env-values: the environment is dev, staging or prod: input.tags.env does not satisfy in [\"dev\",\"staging\",\"prod\"]")}
	}
}]

// rule: forbid-huge-sizes
changes: [...{
	mode:   string
	type:   string
	action: string
	after?: _
	if mode == "managed" && type =~ "^(?s:terraform_data)$" && (action == "create" || action == "create,forget" || action == "forget,create" || action == "replace" || action == "update") {
		if after != _|_ if (after & (null | "" | {"$unknown"?: _|_, "input"?: null | "" | {"$unknown"?: _|_, "size"?: null | true | false | number | string & !="xlarge" & !="metal", ...}, ...})) == _|_ {error("forbid-huge-sizes: xlarge and metal sizes need a capacity review: input.size does not satisfy not_in")}
	}
}]

// rule: disk-limit
changes: [...{
	mode:   string
	type:   string
	action: string
	after?: _
	if mode == "managed" && type =~ "^(?s:terraform_data)$" && (action == "create" || action == "create,forget" || action == "forget,create" || action == "replace" || action == "update") {
		if after != _|_ if (after & (null | "" | {"$unknown"?: _|_, "input"?: null | "" | {"$unknown"?: _|_, "disk_gb"?: null | <=(500), ...}, ...})) == _|_ {error("disk-limit: disks above 500 GB need a capacity review: input.disk_gb does not satisfy lte 500")}
	}
}]

// rule: file-mode
changes: [...{
	mode:   string
	type:   string
	action: string
	after?: _
	if mode == "managed" && type =~ "^(?s:local_file)$" && (action == "create" || action == "create,forget" || action == "forget,create" || action == "replace" || action == "update") {
		if after != _|_ if (after & (null | "" | {"$unknown"?: _|_, "file_permission"?: null | true | false | number | string & !="0777" & !="0666", ...})) == _|_ {error("file-mode: files are not writable by everybody; set file_permission: file_permission does not satisfy not_in")}
	}
}]

// rule: protect-audit-log
changes: [...{
	addr:          string
	previous_addr: *"" | string
	mode:          string
	action:        string
	if (addr =~ "^(?s:terraform_data\\.audit_log.*|.*\\.terraform_data\\.audit_log.*)$" || previous_addr =~ "^(?s:terraform_data\\.audit_log.*|.*\\.terraform_data\\.audit_log.*)$") && mode == "managed" && (action == "delete" || action == "replace") {error("protect-audit-log: the audit log is kept for seven years; ask the security team: the plan would delete it")}
}]

// rule: no-replace-stateful
changes: [...{
	addr:          string
	previous_addr: *"" | string
	mode:          string
	action:        string
	if (addr =~ "^(?s:terraform_data\\.db.*|.*\\.terraform_data\\.db.*)$" || previous_addr =~ "^(?s:terraform_data\\.db.*|.*\\.terraform_data\\.db.*)$") && mode == "managed" && action == "replace" {error("no-replace-stateful: stateful resources are not replaced by a routine apply; write a migration plan: the plan would destroy and recreate it")}
}]

// rule: module-sources
modules?: [...{
	source: string
	if source !~ "(?:^\\./modules/)|(?:^registry\\.opentofu\\.org/acme/)|(?:^git::https://github\\.com/acme/)" {error("module-sources: modules come from this repository, our registry or our organisation: its source matches none of the allowed regular expressions")}
}]
