package cause

import (
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/plan/codeedit"
	"github.com/assize-iac/assize/internal/tfconfig"
)

// Limits of a [Reach], which is stored with its run. Beyond them, the edits count as untraceable.
const (
	linksMax = 10_000
	keysMax  = 1000
)

// Edits describe what a pull request does to the inputs of one stack.
type Edits struct {
	codeedit.Versions
	Files    []string // every changed file of the repository
	Given    []string // the variables that the command line sets
	Upstream []string // the variables that get the outputs of other stacks
}

// Trace follows the references of both versions of a configuration, from the edits to the arguments of resources.
func Trace(e Edits) *Reach {
	if e.Unreadable {
		return &Reach{Opaque: true}
	}
	t := tracer{Edits: e, reach: &Reach{Blocks: map[string]map[string]Link{}}, keys: map[string][][]string{}}
	t.editsFiles = slices.ContainsFunc(e.Files, mayBeRead)
	for _, g := range slices.Compact([]*tfconfig.Graph{e.Base, e.Head}) {
		for _, module := range g.Modules() {
			for _, block := range g.Blocks(module) {
				t.traceBlock(g, module, block)
			}
		}
	}
	t.followUses()
	t.reach.Opaque = t.reach.Opaque || t.editsFiles
	t.reach.Keys = t.listKeys()
	t.reach.OnlyKeyed = len(t.reach.Keys) > 0 && t.links&Edited == 0 && !t.reach.DefaultLabels
	return t.reach.Limit()
}

// Limit returns r, or a reach that traces nothing if r is too large to store. r may be nil.
func (r *Reach) Limit() *Reach {
	if r == nil {
		return nil
	}
	links := 0
	for _, arguments := range r.Blocks {
		links += len(arguments)
	}
	if links > linksMax || len(r.Keys) > keysMax {
		return &Reach{Opaque: true}
	}
	return r
}

// mayBeRead reports whether the edit of a file can have an effect that no reference shows, as that of a lock file or a chart can.
func mayBeRead(file string) bool {
	name := path.Base(file)
	isVarFile := strings.HasSuffix(name, ".tfvars") || strings.HasSuffix(name, ".tfvars.json")
	return !tfconfig.IsConfiguration(name) && !isVarFile && path.Ext(name) != ".md"
}

type tracer struct {
	Edits
	editsFiles bool

	reach *Reach
	links Link // those of all arguments together
	uses  []use
	keys  map[string][][]string // the results of [listEditedKeys], by the name of the declaration or variable
}

// A use is a reference from the code of an argument to a managed resource.
type use struct {
	tfconfig.Use
	block, argument string
}

func (t *tracer) traceBlock(g *tfconfig.Graph, module, block string) {
	address := tfconfig.ModulePrefix(module) + block
	arguments, _ := g.Arguments(address)
	kind, _, _ := strings.Cut(block, ".")
	isCall := kind == "module"
	if isCall || tfconfig.IsResource(block) {
		_, inBase := t.Base.Declarations(module, block)
		_, inHead := t.Head.Declarations(module, block)
		if inBase != inHead {
			t.addLink(address, wholeBlock, Edited)
			return
		}
	}

	for _, argument := range arguments {
		repeats := argument == "count" || argument == "for_each"
		switch {
		case repeats && (isCall || tfconfig.IsResource(block)):
			t.traceArgument(g, address, argument, instances)
		case tfconfig.IsResource(block):
			t.traceArgument(g, address, argument, argument)
		case isCall && (argument == "source" || argument == "version"):
			t.traceArgument(g, address, argument, wholeBlock)
		case isCall && argument == "providers", slices.Contains([]string{"terraform", "provider", "moved", "import", "removed"}, kind):
			t.traceSetting(g, address, kind, argument)
		}
	}
}

// traceArgument stores the link of an argument under a name.
func (t *tracer) traceArgument(g *tfconfig.Graph, address, argument, name string) {
	feed := g.OwnFeed(address, argument)
	t.addLink(address, name, t.linkFeed(g, feed))
	for _, u := range g.ListUses(feed) {
		t.uses = append(t.uses, use{Use: u, block: address, argument: name})
	}
}

// traceSetting notes the edit of an argument that belongs to no single resource.
func (t *tracer) traceSetting(g *tfconfig.Graph, address, kind, argument string) {
	switch {
	case t.linkFeed(g, g.OwnFeed(address, argument))&(Edited|Keyed) == 0:
	case kind == "provider" && plan.IsDefaultLabels(argument):
		t.reach.DefaultLabels = true
	default:
		t.reach.Opaque = true
		t.reach.Refactors = t.reach.Refactors || kind == "moved" || kind == "import" || kind == "removed"
	}
}

func (t *tracer) linkFeed(g *tfconfig.Graph, feed tfconfig.Feed) (link Link) {
	for _, d := range feed.Declarations {
		link |= t.linkRevision(d.Name(), t.Declarations)
		for module := d.Module; module != ""; {
			parent, call := tfconfig.FindCall(module)
			name := tfconfig.ModulePrefix(parent) + call
			link |= t.linkRevision(name+".source", t.Declarations) | t.linkRevision(name+".version", t.Declarations)
			module = parent
		}
	}
	for _, name := range feed.Variables {
		link |= t.linkRevision(name, t.Variables) | t.linkRevision("var."+name+".default", t.Declarations)
		if slices.Contains(t.Given, name) {
			link |= Edited
		}
		if slices.Contains(t.Upstream, name) {
			link |= ReadsState
		}
	}
	if feed.ReadsFiles && t.editsFiles {
		link |= Edited
	}
	for _, source := range g.ListDataSources(feed) {
		if tfconfig.IsStateRead(source) {
			link |= ReadsState
		} else if len(t.Declarations)+len(t.Variables) > 0 { // the tool defers a data source if anything that it depends on changes
			link |= Follows
		}
	}
	return link
}

// linkRevision returns the link of a declaration or variable, which is 0 unless it is among the edited ones.
func (t *tracer) linkRevision(name string, edited map[string]codeedit.Revision) Link {
	r, found := edited[name]
	if !found {
		return 0
	}
	if _, known := t.keys[name]; !known {
		t.keys[name] = listEditedKeys(r)
	}
	if t.keys[name] == nil {
		return Edited
	}
	return Keyed
}

// listEditedKeys is [tfconfig.ListEditedKeys] for a revision.
func listEditedKeys(r codeedit.Revision) (paths [][]string) {
	if len(r.Before) == 1 && len(r.After) == 1 {
		paths = tfconfig.ListEditedKeys(r.Before[0], r.After[0])
	}
	// Each member of a local object is a declaration of its own, whose key comes first.
	d := slices.Concat(r.Before, r.After)[0]
	if !strings.HasPrefix(d.Block, "local.") || d.Argument == "" {
		return paths
	}
	if paths == nil {
		return [][]string{{d.Argument}}
	}
	for i, keys := range paths {
		paths[i] = append([]string{d.Argument}, keys...)
	}
	return paths
}

func (t *tracer) listKeys() (all [][]string) {
	for _, name := range slices.Sorted(maps.Keys(t.keys)) {
		for _, keys := range t.keys[name] {
			var digests []string
			for _, key := range keys {
				digests = append(digests, digestKey(key))
			}
			all = append(all, digests)
		}
	}
	return all
}

// addLink reports whether the link is new.
func (t *tracer) addLink(block, argument string, link Link) bool {
	if link&^t.reach.Blocks[block][argument] == 0 {
		return false
	}
	if t.reach.Blocks[block] == nil {
		t.reach.Blocks[block] = map[string]Link{}
	}
	t.reach.Blocks[block][argument] |= link
	t.links |= link
	return true
}

// followUses passes the links of resources on to the arguments that refer to them, until nothing changes.
func (t *tracer) followUses() {
	for added := true; added; {
		added = false
		for _, u := range t.uses {
			added = t.addLink(u.block, u.argument, t.linkUse(u.Use)) || added
		}
	}
}

func (t *tracer) linkUse(u tfconfig.Use) Link {
	used := &plan.Change{Address: u.Address}
	all := t.reach.linkOfAny(used)
	link := t.reach.linkOf(used, "") | t.reach.linkOf(used, u.Attribute)
	if u.Attribute == "" {
		link |= all
	}
	if all&^ReadsState != 0 { // any edit may replace the object, whose attributes are then unknown
		link |= Follows
	}
	return link
}
