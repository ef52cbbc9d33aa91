package githubtest

import (
	"errors"
	"fmt"
	"hash/crc32"
	"slices"
	"strings"
	"time"
)

// An Issue is an issue or, if it has a branch, a pull request.
type Issue struct {
	Number      int
	Title, Body string
	Closed      bool

	author, branch, head  string
	base                  string
	threads               []object
	mergedBy, mergeCommit string
	mergedInto            string // the base branch's commit just before the merge
	mergedAt              time.Time
	mergeMethod           string
	queued                string // commit of its merge group
	mergeable             *bool
	visible               bool
	created, updated      time.Time
	comments              []Comment
	reviews, events       []object
}

// A Comment is a comment on a pull request.
type Comment struct {
	ID               int64
	Author, Body     string
	Reaction         string
	created, updated time.Time
}

// Open opens a pull request against main. A branch under fork/ counts as a fork's.
func (r *Repository) Open(author, branch string) int { return r.OpenInto("main", author, branch) }

// OpenInto opens a pull request against another branch.
func (r *Repository) OpenInto(base, author, branch string) int {
	defer r.server.lock()()
	p := &Issue{Number: len(r.issues) + 1, Title: "Merge " + branch, author: author, branch: branch, base: base, created: time.Now(), visible: !r.lagging}
	r.issues = append(r.issues, p)
	r.setHead(p, "opened")
	return p.Number
}

// Retarget changes a pull request's base branch.
func (r *Repository) Retarget(number int, base string) {
	defer r.server.lock()()
	p := r.issues[number-1]
	p.base, p.mergeable = base, nil
	r.emitPullEvent(p, "pull_request", "edited")
}

// Lag makes the first read of each later pull request fail with 404.
func (r *Repository) Lag() {
	defer r.server.lock()()
	r.lagging = true
}

func (r *Repository) setHead(p *Issue, action string) {
	p.head, p.mergeable = r.RunGit("rev-parse", p.branch), nil
	r.RunGit("update-ref", fmt.Sprintf("refs/pull/%d/head", p.Number), p.head)
	r.emitPullEvent(p, "pull_request", action)
}

func (r *Repository) emitPullEvent(p *Issue, event, action string) {
	p.updated = time.Now()
	r.emitEvent(event, object{"action": action, "pull_request": r.pullDocument(p)})
}

// Close closes a pull request without merging it.
func (r *Repository) Close(number int) {
	defer r.server.lock()()
	r.issues[number-1].Closed = true
	r.emitPullEvent(r.issues[number-1], "pull_request", "closed")
}

func (r *Repository) checkConflict(p *Issue) error {
	_, err := r.TryGit(nil, "merge-tree", "--write-tree", p.base, p.head)
	return err
}

// Merge merges a pull request, unless it conflicts or branch protection refuses.
func (r *Repository) Merge(number int, by string) error {
	defer r.server.lock()()
	return r.mergePull(r.issues[number-1], by, "merge")
}

// Squash merges a pull request as one commit, which lacks its head as a parent.
func (r *Repository) Squash(number int, by string) error {
	defer r.server.lock()()
	return r.mergePull(r.issues[number-1], by, "squash")
}

// MergeMethod returns how a pull request was merged, or "" if it was not.
func (r *Repository) MergeMethod(number int) string {
	defer r.server.lock()()
	return r.issues[number-1].mergeMethod
}

// mergePull treats a rebase as a squash, which gives the same tree and first parent for one commit.
func (r *Repository) mergePull(p *Issue, by, method string) error {
	if p.Closed {
		return errors.New("the pull request is closed")
	}
	if err := r.checkMergeable(p); err != nil && (by != Bot || !r.exemptsApp) {
		return err
	}
	if err := r.checkConflict(p); err != nil {
		return err
	}
	p.Closed, p.mergeable, p.mergedBy, p.mergeCommit = true, nil, by, r.CreateMerge(p.base, p.head)
	p.mergedAt = time.Now()
	p.mergedInto = r.RunGit("rev-parse", p.base)
	p.mergeMethod = method
	if method == "squash" || method == "rebase" {
		p.mergeCommit = r.RunGit("commit-tree", "-m", p.Title, "-p", p.base, p.mergeCommit+"^{tree}")
	}
	r.pushBranch(p.base, p.mergeCommit)
	r.emitPullEvent(p, "pull_request", "closed")
	return nil
}

// Review reviews the head commit as APPROVED, CHANGES_REQUESTED or COMMENTED.
func (r *Repository) Review(number int, by, state string) {
	defer r.server.lock()()
	p := r.issues[number-1]
	if by == p.author && state != "COMMENTED" {
		r.server.t.Fatalf("%s cannot review their own pull request", by)
	}
	p.reviews = append(p.reviews, object{"id": r.server.newID(), "user": userDocument(by), "state": state, "commit_id": p.head, "submitted_at": formatTimestamp(time.Now())})
	r.emitPullEvent(p, "pull_request_review", "submitted")
}

// Dismiss dismisses a user's reviews.
func (r *Repository) Dismiss(number int, reviewer string) {
	defer r.server.lock()()
	for _, review := range r.issues[number-1].reviews {
		if stringField(review["user"], "login") == reviewer {
			review["state"] = "DISMISSED"
		}
	}
	r.emitPullEvent(r.issues[number-1], "pull_request_review", "dismissed")
}

// Comment adds a comment.
func (r *Repository) Comment(number int, by, body string) {
	defer r.server.lock()()
	r.addComment(r.issues[number-1], by, body)
}

func (r *Repository) addComment(p *Issue, by, body string) object {
	p.updated = time.Now()
	m := Comment{ID: r.server.newID(), Author: by, Body: body, created: p.updated, updated: p.updated}
	p.comments = append(p.comments, m)
	issue := object{"number": p.Number}
	if p.branch != "" {
		issue["pull_request"] = object{}
	}
	r.emitEvent("issue_comment", object{"action": "created", "comment": m.document(), "issue": issue})
	return m.document()
}

// Comments returns a pull request's comments, oldest first.
func (r *Repository) Comments(number int) []Comment {
	defer r.server.lock()()
	return slices.Clone(r.issues[number-1].comments)
}

// Issues returns the issues that are not pull requests.
func (r *Repository) Issues() (all []Issue) {
	defer r.server.lock()()
	for _, issue := range r.issues {
		if issue.branch == "" {
			all = append(all, *issue)
		}
	}
	return all
}

// UserID returns the ID of a user's account.
func UserID(login string) int64 { return int64(crc32.ChecksumIEEE([]byte(login))) }

func userDocument(login string) object {
	if strings.HasSuffix(login, "[bot]") {
		return object{"login": login, "type": "Bot"}
	}
	return object{"id": UserID(login), "login": login, "type": "User"}
}

func (m Comment) document() object {
	return object{"id": m.ID, "user": userDocument(m.Author), "body": m.Body, "created_at": formatTimestamp(m.created), "updated_at": formatTimestamp(m.updated)}
}

func (r *Repository) pullDocument(p *Issue) object {
	state, source := "open", r.document()
	if p.Closed {
		state = "closed"
	}
	if strings.HasPrefix(p.branch, "fork/") {
		source = object{"id": 1, "full_name": p.author + "/fork"}
	}
	return object{"number": p.Number, "title": p.Title, "state": state, "draft": false, "user": userDocument(p.author), "updated_at": formatTimestamp(p.updated),
		"created_at": formatTimestamp(p.created),
		"html_url":   fmt.Sprintf("%s/%s/pull/%d", r.server.URL, r.Name, p.Number),
		"head":       object{"ref": p.branch, "sha": p.head, "repo": source}, "base": object{"ref": p.base, "repo": r.document()}}
}
