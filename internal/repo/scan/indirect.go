package scan

import (
	"bytes"
	"io/fs"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/hashicorp/hcl/v2"
	"github.com/zclconf/go-cty/cty"

	"github.com/assize-iac/assize/internal/repo/scan/partial"
	"github.com/assize-iac/assize/internal/repo/terragrunt"
	"github.com/assize-iac/assize/internal/support/lazy"
)

// This file finds what scripts, remote modules and HTTP requests read
// (docs/concepts/scan.md#indirect-reads).

const (
	maxScripts    = 64 // the most scripts that are searched for one stack
	maxScriptSize = 256 << 10
)

// isPathName reports whether an argument's name suggests that it holds paths.
func isPathName(name []byte) bool {
	switch string(name[bytes.LastIndexAny(name, "_ \t\n\"{")+1:]) {
	case "path", "paths", "dir", "dirs", "directory", "folder", "file", "files", "filename", "dockerfile", "source", "chart", "context":
		return true
	}
	return false
}

// isDirectoryName reports whether an argument's name suggests that it holds a local directory.
func isDirectoryName(name []byte) bool {
	return slices.ContainsFunc([]string{"dir", "directory", "folder", "source_path", "chart", "context"}, func(suffix string) bool {
		return bytes.HasSuffix(name, []byte(suffix))
	})
}

// hasComputedPath reports whether source may set an argument with a path-like name to anything but a plain string, or
// sets a directory argument to a relative path.
func hasComputedPath(source []byte) bool {
	for _, separator := range []string{"=", `":`} {
		for name, rest, found := bytes.Cut(source, []byte(separator)); found; name, rest, found = bytes.Cut(rest, []byte(separator)) {
			if name = bytes.TrimRight(name, " \t\""); !isPathName(name) {
				continue
			}
			value, quoted := bytes.CutPrefix(bytes.TrimLeft(rest, " \t"), []byte(`"`))
			value, _, _ = bytes.Cut(value, []byte(`"`))
			if bytes.HasSuffix(name, []byte("source")) && !(quoted && bytes.Contains(value, []byte("}/"))) {
				continue // an argument named "source" is more often a network address than a path
			}
			if !quoted || bytes.Contains(value, []byte("${")) || isDirectoryName(name) && !bytes.HasPrefix(value, []byte("/")) {
				return true
			}
		}
	}
	return false
}

// deepStrings returns the possible strings anywhere in a value.
func deepStrings(v cty.Value) (all []string) {
	for _, item := range cty.DeepValues(v) {
		all = append(all, partial.Strings(item)...)
	}
	return all
}

// visitCommand records a command and the paths that it and its scripts name.
func (s scope) visitCommand(at site, command cty.Value) {
	a, dirs := s.run.files, []string{"."}
	a.opaque = append(a.opaque, at.expr.Range())
	if at.workDir != nil {
		dirs = partial.Strings(s.Eval(at.workDir))
	}
	for _, text := range deepStrings(command) {
		a.searchCommand(text, dirs...)
	}
}

// searchCommand records the paths in the text of a command that runs in one of dirs.
func (a *fileAccess) searchCommand(text string, dirs ...string) {
	a.inCommand = true
	a.recordMentions(text, mentionSite)
	for _, dir := range dirs {
		a.searchScript(text, path.Clean(dir), path.Clean(dir), a.root == "")
	}
	a.inCommand = false
}

// visitUnit records the paths that a unit's hooks, run_cmd calls and inputs name. root is the
// absolute path that the unit was loaded with.
func (a *fileAccess) visitUnit(u *terragrunt.Unit, root string) {
	for _, command := range u.Evaluated.Commands {
		a.run.dir, _ = a.inTree(path.Join(root, command.Dir))
		for _, word := range command.Words {
			a.searchCommand(word, ".")
		}
	}

	a.run.dir, _ = a.inTree(path.Join(root, u.Dir))
	kind := passedSite
	if u.Source.Module == "" {
		kind = mentionSite
	}
	for _, text := range partial.DeepStrings(u.Evaluated.Inputs) {
		if strings.Contains(text, virtualRoot) || strings.Contains(text, root) {
			a.recordMentions(text, kind)
		}
	}

	// Drop mentions of the unit's directory and its parents. They are assumed to be working directories and not inputs,
	// whichever directory the command starts in.
	a.mentioned = slices.DeleteFunc(a.mentioned, func(m mention) bool { return strings.HasPrefix(a.run.dir+"/", m.name+"/") })
}

// pathWord matches a word with a slash or a dot.
var pathWord = lazy.Regexp(`[\pL\d_$@+\x01-]*[./][\pL\d_$@+./\x01-]*`)

// searchScript records the existing paths that the text of a command or script names, and in turn searches those that
// are scripts. If bare is true, even a word without a slash or a dot may be a path.
func (a *fileAccess) searchScript(text, workDir, scriptDir string, bare bool) {
	a.recordRedirections(text, workDir)
	words := findWords(text, bare)
	for _, word := range slices.Sorted(maps.Keys(words)) {
		spans := words[word]
		candidates := []string{word}
		if !strings.HasPrefix(word, virtualRoot) {
			bases := slices.Compact([]string{workDir, scriptDir})
			if word[0] == '$' || word[0] == '/' { // drop the unknown first segment of a path such as $ROOT/a or $(dirname "$0")/a
				_, word, _ = strings.Cut(word, "/")
				// Also try the root. If the tree is the whole file system, that restores an absolute path.
				bases = append(bases, a.root)
			}
			if before, _, varies := strings.Cut(word, "$"); varies {
				word = path.Dir(before)
			}
			candidates = nil
			for _, base := range bases {
				candidates = append(candidates, base+"/"+word)
			}
		}
		for _, candidate := range candidates {
			if strings.Trim(word, "./") != "" && !a.run.budget.Exhausted() {
				a.followPath(a.Abs(candidate), workDir, func() Use { return classifyWords(text, spans) })
			}
		}
	}
}

var scriptExtensions = []string{".sh", ".bash", ".py", ".js", ".mjs", ".rb", ".pl", ".ps1"}

func (a *fileAccess) followPath(abs, workDir string, use func() Use) {
	a.run.budget.Spend(1)
	name, ok := a.inTree(abs)
	if _, walked := a.tree.dirs[path.Dir(name)]; !ok || !walked && a.root != "" || a.tree.configured[name] {
		return
	}
	info, err := fs.Stat(a.tree.files, name)
	if err != nil {
		return
	}
	var text string
	if info.Mode().IsRegular() && info.Size() <= maxScriptSize {
		text, _ = a.Read(abs)
	}
	isScript := strings.HasPrefix(text, "#!") || slices.Contains(scriptExtensions, path.Ext(name))
	a.addMention(name, mentionSite)
	if a.root == "" && info.Mode().IsRegular() {
		a.recordInput(input{FileInput: FileInput{Path: abs, Mentioned: true, Use: use(), Script: isScript || info.Mode()&0o111 != 0}})
	}
	key := [2]string{name, workDir}
	if isScript && len(a.scripts) < maxScripts && !slices.Contains(a.scripts, key) {
		a.scripts = append(a.scripts, key)
		a.searchScript(commentLine().ReplaceAllString(text, ""), workDir, path.Dir(abs), false)
	}
}

var commentLine = lazy.Regexp(`(?m)^[ \t]*(#|//).*`)

// recordRequest records the file that a URL ends in, as the raw URLs of Git hosts do. If the
// file name is unknown, it records the request as opaque.
func (a *fileAccess) recordRequest(url string, at hcl.Range) {
	url, _, _ = strings.Cut(strings.ReplaceAll(url, "%2F", "/"), "?")
	url = strings.TrimSuffix(url, "/raw") // in GitLab's API, "/raw" follows the file's path
	for _, rest, more := strings.Cut(url, "/"); more; _, rest, more = strings.Cut(rest, "/") {
		_, inDir := a.tree.dirs[path.Dir(rest)]
		switch {
		case !inDir:
		case strings.Contains(rest, partial.Hole):
			a.opaque = append(a.opaque, at)
			return
		case path.Ext(rest) != "" && strings.Contains(rest, "/"), a.isFile(a.root + "/" + rest):
			a.addMention(path.Clean(rest), mentionSite)
			return
		}
	}
	if url == partial.Hole {
		a.opaque = append(a.opaque, at)
	}
}

func (a *fileAccess) isFile(name string) bool {
	name, ok := a.inTree(name)
	info, err := fs.Stat(a.tree.files, name)
	return ok && err == nil && !info.IsDir()
}
