// #Plan is Assize's plan document, format 1, which `assize plan --json`
// prints and plan policies evaluate. A policy cannot import
// it; copy the definitions you need, or check fixtures with
//
//	cue vet -c document.cue plan.json -d '#Plan'
//
// Policies receive the document with its sensitive values unmasked. A value
// that is known only after apply is #Unknown, so a constraint on it is not
// satisfied.
#Plan: {
	format!: 1
	// Plan creation time, RFC 3339 in UTC; "" before Terraform 1.5.
	created!: string
	// Supplied by the caller and not verified. Do not use for authorisation.
	actor!:        string
	reason!:       string
	git_revision!: string
	trace_id!:     string
	// The plan was created with -destroy.
	destroy!: bool
	summary!: #Summary
	stats!:   #Stats
	// One entry for each resource instance, no-ops included; [] for an empty
	// plan. addr and deposed together are unique.
	changes!: [...#Change]
	// Planned values of the root module's outputs.
	outputs!: {[string]: _}
	// Notes on information missing from the plan.
	hints!: [...string]
	// Providers, keyed by source address.
	providers!: {[string]: #Provider}

	// The remaining fields are omitted when empty or false.

	// Whether the plan is complete. Absent for OpenTofu and Terraform before 1.8.
	complete?: bool
	// The plan was created with -refresh-only.
	refresh_only?: true
	// Addresses passed to -target. The plan may omit other changes.
	targets?: [string, ...string]
	// Addresses passed to -replace.
	replace?: [string, ...string]
	// Addresses passed to -exclude. The plan may omit changes to them.
	exclude?: [string, ...string]
	// The plan was created with -refresh=false.
	skip_refresh?: true
	unrefreshed?:  int & >0
	moves?: [...{source: string, destination: string, from?: string, to?: string, objects: int, addresses?: [...string], copied?: true, renamed?: true}]
	// The planned stack, with its key, instance, environment and tags. Only a policy that mentions it gets it.
	stack?: {id!: string, metadata!: {[string]: string}}
	// Other options of the tool, such as -lock=false.
	options?: [string, ...string]
	modules?: [#Module, ...#Module]
	checks?: [#Checked, ...#Checked]
	// Changes deferred to a later plan.
	deferred?: [#Change, ...#Change]
	// Terraform actions that an apply runs.
	invocations?: [#Invocation, ...#Invocation]
}

// #Invocation is one run of a Terraform action.
#Invocation: {
	addr!:     string
	type!:     string
	name!:     string
	provider?: string
	// The triggering resource and its event, such as AfterCreate. Absent for -invoke.
	trigger?: string
	event?:   string
	config?:  _
}

// #Summary counts the planned actions.
#Summary: {
	create!:  #Count
	update!:  #Count
	replace!: #Count
	// Deletes, and the delete half of every replacement.
	destroy!: #Count
	forget!:  #Count
	import!:  #Count
	move!:    #Count
	read!:    #Count
	// Objects that are created, changed, destroyed or forgotten.
	blast_radius!: #Count
	// Terraform actions; absent when there are none.
	invoke?: #Count
}

// #Stats counts the entries of a plan.
#Stats: {
	// Entries of the plan, no-ops included.
	resources!: #Count
	no_op!:     #Count
	// Changes with at least one value known only after apply.
	unknown!:  #Count
	deferred!: #Count
}

#Count: int & >=0

// #Change is one resource instance. A guard that tests a field must declare it:
//
//	changes: [...{
//		type:   string
//		action: string
//		if type == "aws_instance" && (action == "create" || action == "update" || action == "replace") {
//			after: instance_type: "m5.large" | "m5.xlarge"
//		}
//	}]
#Change: {
	// The exact resource address from the plan, or the CUE path in a specification.
	addr!: string & !=""
	// managed, data, ephemeral or call.
	mode!:   string
	type!:   string
	name!:   string
	action!: #Action

	// The remaining fields are omitted when empty or false.

	// The replacement is created before the old object is destroyed.
	create_before_destroy?: true
	// The address before a moved block renamed it: protect that address, too.
	previous_addr?: string
	// Key of a deposed object, which repeats the address of the current one.
	deposed?: string
	// Address of the module instance; absent for the root module.
	module?:   string
	index?:    string | number
	provider?: string
	// The reason for the action. Values differ between tools and versions.
	action_reason?: string
	// Import details, with either an id or an identity.
	importing?: _
	// The attributes that force a replacement.
	replace_paths?: [string, ...string]
	// Paths of sensitive values in after (in before, for delete and forget).
	sensitive?: [string, ...string]
	// Absent for a create and a no-op.
	before?: _
	// Absent for a delete, a forget and a no-op.
	after?: _
	// Why a managed resource changes. Only a policy that mentions it gets it.
	cause?: #Cause
}

// #Cause says whether the pull request causes a change, or the change is inherited.
#Cause: {
	kind!: "own" | "inherited" | "unknown"
	#Origin
	// The inherited edits, also of a change that has others. The path is "" for the action itself.
	inherited_edits?: [...{path!: string, #Origin}]
}

// #Origin says where an inherited change comes from, if that is known.
#Origin: {
	source?:       "outside" | "base" | "pull_request"
	pull_request?: int & >0
}

// #Action is the planned action. A replacement is one action in either order;
// the last two create a new object without destroying the old one.
#Action: "create" | "update" | "replace" | "delete" | "forget" | "read" | "no-op" | "create,forget" | "forget,create"

// #Provider describes one provider.
#Provider: {
	version_constraint?: string
}

// #Module is one module block, nested ones too. Its address has no instance
// keys: module.net.module.subnets.
#Module: {
	addr!:   string
	source!: string
	// The version constraint, not the installed version.
	version?: string
}

// #Checked is a check block, or the conditions of one object.
#Checked: {
	addr!: string
	// pass, fail, error or unknown.
	status!: string
	problems?: [string, ...string]
}

// #Unknown replaces a value that is known only after apply.
#Unknown: {$unknown!: true}
