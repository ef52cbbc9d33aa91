// #Plan is the plan document of Assize, format 1: what `assize plan --json`
// prints and what every plan policy is judged against. A policy may not import
// it; copy what it needs, or check fixtures with
//
//	cue vet -c document.cue plan.json -d '#Plan'
//
// The document is not masked: sensitive values stand in it as they are. A value
// that is known only after apply is #Unknown, so a constraint on it is not
// satisfied.
#Plan: {
	format!: 1
	// When the tool made the plan, RFC 3339 in UTC; "" before Terraform 1.5.
	created!: string
	// The caller's words. A rule over them binds nothing.
	actor!:        string
	reason!:       string
	git_revision!: string
	trace_id!:     string
	// Made with -destroy.
	destroy!: bool
	summary!: #Summary
	stats!:   #Stats
	// One entry for each resource instance, no-ops included; [] for an empty
	// plan. addr and deposed together are unique.
	changes!: [...#Change]
	// What each output of the root module would be.
	outputs!: {[string]: _}
	// What the plan cannot show, in words.
	hints!: [...string]
	// By source address.
	providers!: {[string]: #Provider}

	// What follows is left out when it is empty or false.

	// What the tool says; OpenTofu and Terraform before 1.8 say nothing.
	complete?: bool
	// Made with -refresh-only.
	refresh_only?: true
	// Given with -target: the plan is not the whole change.
	targets?: [string, ...string]
	// Given with -replace.
	replace?: [string, ...string]
	modules?: [#Module, ...#Module]
	checks?: [#Checked, ...#Checked]
	// Changes that the tool leaves for a later plan.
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

// #Summary counts what a plan does to real objects.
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

// #Stats says how much a plan looked at.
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
	// Byte for byte as in the plan.
	addr!: string & !=""
	// managed, data, ephemeral or call.
	mode!:   string
	type!:   string
	name!:   string
	action!: #Action

	// What follows is left out when it is empty or false.

	// A replacement that creates first.
	create_before_destroy?: true
	// Where a moved block took it from: protect that address, too.
	previous_addr?: string
	// Key of a deposed object, which repeats the address of the current one.
	deposed?: string
	// Address of the module instance; absent for the root module.
	module?:   string
	index?:    string | number
	provider?: string
	// The tool's reason; its words differ between tools and versions.
	action_reason?: string
	// What the plan says of the import. An identity may stand in for the id.
	importing?: _
	// The attributes that force a replacement.
	replace_paths?: [string, ...string]
	// Paths below after (before, for a delete and a forget) that hold a secret.
	sensitive?: [string, ...string]
	// Absent for a create and a no-op.
	before?: _
	// Absent for a delete, a forget and a no-op.
	after?: _
}

// #Action is what the plan does. A replacement is one action in either order;
// the last two make a new object and leave the old one standing.
#Action: "create" | "update" | "replace" | "delete" | "forget" | "read" | "no-op" | "create,forget" | "forget,create"

// #Provider is what is known of one provider.
#Provider: {
	version_constraint?: string
}

// #Module is one module block, nested ones too. Its address has no instance
// keys: module.net.module.subnets.
#Module: {
	addr!:   string
	source!: string
	// The constraint, not what was installed.
	version?: string
}

// #Checked is a check block, or the conditions of one object.
#Checked: {
	addr!: string
	// pass, fail, error or unknown.
	status!: string
	problems?: [string, ...string]
}

// #Unknown stands where a value is known only after apply.
#Unknown: {$unknown!: true}
