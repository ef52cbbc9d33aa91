package terragrunt

import (
	"cmp"
	"fmt"
	"io/fs"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/hashicorp/hcl/v2"
	"github.com/zclconf/go-cty/cty"

	"github.com/assize-iac/assize/internal/repo/scan/partial"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/support/problem"
)

// blocksMax bounds the unit and stack blocks of a stack file, with those of nested stacks.
const blocksMax = 10_000

// A StackFile is a terragrunt.stack.hcl with its nested stacks expanded.
type StackFile struct {
	Units       []string // the directories that it generates, sorted
	Templates   []string // the local directories that it copies
	Stacks      []string // the directories of the nested stacks
	Files       []string // the files that decide which units it has
	NeedsValues bool     // the file refers to the variable "values" but is given none, so it is a template
	Problems    []*problem.Error

	name   string
	mounts map[string]*mount // the unit blocks, by the directory that each generates
	blocks int
}

// An expansion is one evaluated stack file, which may itself be generated.
type expansion struct {
	outermost *StackFile
	parent    *mount            // the stack block that generates it; nil for the outermost
	mounts    map[string]*mount // by directory
	reads     *Unit             // records the reads of the stack file's evaluation
	outputsAt string            // position of a dependency block whose outputs may be in the values
}

// A mount is a unit or stack block: a directory that Terragrunt fills from a template.
type mount struct {
	in       *expansion
	dir      string
	source   string // the block's source, with [partial.Hole] for each unknown part
	template string // "" unless the source is one local directory
	values   cty.Value
	auto     *autoinclude // may be nil
	at       hcl.Range
}

// mountAt returns the block that generates exactly dir, or nil. x may be nil.
func (x *expansion) mountAt(dir string) *mount {
	for x != nil {
		if m := x.mounts[dir]; m != nil || x.parent == nil {
			return m
		}
		x = x.parent.in
	}
	return nil
}

// hasValues reports whether name is a values file that Terragrunt generates.
func (x *expansion) hasValues(name string) bool {
	m := x.mountAt(path.Dir(name))
	return m != nil && path.Base(name) == ValuesName && !m.values.IsNull()
}

// realPath returns the file of a template that a generated path is a copy of, or else name.
func (e *evaluation) realPath(name string) string {
	if e.view == nil {
		return name
	}
	for dir := name; dir != "."; dir = path.Dir(dir) {
		switch m := e.view.mountAt(dir); {
		case m == nil:
		case m.template == "":
			return name
		default:
			return path.Join(m.template, name[len(dir):])
		}
	}
	return name
}

// StackFile evaluates the stack file in dir.
func (l *Loader) StackFile(dir string) *StackFile {
	return memoize(&l.stackFiles, dir, func() *StackFile {
		f := &StackFile{name: path.Join(dir, StackName), mounts: map[string]*mount{}}
		l.expandStack(f, dir, nil)
		f.Units, f.Templates, f.Files = slices.Sorted(maps.Keys(f.mounts)), sortedSet(f.Templates), sortedSet(f.Files)
		return f
	})
}

func (l *Loader) expandStack(f *StackFile, dir string, parent *mount) {
	e := &evaluation{Loader: l, unit: &Unit{Dir: dir, Config: path.Join(dir, StackName)}}
	if parent != nil {
		e.view = parent.in
	}
	c := e.openConfig(e.unit.Config, null)
	if parent == nil {
		f.NeedsValues = c.file.needsValues && c.values.IsNull()
	}
	if c.file.sections["include"] != nil {
		c.addProblem(c.file.rangeOf("include"), "include blocks in stack files are not supported", "move the unit blocks into this file")
	}
	e.refuseAutoinclude("terragrunt.autoinclude.stack.hcl")
	x := &expansion{outermost: f, parent: parent, mounts: map[string]*mount{}, reads: e.unit}
	c.describeDependencies()
	c.noteUnsupported(stackSchema)
	if len(e.unit.Dependencies) > 0 {
		x.outputsAt = e.unit.Dependencies[0].Position
	}
	var nested []*mount
	for _, kind := range []string{"unit", "stack"} {
		for _, b := range c.listBlocks(kind) {
			switch m := c.describeBlock(x, kind, b); {
			case m == nil:
			case kind == "unit":
				f.mounts[m.dir] = m
			case c.checkNested(m):
				nested = append(nested, m)
			}
		}
	}
	f.Files, f.Problems = slices.Concat(f.Files, e.unit.Files, e.unit.Absent), append(f.Problems, e.problems...)
	for _, m := range nested {
		if f.blocks <= blocksMax {
			f.Stacks = append(f.Stacks, m.dir)
			l.expandStack(f, m.dir, m)
		}
	}
}

// refuseAutoinclude reports a file beside the configuration that Terragrunt merges without an include block.
func (e *evaluation) refuseAutoinclude(base string) {
	if name := e.realPath(path.Join(e.unit.Dir, base)); e.statPath(name) != missing {
		e.unit.Files = append(e.unit.Files, name)
		e.addProblem(startOf(name), "autoinclude files are not supported", "move its contents into "+path.Base(e.unit.Config))
	}
}

// describeBlock adds a unit or stack block to x. It returns nil for an invalid or disabled one.
func (c *config) describeBlock(x *expansion, kind string, b block) *mount {
	label := b.label
	block, at := attributeOf(c.evalSection(kind), b.name()), c.file.rangeOf(kind, label, "source")
	enabled := truthOf(attributeOf(block, "enabled"), Yes)
	if enabled == No {
		return nil
	}
	x.outermost.blocks++
	if x.outermost.blocks > blocksMax {
		if x.outermost.blocks == blocksMax+1 {
			c.addProblem(at, fmt.Sprintf("%s has more than %d units and stacks", quotePath(x.outermost.name), blocksMax), "split it into several stack files")
		}
		return nil
	}
	dir, below, known := c.locateBlock(b)
	m := &mount{in: x, dir: dir, values: attributeOf(block, "values"), auto: c.readAutoinclude(b), at: at}
	subject, pathAt := fmt.Sprintf("%s %q", kind, label), c.file.rangeOf(kind, label, "path")
	switch {
	case b.unknownKeys || enabled == Maybe:
		c.addProblem(c.file.rangeOf(kind, label), "enabled or the expansion of "+subject+" depends on a command, a secret or the environment", "make it a constant, because it decides which stacks exist")
	case !known:
		c.addProblem(pathAt, "the path of "+subject+" is missing, or depends on a command, a secret or the environment", "make it a constant, because it is the key of a stack")
	case !fs.ValidPath(path.Clean(below)) || m.dir == c.dir():
		c.addProblem(pathAt, "the path of "+subject+" must be below the stack file's directory", "correct path")
	case x.mounts[m.dir] != nil:
		c.addProblem(pathAt, subject+" has the path of another block", "give each block its own path")
	case attributeOf(block, "source").IsNull():
		c.addProblem(at, subject+" has no source", "set source")
	case m.auto != nil && kind == "stack":
		c.addProblem(m.auto.at, "autoinclude blocks are not supported in stack blocks", "move its units into the nested stack's file, with enabled")
	default:
		c.locateTemplate(m, attributeOf(block, "source"))
		x.mounts[m.dir] = m
		return m
	}
	return nil
}

// locateBlock returns the directory that a unit or stack block generates, and its path as written.
func (c *config) locateBlock(b block) (dir, below string, known bool) {
	get := func(name string) cty.Value {
		if expr := findMember(b.expr, name); expr != nil {
			return b.scope.Eval(expr)
		}
		return null
	}

	below, known = partial.Text(get("path"))
	inPlace := truthOf(get("no_dot_terragrunt_stack"), No)
	if inPlace == Yes {
		return path.Join(c.dir(), below), below, known
	}
	return path.Join(c.dir(), StackDir, below), below, known && inPlace == No
}

func (c *config) locateTemplate(m *mount, source cty.Value) {
	options := partial.Strings(source)
	m.source = options[0]
	if len(options) > 1 {
		m.source = partial.Hole
	}
	for _, text := range options {
		if isRemote(text) {
			continue
		}
		copied, below := splitSource(text)
		dir, inside := c.resolvePath(c.dir(), copied+"/"+below)
		if inside {
			m.in.outermost.Templates = append(m.in.outermost.Templates, c.realPath(dir))
		}
		if inside && len(options) == 1 {
			m.template = c.realPath(dir)
		} else {
			c.recordRead(c.dir(), copied+"/"+below, m.at, "the source of a unit")
		}
	}
}

// checkNested reports whether the units of a stack block can be listed.
func (c *config) checkNested(m *mount) bool {
	for outer := m.in.parent; outer != nil; outer = outer.in.parent {
		if outer.template == m.template {
			c.addProblem(m.at, "the stack in "+quotePath(m.template)+" contains itself", "remove the stack block")
			return false
		}
	}
	switch {
	case m.template == "":
		c.addProblem(m.at, "cannot list the units of a stack whose source is remote or not constant", "copy the stack into the repository, or list this directory under stacks.exclude")
	case c.statPath(path.Join(m.template, StackName)) == missing:
		c.addProblem(m.at, quotePath(m.template)+" has no "+StackName, "correct source")
	default:
		return true
	}
	return false
}

// enterGenerated marks the unit as generated by the block m, and adds to its inputs the files and commands that the
// generating stack files use.
func (e *evaluation) enterGenerated(m *mount) {
	e.view = m.in
	u := e.unit
	u.Generated = &Generated{StackFile: m.in.outermost.name, Template: m.template, Source: showHoles(m.source), Position: formatPosition(m.at)}
	if m.auto != nil {
		u.Generated.Autoinclude = &m.auto.at
	}
	for block := m; block != nil; block = block.in.parent {
		reads := block.in.reads
		u.Files, u.Globs, u.Absent = append(u.Files, reads.Files...), append(u.Globs, reads.Globs...), append(u.Absent, reads.Absent...)
		u.Unknowns = append(u.Unknowns, reads.Unknowns...)
		u.Evaluated.Commands = append(u.Evaluated.Commands, reads.Evaluated.Commands...)
		u.Incomplete = cmp.Or(u.Incomplete, block.in.outputsAt)
	}
}

// canRead reports whether the configuration of a generated unit is available.
func (e *evaluation) canRead(m *mount) bool {
	return (m.template != "" || e.options.Fetched) && e.statPath(e.realPath(e.unit.Config)) != missing
}

// describeUnread describes a unit whose template is missing or not in the repository. By
// convention, such a unit reads files in the folders above it, and gets the paths of its
// dependencies as values.
func (e *evaluation) describeUnread(m *mount) {
	u := e.unit
	if m.template != "" {
		u.Files = append(u.Files, e.realPath(u.Config))
		e.addProblem(m.at, quotePath(m.template)+" has no "+ConfigName, "correct source")
		return
	}
	u.Incomplete, u.Source = formatPosition(m.at), Source{Text: "*", Position: formatPosition(m.at)}
	for _, dir := range parentDirs(u.Dir) {
		if dir = e.realPath(dir); !IsGenerated(dir) {
			u.Globs = append(u.Globs, path.Join(settings.QuoteGlob(dir), "*.{hcl,json,tfvars,yaml,yml}"))
		}
	}
	for _, text := range partial.DeepStrings(m.values) {
		e.describeValue(m, text)
	}

	if m.auto != nil {
		c := &config{evaluation: e, file: &file{}, path: u.Config}
		c.owner = c
		c.addAutoinclude()
		c.describeDependencies()
		c.traceUnit()
		for _, text := range partial.DeepStrings(c.mergedInputs()) {
			e.describeValue(m, text)
		}
	}
}

// describeValue interprets a path in the values of a unit whose template cannot be read. It records the path as a
// dependency of the unit, or as a file that the unit reads.
func (e *evaluation) describeValue(m *mount, text string) {
	u := e.unit
	name, inside := e.resolvePath(u.Dir, text)
	switch {
	case !strings.Contains(text, "/"):
	// A value that names the unit's own directory or one of its parents is assumed to be a working directory, and not a
	// path that the unit reads.
	case inside && (name == "." || strings.HasPrefix(u.Dir+"/", name+"/")):
	case inside && m.in.outermost.mounts[name] != nil:
		u.Dependencies = append(u.Dependencies, Dependency{Dir: name, Enabled: Maybe, SkipOutputs: Maybe, Position: formatPosition(m.at), At: m.at})
	case strings.HasPrefix(text, e.root+"/"), inside && strings.HasPrefix(text, "../") && !IsGenerated(name):
		e.recordRead(u.Dir, text, m.at, "a path in values")
	default: // the unit may resolve the path from the root, or from the outermost stack file's directory
		for _, base := range []string{".", path.Dir(m.in.outermost.name)} {
			name, inside := e.resolvePath(base, text)
			if inside && name != "." && !strings.HasPrefix(u.Dir+"/", name+"/") && e.statPath(name) != missing {
				u.Files = append(u.Files, name)
			}
		}
	}
}
