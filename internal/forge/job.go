package forge

import (
	"context"
	"strings"
)

// The names of the kinds of forge that only CI jobs use. Their approvals name no commit, which a server would need.
const (
	Azure     = "azure"
	Bitbucket = "bitbucket"
)

// A JobClient is the part of a forge that a CI job uses, with the job's token.
type JobClient interface {
	// IsPrivate reports whether the forge says that the repository is private or internal.
	IsPrivate(ctx context.Context) (bool, error)
	// PullRequest sets at least Number, Head, Open and Merged. Head may be abbreviated; see [IsCommit].
	PullRequest(ctx context.Context, number int) (PullRequest, error)
	// MergedBy returns the merged pull requests that have added a commit.
	MergedBy(ctx context.Context, commit string) (numbers []int, err error)

	// Comments returns the conversation of a pull request, oldest first. A body is written in GitHub's Markdown, which
	// the client adapts. Only the HTML comments in its first lines are sure to be read back as they were written.
	Comments(ctx context.Context, number int) ([]Comment, error)
	CreateComment(ctx context.Context, number int, body string) (id int64, err error)
	EditComment(ctx context.Context, number int, id int64, body string) error
}

// JobAccess tells a [JobClient] where its repository is.
type JobAccess struct {
	API        string // the address of the API, without a trailing slash
	Repository string // the repository's path on the forge
	Token      string
}

// abbreviationMin is the length of the shortest commit ID that a forge reports.
const abbreviationMin = 7

// IsCommit reports whether an ID that a forge has reported, and may have abbreviated, names a commit.
func IsCommit(commit, reported string) bool {
	return commit == reported && commit != "" || len(reported) >= abbreviationMin && strings.HasPrefix(commit, reported)
}
