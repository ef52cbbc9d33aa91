package policy

import (
	"path"
	"path/filepath"
	"slices"
	"strings"
)

// A Linker is an [Engine] whose policies can use or extend each other.
type Linker interface {
	// Link decides which of several policies with equal options to compile together.
	Link([]Source) (Linkage, error)
}

// A Linkage is the result of [Linker.Link].
type Linkage struct {
	Together []int  `json:"together,omitempty"` // ascending indexes of the policies to merge
	Conflict string `json:"conflict,omitempty"` // why the policies cannot be merged
}

// Link decides which of the policies, all in one language, to compile together.
func Link(engines []Engine, parts []Source) (Linkage, error) {
	if e, ok := findEngine(engines, parts[0].Language).(Linker); ok {
		return e.Link(parts)
	}
	return Linkage{}, nil
}

// Merge returns one policy with the files of all parts and the options of the
// first. Its path lists theirs, separated by commas.
func Merge(parts []Source) Source {
	merged := parts[0]
	merged.Files = nil
	var paths []string
	for _, part := range parts {
		paths = append(paths, part.Path)
		for _, f := range part.Files {
			merged.Files = append(merged.Files, File{Name: part.FilePath(f), Data: f.Data})
		}
	}
	merged.Path = strings.Join(paths, ",")
	slices.SortFunc(merged.Files, func(a, b File) int { return strings.Compare(a.Name, b.Name) })
	merged.Files = slices.CompactFunc(merged.Files, func(a, b File) bool { return a.Name == b.Name })
	return merged
}

// FilePath returns the path of one of the policy's files, including s.Path.
func (s Source) FilePath(f File) string {
	dir := path.Clean(filepath.ToSlash(s.Path))
	if len(s.Files) == 1 && path.Base(dir) == f.Name {
		return dir
	}
	return path.Join(dir, f.Name)
}
