package git

import (
	"context"
	"strconv"
	"strings"
)

// Changing returns the latest commits that changed a file, among commit and its first
// parents. The newest comes first.
func (c *Checkout) Changing(ctx context.Context, commit, name string, limit int) ([]string, error) {
	out, err := c.runGit(ctx, "rev-list", "--first-parent", "--max-count="+strconv.Itoa(limit), "--end-of-options", commit, "--", name)
	return strings.Fields(out), err
}

// ListVersionsSince returns the latest of HEAD's first parents after since that changed a file which matches a pathspec,
// followed by since itself. If since is "", it searches the whole history.
func (c *Checkout) ListVersionsSince(ctx context.Context, since string, limit int, pathspecs ...string) ([]string, error) {
	commits := "HEAD"
	if since != "" {
		commits = since + "..HEAD"
	}
	args := []string{"--no-literal-pathspecs", "rev-list", "--first-parent", "--max-count=" + strconv.Itoa(limit), "--end-of-options", commits, "--"}
	out, err := c.runGit(ctx, append(args, pathspecs...)...)
	return strings.Fields(out + "\n" + since), err
}
