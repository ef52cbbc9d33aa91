package plan

import "strings"

// HiddenCode names the code whose effects a plan does not show, such as a provisioner and the variables that feed it.
// Blocks and arguments are named as in package tfconfig, without their module.
type HiddenCode struct {
	// Effects describes what each argument influences that a plan does not show, by block and argument. The argument *
	// stands for all arguments.
	Effects map[string]map[string]string `json:"effects,omitempty"`
	// Providers lists, for each provider that the root module does not declare, the places that use it. Each place is a
	// list of blocks: the resource or data source, if any, and the module calls that lead to its module.
	Providers map[string][][]string `json:"providers,omitempty"`
	// Modules has the digests of the code of downloaded modules, by module key, block and argument.
	Modules map[string]map[string]map[string]string `json:"modules,omitempty"`
	// Outputs describes the code of the outputs that the plan updates, by name.
	Outputs map[string]OutputFeed `json:"outputs,omitempty"`
}

// An OutputFeed describes where an output gets its value.
type OutputFeed struct {
	// Code has the arguments that feed it, as [HiddenCode.Effects] does. It omits those of managed resources.
	Code map[string]map[string]string `json:"code,omitempty"`
	// ReadsChange means that this code refers to a resource that the plan changes, or to a data source that the apply reads.
	ReadsChange bool `json:"reads_change,omitempty"`
}

// IsLookup reports whether a type of data source is known only to read from its provider's cloud. Any other may
// run a program, or send its arguments elsewhere.
func IsLookup(dataType string) bool {
	switch provider, _, _ := strings.Cut(dataType, "_"); provider {
	case "aws", "awscc", "azuread", "azurerm", "google":
		return dataType != "aws_lambda_invocation"
	}
	return false
}

// IsDefaultLabels reports whether an argument of a provider sets default tags, which the plans of its resources show.
func IsDefaultLabels(argument string) bool {
	return argument == "default_tags" || argument == "default_labels"
}

// IsHiddenArgument reports whether no plan shows an argument of a resource: a provisioner, its connection, or a write-only argument.
func IsHiddenArgument(argument string) bool {
	return argument == "provisioner" || argument == "connection" || strings.HasSuffix(argument, "_wo")
}
