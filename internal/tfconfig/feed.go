package tfconfig

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"
)

// A Feed is the code from which some attributes of a resource get their values.
type Feed struct {
	Declarations []*Declaration // sorted by name; empty if the block does not set the attribute
	Variables    []string       // the sorted names of the root module's variables that the code reads
	ReadsFiles   bool           // the code also depends on files other than configuration, such as a template or a script
}

// Feeds returns the declarations from which the arguments of a block get their values, directly or indirectly. These include
// the arguments themselves, locals, variables, module calls, outputs, data sources and other resources.
// Without arguments, it covers the whole block. address has no instance keys, as in
// module.app.aws_iam_policy.this or output.id.
//
// traced is false if the block is missing, or if a module on the way is missing or cannot be parsed.
func (g *Graph) Feeds(address string, arguments ...string) (f Feed, traced bool) {
	t := tracer{graph: g, seen: map[*Declaration]bool{}, traced: true}
	moduleKey, block := splitAddress(address)
	if len(arguments) == 0 {
		t.addBlock(moduleKey, block)
	} else {
		t.addArguments(moduleKey, block, arguments...)
	}
	_, found := g.Declarations(moduleKey, block)

	slices.SortStableFunc(t.feed.Declarations, func(a, b *Declaration) int {
		return cmp.Or(strings.Compare(a.Module, b.Module), strings.Compare(a.Block, b.Block), strings.Compare(a.Argument, b.Argument),
			strings.Compare(a.File, b.File), a.Line-b.Line)
	})
	slices.Sort(t.feed.Variables)
	t.feed.Variables = slices.Compact(t.feed.Variables)
	return t.feed, t.traced && found
}

// OwnFeed is [Graph.Feeds] for one argument, but leaves out the code of other managed resources, because a plan shows their
// changes separately. It skips whatever it cannot trace, and does not sort the declarations.
func (g *Graph) OwnFeed(address, argument string) Feed {
	t := tracer{graph: g, seen: map[*Declaration]bool{}, skipsResources: true}
	moduleKey, block := splitAddress(address)
	t.addArguments(moduleKey, block, argument)
	slices.Sort(t.feed.Variables)
	t.feed.Variables = slices.Compact(t.feed.Variables)
	return t.feed
}

// A tracer follows references to collect the declarations of one [Feed].
type tracer struct {
	skipsResources bool
	influence      *Influence // nil unless the tracer collects an [Influence] instead of a feed

	graph  *Graph
	seen   map[*Declaration]bool
	feed   Feed
	traced bool
}

// fileSources are the data sources that read files of the checkout, or run a program in it.
var fileSources = []string{"data.external.", "data.local_file.", "data.local_sensitive_file.", "data.archive_file.", "data.helm_template."}

func (t *tracer) addBlock(moduleKey, block string) {
	t.influence.note(block, wildcard)
	t.addMatching(moduleKey, block, func(d *Declaration) bool { return !d.IsOrdering() })
	if slices.ContainsFunc(fileSources, func(prefix string) bool { return strings.HasPrefix(block, prefix) }) {
		t.noteFiles(moduleKey)
	}
}

func (t *tracer) addArguments(moduleKey, block string, arguments ...string) {
	t.influence.note(block, arguments...)
	t.addMatching(moduleKey, block, func(d *Declaration) bool { return slices.Contains(arguments, d.Argument) })
}

func (t *tracer) addMatching(moduleKey, block string, matches func(*Declaration) bool) {
	m := t.graph.modules[moduleKey]
	if m == nil || m.invalidFile != "" {
		t.traced = false
		return
	}
	t.influence.noteCalls(moduleKey)
	for _, d := range m.blocks[block] {
		if t.seen[d] || !matches(d) {
			continue
		}
		t.seen[d] = true
		t.feed.Declarations = append(t.feed.Declarations, d)
		if d.readsFiles || d.Argument == "provisioner" {
			t.noteFiles(moduleKey)
		}
		for _, r := range d.References {
			t.follow(d, r)
		}
	}
}

// noteFiles records that a module's code reads files. It adds the source and version of the calls that lead to the module,
// because the files may be part of a downloaded package.
func (t *tracer) noteFiles(moduleKey string) {
	t.feed.ReadsFiles = true
	for moduleKey != "" {
		parent, call := FindCall(moduleKey)
		t.addArguments(parent, call, "source", "version")
		moduleKey = parent
	}
}

func (t *tracer) follow(from *Declaration, r Reference) {
	if r.bare || r.single {
		return
	}
	block, rest := r.Target()
	switch kind, name, _ := strings.Cut(block, "."); kind {
	case "each":
		if name != "key" || t.influence != nil { // each.key is part of the instance's address, so it does not depend on the code of for_each
			t.addArguments(from.Module, from.Block, "for_each")
		}
	case "var":
		t.addVariable(from.Module, name)
	case "local":
		isKey := len(rest) > 0 && rest[0] != wildcard
		if isKey {
			t.influence.note(block, rest[0])
		} else {
			t.influence.note(block, wildcard)
		}
		t.addMatching(from.Module, block, func(d *Declaration) bool { return !isKey || d.Argument == "" || d.Argument == rest[0] })
	case "module":
		t.addInstances(from.Module, block, r)
		t.addOutputs(ChildKey(from.Module, block), t.graph.Attribute(from.Module, r))
	case "data", "ephemeral":
		if strings.HasPrefix(name, "terraform_remote_state.") || strings.HasPrefix(name, "tfe_outputs.") {
			t.influence.note(StateOutputs, wildcard)
		}
		t.addBlock(from.Module, block)
	default:
		if t.skipsResources {
			return
		}
		if t.influence != nil {
			t.followAttribute(from, r)
			return
		}
		// An id or arn identifies an object whatever its arguments are, so those arguments are not followed. Changes to the
		// object itself are reviewed separately.
		if attribute := t.graph.Attribute(from.Module, r); attribute == "id" || attribute == "arn" {
			t.addInstances(from.Module, block, r)
		} else {
			t.addBlock(from.Module, block)
		}
	}
}

// addInstances adds the count and for_each arguments that decide which instances of a block a reference reads. A reference to
// one instance by its key does not depend on for_each.
func (t *tracer) addInstances(moduleKey, block string, r Reference) {
	t.addArguments(moduleKey, block, "count")
	if r.splat || t.graph.Attribute(moduleKey, r) == "" {
		t.addArguments(moduleKey, block, "for_each")
	}
}

func (t *tracer) addVariable(moduleKey, name string) {
	if moduleKey == "" { // a plan records the value of a root variable, even if that value is the default
		t.feed.Variables = append(t.feed.Variables, name)
		t.influence.note("var."+name, "default")
		t.addArguments(moduleKey, "var."+name, "type")
		return
	}
	t.addArguments(moduleKey, "var."+name, "type", "default", "nullable")
	parent, call := FindCall(moduleKey)
	t.addArguments(parent, call, name)
}

// addOutputs adds the value of a module's named output, or the values of all its outputs if name is "".
func (t *tracer) addOutputs(moduleKey, name string) {
	if name != "" || t.graph.modules[moduleKey] == nil {
		t.addArguments(moduleKey, "output."+name, "value")
		return
	}
	for _, block := range t.graph.Blocks(moduleKey) {
		if strings.HasPrefix(block, "output.") {
			t.addArguments(moduleKey, block, "value")
		}
	}
}

// Digest identifies the code of a feed. Comments, formatting, file names and the order of blocks do not change it.
func (f Feed) Digest() string {
	h := sha256.New()
	for _, d := range f.Declarations {
		fmt.Fprintf(h, "%q %q\n", d.Name(), d.Code())
	}
	return fmt.Sprintf("%.12x", h.Sum(nil))
}

// Code returns the declaration's text without comments and formatting, for comparison.
func (d *Declaration) Code() string {
	if d.code == "" {
		d.code = normalise(d.File, d.Text)
	}
	return d.code
}

func normalise(file, text string) string {
	var out bytes.Buffer
	if IsJSON(file) {
		if json.Compact(&out, []byte("{"+text+"}")) != nil {
			return text
		}
		return out.String()
	}

	// Append a line break, because the closing marker of a heredoc needs one.
	tokens, _ := hclsyntax.LexConfig([]byte(text+"\n"), file, hcl.InitialPos)
	tokens = slices.DeleteFunc(tokens, func(t hclsyntax.Token) bool {
		return t.Type == hclsyntax.TokenComment || t.Type == hclsyntax.TokenNewline
	})
	closers := []hclsyntax.TokenType{hclsyntax.TokenCBrack, hclsyntax.TokenCBrace, hclsyntax.TokenCParen}
	for i, token := range tokens {
		// A comma always has a next token, because the last token is EOF.
		isTrailingComma := token.Type == hclsyntax.TokenComma && slices.Contains(closers, tokens[i+1].Type)
		if !isTrailingComma {
			fmt.Fprintf(&out, "%q", token.Bytes)
		}
	}
	return out.String()
}
