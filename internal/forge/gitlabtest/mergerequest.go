package gitlabtest

import (
	"cmp"
	"fmt"
	"net/http"
	"slices"
	"time"

	gl "gitlab.com/gitlab-org/api/client-go/v3"
)

type mergeRequest struct {
	gl.MergeRequest
	versions  []gl.MergeRequestDiffVersion // newest first
	approvals []*gl.MergeRequestApproverUser
	reviewers []*gl.MergeRequestReviewer
	notes     []*gl.Note
	blocked   string // see [Project.Block]
}

func (m *mergeRequest) headRef() string { return fmt.Sprintf("refs/merge-requests/%d/head", m.IID) }

// Open opens a merge request into main.
func (p *Project) Open(author, branch string) int {
	defer p.server.lock()()
	return int(p.openRequest(author, branch, "main", branch).IID)
}

func (p *Project) openRequest(author, source, target, title string) *mergeRequest {
	m, iid := &mergeRequest{}, int64(len(p.requests)+1)
	m.BasicMergeRequest = gl.BasicMergeRequest{ID: p.server.newID(), IID: iid, Title: title, State: "opened", Author: &p.server.ensureUser(author).BasicUser,
		SourceBranch: source, TargetBranch: target, ProjectID: p.ID, SourceProjectID: p.ID, TargetProjectID: p.ID, CreatedAt: p.server.now(),
		WebURL: fmt.Sprintf("%s/-/merge_requests/%d", p.WebURL, iid), References: &gl.IssueReferences{Full: fmt.Sprintf("%s!%d", p.PathWithNamespace, iid)}}
	m.User.CanMerge, p.requests = true, append(p.requests, m)
	p.addVersion(m)
	return m
}

func (p *Project) addVersion(m *mergeRequest) {
	m.SHA = p.RunGit("rev-parse", m.SourceBranch)
	if p.ResetApprovals {
		m.approvals = nil
	}
	p.RunGit("update-ref", m.headRef(), m.SHA)
	m.versions = slices.Insert(m.versions, 0, gl.MergeRequestDiffVersion{ID: p.server.newID(), HeadCommitSHA: m.SHA, CreatedAt: p.server.now()})
	p.touchRequest(m)
}

func (p *Project) touchRequest(m *mergeRequest) {
	m.UpdatedAt = p.server.now()
	p.emitEvent("merge_request", object{"object_attributes": object{"iid": m.IID}})
}

// describeRequest updates the derived fields. The head pipeline stays that of an earlier commit until the head has one.
func (p *Project) describeRequest(m *mergeRequest) *gl.MergeRequest {
	current := p.findPipeline(m.SHA, m.SourceBranch, m.headRef())
	if current != nil {
		m.HeadPipeline, m.Pipeline = current, &gl.PipelineInfo{ID: current.ID, SHA: current.SHA, Ref: current.Ref, Status: current.Status}
	}
	m.Reviewers = nil
	for _, r := range m.reviewers {
		m.Reviewers = append(m.Reviewers, r.User)
	}
	_, err := p.TryGit(nil, "merge-tree", "--write-tree", m.TargetBranch, m.SHA)
	switch m.HasConflicts = err != nil; {
	case m.State != "opened":
		m.DetailedMergeStatus = "not_open"
	case m.blocked != "":
		m.DetailedMergeStatus = m.blocked
	case p.ApprovalPolicy && isRunning(current), len(m.approvals) < p.RequiredApprovals:
		m.DetailedMergeStatus = "not_approved"
	case m.Draft:
		m.DetailedMergeStatus = "draft_status"
	case m.HasConflicts:
		m.DetailedMergeStatus = "conflict"
	case p.OnlyAllowMergeIfPipelineSucceeds && isRunning(current):
		m.DetailedMergeStatus = "ci_still_running"
	case p.OnlyAllowMergeIfPipelineSucceeds && !p.hasSucceeded(current):
		m.DetailedMergeStatus = "ci_must_pass"
	default:
		m.DetailedMergeStatus = "mergeable"
	}
	return &m.MergeRequest
}

// SetDraft marks a merge request as a draft, or as ready.
func (p *Project) SetDraft(number int, draft bool) {
	defer p.server.lock()()
	m := p.requests[number-1]
	m.Draft = draft
	p.touchRequest(m)
}

// Block makes a merge check of a paid edition fail with a detailed_merge_status, or none for "".
func (p *Project) Block(number int, status string) {
	defer p.server.lock()()
	p.requests[number-1].blocked = status
}

// Review replaces a user's decision with APPROVED, with CHANGES_REQUESTED, or else with none.
// As in the Free edition, a request for changes does not block the merge.
func (p *Project) Review(number int, by, state string) {
	defer p.server.lock()()
	m := p.requests[number-1]
	p.setApproval(m, by, state == "APPROVED")
	if state == "APPROVED" {
		return
	}

	reviewer := p.ensureReviewer(m, by)
	reviewer.State = "unreviewed"
	if state == "CHANGES_REQUESTED" {
		reviewer.State = "requested_changes"
	}
	p.touchRequest(m)
}

// Dismiss revokes an approval or a request for changes, which leaves no trace.
func (p *Project) Dismiss(number int, by string) { p.Review(number, by, "") }

func (p *Project) ensureReviewer(m *mergeRequest, login string) *gl.MergeRequestReviewer {
	for _, r := range m.reviewers {
		if r.User.Username == login {
			return r
		}
	}
	r := &gl.MergeRequestReviewer{User: &p.server.ensureUser(login).BasicUser, CreatedAt: p.server.now()}
	m.reviewers = append(m.reviewers, r)
	return r
}

func (p *Project) setApproval(m *mergeRequest, login string, approve bool) any {
	switch i := slices.IndexFunc(m.approvals, func(a *gl.MergeRequestApproverUser) bool { return a.User.Username == login }); {
	case approve && i >= 0:
		return failure{http.StatusUnauthorized, "401 Unauthorized"}
	case approve:
		m.approvals = append(m.approvals, &gl.MergeRequestApproverUser{User: &p.server.ensureUser(login).BasicUser, ApprovedAt: p.server.now()})
		p.ensureReviewer(m, login).State = "approved"
		p.addNote(m, login, "approved this merge request", true)
	case i < 0:
		return errNotFound
	default:
		m.approvals = slices.Delete(m.approvals, i, i+1)
		p.ensureReviewer(m, login).State = "unapproved"
	}
	p.touchRequest(m)
	return gl.MergeRequestApprovals{ApprovedBy: m.approvals}
}

// Merge merges a merge request if the project's settings allow it.
func (p *Project) Merge(number int, by string) error {
	defer p.server.lock()()
	err, _ := p.mergeRequest(p.requests[number-1], by, "").(error)
	return err
}

func (p *Project) mergeRequest(m *mergeRequest, by, head string) any {
	switch {
	case p.describeRequest(m).DetailedMergeStatus != "mergeable":
		return failure{http.StatusMethodNotAllowed, "405 Method Not Allowed"}
	case head != "" && head != m.SHA:
		return failure{http.StatusConflict, "SHA does not match HEAD of source branch: " + m.SHA}
	}
	m.State, m.MergedAt, m.MergeUser, m.MergeCommitSHA = "merged", p.server.now(), &p.server.ensureUser(by).BasicUser, p.CreateMerge(m.TargetBranch, m.SHA)
	p.RunGit("update-ref", "refs/heads/"+m.TargetBranch, m.MergeCommitSHA)
	p.RunGit("update-ref", "-d", m.headRef()) // the real GitLab deletes this ref only after 14 days
	p.touchRequest(m)
	p.refreshBranch(by, m.TargetBranch)
	return p.describeRequest(m)
}

func (p *Project) listRequests(c *call, match func(*mergeRequest) bool) any {
	var found []gl.BasicMergeRequest
	for _, m := range slices.Backward(p.requests) {
		if match(m) {
			found = append(found, p.describeRequest(m).BasicMergeRequest)
		}
	}
	return selectPage(c, found)
}

// handleRequest adds a route below a merge request.
func (s *Server) handleRequest(method, path string, needs gl.AccessLevelValue, do func(*call, *mergeRequest) any) {
	s.handle(method+" /projects/{project}/merge_requests/{iid}"+path, needs, func(c *call) any {
		if iid := int(c.number("iid")); iid > 0 && iid <= len(c.project.requests) {
			return do(c, c.project.requests[iid-1])
		}
		return errNotFound
	})
}

var stateEvents = map[string]string{"close": "closed", "reopen": "opened"}

func (s *Server) addMergeRequestRoutes() {
	s.handle("GET /projects/{project}/merge_requests", Reporter, func(c *call) any {
		return c.project.listRequests(c, func(m *mergeRequest) bool { return slices.Contains([]string{"", "all", m.State}, c.param("state")) })
	})
	s.handle("GET /projects/{project}/repository/commits/{sha}/merge_requests", Reporter, func(c *call) any {
		return c.project.listRequests(c, func(m *mergeRequest) bool { return m.SHA == c.param("sha") || m.MergeCommitSHA == c.param("sha") })
	})
	s.handle("POST /projects/{project}/merge_requests", Developer, func(c *call) any {
		if _, err := c.project.TryGit(nil, "merge-base", c.param("source_branch"), c.param("target_branch")); err != nil {
			return failure{http.StatusBadRequest, "the branch does not exist"}
		}
		return c.project.describeRequest(c.project.openRequest(c.user.Username, c.param("source_branch"), c.param("target_branch"), c.param("title")))
	})
	s.handleRequest("GET", "", Reporter, func(c *call, m *mergeRequest) any { return c.project.describeRequest(m) })
	s.handleRequest("PUT", "", Developer, func(c *call, m *mergeRequest) any {
		m.State = cmp.Or(stateEvents[c.param("state_event")], m.State)
		c.project.touchRequest(m)
		return c.project.describeRequest(m)
	})
	s.handleRequest("PUT", "/merge", Developer, func(c *call, m *mergeRequest) any { return c.project.mergeRequest(m, c.user.Username, c.param("sha")) })
	s.handleRequest("GET", "/versions", Reporter, func(c *call, m *mergeRequest) any { return selectPage(c, m.versions) })
	s.handleRequest("GET", "/reviewers", Reporter, func(c *call, m *mergeRequest) any { return selectPage(c, m.reviewers) })
	s.handleRequest("GET", "/approvals", Reporter, func(c *call, m *mergeRequest) any {
		left := max(c.project.RequiredApprovals-len(m.approvals), 0)
		return gl.MergeRequestApprovals{Approved: left == 0, ApprovalsLeft: int64(left), ApprovedBy: m.approvals, UserCanApprove: c.user.Username != m.Author.Username}
	})
	s.handle("GET /projects/{project}/approvals", Reporter, func(c *call) any { return gl.ProjectApprovals{ResetApprovalsOnPush: c.project.ResetApprovals} })
	s.handleRequest("POST", "/approve", Developer, func(c *call, m *mergeRequest) any {
		if sha := c.param("sha"); sha != "" && sha != m.SHA {
			return failure{http.StatusConflict, "SHA does not match HEAD of source branch: " + m.SHA}
		}
		return c.project.setApproval(m, c.user.Username, true)
	})
	s.handleRequest("POST", "/unapprove", Developer, func(c *call, m *mergeRequest) any { return c.project.setApproval(m, c.user.Username, false) })
}

// MergedAt returns the time of a merge request's merge, or the zero time.
func (p *Project) MergedAt(number int) time.Time {
	defer p.server.lock()()
	return *cmp.Or(p.requests[number-1].MergedAt, &time.Time{})
}
