package git

import (
	"context"
	"strings"
)

// Tips returns the commits of a remote's branches by name, with "" for one that does not exist.
func (m *Mirror) Tips(ctx context.Context, url string, branches []string) (map[string]string, error) {
	tips, args := map[string]string{}, []string{"ls-remote", "--heads", "--", url}
	for _, name := range branches {
		tips[name], args = "", append(args, "refs/heads/"+name)
	}
	out, err := m.bare.runGit(ctx, args...)
	for line := range strings.Lines(out) {
		commit, name, _ := strings.Cut(strings.TrimSpace(line), "\trefs/heads/")
		if _, wanted := tips[name]; wanted { // ls-remote also lists longer ref names that only end with a requested name
			tips[name] = commit
		}
	}
	return tips, err
}
