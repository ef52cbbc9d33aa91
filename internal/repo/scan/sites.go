package scan

import (
	"bytes"
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"
	"github.com/zclconf/go-cty/cty"

	"github.com/assize-iac/assize/internal/repo/scan/partial"
)

// A site is an argument that may read files (docs/concepts/scan.md#watched-files).
type site struct {
	expr    hcl.Expression
	kind    siteKind
	block   string         // such as data.archive_file.code
	repeats []*repetition  // the count or for_each of each enclosing block, outermost first
	workDir hcl.Expression // a command's working directory; may be nil
}

type siteKind int

const (
	callSite      siteKind = iota // the argument calls a file function
	fileSite                      // the argument is a file that the provider reads
	directorySite                 // the argument is a directory that the provider reads
	uploadSite                    // the argument names files or directories that a provisioner copies
	mentionSite                   // the argument may name a path that a provider or remote module reads
	passedSite                    // like mentionSite, but the value may also be passed on to a file function
	assignedSite                  // for mentions only: the path is in a value that the repository assigns to a variable
	outputSite                    // the argument is a path that is written, or the path of a state
	commandSite                   // the argument is a command that runs locally
	urlSite                       // the argument is a URL that the provider requests
	symbolsSite                   // the argument is the source of a symbol library
	nearbySite                    // for mentions only: a word of an argument that may be a path in the stack's own directory
)

// pathArguments classifies the arguments that are known to hold paths.
var pathArguments = map[string]map[string]siteKind{
	"data.archive_file":                     archiveArguments,
	"resource.archive_file":                 archiveArguments,
	"ephemeral.archive_file":                archiveArguments,
	"data.local_file":                       {"filename": fileSite},
	"data.local_sensitive_file":             {"filename": fileSite},
	"data.external":                         {"program": commandSite, "query": commandSite},
	"data.http":                             {"url": urlSite},
	"data.sops_file":                        {"source_file": fileSite},
	"resource.local_file":                   {"source": fileSite, "filename": outputSite},
	"resource.local_sensitive_file":         {"source": fileSite, "filename": outputSite},
	"resource.aws_s3_object":                uploadedObject,
	"resource.aws_s3_bucket_object":         uploadedObject,
	"resource.azurerm_storage_blob":         uploadedObject,
	"resource.google_storage_bucket_object": uploadedObject,
	"data.terraform_remote_state":           {"config": outputSite, "path": outputSite, "for_each": outputSite},
}

// uploadedObject describes resources whose source argument may be a local file. They are listed because most other
// arguments named source hold a network address.
var uploadedObject = map[string]siteKind{"source": mentionSite}

var archiveArguments = map[string]siteKind{"source_file": fileSite, "source_dir": directorySite, "output_path": outputSite}

var siteSchema = &hcl.BodySchema{Blocks: slices.Concat(rootSchema.Blocks, symbolsSchema.Blocks, []hcl.BlockHeaderSchema{
	{Type: "resource", LabelNames: []string{"type", "name"}},
	{Type: "action", LabelNames: []string{"type", "name"}},
	{Type: "import"}, {Type: "removed"},
})}

// findSites records the arguments in one file that may read files.
func (d *directory) findSites(body hcl.Body, source []byte, override bool) {
	if !override && !mayHaveSites(source) {
		return
	}
	content, _, _ := body.PartialContent(siteSchema)
	for _, block := range content.Blocks {
		if native, ok := block.Body.(*hclsyntax.Body); ok && !override && !mayHaveSites(hcl.RangeBetween(block.DefRange, native.SrcRange).SliceBytes(source)) {
			continue
		}
		f := siteFinder{d: d, source: source, block: strings.Join(append([]string{block.Type}, block.Labels...), ".")}
		attrs, r := allAttributes(block.Body), &repetition{}
		if block.Type == "symbols" && attrs["source"] != nil {
			d.sites = append(d.sites, site{expr: attrs["source"], kind: symbolsSite, block: f.block})
		}
		if block.Type == "module" || len(block.Labels) == 2 {
			f.arguments, f.mentions = pathArguments[block.Type+"."+block.Labels[0]], mentionSite
			if i := slices.IndexFunc(d.sites, func(s site) bool { return s.block == f.block && len(s.repeats) > 0 }); override && i >= 0 {
				r = d.sites[i].repeats[0]
			}
		}
		if block.Type == "provider" {
			f.mentions = mentionSite
		}
		text, _ := d.constantScope().evalText(attrs["source"])
		if block.Type == "locals" || block.Type == "variable" || block.Type == "module" && strings.HasPrefix(text, ".") {
			f.mentions = passedSite
		}
		if block.Type != "locals" && (attrs["count"] != nil || attrs["for_each"] != nil) {
			*r = repetition{count: attrs["count"], forEach: attrs["for_each"]}
		}
		f.searchBody(block.Body, []*repetition{r})
	}
}

// namesDocument reports whether source may name a file that stacks.ignore hides by default.
func namesDocument(source []byte) bool {
	return bytes.Contains(source, []byte(`.md"`)) || bytes.Contains(source, []byte("README"))
}

func mayHaveSites(source []byte) bool {
	for _, word := range []string{"_file", "../", "external", "provisioner", "symbols", `"http"`, " http ", `_object"`, `_blob"`} {
		if bytes.Contains(source, []byte(word)) {
			return true
		}
	}
	return partial.MayReadFiles(source) || hasComputedPath(source) || namesDocument(source)
}

type siteFinder struct {
	d         *directory
	source    []byte
	block     string
	arguments map[string]siteKind
	mentions  siteKind // the site kind to give to arguments that contain "../"; callSite means that they are skipped
}

func (f siteFinder) searchBody(body hcl.Body, repeats []*repetition) {
	attrs, _ := body.JustAttributes()
	for _, name := range slices.Sorted(maps.Keys(attrs)) {
		text, kind := attrs[name].Range.SliceBytes(f.source), f.arguments[name]
		isSource := name == "source" && strings.HasPrefix(f.block, "module.")
		if kind == outputSite {
			if f.d.written == nil {
				f.d.written = map[string]hcl.Expression{}
			}
			f.d.written[f.block+"."+name] = attrs[name].Expr
		}
		switch {
		case kind == fileSite || kind == directorySite || kind == uploadSite || kind == commandSite || kind == urlSite:
		case kind == outputSite && (name == "filename" || name == "output_path"):
		// in JSON syntax, a provisioner block looks like an attribute
		case name == "provisioner" && bytes.Contains(text, []byte(`"local-exec"`)):
			kind = commandSite
		case partial.MayReadFiles(text):
			kind = callSite
		case kind != outputSite && f.mentions != callSite && !isSource && name != "description" && namesDocument(text),
			kind != outputSite && f.mentions != callSite && !isSource && bytes.Contains(text, []byte("../")):
			kind = f.mentions
		case kind == mentionSite, kind != outputSite && f.mentions == mentionSite && !isSource && hasComputedPath(text):
			kind = mentionSite
		default:
			continue
		}
		at := site{expr: attrs[name].Expr, kind: kind, block: f.block, repeats: repeats}
		if dir := attrs["working_dir"]; dir != nil {
			at.workDir = dir.Expr
		}
		f.d.sites = append(f.d.sites, at)
	}
	native, ok := body.(*hclsyntax.Body)
	if !ok { // in JSON, nested blocks look like attributes, so they have already been searched
		return
	}
	for _, block := range native.Blocks {
		inner, nested := f, repeats
		switch attrs := allAttributes(block.Body); {
		case block.Type == "dynamic" && len(block.Labels) == 1:
			r := &repetition{forEach: attrs["for_each"], iterator: block.Labels[0]}
			if attrs["iterator"] != nil {
				r.iterator = cmp.Or(hcl.ExprAsKeyword(attrs["iterator"]), r.iterator)
			}
			nested = append(slices.Clip(repeats), r)
		case block.Type == "provisioner" && slices.Contains(block.Labels, "local-exec"):
			inner.arguments = map[string]siteKind{"command": commandSite, "environment": commandSite, "interpreter": commandSite}
		case block.Type == "provisioner" && slices.Contains(block.Labels, "remote-exec"):
			inner.arguments = map[string]siteKind{"script": fileSite, "scripts": uploadSite}
		case block.Type == "provisioner" && slices.Contains(block.Labels, "file"):
			inner.arguments = map[string]siteKind{"source": uploadSite}
		case block.Type == "data" && len(block.Labels) == 2: // a data block nested in a check block
			inner.arguments = pathArguments["data."+block.Labels[0]]
		}
		inner.searchBody(block.Body, nested)
	}
}

func allAttributes(body hcl.Body) map[string]hcl.Expression {
	attrs, _ := body.JustAttributes()
	all := make(map[string]hcl.Expression, len(attrs))
	for name, attr := range attrs {
		all[name] = attr.Expr
	}
	return all
}

// visitSites evaluates every argument of a stack that may read files, which records those files as the stack's inputs.
func (s scope) visitSites() {
	s.walkModules(func(d *directory) bool { return len(d.sites) > 0 }, func(module scope) {
		for _, at := range module.d.sites {
			module.visitSite(at, at.repeats)
		}
	})
}

func (s scope) visitSite(at site, repeats []*repetition) {
	if len(repeats) > 0 {
		for instance := range s.instanceScopes(*repeats[0]) {
			instance.visitSite(at, repeats[1:])
		}
		return
	}
	if at.kind == callSite || at.kind == commandSite || at.kind == urlSite || at.kind == outputSite {
		s.Visit(at.expr)
	}
	// An HTTP request reads a published copy of a file, so a change to the local file does not invalidate a saved plan.
	if at.kind == callSite || at.kind == urlSite && s.run.files.root == "" {
		return
	}
	// A change to a file that a provider block names does not invalidate a saved plan either, because such credentials
	// may be renewed before the apply.
	if strings.HasPrefix(at.block, "provider.") && s.run.files.root == "" {
		return
	}
	switch v := s.Eval(at.expr); at.kind {
	case fileSite, directorySite:
		for _, name := range partial.Strings(v) {
			if name != "" {
				s.Files.Use(name, map[siteKind]string{directorySite: "**"}[at.kind], at.expr.Range())
			}
		}
	case symbolsSite:
		s.visitLibrary(relativeSource(s.run.dir, s.d.path), v, at.expr.Range(), map[string]bool{})
	case uploadSite:
		s.visitUpload(at, v)
	case mentionSite, passedSite:
		for _, text := range deepStrings(v) {
			s.run.files.recordMentions(text, at.kind)
		}
		if at.kind == mentionSite && isUnknownVariable(at.expr, v) {
			s.run.files.mentionsUnknown = true
		}
	case outputSite:
		for _, name := range partial.Strings(v) {
			s.run.files.recordWritten(name)
		}
	case commandSite:
		s.visitCommand(at, v)
	case urlSite:
		for _, url := range partial.Strings(v) {
			s.run.files.recordRequest(url, at.expr.Range())
		}
	}
}

// visitUpload records the files or directories in a path, or in a list of paths.
func (s scope) visitUpload(at site, paths cty.Value) {
	for _, v := range cty.DeepValues(paths) {
		if v.IsKnown() && v.CanIterateElements() {
			continue
		}
		for _, name := range partial.Strings(v) {
			if s.run.files.isFile(name) {
				s.Files.Use(name, "", at.expr.Range())
			} else if name != "" {
				s.Files.Use(name, "**", at.expr.Range())
			}
		}
	}
}
