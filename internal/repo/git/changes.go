package git

import (
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/problem"
)

// Changes are the paths that differ between a base and the work tree, committed
// or not, with untracked files that are not ignored: slash-separated, relative
// to the checkout, sorted. A changed submodule is its directory.
type Changes struct {
	Paths   []string // all of them, both sides of a rename too
	Renamed []Rename
	Copies  []string // added or deleted files with the same content as another one, which Git pairs arbitrarily
	Absent  []string // files that a sparse checkout leaves out; they may be in Paths or not
	Empty   []string // submodules in Paths that are not checked out

	Committed bool // there is no work tree to compare
}

// A Rename is a file that is found under another path, changed or not.
type Rename struct{ From, To string }

// Changes compares the work tree with a base. With several merge bases, a difference from any of
// them counts, as do changes to files that git was told to skip
// (docs/concepts/scan.md#changed-paths).
func (c *Checkout) Changes(ctx context.Context, base Base) (Changes, error) {
	if c.mirrored {
		d, err := c.diffBase(ctx, base, "HEAD")
		changes := d.toChanges()
		changes.Committed = true
		return changes, err
	}
	index, err := c.readIndex(ctx)
	if err != nil {
		return Changes{}, err
	}
	env, err := c.filterOverrides(ctx, index.submodules)
	if err != nil {
		return Changes{}, err
	}
	d, err := (&Checkout{dir: c.dir, env: env}).diffBase(ctx, base)
	if err != nil {
		return Changes{}, err
	}
	untracked, err := c.Files(ctx, "--others", "--exclude-standard")
	if err != nil {
		return Changes{}, err
	}
	for _, name := range untracked {
		d.paths[strings.TrimSuffix(name, "/")] = true
	}
	for _, name := range index.hidden {
		d.paths[name] = true
	}
	changes := d.toChanges()
	changes.Absent = index.absent
	for _, name := range index.submodules {
		if d.paths[name] && !c.isPopulated(name) {
			changes.Empty = append(changes.Empty, name)
		}
	}
	return changes, nil
}

type difference struct {
	paths    map[string]bool
	renamed  map[Rename]bool
	contents map[[2]string][]string // the paths of added and deleted files, by side of the diff and object ID
}

// diffBase compares each commit of a base with a revision, or with the work tree if none is given.
func (c *Checkout) diffBase(ctx context.Context, base Base, revision ...string) (difference, error) {
	d := difference{map[string]bool{}, map[Rename]bool{}, map[[2]string][]string{}}
	for _, commit := range base.Commits {
		if !isCommit(commit) {
			return d, problem.New(api.Invalid, "invalid commit ID %q", commit)
		}
		// Override submodule settings in .gitmodules and the Git configuration, so that a change
		// cannot hide a submodule.
		args := []string{"diff", "--raw", "-z", "--no-abbrev", "--find-renames", "--no-ext-diff", "--no-textconv", "--ignore-submodules=none", "--relative", commit}
		out, err := c.runGit(ctx, slices.Concat(args, revision, []string{"--"})...)
		if err != nil {
			return d, err
		}
		if err := d.readRaw(out); err != nil {
			return d, err
		}
	}
	return d, nil
}

func (d difference) toChanges() Changes {
	renamed := slices.SortedFunc(maps.Keys(d.renamed), func(a, b Rename) int {
		return strings.Compare(a.From+"\x00"+a.To, b.From+"\x00"+b.To)
	})
	var copies []string
	for _, names := range d.contents {
		if names = slices.Compact(slices.Sorted(slices.Values(names))); len(names) > 1 {
			copies = append(copies, names...)
		}
	}
	slices.Sort(copies)
	return Changes{Paths: slices.Sorted(maps.Keys(d.paths)), Renamed: renamed, Copies: copies}
}

func (d difference) addContent(side, object, name string) {
	if strings.Trim(object, "0") != "" { // an all-zero ID stands for a work tree file, which Git does not hash
		key := [2]string{side, object}
		d.contents[key] = append(d.contents[key], name)
	}
}

// readRaw reads the output of git diff --raw -z: for each change a field with
// modes, objects and a letter, then one path, or two for a rename.
func (d difference) readRaw(out string) error {
	fields := strings.Split(strings.TrimSuffix(out, "\x00"), "\x00")
	for i := 0; i < len(fields) && fields[i] != ""; i++ {
		words := strings.Fields(fields[i])
		if len(words) != 5 || !strings.HasPrefix(words[0], ":") || i+1 >= len(fields) {
			return problem.New(api.Internal, "unexpected git diff output: %q", fields[i])
		}
		i++
		from := fields[i]
		d.paths[from] = true
		switch words[4][0] {
		case 'A':
			d.addContent("new", words[3], from)
		case 'D':
			d.addContent("old", words[2], from)
		case 'R', 'C':
			i++
			if i >= len(fields) {
				return problem.New(api.Internal, "unexpected git diff output: rename of %q has no target", from)
			}
			d.paths[fields[i]] = true
			if words[4][0] == 'R' {
				d.renamed[Rename{from, fields[i]}] = true
				d.addContent("old", words[2], from)
				d.addContent("new", words[3], fields[i])
			}
		}
	}
	return nil
}
