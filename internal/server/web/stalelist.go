package web

import (
	"slices"
	"strings"
)

// A listFormat says how a field holds several items, so that two users' edits can be merged.
type listFormat int

const (
	noList    listFormat = iota
	checkList            // several checkboxes that share one name
	nameList             // separated by commas or spaces
	lineList             // one per line
	tagList              // one KEY or KEY=VALUE per line
)

func (f listFormat) split(values []string) []string {
	switch f {
	case nameList:
		return strings.Fields(strings.ReplaceAll(strings.Join(values, " "), ",", " "))
	case lineList, tagList:
		var lines []string
		for line := range strings.Lines(strings.Join(values, "\n")) {
			if line = strings.TrimSpace(line); line != "" {
				lines = append(lines, line)
			}
		}
		return lines
	}
	return slices.Clone(values)
}

func (f listFormat) join(items []string) []string {
	switch f {
	case nameList:
		return []string{strings.Join(items, ", ")}
	case lineList, tagList:
		return []string{strings.Join(items, "\n")}
	}
	return items
}

// merge applies the user's additions and removals to the currently stored list. It fails if the list that the form
// loaded was abridged, or if the user and a concurrent edit gave one tag different values.
func (f listFormat) merge(loaded, current, submitted []string) (merged []string, ok bool) {
	if f == noList || slices.ContainsFunc(loaded, isAbridged) {
		return nil, false
	}
	was, mine := f.split(loaded), f.split(submitted)
	items := slices.DeleteFunc(f.split(current), func(item string) bool { return slices.Contains(was, item) && !slices.Contains(mine, item) })
	for _, item := range mine {
		if slices.Contains(was, item) || slices.Contains(items, item) {
			continue
		}
		if f == tagList && slices.ContainsFunc(items, func(other string) bool { return tagKey(other) == tagKey(item) }) {
			return nil, false
		}
		items = append(items, item)
	}
	return f.join(items), true
}

func tagKey(line string) string {
	key, _, _ := strings.Cut(line, "=")
	return strings.TrimSpace(key)
}
