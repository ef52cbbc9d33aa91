// Package codeedit finds the code edits behind documents, such as an IAM policy, whose changes a plan cannot show
// because one unknown value makes the whole document unknown
// (docs/concepts/review.md#documents-that-are-known-after-apply). It does no I/O.
package codeedit

import (
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/assize-iac/assize/internal/tfconfig"
)

// Former holds the content that each edited file has in the base commit of a change, by the file's path from the repository's
// root. The content is nil for a file that the change adds.
type Former map[string][]byte

// otherExtensions are the extensions of variable files, templates and configuration in JSON syntax.
var otherExtensions = []string{".tfvars", ".json", ".yaml", ".yml", ".sh", ".tftpl", ".tpl", ".tmpl"}

// IsSource reports whether a file can hold code or values behind a document, so that [Former] needs its base version.
func IsSource(name string) bool {
	return tfconfig.IsNative(name) || slices.Contains(otherExtensions, path.Ext(name))
}

// A Stack is the configuration that was planned. Its paths start at the repository's root.
type Stack struct {
	Sources tfconfig.Sources
	Dirs    map[string]string // the directory of each local module, by module key; a downloaded module has no entry
	// Read returns the current content of a file, or nil.
	Read func(name string) []byte
	// IsVarFile reports whether the plan has read variables from a path.
	IsVarFile func(name string) bool
}

// An Edit is the changed code behind one argument of a resource. Secrets in the code are not masked until [Show] renders it.
type Edit struct {
	block, argument string
	revisions       []revision
}

// A revision is a changed declaration or file, with its lines in the base commit and in the planned configuration.
type revision struct {
	before, after []line
	withheld      bool // the lines are not shown, because the value is declared sensitive or is named like a secret
}

type line struct {
	text, file string
	number     int
}

// Find returns the code edits that affect each resource argument whose value is a document, such as a policy built with
// jsonencode. It does not check whether the argument is unknown in the plan; [Show] does.
func Find(s Stack, former Former) (edits []Edit) {
	baseSources, differs := s.revert(former)
	f := finder{Stack: s, former: former, files: s.listOtherFiles(former)}
	if !differs && len(f.files) == 0 {
		return nil
	}
	f.head = tfconfig.New(s.Sources)
	f.base = f.head
	if differs {
		f.base = tfconfig.New(baseSources)
	}

	for _, key := range slices.Sorted(maps.Keys(s.Sources)) {
		for _, block := range f.head.Blocks(key) {
			for _, argument := range f.listArguments(key, block) {
				e := Edit{block: tfconfig.ModulePrefix(key) + block, argument: argument}
				if e.revisions = f.findRevisions(e.block, argument); len(e.revisions) > 0 {
					edits = append(edits, e)
				}
			}
		}
	}
	return edits
}

// revert returns the stack's configuration as it was in the base commit, and whether the change edits any of its files.
// Downloaded modules stay at their planned versions.
func (s Stack) revert(former Former) (base tfconfig.Sources, differs bool) {
	base = maps.Clone(s.Sources)
	for key, dir := range s.Dirs {
		files := map[string][]byte{}
		maps.Copy(files, s.Sources[key])
		for name, content := range former {
			if path.Dir(name) != dir || !tfconfig.IsConfiguration(path.Base(name)) {
				continue
			}
			differs = true
			if files[path.Base(name)] = content; content == nil {
				delete(files, path.Base(name))
			}
		}
		base[key] = files
	}
	return base, differs
}

// linesOf returns the source of declarations, without the indentation of their block.
func linesOf(declarations []*tfconfig.Declaration, dir string, offset int) (all []line) {
	for _, d := range declarations {
		lines := splitLines(d.Text, path.Join(dir, d.File), d.Line+offset)
		last := lines[len(lines)-1].text
		margin := last[:indentation(last)]
		for _, l := range lines {
			l.text = strings.TrimPrefix(l.text, margin)
			all = append(all, l)
		}
	}
	return all
}

func splitLines(text, file string, first int) (lines []line) {
	for text := range strings.Lines(text) {
		text = strings.ReplaceAll(strings.TrimRight(text, " \r\n"), "\t", "  ")
		lines = append(lines, line{text, file, first + len(lines)})
	}
	return lines
}

func indentation(text string) int { return len(text) - len(strings.TrimLeft(text, " ")) }
