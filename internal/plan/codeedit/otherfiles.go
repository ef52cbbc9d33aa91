package codeedit

import (
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/assize-iac/assize/internal/support/lazy"
	"github.com/assize-iac/assize/internal/tfconfig"
)

// listOtherFiles returns the edited variable files and templates. A file that the base lacks
// is left out, because it may be a secret that was never committed.
func (s Stack) listOtherFiles(former Former) (names []string) {
	for _, name := range slices.Sorted(maps.Keys(former)) {
		if former[name] != nil && isText(former[name]) && !tfconfig.IsConfiguration(path.Base(name)) {
			names = append(names, name)
		}
	}
	return names
}

// isText reports whether content has no NUL byte. It is false for the committed form of a file that a Git filter encrypts.
func isText(content []byte) bool { return !slices.Contains(content, 0) }

// compareVariables returns the edited assignments in the stack's variable files.
func (f finder) compareVariables(variables []string) (found []revision) {
	for _, file := range f.files {
		if len(variables) == 0 || !f.IsVarFile(file) {
			continue
		}
		base, head := parseAssignments(file, f.former[file]), parseAssignments(file, f.Read(file))
		for _, variable := range variables {
			n := name{"", assignmentsBlock, variable}
			if before, after := selectDeclarations(base, n), selectDeclarations(head, n); !hasSameCode(before, after) {
				dir := path.Dir(file)
				found = append(found, revision{linesOf(before, dir, -1), linesOf(after, dir, -1), f.isSensitive("", variable)})
			}
		}
	}
	return found
}

const assignmentsBlock = "module.values"

// parseAssignments parses a variable file by wrapping its content in a module block. The wrapper adds one line, so the line
// numbers in the result are one too high.
func parseAssignments(file string, content []byte) *tfconfig.Graph {
	text := "module \"values\" {\n" + string(content) + "\n}\n"
	if path.Ext(file) == ".json" {
		text = "{\"module\": {\"values\":\n" + string(content) + "}}"
	}
	return tfconfig.New(tfconfig.Sources{"": {path.Base(file): []byte(text)}})
}

// compareTemplates returns the old and new lines of each edited file, such as a template, whose path appears in the
// declarations that an argument's value comes from.
func (f finder) compareTemplates(feed tfconfig.Feed) (found []revision) {
	for _, file := range f.files {
		readers := slices.DeleteFunc(slices.Clone(feed.Declarations), func(d *tfconfig.Declaration) bool { return !f.namesFile(d, file) })
		if len(readers) > 0 {
			before, after := splitLines(string(f.former[file]), file, 1), splitLines(string(f.Read(file)), file, 1)
			found = append(found, revision{before, after, slices.ContainsFunc(readers, marksSensitive)})
		}
	}
	return found
}

var literalPath = lazy.Regexp(`"(?:\$\{path\.(module|root)\}/)?([^"$\s]+)"`)

func (f finder) namesFile(d *tfconfig.Declaration, file string) bool {
	if !strings.Contains(d.Text, path.Base(file)) {
		return false
	}
	for _, m := range literalPath().FindAllStringSubmatch(d.Text, -1) {
		moduleKey := ""
		if m[1] == "module" {
			moduleKey = d.Module
		}
		if dir, own := f.Dirs[moduleKey]; own && path.Join(dir, m[2]) == file {
			return true
		}
	}
	return false
}
