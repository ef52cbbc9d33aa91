package check

import (
	"bytes"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/assize-iac/assize/internal/support/lazy"
	"github.com/assize-iac/assize/internal/tfconfig"
)

// ignoreMarker matches the ignore comments of common scanners. Only checkov and Semgrep report the results that such
// comments suppress, so a scanner's report cannot reveal the other scanners' comments.
var ignoreMarker = lazy.Regexp(`(checkov|bridgecrew|cortex|\bts):skip|(checkov|bridgecrew|cortex)\.io/skip|tflint-ignore|(trivy|tfsec):(ignore|exp)|gitleaks:allow|kics-scan +(ignore|disable|enable)|(?i:\bnosem(grep)?\b)`)

// lineMarker matches the start of a comment that silences one attribute or nested block, and not all of the block around it.
var lineMarker = lazy.Regexp(`^(tflint-ignore:|trivy:|tfsec:|gitleaks:|(?i:nosem))`)

// HasIgnores reports whether text has a scanner's ignore comment. It looks for substrings first, because the regular
// expression alone is slow on large files.
func HasIgnores(text []byte) bool {
	lower := bytes.ToLower(text)
	return slices.ContainsFunc([]string{":skip", "/skip", "-ignore", ":ignore", ":exp", ":allow", "kics-scan", "nosem"},
		func(part string) bool { return bytes.Contains(lower, []byte(part)) }) && ignoreMarker().Match(text)
}

// fileWideIgnore is the part of tflint's comment that extends it to the whole file.
const fileWideIgnore = "ignore-file"

// Ignores names the ignore comments that a pull request adds. A check runs first with these comments disabled, and then
// on the code as committed.
type Ignores struct {
	Lines map[string][]int `json:"lines,omitempty"` // the line numbers of the new ignore comments, by file
	// Unknown is set if the new comments could not be determined, so every ignore comment may be new.
	Unknown bool `json:"unknown,omitempty"`
	// Unread lists files that were too large to compare, so that any ignore comment in them may be new.
	Unread []string `json:"unread,omitempty"`
}

// FindNewIgnores returns the scanner ignore comments that a change adds to a block. The arguments before and after hold
// file contents by path: all code of the edited modules, or edited files of other kinds.
func FindNewIgnores(before, after map[string][]byte) Ignores {
	before = followRenamedFiles(before, after)
	existed, remains := listDirectories(before), listDirectories(after)
	existing := map[ignoreKey]int{}
	for name, text := range before {
		for _, c := range listIgnores(name, text) {
			if !remains[c.dir] { // the directory is gone, so its module may have moved; match the comment without its directory
				c.dir = ""
			}
			existing[c.ignoreKey]++
		}
	}
	added := Ignores{Lines: map[string][]int{}}
	for _, name := range slices.Sorted(maps.Keys(after)) {
		for _, c := range listIgnores(name, after[name]) {
			if !existed[c.dir] {
				c.dir = ""
			}
			existing[c.ignoreKey]--
			if existing[c.ignoreKey] < 0 {
				added.Lines[name] = append(added.Lines[name], c.line)
			}
		}
	}
	return added
}

func listDirectories(files map[string][]byte) map[string]bool {
	dirs := map[string]bool{}
	for name := range files {
		dirs[path.Dir(name)] = true
	}
	return dirs
}

// An ignoreKey identifies a comment across commits, even if its block moves to another file.
type ignoreKey struct{ dir, scope, text string }

type ignoreComment struct {
	ignoreKey
	line int
}

func listIgnores(name string, text []byte) (comments []ignoreComment) {
	for _, skip := range listMetadataSkips(name, text) {
		comments = append(comments, ignoreComment{ignoreKey{path.Dir(name), path.Base(name) + "\n" + skip.scope, skip.id}, skip.line})
	}
	if !HasIgnores(text) {
		return comments
	}
	blocks, _ := parseBlocks(name, text)
	lines := strings.Split(string(text), "\n")
	for i, line := range lines {
		at := ignoreMarker().FindStringIndex(line)
		if at == nil {
			continue
		}
		for len(blocks) > 0 && blocks[0].CloseBraceRange.End.Line <= i {
			blocks = blocks[1:]
		}
		scope := path.Base(name)
		if len(blocks) > 0 && !strings.Contains(line, fileWideIgnore) { // the comment belongs to the block around or below it
			scope = fmt.Sprint(blocks[0].Type, blocks[0].Labels)
		}
		if !tfconfig.HasExtension(name) {
			scope += "\n" + findCommentedLine(line[:at[0]], lines[i+1:])
		} else if lineMarker().MatchString(line[at[0]:]) {
			scope += "\n" + findCommentedName(line[:at[0]], lines[i+1:])
		}
		comments = append(comments, ignoreComment{ignoreKey{path.Dir(name), scope, strings.TrimSpace(line[at[0]:])}, i + 1})
	}
	return comments
}

// findCommentedLine returns the code that an ignore comment applies to: the text before the comment, or the next line
// if the comment stands alone. In a file without HCL blocks, this text shows whether the comment has moved.
func findCommentedLine(before string, below []string) string {
	if strings.Trim(before, " \t#/*;<!-") != "" {
		return strings.TrimSpace(before)
	}
	for _, line := range below {
		if line = strings.TrimSpace(line); line != "" {
			return line
		}
	}
	return ""
}

// findCommentedName returns the name of the attribute, or the header of the block, that an ignore comment stands beside
// or above. It keeps a line that is inserted below an existing comment from inheriting the suppression.
func findCommentedName(before string, below []string) string {
	isComment := func(line string) bool {
		line = strings.TrimSpace(line)
		return strings.HasPrefix(line, "#") || strings.HasPrefix(line, "//") || strings.HasPrefix(line, "/*")
	}
	if isComment(before) {
		before = ""
	}
	for len(below) > 0 && isComment(below[0]) {
		below = below[1:]
	}
	line := findCommentedLine(before, below)
	if end := strings.IndexAny(line, "={"); end >= 0 {
		line = line[:end]
	}
	return strings.Join(strings.Fields(line), " ")
}

// Affects reports whether [Ignores.Disable] may change a file.
func (n Ignores) Affects(name string) bool { return n.isAllNew(name) || n.Lines[name] != nil }

func (n Ignores) isAllNew(name string) bool { return n.Unknown || slices.Contains(n.Unread, name) }

// Disable returns a file's text with the new comments disabled. Lines and columns are preserved.
func (n Ignores) Disable(name string, text []byte) []byte {
	skips := listMetadataSkips(name, text)
	if len(skips) == 0 && !HasIgnores(text) {
		return text
	}
	isAllNew, isNew := n.isAllNew(name), map[int]bool{}
	for _, line := range n.Lines[name] {
		isNew[line] = true
	}
	lines := bytes.Split(text, []byte("\n"))
	for _, skip := range skips {
		if isAllNew || isNew[skip.line] {
			lines[skip.line-1] = bytes.ReplaceAll(lines[skip.line-1], []byte(skip.word), bytes.Repeat([]byte("x"), len(skip.word)))
		}
	}
	for i, line := range lines {
		if isAllNew || isNew[i+1] {
			lines[i] = ignoreMarker().ReplaceAllFunc(line, func(marker []byte) []byte { return bytes.Repeat([]byte("x"), len(marker)) })
		}
	}
	return bytes.Join(lines, []byte("\n"))
}

// Warnings tells the author of a pull request which comments have no effect yet.
func (n Ignores) Warnings() (warnings []string) {
	const advice = "; to accept a finding, add an exception on the default branch"
	if n.Unknown {
		return []string{"checks disregard all ignore comments, because the changes are too large to compare" + advice}
	}
	if len(n.Unread) > 0 {
		warnings = []string{"checks disregard all ignore comments in files that are too large to compare: " + joinFirst(n.Unread) + advice}
	}
	var positions []string
	for _, name := range slices.Sorted(maps.Keys(n.Lines)) {
		for _, line := range n.Lines[name] {
			positions = append(positions, fmt.Sprintf("%s:%d", name, line))
		}
	}
	if len(positions) == 0 {
		return warnings
	}
	return append(warnings, "checks disregard new ignore comments until the merge: "+joinFirst(positions)+advice)
}

// WithCommitted extends r, a report on the code with its new ignore comments disabled, by the results that only the
// code as committed has. The new comments therefore suppress nothing in the returned report.
func (r Report) WithCommitted(committed Report) Report {
	identify := func(result Result) Result {
		result.Instance = "" // ignore the instance name, which depends on the order of the scanner's results
		// Ignore the code's digest, which differs between the two runs because it covers the ignore comments.
		result.Code = Digest{}
		return result
	}
	known := map[Result]int{}
	for _, result := range r.Results {
		known[identify(result)]++
	}
	r.Results = slices.Clone(r.Results)
	for _, result := range committed.Results {
		key := identify(result)
		known[key]--
		if known[key] < 0 && !result.Suppressed {
			result.Instance = ""
			r.Results = append(r.Results, result)
		}
	}
	return r
}

// followRenamedFiles returns a copy of before in which each file that was only renamed within its directory has its new
// name. It ignores a rename if either name could give the file precedence over other files.
func followRenamedFiles(before, after map[string][]byte) map[string][]byte {
	type content struct{ dir, ext, text string }
	isNeutral := func(name string) bool {
		stem, isTofu := strings.CutSuffix(name, ".tofu")
		if isTofu && before[stem+".tf"] == nil && after[stem+".tf"] == nil {
			name = stem + ".tf"
		}
		return !hidesOtherCode(name)
	}
	added := map[content]string{}
	for _, name := range slices.Sorted(maps.Keys(after)) {
		if _, existed := before[name]; !existed && isNeutral(name) {
			added[content{path.Dir(name), path.Ext(name), string(after[name])}] = name
		}
	}
	renamed := maps.Clone(before)
	for _, name := range slices.Sorted(maps.Keys(before)) {
		key := content{path.Dir(name), path.Ext(name), string(before[name])}
		if _, exists := after[name]; !exists && added[key] != "" && isNeutral(name) {
			renamed[added[key]] = before[name]
			delete(renamed, name)
			delete(added, key)
		}
	}
	return renamed
}

// hidesOtherCode reports whether a file can take precedence over other configuration files, as an override file or an
// OpenTofu-only file does.
func hidesOtherCode(name string) bool {
	return tfconfig.IsTofuOnly(name) || strings.HasSuffix(strings.TrimSuffix(name, ".json"), "override.tf")
}
