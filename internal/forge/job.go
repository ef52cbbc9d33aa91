package forge

import "context"

// A JobClient is the part of a forge that a CI job uses, with the job's token.
type JobClient interface {
	PullRequest(ctx context.Context, number int) (PullRequest, error)
	// MergedBy returns the merged pull requests that have added a commit.
	MergedBy(ctx context.Context, commit string) (numbers []int, err error)

	// Comments returns the conversation of a pull request, oldest first.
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
