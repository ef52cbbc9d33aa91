// Package forge defines what pull request automation needs from a Git host. Each host
// has its own package.
package forge

import (
	"context"
	"errors"
	"slices"
	"time"
)

// A Repository is a repository that is connected to a project.
type Repository struct {
	ID           string
	Organisation string // the organisation's ID
	Project      string // ID of the project that gets its stacks
	Connection   string // the ID of the forge connection
	Name         string // owner/name, where the owner can be a nested group
	URL          string // URL of the repository's web page
	Executor     string // Sandbox or Actions
	RemoteID     int64  // the repository's ID on the forge; it survives a rename
	Installation int64  // the ID of the GitHub App's installation
	Inaccessible bool   // the last sync with the forge did not find the repository

	// With neither of these two, the plans of unapproved pull requests get the secrets that were chosen for them.
	WithholdsSecrets bool // they get no secret, and an apply needs an approval too
	SharesSecrets    bool // they get every secret

	PlanOnly bool // Assize only plans, while it is tried out beside another tool that applies
}

// The executors of a repository's stacks.
const (
	Sandbox = "sandbox"
	Actions = "actions"
)

// A Hint identifies a possible change in a repository. The forge is always queried again, so hints may
// be repeated, reordered or lost. The zero value stands for the default branch and the list of open
// pull requests.
type Hint struct {
	PullRequest int    // the number of a pull request
	Issue       int    // the number of an issue that has a new comment
	MergeGroup  string // the full ref of a merge queue's temporary branch
	OtherRef    bool   // the change is to a tag, or to a branch other than the default branch
}

// ErrNotFound is returned for a pull request, comment or issue that does not exist.
var ErrNotFound = errors.New("not found on the forge")

// ErrNotYetMergeable is a refusal to merge that the forge may withdraw once it has processed the latest checks.
var ErrNotYetMergeable = errors.New("does not allow the merge yet")

// A Client accesses one repository. Lists are complete: it follows pagination. It also
// paces writes, and returns an error instead of waiting long for a rate limit.
type Client interface {
	// Kind returns the name of its [Kind].
	Kind() string
	// Remote returns the current default branch and read-only Git credentials.
	Remote(ctx context.Context) (Remote, error)
	// HeadRef returns what Git must fetch to get a pull request's head.
	HeadRef(pr PullRequest) string

	PullRequest(ctx context.Context, number int) (PullRequest, error)
	// OpenPullRequests may leave Mergeable nil.
	OpenPullRequests(ctx context.Context) ([]PullRequest, error)
	// MergedBy returns the merged pull requests that have added a commit.
	MergedBy(ctx context.Context, commit string) (numbers []int, err error)
	// Reviews returns the reviews with a [ReviewState], oldest first. A forge that lists only current decisions returns
	// those instead; see [Review.Standing].
	Reviews(ctx context.Context, number int) ([]Review, error)
	// Pushers returns the logins that have pushed to a pull request while it was open.
	// Unlike a commit's author, they are authenticated. They can repeat.
	Pushers(ctx context.Context, number int) ([]string, error)
	// BranchPushes returns the pushes to a pull request's branch, newest first, for [TracePushes]. They reach back to
	// the branch's creation, unless that is more than [PushPagesMax] pages ago. The pull request must not be from a fork.
	BranchPushes(ctx context.Context, pr PullRequest) ([]Push, error)

	// MergeStatus returns the checks of a pull request's head and its branch protection.
	MergeStatus(ctx context.Context, pr PullRequest) (MergeStatus, error)
	// Merge merges a pull request if head is still its head and branch protection allows
	// it. method is merge, squash or rebase.
	Merge(ctx context.Context, number int, head, method string) error

	// CanPush reports whether a user has write access. It is false for an unknown user.
	CanPush(ctx context.Context, login string) (bool, error)
	// MayBeBot reports whether a login can belong to a bot, as opposed to only a person.
	MayBeBot(login string) bool
	// InTeam reports active membership of "team" or "org/team", including nested teams.
	InTeam(ctx context.Context, team, login string) (bool, error)

	// Comments returns the conversation of a pull request, oldest first.
	Comments(ctx context.Context, number int) ([]Comment, error)
	CreateComment(ctx context.Context, number int, body string) (id int64, err error)
	EditComment(ctx context.Context, number int, id int64, body string) error

	// SetCheck creates or replaces the check of that name on a commit.
	SetCheck(ctx context.Context, commit string, check Check) error
	// SaveIssue creates the issue if its number is 0, and otherwise updates it.
	SaveIssue(ctx context.Context, issue Issue) (number int, err error)

	BranchRepair
	Members
}

// MergeQueue is implemented by a [Client] whose forge has merge queues.
type MergeQueue interface {
	// QueuedCommits returns the commits of a branch's first 100 merge groups.
	QueuedCommits(ctx context.Context, branch string) ([]string, error)
}

// FixedChecks is implemented by a [Client] whose forge may be unable to change the text of a pending check.
type FixedChecks interface {
	HidesProgress() bool
}

// A Remote tells Git how to fetch a repository.
type Remote struct {
	URL           string
	Authorization string // value of the HTTP header
	DefaultBranch string
	Private       bool // the forge says that the repository is private or internal
}

// A PullRequest is the current state of a pull request. People are named by login.
type PullRequest struct {
	Number      int
	Title, URL  string
	Author      string
	Head        string // the head commit
	Branch      string // the head branch
	Base        string // the base branch
	Open, Draft bool
	Fork        bool  // the head is in another repository, or that repository is gone
	Mergeable   *bool // false for a conflict; nil while the forge is computing it
	Merged      bool
	MergedBy    string
	MergedAt    time.Time
	MergeCommit string
	Updated     time.Time
	Pipeline    int64 `json:",omitempty"` // the ID of the pipeline with the checks; a new pipeline starts without them
}

// A ReviewState is a reviewer's decision.
type ReviewState string

// The review states.
const (
	Approved         ReviewState = "approved"
	ChangesRequested ReviewState = "changes_requested"
	Dismissed        ReviewState = "dismissed"
	Commented        ReviewState = "commented" // no decision
)

// Decisions returns the reviews that are more than comments. Wherever a number of reviews is stored, it counts only
// these reviews.
func Decisions(reviews []Review) []Review {
	return slices.DeleteFunc(slices.Clone(reviews), func(r Review) bool { return r.State == Commented })
}

// A Review is one reviewer's decision or comment about one commit.
type Review struct {
	Author, Commit string
	State          ReviewState
	Submitted      time.Time
	ID             int64
	Body           string

	// Standing marks an approval or a request for changes that the forge lists only until it is revoked. See [TrackReviews].
	Standing bool
	AuthorID int64 // the author's account ID, for a standing review
}

// A Comment is a comment on a pull request. IDs increase with time.
type Comment struct {
	ID      int64
	Author  string
	Body    string
	Own     bool // written with this client's credentials
	Edited  bool // other people can edit a comment without changing its author
	Touched bool // edited, answered or reacted to, on a forge that does not say which
	Created time.Time

	AuthorID int64 // the account ID with which Author signs in; it survives a rename
	MayBeOwn bool  `json:"-"` // written by a bot, and the forge does not say which bot has this client's token
}

// A CheckState is the result of a check. There is no neutral state, because GitHub
// counts it as a pass.
type CheckState string

// The check states.
const (
	Pending CheckState = "pending"
	Success CheckState = "success"
	Failure CheckState = "failure"
)

// A Check is a check run, or a commit status on a forge that has none.
type Check struct {
	Name    string
	State   CheckState
	Title   string // one line of plain text, at most 140 characters
	Summary string // Markdown, under 65,000 bytes
	URL     string

	Shared bool // the state comes from another pull request with the same commit; only Title tells the user so

	// Either PullRequest or Branch says what the commit is checked for.
	PullRequest int
	Branch      string

	Annotations []Annotation // at most [AnnotationsMax]; only GitHub shows them
}

// AnnotationsMax is how many annotations GitHub accepts in one request.
const AnnotationsMax = 50

// An Annotation is an error or a warning at a line of the repository.
type Annotation struct {
	File    string
	Line    int
	Error   bool
	Title   string // at most 255 characters
	Message string // plain text, under 64 KB
}

// An Issue reports drift, or the unapplied changes of a branch.
type Issue struct {
	Number      int
	Title, Body string
	Closed      bool
}
