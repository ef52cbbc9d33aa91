package check

import (
	"crypto/sha256"
	"fmt"
	"path"
	"slices"
	"sort"
	"strings"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"
)

// MaxSourceSize limits the files whose results are mapped to resources.
const MaxSourceSize = 8 << 20

// Locate returns the report with each result's file, block and attribute. dir is the directory
// in which the check started. read returns a file's content and whether it exists, and is called
// once for each path. All paths are slash-separated and lie inside the repository.
func (r Report) Locate(dir string, read func(path string) ([]byte, bool)) Report {
	l := locator{dir: dir, origin: r.Origin, read: read, byName: map[[2]string][]*source{}, byPath: map[string]*source{}}
	r.Results = slices.Clone(r.Results)
	for i := range r.Results {
		result := &r.Results[i]
		if result.File != "" && !result.Located {
			l.locateResult(result)
		}
		result.Snippet, result.Exact, result.Scanner = "", false, ""
	}
	return r
}

type locator struct {
	dir    string
	origin Origin
	read   func(string) ([]byte, bool)
	byName map[[2]string][]*source // by start directory and reported name
	byPath map[string]*source      // nil for a path that does not exist
}

type source struct {
	path    string
	lines   []string
	blocks  hclsyntax.Blocks // nil unless the file is valid HCL
	digests map[Lines]Digest

	HasIgnores bool
	unread     bool // the file was too large to read
}

// locateResult finds the repository file that a scanner's result refers to. The file stays unknown if several files fit
// the result, or if the reported path may be relative to any directory.
func (l *locator) locateResult(r *Result) {
	files, certain := l.listCandidates(*r)
	if len(files) > 1 {
		files = slices.DeleteFunc(files, func(s *source) bool { return !s.matchesResult(*r) })
		if len(files) != 1 {
			r.UnknownFile = true
			r.Message += " (the report's path fits several files)"
			return
		}
	}
	if len(files) == 0 {
		return
	}
	file := files[0]
	matches := file.matchesResult(*r)
	quoted := matches && r.Snippet != "" && r.Lines.First > 0
	switch {
	// Only the end of the absolute path matches, as it would for any main.tf, so leave the result unlocated.
	case path.IsAbs(r.File) && !certain && !quoted:
		return
	case path.IsAbs(r.File):
	case !certain && !quoted:
		r.UnknownFile = true
		r.Message += " (the command changes its directory, so the report's path may start elsewhere)"
		return
	}
	r.File, r.Located, r.Unverified = file.path, true, !matches || file.unread
	if matches || file.matchesHeader(*r) {
		r.Block, r.Attribute = file.describeLines(r.Lines)
	}
	r.Code = file.digestCode(*r)
	r.Commented = r.Suppressed && file.blocks != nil && (r.Commented || file.HasIgnores)
}

// listCandidates returns the files that a scanner's result may be in. certain is true if it is known which directory
// the result's path is relative to.
func (l *locator) listCandidates(r Result) (files []*source, certain bool) {
	if path.IsAbs(r.File) {
		for _, root := range l.origin.Roots {
			if name, inside := strings.CutPrefix(path.Clean(r.File), root+"/"); inside {
				if file := l.openSource(name); file != nil {
					files = append(files, file)
				}
				return files, true
			}
		}
		files = l.findSources("", r.File)
		return files[:min(1, len(files))], len(l.origin.Roots) == 0
	}
	dirs := l.origin.Dirs[r.Scanner]
	certain = !slices.Contains(dirs, "")
	if len(dirs) == 0 {
		dirs, certain = []string{l.dir}, !l.origin.ChangesDir
	}
	for _, dir := range dirs {
		found := l.findSources(dir, r.File)
		if len(found) > 0 && (r.Exact || strings.HasPrefix(r.File, "../")) {
			found = found[:1]
			if !strings.Contains(r.File, "/") && path.Dir(found[0].path) != path.Clean(dir) {
				continue // tflint names a file that the module lacks, so do not match a parent directory's file
			}
		}
		for _, file := range found {
			if !slices.Contains(files, file) {
				files = append(files, file)
			}
		}
	}
	return files, certain
}

// findSources returns the files that a name reported in dir may stand for, the most likely first.
func (l *locator) findSources(dir, name string) []*source {
	files, seen := l.byName[[2]string{dir, name}]
	if seen {
		return files
	}
	for _, candidate := range candidatePaths(dir, name) {
		if file := l.openSource(candidate); file != nil {
			files = append(files, file)
		}
	}
	l.byName[[2]string{dir, name}] = files
	return files
}

// matchesResult reports whether the file has the line numbers that a scanner's result names, and whether those lines
// contain the code that the result quotes.
func (s *source) matchesResult(r Result) bool {
	if r.Lines.First < 1 || s.lines == nil {
		return true
	}
	if r.Lines.First > len(s.lines) {
		return false
	}
	compact := func(text string) string { return strings.Join(strings.Fields(text), "") }
	code := s.lines[r.Lines.First-1 : min(max(r.Lines.First, r.Lines.Last), len(s.lines))]
	return r.Snippet == "" || strings.Contains(compact(strings.Join(code, "")), compact(r.Snippet))
}

// matchesHeader reports whether the code that a scanner's result quotes starts with the header of the block at the
// result's lines. The rest of the quote may differ from the file, because scanners mask secrets.
func (s *source) matchesHeader(r Result) bool {
	b := blockAt(s.blocks, r.Lines)
	header, _, _ := strings.Cut(r.Snippet, "\n")
	return b != nil && b.TypeRange.Start.Line == r.Lines.First && strings.TrimSpace(header) == strings.TrimSpace(s.lines[r.Lines.First-1])
}

// candidatePaths returns the paths that a reported name may stand for, the most likely first.
func candidatePaths(dir, name string) (paths []string) {
	const maxName = 1024
	if len(name) > maxName {
		return nil
	}
	if path.IsAbs(name) { // the checkout's own location is unknown, so try every suffix of the absolute path
		for rest, more := path.Clean(name)[1:], true; more; _, rest, more = strings.Cut(rest, "/") {
			paths = append(paths, rest)
		}
		return paths
	}
	// Try the name in every parent directory too, because checkov removes the leading ../ from the path of a module.
	for dir = path.Clean(dir); ; dir = path.Dir(dir) {
		if joined := path.Join(dir, name); joined != ".." && !strings.HasPrefix(joined, "../") {
			paths = append(paths, joined)
		}
		if dir == path.Dir(dir) {
			return paths
		}
	}
}

func (l *locator) openSource(name string) *source {
	file, seen := l.byPath[name]
	if seen {
		return file
	}
	// Treat the files of downloaded modules as missing. They are not in a pull request's diff, so their results would
	// always seem to be on unchanged code.
	downloaded := strings.Contains("/"+name, "/.terraform/") || strings.Contains("/"+name, "/.external_modules/")
	if !downloaded {
		if data, exists := l.read(name); exists {
			file = newSource(name, data)
		}
	}
	l.byPath[name] = file
	return file
}

func newSource(name string, data []byte) *source {
	s := &source{path: name, digests: map[Lines]Digest{}, HasIgnores: ignoreMarker().Match(data), unread: data == nil || len(data) > MaxSourceSize}
	if len(data) > 0 && len(data) <= MaxSourceSize {
		s.lines = strings.Split(string(data), "\n")
	}
	s.blocks, _ = parseBlocks(name, data)
	return s
}

// digestCode returns a digest of the source code that a scanner's result is about: its resource, data source or module
// call, or else its lines, or else the whole file.
func (s *source) digestCode(r Result) Digest {
	lines, scope := r.Lines, ""
	switch b := blockAt(s.blocks, lines); {
	case r.Block != "":
		lines = Lines{b.TypeRange.Start.Line, b.CloseBraceRange.End.Line}
	case b != nil:
		scope = fmt.Sprint(b.Type, b.Labels)
	case s.blocks == nil:
		scope = path.Base(s.path)
	}
	if lines.First < 1 || lines.Last < lines.First || lines.Last > len(s.lines) {
		lines = Lines{1, len(s.lines)}
	}

	if _, known := s.digests[lines]; !known {
		s.digests[lines] = sha256.Sum256([]byte(scope + "\n" + strings.Join(s.lines[lines.First-1:lines.Last], "\n")))
	}
	return s.digests[lines]
}

// describeLines returns the block and the attribute that contain lines.
func (s *source) describeLines(lines Lines) (block, attribute string) {
	b := blockAt(s.blocks, lines)
	switch {
	case b == nil:
		return "", ""
	case b.Type == "resource" && len(b.Labels) == 2:
		block = strings.Join(b.Labels, ".")
	case b.Type == "data" && len(b.Labels) == 2, b.Type == "module" && len(b.Labels) == 1:
		block = b.Type + "." + strings.Join(b.Labels, ".")
	default:
		return "", ""
	}
	return block, strings.Join(attributeAt(b.Body, lines), ".")
}

func blockAt(blocks hclsyntax.Blocks, lines Lines) *hclsyntax.Block {
	i := sort.Search(len(blocks), func(i int) bool { return blocks[i].CloseBraceRange.End.Line >= lines.First })
	if i == len(blocks) || !containsLines(blocks[i].Range(), lines) {
		return nil
	}
	return blocks[i]
}

func attributeAt(body *hclsyntax.Body, lines Lines) []string {
	for name, attribute := range body.Attributes {
		if containsLines(attribute.SrcRange, lines) {
			return []string{name}
		}
	}
	nested := blockAt(body.Blocks, lines)
	switch {
	case nested == nil:
		return nil
	case nested.Type == "dynamic":
		return nested.Labels
	}
	return append([]string{nested.Type}, attributeAt(nested.Body, lines)...)
}

func containsLines(r hcl.Range, lines Lines) bool {
	return r.Start.Line <= lines.First && lines.Last <= r.End.Line
}
