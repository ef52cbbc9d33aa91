package scan

import (
	"cmp"
	"fmt"
	"io/fs"
	"path"
	"strings"

	"github.com/bmatcuk/doublestar/v4"
	"github.com/hashicorp/hcl/v2"

	"github.com/assize-iac/assize/internal/repo/scan/partial"
	"github.com/assize-iac/assize/internal/repo/terragrunt"
	"github.com/assize-iac/assize/internal/settings"
)

const (
	// machinePath stands for a directory name that differs between machines.
	machinePath = terragrunt.MachinePath
	// virtualRoot is the absolute path of every scanned tree, so that abspath and
	// path.cwd give the same graph wherever it is checked out.
	virtualRoot = terragrunt.VirtualCheckout
)

// A fileAccess serves and records the file functions of one evaluation.
type fileAccess struct {
	tree       *tree
	run        *evaluation
	root, home string // absolute; root is "" if the tree is the whole file system

	inputs    map[input]bool
	anchors   map[string]bool // results of abspath for relative paths
	mentioned []mention
	written   []string    // globs for the paths in the tree that the stack writes
	inCommand bool        // a command is being searched
	opaque    []hcl.Range // commands and requests that may read any file
	scripts   [][2]string // the scripts already searched, each as its path and working directory

	mentionsUnknown bool // an argument that may be a path comes from a variable without a known value
}

// An input is a file, or a pattern of files, that the scan has found a stack to read.
type input struct {
	FileInput
	unknown bool // the path is wholly unknown, including its directory
	outside bool // a relative path that leaves the tree
}

// A mention is a path in the tree that an argument names.
type mention struct {
	name      string
	kind      siteKind
	byCommand bool
}

func (a *fileAccess) addMention(name string, kind siteKind) {
	a.mentioned = append(a.mentioned, mention{name, kind, a.inCommand})
}

// moduleFiles implements [partial.Files] for the module in dir.
type moduleFiles struct {
	*fileAccess
	dir string
}

func (m moduleFiles) Use(name, glob string, at hcl.Range) {
	in := input{FileInput: m.locateInput(name, glob)}
	in.Position = fmt.Sprintf("%s:%d", quotePath(at.Filename), at.Start.Line)
	_, inside := m.inTree(in.Path)
	in.outside = !inside && (!path.IsAbs(name) && !strings.HasPrefix(name, "~") || strings.HasPrefix(name, "/"+machinePath+"/"))
	in.unknown = strings.HasPrefix(name, partial.Hole)
	in.Relative = m.isRelative(name)
	m.recordInput(in)
	if in.unknown {
		in.Path = path.Join("/", m.root, m.dir)
		m.recordInput(in)
	}
}

// Abs remembers which absolute paths depend on the stack's location.
func (m moduleFiles) Abs(name string) string {
	abs := m.fileAccess.Abs(name)
	if m.isRelative(name) {
		if m.anchors == nil {
			m.anchors = map[string]bool{}
		}
		m.anchors[abs] = true
	}
	return abs
}

// isRelative reports whether a path starts from the stack's directory, also through abspath or path.cwd.
func (a *fileAccess) isRelative(name string) bool {
	if name = slashPath(name); !path.IsAbs(name) {
		return !strings.HasPrefix(name, "~")
	}
	for i := range len(name) + 1 {
		if (i == len(name) || name[i] == '/') && (a.anchors[name[:i]] || name[:i] == a.root+"/"+a.run.dir) {
			return true
		}
	}
	return strings.HasPrefix(name, "//") && a.anchors["/"]
}

func (a *fileAccess) recordInput(in input) {
	if a.inputs == nil {
		a.inputs = map[input]bool{}
	}
	a.inputs[in] = true
}

// locateInput splits a path and an optional glob into a known absolute path and a
// pattern below it.
func (a *fileAccess) locateInput(name, glob string) FileInput {
	name = slashPath(name)
	full := name
	if glob != "" {
		full += "/" + glob
	}
	known, rest, guessed := strings.Cut(full, partial.Hole)
	if !guessed {
		if glob == "" {
			return FileInput{Path: a.Abs(name)}
		}
		dir, pattern := doublestar.SplitPattern(path.Join(settings.QuoteGlob(a.Abs(name)), glob))
		return FileInput{Path: dir, Pattern: pattern}
	}
	if len(known) > len(name) {
		if i := strings.IndexAny(known[len(name):], "*?[{"); i >= 0 {
			known = known[:len(name)+i]
		}
	}
	dir, _ := path.Split(known)
	if known != "" {
		dir += strings.Repeat("../", strings.Count(rest, "/.."))
	}
	in := FileInput{Path: a.Abs(dir), Pattern: "**", Guessed: true}
	if suffix := rest[strings.LastIndexAny(rest, partial.Hole+`/*?]}\`)+1:]; suffix != "" {
		in.Pattern = "**/*" + settings.QuoteGlob(suffix)
	}
	return in
}

func (a *fileAccess) Abs(name string) string {
	name = slashPath(name)
	switch {
	case name == "~" || strings.HasPrefix(name, "~/"):
		name = a.home + name[1:]
	case !path.IsAbs(name) && !strings.HasPrefix(name, partial.Hole):
		name = a.root + "/" + a.run.dir + "/" + name
	}
	if strings.Contains(name, partial.Hole) { // do not clean the path, because ".." must not cancel an unknown part
		return name
	}
	return path.Clean(name)
}

// inTree returns the path in the tree of a completely known name.
func (a *fileAccess) inTree(name string) (string, bool) {
	rest, ok := strings.CutPrefix(a.Abs(name)+"/", a.root+"/")
	return cmp.Or(strings.TrimSuffix(rest, "/"), "."), ok && !strings.Contains(name, partial.Hole)
}

func (a *fileAccess) Read(name string) (string, bool) {
	name, ok := a.inTree(name)
	if !ok {
		return "", false
	}
	data, _, err := a.tree.readFile(name)
	a.run.budget.Spend(10 + len(data)>>10)
	return string(data), err == nil
}

func (a *fileAccess) Exists(name string) bool {
	name, ok := a.inTree(name)
	if !ok {
		return false
	}
	_, err := fs.Stat(a.tree.files, name)
	return err == nil
}

func (a *fileAccess) Glob(dir, glob string) ([]string, bool) {
	dir, ok := a.inTree(dir)
	if !ok || a.run.budget.Exhausted() {
		return nil, false
	}
	files := &partial.LimitedFS{FS: a.tree.files}
	names, err := doublestar.Glob(files, path.Join(settings.QuoteGlob(dir), glob),
		doublestar.WithFilesOnly(), doublestar.WithFailOnIOErrors(), doublestar.WithFailOnPatternNotExist())
	a.run.budget.Spend(10 + files.Listed)
	for i, name := range names {
		names[i] = relativeSource(dir, name)
	}
	return names, err == nil
}

func (a *fileAccess) Candidates(name string) []string {
	in := a.locateInput(name, "")
	if !in.Guessed || strings.HasPrefix(name, partial.Hole) {
		return nil
	}
	names, _ := a.Glob(in.Path, in.Pattern)
	var templates []string
	for _, name := range names {
		if !Matters(name) && !strings.Contains(name, ".terraform/") {
			templates = append(templates, path.Join(in.Path, name))
		}
	}
	return templates
}

// recordMentions records the paths that a string, such as a command, names.
// Directories above the stack are usually working directories, not inputs.
func (a *fileAccess) recordMentions(text string, kind siteKind) {
	words := strings.FieldsFunc(text, func(r rune) bool { return strings.ContainsRune(" \t\r\n\"'=;", r) })
	if len(words) > 1 && a.Exists(text) { // a path with spaces
		words = []string{text}
	}
	for _, word := range words {
		a.mentionNearby(word, len(words) == 1)
		if known, _, partly := strings.Cut(word, partial.Hole); partly && kind == mentionSite {
			if word, _ = path.Split(known); word == "" {
				continue
			}
		}
		name, ok := a.inTree(word)
		if ok && (strings.Contains(word, "../") || path.IsAbs(word)) && name != "." && !strings.HasPrefix(a.run.dir+"/", name+"/") {
			a.addMention(name, kind)
		}
	}
}

// mentionNearby records a word of an argument that may name a path inside the stack's own directory. The directory
// itself is recorded only if the word is the argument's whole value.
func (a *fileAccess) mentionNearby(word string, whole bool) {
	if known, _, partly := strings.Cut(word, partial.Hole); partly {
		dir, _ := path.Split(known)
		if dir == "" && !strings.HasSuffix(word, ".md") {
			return
		}
		word = dir
	}
	name, ok := a.inTree(word)
	if ok && (name == a.run.dir && whole || name != a.run.dir && (a.run.dir == "." || strings.HasPrefix(name, a.run.dir+"/"))) {
		a.addMention(name, nearbySite)
	}
}
