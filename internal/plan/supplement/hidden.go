package supplement

import (
	"maps"
	"slices"
	"strings"

	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/plan/mark"
	"github.com/assize-iac/assize/internal/tfconfig"
)

// TraceHidden returns the [plan.Supplement.Hidden] of a plan that was made from sources, or nil if a module is missing or invalid.
func TraceHidden(p *plan.Plan, sources tfconfig.Sources) *plan.HiddenCode {
	graph := tfconfig.New(sources)
	lacksModule := slices.ContainsFunc(p.Modules, func(call plan.ModuleCall) bool {
		_, found := sources[strings.ReplaceAll(strings.TrimPrefix(call.Address, "module."), ".module.", ".")]
		return !found
	})
	if len(sources[""]) == 0 || lacksModule || graph.InvalidFile() != "" {
		return nil
	}

	influence := graph.NewInfluence()
	for _, moduleKey := range slices.Sorted(maps.Keys(sources)) {
		for _, block := range graph.Blocks(moduleKey) {
			addHiddenEffects(influence, graph, moduleKey, block)
		}
	}
	for _, c := range p.Changes {
		if c.Mode != "managed" || (c.Action != plan.Update && c.Action != plan.Replace) {
			continue
		}
		unknown, _ := c.AfterUnknown.(map[string]any)
		for _, attribute := range slices.Sorted(maps.Keys(unknown)) {
			if mark.Any(unknown[attribute]) {
				influence.AddOwnFeed("the unknown value of "+c.BlockAddress()+"."+attribute, c.BlockAddress(), attribute)
			}
		}
	}
	if !influence.IsTraced() {
		return nil
	}
	return &plan.HiddenCode{Effects: influence.Effects, Providers: listProviderUsers(graph, sources),
		Modules: digestModules(p, graph), Outputs: traceOutputs(p, graph)}
}

// addHiddenEffects adds the effects of a block that no plan shows.
func addHiddenEffects(influence *tfconfig.Influence, graph *tfconfig.Graph, moduleKey, block string) {
	address := tfconfig.ModulePrefix(moduleKey) + block
	declarations, _ := graph.Declarations(moduleKey, block)
	arguments, _ := graph.Arguments(address)
	kind, rest, _ := strings.Cut(block, ".")
	dataType, _, _ := strings.Cut(rest, ".")

	switch kind {
	case "var", "local", "output":
	case "terraform", "module": // OpenTofu evaluates variables in backends, in encryption and in the sources of modules
		for _, d := range declarations {
			if kind == "terraform" || d.Argument == "source" || d.Argument == "version" {
				influence.AddReferences("the "+d.Argument+" of "+address, d)
			}
		}
	case "provider":
		influence.AddArguments("the settings of "+address, moduleKey, block, slices.DeleteFunc(arguments, plan.IsDefaultLabels)...)
	case "data", "ephemeral", "action", "local_file", "local_sensitive_file":
		// Local files count because a program may read them, with effects that the plan does not show.
		if kind != "data" || !plan.IsLookup(dataType) {
			influence.AddArguments(address, moduleKey, block, arguments...)
		}
	default:
		for _, d := range declarations {
			if d.Argument == "lifecycle" && strings.Contains(d.Text, "prevent_destroy") { // OpenTofu evaluates variables there
				influence.AddReferences("the lifecycle of "+address, d)
			}
		}
		for _, argument := range arguments {
			if plan.IsHiddenArgument(argument) || (kind == "check" && argument == "data") {
				influence.AddArguments("the "+argument+" of "+address, moduleKey, block, argument)
			}
		}
	}
}

// listProviderUsers returns the [plan.HiddenCode.Providers] of a configuration.
func listProviderUsers(graph *tfconfig.Graph, sources tfconfig.Sources) map[string][][]string {
	users := map[string][][]string{}
	for _, moduleKey := range slices.Sorted(maps.Keys(sources)) {
		var calls []string
		for key := moduleKey; key != ""; {
			var call string
			key, call = tfconfig.FindCall(key)
			calls = append(calls, call)
		}

		declared := tfconfig.ReadRequiredProviders(sources[moduleKey])
		for _, name := range slices.Sorted(maps.Keys(declared)) {
			users[declared[name]] = append(users[declared[name]], calls)
		}
		for _, block := range graph.Blocks(moduleKey) {
			if name := nameProvider(block); name != "" && name != "terraform" && declared[name] == "" {
				users["hashicorp/"+name] = append(users["hashicorp/"+name], append([]string{block}, calls...))
			}
		}
	}
	for _, source := range tfconfig.ReadRequiredProviders(sources[""]) {
		delete(users, source)
	}
	return users
}

// nameProvider returns the local name of the provider that a block uses by default, or "".
func nameProvider(block string) string {
	kind, rest, _ := strings.Cut(block, ".")
	switch kind {
	case "var", "local", "output", "module", "terraform", "moved", "import", "removed", "check":
		return ""
	case "data", "ephemeral", "action", "provider":
		kind, _, _ = strings.Cut(rest, ".")
	}
	name, _, _ := strings.Cut(kind, "_")
	return name
}
