package git

import (
	"context"
	"strconv"
	"strings"
)

// An Edit is the set of files that a commit changes.
type Edit struct {
	Parent string // the commit before it
	Paths  []string
}

// RecentEdits returns the edits of HEAD and its first parents. The newest comes first, and a commit
// without a parent is left out.
func (c *Checkout) RecentEdits(ctx context.Context, limit int) (edits []Edit, err error) {
	out, err := c.runGit(ctx, "log", "--first-parent", "-m", "--max-count="+strconv.Itoa(limit),
		"--no-renames", "--name-only", "-z", "--format=%x01%P", "--relative", "HEAD", "--")
	if err != nil {
		return nil, err
	}
	for record := range strings.SplitSeq(out, "\x01") {
		parents, names, _ := strings.Cut(record, "\x00")
		if parent, _, _ := strings.Cut(parents, " "); isCommit(parent) {
			edits = append(edits, Edit{parent, strings.Split(strings.Trim(names, "\n\x00"), "\x00")})
		}
	}
	return edits, nil
}
