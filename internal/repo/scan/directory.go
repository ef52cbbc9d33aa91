package scan

import (
	"errors"
	"fmt"
	"io/fs"
	"path"
	"slices"
	"strings"
	"sync"

	"github.com/hashicorp/hcl/v2"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/support/lazy"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/tfconfig"
)

// A directory holds the graph-relevant configuration of one directory, as one tool reads it.
type directory struct {
	path             string
	files            []file // the files that the tool reads, sorted, overrides last
	backend          *backend
	locked           bool           // the directory has a dependency lock file
	hasSpecification bool           // it has CUE files of package estate
	spec             *specification // the CUE specification in the directory; nil if it is absent or unreadable
	resources        bool           // it declares at least one resource
	calls            []*moduleCall
	reads            []*read
	workspaces       []workspaceBlock
	locals           map[string]hcl.Expression
	variables        map[string]variable
	cloud            map[string]hcl.Expression // attributes of provider "tfe"
	problems         []*problem.Error
	warnings         []stack.Warning
	outputs          map[string]hcl.Expression
	written          map[string]hcl.Expression // paths that resources write, by reference
	sites            []site
	reparse          func() *directory // parses the files in full; set if the directory was restored from its cacheable summary

	known   []stack.Call // calls with resolved sources; local keys are paths from the root
	through []string     // paths of modules that are called through links
	extra   []file       // var files, lock file and the like that lie in the directory
}

type backend struct {
	kind   string
	fields locationFields
	at     hcl.Range
}

type moduleCall struct {
	name            string
	source, version hcl.Expression
	at              hcl.Range
	variable        bool                      // its source is not constant, so it has no target
	repeated        bool                      // it has count or for_each
	args            map[string]hcl.Expression // the call's arguments; not stored in the scan cache
	target          string                    // the directory of a local module
}

// A read is a data source that reads the state of another stack.
type read struct {
	block, kind, name       string // block is data or ephemeral; kind is terraform_remote_state or tfe_outputs
	backend, config         hcl.Expression
	workspace, organization hcl.Expression
	repetition
	defaults hcl.Expression
	at       hcl.Range
}

// The blocks and attributes that the scan reads. Everything else is left to the tool.
var (
	rootSchema = &hcl.BodySchema{Blocks: []hcl.BlockHeaderSchema{
		{Type: "terraform"}, {Type: "locals"},
		{Type: "variable", LabelNames: []string{"name"}},
		{Type: "module", LabelNames: []string{"name"}},
		{Type: "provider", LabelNames: []string{"name"}},
		{Type: "data", LabelNames: []string{"type", "name"}},
		{Type: "ephemeral", LabelNames: []string{"type", "name"}},
		{Type: "output", LabelNames: []string{"name"}},
		{Type: "check", LabelNames: []string{"name"}},
	}}
	checkSchema = &hcl.BodySchema{Blocks: []hcl.BlockHeaderSchema{
		{Type: "data", LabelNames: []string{"type", "name"}},
	}}
	terraformSchema = &hcl.BodySchema{Blocks: []hcl.BlockHeaderSchema{
		{Type: "backend", LabelNames: []string{"type"}}, {Type: "cloud"},
	}}
	outputSchema = optionalSchema("value", "sensitive", "ephemeral")
	readSchema   = optionalSchema("backend", "config", "workspace", "organization", "count", "for_each", "defaults")
	cloudSchema  = optionalSchema("hostname", "organization")
)

func optionalSchema(names ...string) *hcl.BodySchema {
	schema := &hcl.BodySchema{}
	for _, name := range names {
		schema.Attributes = append(schema.Attributes, hcl.AttributeSchema{Name: name})
	}
	return schema
}

func newDirectory(dir string) *directory {
	return &directory{path: dir, locals: map[string]hcl.Expression{}, variables: map[string]variable{}, outputs: map[string]hcl.Expression{}}
}

// fullyParsed returns d with the locals, outputs and module arguments that its cached summary omits.
func (d *directory) fullyParsed() *directory {
	if d.reparse != nil {
		return d.reparse()
	}
	return d
}

func (d *directory) addWarning(cause stack.Cause, text string) {
	d.warnings = append(d.warnings, stack.Warning{Cause: cause, Dir: d.path, Text: text})
}

func relevantNames(entries []fs.DirEntry) (names []string) {
	for _, e := range entries {
		if !e.IsDir() && isStackFile(e.Name()) {
			names = append(names, e.Name())
		}
	}
	return names
}

// readDirectory reads the configuration of dir as tool does. Parse errors become problems of the
// directory, and the rest is kept.
func (t *tree) readDirectory(dir, tool string, cache *Cache) *directory {
	d := newDirectory(dir)
	names, walked := t.dirs[dir]
	if !walked {
		entries, _ := fs.ReadDir(t.files, dir)
		names = relevantNames(entries)
	}
	d.locked = slices.Contains(names, tfconfig.LockFileName)
	from := t.openDirectory(dir)
	defer from.close()
	d.loadAll(t, from, tfconfig.Files(names, tool), tool, cache)
	for _, name := range names {
		if !tfconfig.IsConfiguration(name) {
			d.loadExtra(t, from, path.Join(dir, name))
		}
	}
	return d
}

// loadAll reads the named files and parses them unless they are cached. Either way, d is rebuilt from its cacheable
// summary (a fact) if a summary can represent it.
func (d *directory) loadAll(t *tree, from openDir, names []string, tool string, cache *Cache) {
	data := make(map[string][]byte, len(names))
	for _, name := range names {
		text, f, err := t.readFrom(from, path.Join(d.path, name))
		if err != nil {
			d.addProblem(err)
			continue
		}
		d.files = append(d.files, f)
		data[f.name] = text
	}
	if t.verbatim {
		for _, f := range d.files {
			d.loadFile(data[f.name], f.name)
		}
		return
	}
	key := cacheKey(d.path, tool, d.files)
	known, ok := cache.get(key)
	if !ok {
		for _, f := range d.files {
			d.loadFile(data[f.name], f.name)
		}
		if known, ok = d.toFact(data); ok {
			cache.put(key, known)
		}
	}
	if ok {
		d.restoreFact(known)
		d.reparse = sync.OnceValue(func() *directory {
			full := newDirectory(d.path)
			for _, f := range d.files {
				if text, _, err := t.readFile(f.name); err == nil { // the values of an unreadable file stay unknown
					full.loadFile(text, f.name)
				}
			}
			return full
		})
	}
}

// clause matches the package clause of a specification's CUE file.
var clause = lazy.Regexp(`(?m)^\s*package\s+estate\b`)

// loadExtra records a file that is part of a stack but is not configuration.
func (d *directory) loadExtra(t *tree, from openDir, name string) {
	data, f, err := t.readFrom(from, name)
	if errors.Is(err, fs.ErrNotExist) && isVariables(name) { // usually the var file is a link to a file that git ignores
		real, via, _ := t.resolveLinks(name)
		f, err = file{name: name, also: append(via, real)}, nil
		d.addWarning(stack.MissingVarFile, quotePath(name)+" links to "+quotePath(real)+", which does not exist; create it or remove the link")
	}
	if err != nil {
		d.addProblem(err)
		return
	}
	if path.Ext(name) == ".cue" {
		if !clause().Match(data) {
			return
		}
		d.hasSpecification = true
	}
	d.extra = append(d.extra, f)
}

func (d *directory) addProblem(err error) {
	var p *problem.Error
	if !errors.As(err, &p) {
		p = problem.New(api.Invalid, "%s: %w", quotePath(d.path), err)
	}
	d.problems = append(d.problems, p)
}

func (d *directory) loadFile(data []byte, name string) {
	body, diags := parseRelevant(data, name)
	d.recordDiagnostics(diags)
	if body != nil {
		d.mergeFile(body, tfconfig.IsOverride(name))
		d.findSites(body, data, tfconfig.IsOverride(name))
	}
}

// errorsMax limits the errors reported per file. A file that is not configuration at all has one at
// every byte.
const errorsMax = 10

// recordDiagnostics keeps the first errors with their position.
func (d *directory) recordDiagnostics(diags hcl.Diagnostics) {
	diags = slices.DeleteFunc(slices.Clone(diags), func(d *hcl.Diagnostic) bool { return d.Severity != hcl.DiagError })
	for i, diag := range diags {
		if i == errorsMax {
			d.problems = append(d.problems, problem.New(api.Invalid, "%s: %d more errors", errorPosition(diag, d.path), len(diags)-i))
			return
		}
		text := strings.TrimSuffix(diag.Summary, ".")
		if diag.Detail != "" {
			text += ": " + strings.Join(strings.Fields(diag.Detail), " ")
		}
		d.problems = append(d.problems, &problem.Error{Code: api.Invalid, Message: errorPosition(diag, d.path) + ": " + text, Cause: diag})
	}
}

// errorPosition returns the position of an error, or the directory that it is in.
func errorPosition(diag *hcl.Diagnostic, dir string) string {
	if diag.Subject == nil {
		return quotePath(dir)
	}
	return formatPosition(*diag.Subject)
}

// formatPosition returns file:line:column, relative to the root.
func formatPosition(r hcl.Range) string {
	return fmt.Sprintf("%s:%d:%d", quotePath(r.Filename), r.Start.Line, r.Start.Column)
}
