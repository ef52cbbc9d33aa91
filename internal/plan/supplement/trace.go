package supplement

import (
	"slices"

	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/tfconfig"
)

// TraceBlocks returns the [plan.Supplement.Blocks] of a plan that was made from sources.
func TraceBlocks(p *plan.Plan, sources tfconfig.Sources) map[string]plan.TracedBlock {
	var addresses []string
	for _, c := range slices.Concat(p.Changes, p.Deferred) {
		if c.Action != plan.NoOp && c.Action != plan.Read {
			addresses = append(addresses, c.BlockAddress())
		}
	}
	for _, invocation := range p.Invocations {
		addresses = append(addresses, invocation.BlockAddress())
	}
	for _, o := range p.Outputs {
		if o.Action != plan.NoOp {
			addresses = append(addresses, "output."+o.Name)
		}
	}
	if len(addresses) == 0 {
		return nil
	}

	slices.Sort(addresses)
	graph := tfconfig.New(sources)
	blocks := map[string]plan.TracedBlock{}
	for _, address := range slices.Compact(addresses) {
		if b, traced := traceBlock(graph, address); traced {
			blocks[address] = b
		}
	}
	return blocks
}

// valueless lists the meta-arguments that set no attribute of a resource instance. for_each is still traced where an
// attribute refers to each.value.
var valueless = []string{"count", "for_each", "depends_on"}

func traceBlock(graph *tfconfig.Graph, address string) (_ plan.TracedBlock, traced bool) {
	arguments, found := graph.Arguments(address)
	b := plan.TracedBlock{Arguments: map[string]plan.Trace{}, Ignored: listIgnoredAttributes(graph, address)}
	for _, name := range arguments {
		if slices.Contains(valueless, name) {
			continue
		}
		feed, traced := graph.Feeds(address, name)
		if !traced {
			return b, false
		}
		b.Arguments[name] = plan.Trace{Digest: feed.Digest(), Variables: feed.Variables, ReadsFiles: feed.ReadsFiles}
	}
	return b, found
}
