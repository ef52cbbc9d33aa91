package git

import (
	"context"
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/problem"
)

// ReadFiles returns the files of a commit that lie directly in one of dirs and that keep
// accepts, by path. It fails if they exceed limit bytes. A link's content is its target's name.
func (m *Mirror) ReadFiles(ctx context.Context, commit string, dirs []string, keep func(name string) bool, limit int) (map[string][]byte, error) {
	if !isCommit(commit) {
		return nil, problem.New(api.Invalid, "invalid commit ID %q", commit)
	}
	if len(dirs) == 0 {
		return nil, nil
	}
	args := []string{"ls-tree", "-r", "-z", "--long", commit, "--"}
	if !slices.Contains(dirs, ".") {
		args = append(args, dirs...)
	}
	listing, err := m.bare.runGit(ctx, args...)
	if err != nil {
		return nil, err
	}
	var names, objects []string
	var sizes []int
	total := 0
	for _, entry := range splitNUL(listing) {
		header, name, _ := strings.Cut(entry, "\t")
		fields := strings.Fields(header) // mode, type, object, size
		if len(fields) != 4 || fields[1] != "blob" || !keep(name) || !slices.Contains(dirs, path.Dir(name)) {
			continue
		}
		size, err := strconv.Atoi(fields[3])
		total += size
		if err != nil || total > limit {
			return nil, problem.New(api.TooLarge, "with %s the files exceed %d bytes", name, limit)
		}
		names, objects, sizes = append(names, name), append(objects, fields[2]+"\n"), append(sizes, size)
	}
	rest, err := m.bare.gitWithInput(ctx, strings.NewReader(strings.Join(objects, "")), "cat-file", "--batch")
	if err != nil {
		return nil, err
	}
	files := map[string][]byte{}
	for i, name := range names {
		header, content, _ := strings.Cut(rest, "\n")
		if strings.HasSuffix(header, " missing") || len(content) <= sizes[i] {
			return nil, problem.New(api.Invalid, "cannot read %s in commit %s", name, commit)
		}
		files[name], rest = []byte(content[:sizes[i]]), content[sizes[i]+1:]
	}
	return files, nil
}
