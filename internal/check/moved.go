package check

import (
	"cmp"
	"maps"
	"path"
	"path/filepath"
	"slices"
	"strings"
)

// maxRanges limits the changed ranges of one file. More become one range.
const maxRanges = 50

// ChangedCode returns [Subject.Changed] for a diff. files are the changed paths, and hunks the
// changed lines of their code. before and after are as for [AffectedCode]. Code that has only
// moved within its module, or with it, is not changed.
func ChangedCode(files []string, hunks map[string][]Lines, before, after map[string][]byte) map[string][]Lines {
	moved := followMovedModules(before, after)
	changed := AffectedCode(followRenamedFiles(moved, after), after)
	existing := indexPassages(moved)
	for _, name := range files {
		text, exists := after[name]
		_, existed := before[name]
		switch {
		case exists:
			if edited := existing.listEditedLines(name, text, hunks[name]); len(edited) > 0 {
				changed[name] = append(changed[name], edited...)
				markEditedCalls(changed, name, text, edited)
			}
		case !existed: // it is not code; AffectedCode covers code that is deleted
			changed[name] = nil
		}
	}
	for name, ranges := range changed {
		changed[name] = mergeRanges(ranges)
	}
	return changed
}

// markEditedCalls adds the module calls on edited lines. A call may only have lost the ignore
// comment above it, which hid results in its module.
func markEditedCalls(changed map[string][]Lines, name string, text []byte, edited []Lines) {
	blocks, _ := parseBlocks(name, text)
	for _, b := range blocks {
		if r := b.Range(); b.Type == "module" && slices.ContainsFunc(edited, Lines{r.Start.Line, r.End.Line}.overlaps) {
			changed[callKey(path.Dir(name), "module."+strings.Join(b.Labels, "."))] = nil
		}
	}
}

// followMovedModules returns before with the files of each directory that is gone in the new
// directory that has the most of them unchanged.
func followMovedModules(before, after map[string][]byte) map[string][]byte {
	existed, remains := listDirectories(before), listDirectories(after)
	origins := map[string][]string{} // directories that are gone, by the text of a file
	for _, name := range slices.Sorted(maps.Keys(before)) {
		if text := string(before[name]); !remains[path.Dir(name)] && strings.TrimSpace(text) != "" {
			origins[text] = append(origins[text], path.Dir(name))
		}
	}
	type move struct{ from, to string }
	shared := map[move]int{}
	var moves []move
	for _, name := range slices.Sorted(maps.Keys(after)) {
		if existed[path.Dir(name)] {
			continue
		}
		for _, from := range origins[string(after[name])] {
			m := move{from, path.Dir(name)}
			if shared[m] == 0 {
				moves = append(moves, m)
			}
			shared[m]++
		}
	}
	slices.SortStableFunc(moves, func(a, b move) int { return shared[b] - shared[a] })
	destinations, taken := map[string]string{}, map[string]bool{}
	for _, m := range moves {
		if destinations[m.from] == "" && !taken[m.to] {
			destinations[m.from], taken[m.to] = m.to, true
		}
	}
	moved := map[string][]byte{}
	for name, text := range before {
		if len(destinations) > 0 {
			text = followSources(name, text, destinations)
		}
		if to := destinations[path.Dir(name)]; to != "" {
			name = path.Join(to, path.Base(name))
		}
		moved[name] = text
	}
	return moved
}

// followSources returns a file with the local sources that its module calls need after directories have moved.
func followSources(name string, text []byte, destinations map[string]string) []byte {
	dir := path.Dir(name)
	blocks, _ := parseBlocks(name, text)
	for _, b := range slices.Backward(blocks) {
		source := b.Body.Attributes["source"]
		if b.Type != "module" || source == nil {
			continue
		}
		at := source.Expr.Range()
		old := strings.Trim(string(at.SliceBytes(text)), `"`)
		target := path.Join(dir, old)
		relative, err := filepath.Rel(cmp.Or(destinations[dir], dir), cmp.Or(destinations[target], target))
		if err != nil || !isLocalSource(old) || destinations[dir]+destinations[target] == "" {
			continue
		}
		if relative = filepath.ToSlash(relative); !isLocalSource(relative) {
			relative = "./" + relative
		}
		text = slices.Concat(text[:at.Start.Byte], []byte(`"`+relative+`"`), text[at.End.Byte:])
	}
	return text
}

// followRenamedFiles returns before with the new names of the files that are only renamed within
// their directory, unless a name decides which code counts.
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

// A passage is a top-level block, a line between blocks, or a whole file that is not HCL.
type passage struct {
	text  string // of a block: with the ignore comments above it, whose removal can cause results
	lines Lines
}

func listPassages(name string, text []byte) (passages []passage) {
	lines := strings.Split(string(text), "\n")
	blocks, valid := parseBlocks(name, text)
	if !valid {
		return []passage{{string(text), Lines{1, len(lines)}}}
	}
	var ignores strings.Builder
	for n := 1; n <= len(lines); n++ {
		if len(blocks) > 0 && blocks[0].TypeRange.Start.Line <= n {
			last := max(n, blocks[0].CloseBraceRange.End.Line)
			passages = append(passages, passage{ignores.String() + strings.Join(lines[n-1:last], "\n"), Lines{n, last}})
			ignores.Reset()
			blocks, n = blocks[1:], last
			continue
		}
		passages = append(passages, passage{strings.TrimSpace(lines[n-1]), Lines{n, n}})
		if ignoreMarker().MatchString(lines[n-1]) {
			ignores.WriteString(lines[n-1] + "\n")
		}
	}
	return passages
}

// A passageIndex holds the passages of the base commit, under both their file and its directory.
type passageIndex map[passageKey]bool

type passageKey struct{ path, text string }

func indexPassages(files map[string][]byte) passageIndex {
	index := passageIndex{}
	for name, text := range files {
		for _, p := range listPassages(name, text) {
			index[passageKey{name, p.text}] = true
			index[passageKey{path.Dir(name), p.text}] = true
		}
	}
	return index
}

// listEditedLines returns the parts of a file's hunks that its module did not have before, and
// [movedHere] if the file has received code from another. Without hunks, it examines every line.
func (index passageIndex) listEditedLines(name string, text []byte, hunks []Lines) (edited []Lines) {
	for _, p := range listPassages(name, text) {
		switch {
		case p.text == "" || index[passageKey{name, p.text}]:
		case index[passageKey{path.Dir(name), p.text}]:
			edited = append(edited, movedHere)
		case len(hunks) == 0 || ignoreMarker().MatchString(p.text) || !slices.ContainsFunc(hunks, p.lines.overlaps):
			edited = append(edited, p.lines)
		default:
			for _, h := range hunks {
				if h.overlaps(p.lines) {
					edited = append(edited, Lines{max(h.First, p.lines.First), min(h.Last, p.lines.Last)})
				}
			}
		}
	}
	return edited
}

// movedHere, among the changed lines of a file, says that it has received code from another.
// It overlaps no line.
var movedHere = Lines{-1, -1}

// mergeRanges sorts ranges and joins those that overlap, or all if there are too many.
func mergeRanges(ranges []Lines) (merged []Lines) {
	slices.SortFunc(ranges, func(a, b Lines) int { return a.First - b.First })
	for _, r := range ranges {
		if last := len(merged) - 1; last >= 0 && r.First <= merged[last].Last {
			merged[last].Last = max(merged[last].Last, r.Last)
		} else {
			merged = append(merged, r)
		}
	}
	if len(merged) > maxRanges { // the first may be movedHere
		return []Lines{merged[0], {merged[1].First, merged[len(merged)-1].Last}}
	}
	return merged
}
