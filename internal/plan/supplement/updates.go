package supplement

import (
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"

	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/tfconfig"
)

// digestModules returns the [plan.HiddenCode.Modules] of a plan.
func digestModules(p *plan.Plan, graph *tfconfig.Graph) map[string]map[string]map[string]string {
	modules := map[string]map[string]map[string]string{}
	for _, call := range p.Modules { // a parent comes before the modules that it calls
		key := strings.ReplaceAll(strings.TrimPrefix(call.Address, "module."), ".module.", ".")
		parent, _ := tfconfig.FindCall(key)
		if tfconfig.IsLocalSource(call.Source) && modules[parent] == nil {
			continue
		}
		modules[key] = map[string]map[string]string{}
		for _, block := range graph.Blocks(key) {
			modules[key][block] = digestArguments(graph, key, block)
		}
	}
	return modules
}

func digestArguments(graph *tfconfig.Graph, moduleKey, block string) map[string]string {
	digests := map[string]string{}
	declarations, _ := graph.Declarations(moduleKey, block)
	for _, d := range declarations {
		isProse := d.Argument == "description" && (strings.HasPrefix(block, "var.") || strings.HasPrefix(block, "output."))
		if !isProse {
			sum := sha256.Sum256([]byte(digests[d.Argument] + d.Code()))
			digests[d.Argument] = fmt.Sprintf("%.12x", sum)
		}
	}
	return digests
}

// traceOutputs returns the [plan.HiddenCode.Outputs] of a plan.
func traceOutputs(p *plan.Plan, graph *tfconfig.Graph) map[string]plan.OutputFeed {
	changing := map[string]bool{}
	for i := range p.Changes {
		if c := &p.Changes[i]; c.Action != plan.NoOp {
			changing[c.BlockAddress()] = true
		}
	}
	readsChange := func(d *tfconfig.Declaration) bool {
		return slices.ContainsFunc(d.References, func(r tfconfig.Reference) bool {
			block, _ := r.Target()
			return changing[tfconfig.ModulePrefix(d.Module)+block]
		})
	}

	outputs := map[string]plan.OutputFeed{}
	for _, o := range p.Outputs {
		if o.Action != plan.Update {
			continue
		}
		address := "output." + o.Name
		influence := graph.NewInfluence()
		influence.AddOwnFeed("output", address, "value")
		if influence.IsTraced() {
			outputs[o.Name] = plan.OutputFeed{Code: influence.Effects, ReadsChange: slices.ContainsFunc(graph.OwnFeed(address, "value").Declarations, readsChange)}
		}
	}
	return outputs
}
