package stack

import (
	"cmp"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
)

// describeGraph converts the graph to its sorted API form.
func (b *builder) describeGraph() {
	absent := b.shape.Stacks
	b.shape.Stacks = make([]api.Stack, 0, len(b.keys))
	for i, s := range b.stacks {
		described := s.toAPI(b.keys[i])
		for _, earlier := range b.EarlierCounterparts(s.Key) {
			described.PromotedFrom = append(described.PromotedFrom, earlier.String())
		}
		b.shape.Stacks = append(b.shape.Stacks, described)
	}
	b.shape.Stacks = append(b.shape.Stacks, absent...)
	slices.SortFunc(b.shape.Stacks, func(x, y api.Stack) int { return strings.Compare(x.Key, y.Key) })

	b.shape.Modules = append([]api.StackModule{}, b.modules.shapes...)
	b.shape.Edges = append([]api.Edge{}, b.edges...)
	slices.SortFunc(b.shape.Edges, func(x, y api.Edge) int {
		return cmp.Or(strings.Compare(x.From, y.From), strings.Compare(x.To, y.To),
			strings.Compare(string(x.Kind), string(y.Kind)), strings.Compare(x.Source, y.Source))
	})
	// A stack that is also used as a module yields duplicate edges.
	b.shape.Edges = slices.CompactFunc(b.shape.Edges, func(x, y api.Edge) bool {
		return x.From == y.From && x.To == y.To && x.Kind == y.Kind
	})
	b.shape.Warnings = groupWarnings(b.warnings)
	if all := Texts(b.warnings); len(all) > len(b.shape.Warnings) {
		b.shape.AllWarnings = all
	}
}

func (s Stack) toAPI(key string) api.Stack {
	return api.Stack{
		Key: key, Path: s.Key.Path, Instance: s.Key.Instance, Workspace: s.Workspace, Environment: s.Environment,
		Tool: s.Tool, ToolVersion: s.ToolVersion, State: cmp.Or(s.Declared, s.State).toRef(), WatchPaths: s.watchPaths(), WatchGlobs: slices.Clone(s.WatchGlobs),
		TreeHash: s.TreeHash, Position: s.Position, Terragrunt: s.Unit != "",
		EnvironmentOrder: s.Stage.Position, Component: s.Stage.Component,
	}
}

// sortedTexts returns texts sorted and deduplicated; never nil.
func sortedTexts(texts []string) []string {
	out := append([]string{}, texts...)
	slices.Sort(out)
	return slices.Compact(out)
}
