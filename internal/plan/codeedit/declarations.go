package codeedit

import (
	"slices"
	"strings"

	"github.com/assize-iac/assize/internal/support/lazy"
	"github.com/assize-iac/assize/internal/tfconfig"
)

// A finder compares the planned configuration (head) with its version in the base commit.
type finder struct {
	Stack
	former     Former
	files      []string // the edited variable files and templates; see [Stack.listOtherFiles]
	base, head *tfconfig.Graph
}

var (
	otherBlocks   = []string{"check", "local", "module", "output", "provider", "var"}
	metaArguments = []string{"connection", "count", "depends_on", "for_each", "lifecycle", "provider", "provisioner"}
)

// listArguments returns the arguments and nested blocks of a managed resource.
func (f finder) listArguments(moduleKey, block string) (arguments []string) {
	words := strings.Split(block, ".")
	if len(words) != 2 || slices.Contains(otherBlocks, words[0]) {
		return nil
	}
	declarations, _ := f.head.Declarations(moduleKey, block)
	for _, d := range declarations {
		if !slices.Contains(metaArguments, d.Argument) {
			arguments = append(arguments, d.Argument)
		}
	}
	return slices.Compact(slices.Sorted(slices.Values(arguments)))
}

var (
	encodingCall   = lazy.Regexp(`\b(jsonencode|yamlencode|templatefile|templatestring)\(|<<-?\w+\r?\n`)
	documentSource = lazy.Regexp(`^data\.(\w+_policy_document|\w+_iam_policy|\w*cloudinit_config|template_file)\.`)
)

func buildsDocument(d *tfconfig.Declaration) bool {
	return encodingCall().MatchString(d.Text) || documentSource().MatchString(d.Block)
}

// A name identifies the declarations of one argument in both the base and the planned configuration.
type name struct{ module, block, argument string }

func (f finder) findRevisions(address, argument string) (found []revision) {
	feed := f.head.OwnFeed(address, argument)
	if !slices.ContainsFunc(feed.Declarations, buildsDocument) {
		return nil
	}
	// Trace the argument in the base commit too, because only that version has the declarations that the change removes.
	var names []name
	for _, d := range slices.Concat(feed.Declarations, f.base.OwnFeed(address, argument).Declarations) {
		names = append(names, name{d.Module, d.Block, d.Argument})
		// A downloaded module's code at the base commit is not available, so also compare the source and version
		// arguments of its module block. Only they show that the module has changed.
		parent, call := tfconfig.FindCall(d.Module)
		if _, wasCalled := f.base.Declarations(parent, call); wasCalled {
			names = append(names, name{parent, call, "source"}, name{parent, call, "version"})
		}
	}
	for _, variable := range feed.Variables {
		names = append(names, name{"", "var." + variable, "default"})
	}

	seen := map[name]bool{}
	for _, n := range names {
		if !seen[n] {
			seen[n] = true
			found = append(found, f.compareDeclarations(n)...)
		}
	}
	return slices.Concat(found, f.compareVariables(feed.Variables), f.compareTemplates(feed))
}

func selectDeclarations(g *tfconfig.Graph, n name) []*tfconfig.Declaration {
	all, _ := g.Declarations(n.module, n.block)
	return slices.DeleteFunc(slices.Clone(all), func(d *tfconfig.Declaration) bool { return d.Argument != n.argument })
}

func hasSameCode(before, after []*tfconfig.Declaration) bool {
	return slices.EqualFunc(before, after, func(a, b *tfconfig.Declaration) bool { return a.Code() == b.Code() })
}

// compareDeclarations returns a revision if the named declarations differ between the base and the planned configuration.
// Changes to comments or formatting do not count.
func (f finder) compareDeclarations(n name) []revision {
	before, after := selectDeclarations(f.base, n), selectDeclarations(f.head, n)
	if hasSameCode(before, after) {
		return nil
	}
	dir := f.Dirs[n.module]
	r := revision{before: linesOf(before, dir, 0), after: linesOf(after, dir, 0)}
	r.withheld = slices.ContainsFunc(slices.Concat(before, after), marksSensitive)
	switch kind, label, _ := strings.Cut(n.block, "."); kind {
	case "var":
		r.withheld = r.withheld || n.argument == "default" && (f.isSensitive(n.module, label) || namesSecret(label))
	case "module":
		r.withheld = r.withheld || f.isSensitive(tfconfig.ChildKey(n.module, n.block), n.argument)
	case "local":
		r.withheld = r.withheld || n.argument != "" && namesSecrets(label)
	}
	return []revision{r}
}

var sensitiveCall = lazy.Regexp(`\bsensitive\(`)

func marksSensitive(d *tfconfig.Declaration) bool { return sensitiveCall().MatchString(d.Text) }

// isSensitive reports whether the base or the planned configuration declares a variable sensitive or ephemeral.
func (f finder) isSensitive(moduleKey, variable string) bool {
	for _, g := range []*tfconfig.Graph{f.base, f.head} {
		for _, argument := range []string{"sensitive", "ephemeral"} {
			for _, d := range selectDeclarations(g, name{moduleKey, "var." + variable, argument}) {
				if !strings.Contains(d.Text, "false") {
					return true
				}
			}
		}
	}
	return false
}
