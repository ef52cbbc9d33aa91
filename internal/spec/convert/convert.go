// Package convert generates a CUE specification from the plan of an HCL stack. It runs
// no processes.
//
// Plan JSON records each attribute's references but not its expression. Values
// therefore come from the state, and become references or interpolations where a
// referenced attribute has a matching value (docs/reference/spec.md#conversion-from-hcl). The source
// then tells which of the values no longer follow their inputs.
package convert

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"cuelang.org/go/cue/format"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/spec/convert/native"
	"github.com/assize-iac/assize/internal/spec/schema"
	"github.com/assize-iac/assize/internal/support/problem"
)

// A Stack is the input to a conversion.
type Stack struct {
	Plan      []byte                       // "show -json" output of a fresh plan
	Providers map[string]*schema.Provider  // by source address
	Sources   map[string]map[string][]byte // the configuration's files, by module ("", "net", "net.subnet") and name
	Backend   Backend
	Secret    func(name string) bool // reports whether a name suggests a secret
}

// A Backend is the location of the state. The zero Backend is a local file next to the configuration.
type Backend struct {
	Kind      string // local, s3 and so on
	Config    map[string]any
	Workspace string // the selected workspace
}

// Named reports whether the state belongs to a non-default workspace.
func (b Backend) Named() bool { return b.Workspace != "" && b.Workspace != "default" }

// namesWorkspace reports whether the backend's own settings select the workspace.
func (b Backend) namesWorkspace() bool {
	workspaces, _ := b.Config["workspaces"].(map[string]any)
	return workspaces["name"] == b.Workspace
}

// A Converted is a generated specification.
type Converted struct {
	Text      []byte     // formatted CUE
	Left      []Omission // the parts not converted, by address
	Resources int
	Moved     int // number of resources whose address changes

	from *converter
}

// An Omission is an item that the specification omits or expresses differently.
type Omission struct {
	Address string // the tool's address of a resource, output or provider
	What    string
	Do      string // what the user has to do about the omission; "" if no action is needed
}

// String formats the item as one or two lines.
func (l Omission) String() string {
	if l.Do == "" {
		return l.Address + ": " + l.What
	}
	return fmt.Sprintf("%s: %s\n    %s", l.Address, l.What, l.Do)
}

// Convert writes a stack as a specification.
func Convert(s Stack) (*Converted, error) {
	d, err := native.Decode(s.Plan)
	if err != nil {
		return nil, err
	}
	c := &converter{stack: s, doc: d, sources: native.Read(s.Sources), variables: map[string]string{}, tops: map[string]bool{}, nested: map[string]bool{}, aliases: map[string]string{},
		instantiated: map[*native.ResourceConfig]bool{}}
	c.collectItems()
	c.assignPaths()
	if len(c.items) == 0 {
		return nil, problem.New(api.Invalid, "nothing to import: the stack's state has no resources").WithHint("apply the stack first, or write the specification by hand")
	}
	c.collectProviders()
	c.recordMissing()
	// Render twice. The first pass only finds the omissions, and the names that are needed or conflict. The second pass
	// produces the text.
	_ = c.renderSpecification()
	c.assignAliases()
	text, err := format.Source([]byte(c.renderSpecification()))
	if err != nil {
		return nil, problem.New(api.Internal, "the generated specification is not valid CUE: %w", err)
	}
	out := &Converted{Text: text, Left: c.sortedOmissions(), from: c}
	for _, i := range c.items {
		if i.Mode == native.Managed {
			out.Resources++
		}
		if i.previousAddress() != "" {
			out.Moved++
		}
	}
	return out, nil
}

// A converter converts one stack.
type converter struct {
	stack     Stack
	doc       *native.Document
	sources   map[string]*native.Source
	items     []*item
	providers []*provider
	variables map[string]string // names of the hidden fields of the variables that are referred to
	functions bool              // a function of the tool is called
	left      []Omission
	known     []string // sensitive texts; see [converter.sensitiveSecrets]

	instantiated map[*native.ResourceConfig]bool // the resources that have an instance in the state

	tops    map[string]bool   // fields of the package that are referred to
	nested  map[string]bool   // names of nested fields, which shadow outer fields of the same name
	aliases map[string]string // aliases for fields whose own names are unusable
}

// recordOmission records an item that the specification omits.
func (c *converter) recordOmission(address, do, what string, args ...any) {
	l := Omission{Address: address, What: fmt.Sprintf(what, args...), Do: do}
	if !slices.Contains(c.left, l) {
		c.left = append(c.left, l)
	}
}

func (c *converter) sortedOmissions() []Omission {
	slices.SortStableFunc(c.left, func(a, b Omission) int { return cmp.Or(cmp.Compare(a.Address, b.Address), cmp.Compare(a.What, b.What)) })
	return c.left
}

// recordMissing lists the items that are in the configuration but not the state, and vice versa.
func (c *converter) recordMissing() {
	for _, change := range c.doc.Changes {
		actions := strings.Join(change.Change.Actions, " and ")
		if actions == "no-op" && change.Previous != "" {
			actions = "move"
		} else if actions == "no-op" && change.Change.Importing != nil {
			actions = "import"
		}
		if actions != "no-op" && actions != "read" {
			c.recordOmission(change.Address, "apply the stack, then import it again", "the original stack has a pending change: %s", actions)
		}
	}
	for _, s := range c.sources {
		for _, block := range s.Migrations {
			c.recordOmission(block, "", "blocks omitted: they matter only to a state to which they were not yet applied")
		}
		for _, block := range s.Others {
			if strings.Contains("."+block, ".ephemeral.") {
				c.recordOmission(block, "declare it by hand, from the provider's #Ephemeral", "block omitted: it is not stored in the state")
			} else {
				c.recordOmission(block, "", "block omitted: not supported in specifications")
			}
		}
	}
	c.recordUnusedProviders()
	c.recordUninstantiated("", c.doc.Configuration.Root)
}

// recordUninstantiated lists the resources of a module, and of the modules that it calls, that have no instance.
func (c *converter) recordUninstantiated(prefix string, m *native.Module) {
	for _, r := range m.Resources {
		if c.instantiated[r] {
			continue
		}
		address := prefix + r.Type + "." + r.Name
		if r.Mode == native.Data {
			address = prefix + "data." + r.Type + "." + r.Name
		}
		c.recordOmission(address, "", "omitted: it has no instance in the state")
	}
	for name, call := range m.Calls {
		if call.Module != nil {
			c.recordUninstantiated(prefix+"module."+name+".", call.Module)
		}
	}
}
