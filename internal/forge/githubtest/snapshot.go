package githubtest

import (
	"bytes"
	"crypto/x509"
	"encoding/json"
	"time"
)

// A snapshot is the stored form of a fake. The fixtures of releases contain it, so fields may only be added.
type snapshot struct {
	Secret        string
	PublicKey     []byte
	LastID        int64
	Installations map[string]int64
	Repositories  []savedRepository
}

type savedRepository struct {
	ID     int64
	Name   string
	Git    []byte // a stream for git fast-import, without its last line break
	Roles  map[string]string
	Issues []savedIssue
	Checks []savedCheck
	Pushes []object // the activity, from which an approval rule learns who has pushed
}

type savedIssue struct {
	Issue
	Author, Branch, Head, Base string
	MergedBy, MergeCommit      string
	Created, Updated           time.Time
	Comments                   []savedComment
	Reviews                    []object
}

type savedComment struct {
	Comment
	Created, Updated time.Time
}

type savedCheck struct {
	Check
	ID, App           int64
	Name, Commit, URL string
}

// Snapshot returns the App's identity and each repository's commits, pushes, roles, pull requests and
// checks. It omits teams, branch protection, review threads, events and merge queues.
func (s *Server) Snapshot() []byte {
	defer s.lock()()

	saved := snapshot{Secret: s.secret, PublicKey: x509.MarshalPKCS1PublicKey(s.publicKey()), LastID: s.lastID, Installations: s.installations}
	for _, r := range s.repositories {
		saved.Repositories = append(saved.Repositories, r.save())
	}
	return s.encodeJSON(saved)
}

func (r *Repository) save() savedRepository {
	saved := savedRepository{ID: r.ID, Name: r.Name, Roles: r.roles, Pushes: r.activity, Git: []byte(r.RunGit("fast-export", "--all", "--use-done-feature"))}

	for _, p := range r.issues {
		issue := savedIssue{Issue: *p, Author: p.author, Branch: p.branch, Head: p.head, Base: p.base,
			MergedBy: p.mergedBy, MergeCommit: p.mergeCommit, Created: p.created, Updated: p.updated, Reviews: p.reviews}
		for _, m := range p.comments {
			issue.Comments = append(issue.Comments, savedComment{Comment: m, Created: m.created, Updated: m.updated})
		}
		saved.Issues = append(saved.Issues, issue)
	}

	for _, k := range r.checks {
		saved.Checks = append(saved.Checks, savedCheck{Check: *k, ID: k.id, App: k.app, Name: k.name, Commit: k.commit, URL: k.url})
	}
	return saved
}

// Restore starts a fake from a [Server.Snapshot], on a new port. It accepts the App key of the
// original, and not [PrivateKey]. The repositories are in their order of creation.
func Restore(t T, data []byte) (*Server, []*Repository) {
	var saved snapshot
	if err := json.Unmarshal(data, &saved); err != nil {
		t.Fatalf("invalid snapshot: %v", err)
	}
	key, err := x509.ParsePKCS1PublicKey(saved.PublicKey)
	if err != nil {
		t.Fatalf("invalid key in the snapshot: %v", err)
	}

	s := Start(t)
	for _, r := range saved.Repositories {
		s.Repository(r.Name).restore(r)
	}

	defer s.lock()()
	s.secret, s.restoredKey, s.lastID, s.installations = saved.Secret, key, saved.LastID, saved.Installations
	return s, s.repositories
}

func (r *Repository) restore(saved savedRepository) {
	r.ID, r.roles = saved.ID, saved.Roles
	r.activity = saved.Pushes
	if _, err := r.TryGit(bytes.NewReader(append(saved.Git, '\n')), "fast-import", "--quiet"); err != nil {
		r.server.t.Fatalf("%v", err)
	}

	for _, p := range saved.Issues {
		p.author, p.branch, p.head, p.base = p.Author, p.Branch, p.Head, p.Base
		p.mergedBy, p.mergeCommit, p.reviews = p.MergedBy, p.MergeCommit, p.Reviews
		p.created, p.updated, p.visible = p.Created, p.Updated, p.Branch != ""
		for _, m := range p.Comments {
			m.created, m.updated = m.Created, m.Updated
			p.comments = append(p.comments, m.Comment)
		}
		r.issues = append(r.issues, &p.Issue)
	}

	for _, k := range saved.Checks {
		k.id, k.app, k.name, k.commit, k.url = k.ID, k.App, k.Name, k.Commit, k.URL
		r.checks = append(r.checks, &k.Check)
	}
}
