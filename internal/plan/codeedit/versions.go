package codeedit

import (
	"path"
	"strings"

	"github.com/assize-iac/assize/internal/tfconfig"
)

// A Revision is an edited declaration, or an edited assignment in a variable file.
type Revision struct {
	Before, After []*tfconfig.Declaration // empty in the version that lacks it
}

// Versions are a stack's configuration before and after a change.
type Versions struct {
	Base, Head *tfconfig.Graph
	// Declarations has the edited declarations by [tfconfig.Declaration.Name].
	Declarations map[string]Revision
	// Variables has the edited assignments in the stack's variable files, by variable.
	Variables map[string]Revision
	// Unreadable means that a version of a file cannot be parsed, so that edits may be missing.
	Unreadable bool
}

// Compare returns both versions of a stack's configuration, and their differences.
func Compare(s Stack, former Former) Versions {
	v := Versions{Head: tfconfig.New(s.Sources), Variables: map[string]Revision{}}
	v.Base = v.Head
	if sources, differs := s.revert(former); differs {
		v.Base = tfconfig.New(sources)
		v.Declarations = listRevisions(v.Base, v.Head)
	}
	v.Unreadable = v.Base.InvalidFile() != "" || v.Head.InvalidFile() != ""

	for file, content := range former {
		if tfconfig.IsConfiguration(path.Base(file)) || !s.IsVarFile(file) {
			continue
		}
		base, head := parseAssignments(file, content), parseAssignments(file, s.Read(file))
		v.Unreadable = v.Unreadable || base.InvalidFile() != "" || head.InvalidFile() != ""
		for name, r := range listRevisions(base, head) {
			variable := strings.TrimPrefix(name, assignmentsBlock+".")
			other := v.Variables[variable]
			v.Variables[variable] = Revision{append(other.Before, r.Before...), append(other.After, r.After...)}
		}
	}
	return v
}

func listRevisions(base, head *tfconfig.Graph) map[string]Revision {
	before, after := indexDeclarations(base), indexDeclarations(head)
	edited := map[string]Revision{}
	for _, version := range []map[string][]*tfconfig.Declaration{before, after} {
		for name := range version {
			if !hasSameCode(before[name], after[name]) {
				edited[name] = Revision{before[name], after[name]}
			}
		}
	}
	return edited
}

func indexDeclarations(g *tfconfig.Graph) map[string][]*tfconfig.Declaration {
	byName := map[string][]*tfconfig.Declaration{}
	for _, key := range g.Modules() {
		for _, block := range g.Blocks(key) {
			declarations, _ := g.Declarations(key, block)
			for _, d := range declarations {
				byName[d.Name()] = append(byName[d.Name()], d)
			}
		}
	}
	return byName
}
