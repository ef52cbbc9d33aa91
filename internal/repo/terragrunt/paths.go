package terragrunt

import (
	"path"
	"slices"
	"strings"

	"github.com/bmatcuk/doublestar/v4"
	"github.com/hashicorp/hcl/v2"
	"github.com/zclconf/go-cty/cty"

	"github.com/assize-iac/assize/internal/repo/scan/partial"
	"github.com/assize-iac/assize/internal/settings"
)

// Everything is the glob of a read whose path is wholly unknown.
const Everything = "**"

func hasHole(text string) bool { return strings.Contains(text, partial.Hole) }

// resolvePath returns the path in the file system of a completely known name, which may be
// relative to dir.
func (l *Loader) resolvePath(dir, text string) (name string, inside bool) {
	if hasHole(text) || strings.HasPrefix(text, "~") {
		return "", false
	}
	if !path.IsAbs(text) {
		text = l.root + "/" + dir + "/" + text
	}
	if text = path.Clean(text); text == l.root {
		return ".", true
	}
	return strings.CutPrefix(text, strings.TrimSuffix(l.root, "/")+"/")
}

// globPattern returns a glob for the paths that a partly unknown name may mean, or "" if none of them is in the file
// system. An unknown part may stand for several directories.
func (l *Loader) globPattern(dir, text string) string {
	known := text[:strings.Index(text, partial.Hole)]
	tail := strings.Split(text[strings.LastIndex(text, partial.Hole)+1:], "/")
	base := "."
	if known != "" {
		above, _ := path.Split(known)
		above += strings.Repeat("../", strings.Count(text[len(known):]+"/", "/../"))
		if !path.IsAbs(above) {
			above = l.absPath(dir) + "/" + above
		}
		name, inside := l.resolvePath(".", above)
		if inside {
			base = name
		} else if !strings.HasPrefix(l.root, strings.TrimSuffix(path.Clean(above), "/")+"/") {
			return ""
		}
	}
	if strings.Contains(base, CacheDir) {
		return ""
	}
	var suffix []string
	for i, segment := range tail {
		switch {
		case segment == "..":
			suffix = nil
		case segment == "" || segment == ".":
		case i == 0:
			suffix = append(suffix, "*"+settings.QuoteGlob(segment))
		default:
			suffix = append(suffix, settings.QuoteGlob(segment))
		}
	}
	return path.Join(settings.QuoteGlob(base), Everything, path.Join(suffix...))
}

// recordRead records that the unit reads a path, which may be partly unknown. ok is false unless it is one known path
// in the file system.
func (e *evaluation) recordRead(dir, text string, at hcl.Range, subject string) (name string, ok bool) {
	name, ok = e.resolvePath(dir, text)
	switch {
	case e.tracing || text == "":
	case ok:
		e.unit.Files = append(e.unit.Files, e.realPath(name))
	case hasHole(text):
		if glob := e.globPattern(dir, text); glob != "" {
			e.unit.Globs = append(e.unit.Globs, glob)
			e.addUnknown(Unknown{Position: formatPosition(at), Subject: subject, Glob: glob})
		}
	case e.leavesRoot(text):
		e.addUnknown(Unknown{Position: formatPosition(at), Subject: subject, Outside: true})
	}
	return name, ok
}

// leavesRoot reports whether a path that ends outside the file system is relative or starts in the checkout.
func (l *Loader) leavesRoot(text string) bool {
	return !path.IsAbs(text) && !strings.HasPrefix(text, "~") || strings.HasPrefix(text, l.checkout)
}

func (e *evaluation) addUnknown(u Unknown) {
	if !slices.Contains(e.unit.Unknowns, u) {
		e.unit.Unknowns = append(e.unit.Unknowns, u)
	}
}

func (e *evaluation) recordAbsent(name string) {
	if !e.tracing {
		e.unit.Absent = append(e.unit.Absent, e.realPath(name))
	}
}

// recordGlob records that the unit reads the files that match a glob, which may be partly unknown.
func (e *evaluation) recordGlob(dir, glob string, at hcl.Range) {
	base, rest := doublestar.SplitPattern(glob)
	if hasHole(glob) || !doublestar.ValidatePattern(rest) {
		known, _, _ := strings.Cut(base+"/", partial.Hole)
		e.recordRead(dir, known+partial.Hole, at, "a file pattern")
		return
	}
	name, inside := e.resolvePath(dir, base)
	switch {
	case e.tracing:
	case inside:
		e.unit.Globs = append(e.unit.Globs, path.Join(settings.QuoteGlob(e.realPath(name)), rest))
	default:
		e.recordRead(dir, base, at, "a file pattern")
	}
}

var scriptExtensions = []string{".sh", ".bash", ".py", ".js", ".mjs", ".rb", ".pl", ".ps1"}

// recordCommand records a command, and adds the program and the scripts that it names to the unit's files. Other paths
// in the command are not added, because the command may write them.
func (e *evaluation) recordCommand(args cty.Value, command Command) {
	if e.tracing {
		return
	}
	for _, word := range listStrings(args) {
		if !strings.HasPrefix(word, "--terragrunt-") {
			command.Words = append(command.Words, word)
		}
	}
	for i, word := range command.Words {
		for _, field := range append(strings.Fields(word), word) {
			name, inside := e.resolvePath(command.Dir, strings.Trim(field, `"';`))
			isProgram := i == 0 && strings.Contains(word, "/") || slices.Contains(scriptExtensions, path.Ext(name))
			if inside && isProgram && e.statPath(e.realPath(name)) == regular {
				command.Scripts = append(command.Scripts, e.realPath(name))
			}
		}
	}
	command.Scripts = sortedSet(command.Scripts)
	e.unit.Files = append(e.unit.Files, command.Scripts...)
	e.unit.Evaluated.Commands = append(e.unit.Evaluated.Commands, command)
}

// listStrings returns the possible strings of a list's items, with [partial.Hole] for each unknown part.
func listStrings(list cty.Value) (all []string) {
	for _, item := range partial.Elements(list) {
		all = append(all, partial.Strings(item.Value)...)
	}
	return all
}

// configFiles implements [partial.Files]. File functions start from the directory of the
// file that calls them, even an included one.
type configFiles struct{ *config }

func (c configFiles) Use(name, glob string, at hcl.Range) {
	if glob == "" {
		c.recordOpened(name, at)
		return
	}
	c.recordGlob(path.Dir(c.path), settings.QuoteGlob(name)+"/"+glob, at)
}

// Abs starts from the working directory of the Terragrunt process.
func (c configFiles) Abs(name string) string {
	switch {
	case strings.HasPrefix(name, "~"):
		return "/" + MachinePath + "home" + name[1:]
	case !path.IsAbs(name) && !strings.HasPrefix(name, partial.Hole):
		name = c.absPath(c.unit.Dir) + "/" + name
	}
	if hasHole(name) { // do not clean the path, because ".." must not cancel an unknown part
		return name
	}
	return path.Clean(name)
}

func (c configFiles) Read(text string) (string, bool) {
	name, inside := c.resolvePath(path.Dir(c.path), text)
	if !inside {
		return "", false
	}
	data, err := c.readFile(c.realPath(name))
	c.budget.Spend(10 + len(data)>>10)
	return data, err == nil
}

func (c configFiles) Exists(text string) bool {
	name, inside := c.resolvePath(path.Dir(c.path), text)
	return inside && c.statPath(c.realPath(name)) != missing
}

func (c configFiles) Glob(text, glob string) ([]string, bool) {
	dir, inside := c.resolvePath(path.Dir(c.path), text)
	if !inside || c.budget.Exhausted() {
		return nil, false
	}
	dir = c.realPath(dir)
	files := &partial.LimitedFS{FS: c.files}
	names, err := doublestar.Glob(files, path.Join(settings.QuoteGlob(dir), glob), doublestar.WithFilesOnly(), doublestar.WithFailOnIOErrors())
	c.budget.Spend(10 + files.Listed)
	names = slices.DeleteFunc(names, func(name string) bool { return strings.Contains("/"+name, "/"+CacheDir+"/") })
	for i, name := range names {
		names[i] = relativePath("/"+dir, "/"+name)
	}
	return names, err == nil
}

func (c configFiles) Candidates(text string) (templates []string) {
	if !hasHole(text) || strings.HasPrefix(text, partial.Hole) {
		return nil
	}
	if glob := c.globPattern(path.Dir(c.path), text); glob != "" {
		names, _ := c.Glob(c.root, glob)
		for _, name := range names {
			templates = append(templates, c.absPath(name))
		}
	}
	return templates
}
