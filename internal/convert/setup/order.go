package setup

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/stack"
)

// maxGroupSize limits how many stacks one execution order group may add to a stack's `after` list.
const maxGroupSize = 500

// convertOrder turns dependencies into depends_on, and order groups into after.
func (d *draft) convertOrder(projects []*project) {
	for _, s := range d.projectFiles {
		d.orderGroups(s)
	}

	for _, p := range projects {
		l := p.settings
		l.DependsOn = append(l.DependsOn, d.findUpstreamKeys(p, p.dependsOn)...)
		for _, key := range d.findUpstreamKeys(p, p.after) {
			if !slices.Contains(l.DependsOn, key) {
				l.After = append(l.After, literal(settings.QuoteGlob(string(key))))
			}
		}
		l.DependsOn = slices.Compact(slices.Sorted(slices.Values(l.DependsOn)))
		l.After = slices.Compact(slices.Sorted(slices.Values(l.After)))
	}
}

// findUpstreamKeys returns the stack keys of the upstream projects. It omits the projects that p's Terragrunt
// dependency blocks already name.
func (d *draft) findUpstreamKeys(p *project, upstream []*project) (keys []literal) {
	for _, other := range upstream {
		if other.key == "" {
			p.skip(fmt.Sprintf("depends on %q, which is not a converted %s project", cmp.Or(other.Name, other.Dir), p.source.product))
		} else if other.key != p.key && !d.unitDependsOn(p, other) {
			keys = append(keys, literal(other.key))
		}
	}
	return keys
}

// orderGroups puts each project after the previous group. That suffices, because after is transitive.
func (d *draft) orderGroups(s *source) {
	byGroup := map[int][]*project{}
	for _, p := range s.projects {
		if p.key != "" {
			byGroup[p.group] = append(byGroup[p.group], p)
		}
	}
	groups := slices.Sorted(maps.Keys(byGroup))
	previous := func(p *project) []*project {
		if i := slices.Index(groups, p.group); i > 0 && p.key != "" {
			return byGroup[groups[i-1]]
		}
		return nil
	}

	// A generated project file derives its order groups from the Terragrunt units' dependency blocks, which are more
	// precise. Ignore the groups if the dependency blocks explain them all.
	unexplained := func(p *project) bool {
		return previous(p) != nil && !slices.ContainsFunc(previous(p), func(other *project) bool { return d.unitDependsOn(p, other) })
	}
	if !slices.ContainsFunc(s.projects, unexplained) {
		return
	}

	for _, p := range s.projects {
		if len(previous(p)) > maxGroupSize {
			p.skip(fmt.Sprintf("the previous order group has more than %d projects; list patterns for them in after", maxGroupSize))
		} else {
			p.after = append(p.after, previous(p)...)
		}
	}
}

// ignoreCircularReads drops the order that state reads give projects within a cycle, and reports
// whether it changed anything. The other tools infer no order, so such a cycle never blocked them.
func (d *draft) ignoreCircularReads(graph stack.Graph) (changed bool) {
	for _, edge := range graph.Shape().Edges {
		from, fromErr := stack.ParseKey(edge.From)
		to, toErr := stack.ParseKey(edge.To)
		if edge.Kind != api.ReadsState || fromErr != nil || toErr != nil || graph.Cycle(from) == "" || !slices.Contains(graph.Dependencies(to), from) {
			continue
		}

		for _, p := range d.projects[from.Path] {
			if p.key == edge.From && !slices.Contains(p.settings.IgnoreInferred, literal(edge.To)) {
				p.settings.IgnoreInferred, changed = append(p.settings.IgnoreInferred, literal(edge.To)), true
				d.review.add("reads states in a cycle, so ignore_inferred leaves those reads unordered, as before; remove the entries that should give an order", p.key)
			}
		}
	}
	return changed
}
