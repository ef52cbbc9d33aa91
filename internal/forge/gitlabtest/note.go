package gitlabtest

import (
	"cmp"
	"slices"
	"strings"

	gl "gitlab.com/gitlab-org/api/client-go/v3"
)

// QuickActions returns the lines of notes and issues that could have been executed.
func (s *Server) QuickActions() []string {
	defer s.lock()()
	return slices.Clone(s.actions)
}

// extractActions records the quick actions in a text and returns the text without them. It is stricter than GitLab,
// which ignores quick actions in code blocks.
func (s *Server) extractActions(text string) string {
	var kept strings.Builder
	for line := range strings.Lines(strings.ReplaceAll(text, "\r", "")) {
		if strings.HasPrefix(line, "/") {
			s.actions = append(s.actions, line)
		} else {
			kept.WriteString(line)
		}
	}
	return strings.TrimRight(kept.String(), " \n")
}

// Comment comments on a merge request.
func (p *Project) Comment(number int, by, body string) {
	defer p.server.lock()()
	p.addNote(p.requests[number-1], by, body, false)
}

// AddHiddenNote adds a note that takes its place in a page but is not listed, like a mention in a private project.
func (p *Project) AddHiddenNote(number int) {
	defer p.server.lock()()
	p.addNote(p.requests[number-1], "author", "mentioned in an issue", true).Internal = true
}

// Conversation returns the notes of a merge request.
func (p *Project) Conversation(number int) (all string) {
	defer p.server.lock()()
	for _, n := range p.requests[number-1].notes {
		all += n.Body + "\n"
	}
	return all
}

func (p *Project) addNote(m *mergeRequest, login, body string, system bool) *gl.Note {
	s := p.server
	m.UpdatedAt = s.now()
	n := &gl.Note{ID: s.newID(), Author: gl.NoteAuthor{ID: s.ensureUser(login).ID, Username: login}, Body: s.extractActions(body), System: system,
		CreatedAt: m.UpdatedAt, UpdatedAt: m.UpdatedAt}
	m.notes = append(m.notes, n)
	if !system {
		p.emitEvent("note", object{"user": object{"username": login}, "merge_request": object{"iid": m.IID}})
	}
	return n
}

func (s *Server) addNoteRoutes() {
	s.handleRequest("GET", "/notes", Reporter, func(c *call, m *mergeRequest) any {
		notes := slices.Clone(m.notes)
		if c.param("sort") != "asc" {
			slices.Reverse(notes)
		}
		return slices.DeleteFunc(selectPage(c, notes), func(n *gl.Note) bool { return n.Internal })
	})
	s.handleRequest("POST", "/notes", Reporter, func(c *call, m *mergeRequest) any {
		return c.project.addNote(m, c.user.Username, c.param("body"), false)
	})

	// A reaction updates a note's time as an edit does.
	touch := func(c *call, m *mergeRequest) any {
		for _, n := range m.notes {
			if n.ID == c.number("note") {
				n.Body, n.UpdatedAt = cmp.Or(s.extractActions(c.param("body")), n.Body), s.now()
				return n
			}
		}
		return errNotFound
	}
	s.handleRequest("PUT", "/notes/{note}", Reporter, touch)
	s.handleRequest("POST", "/notes/{note}/award_emoji", Reporter, touch)
}

// OpenIssues returns the titles of the open issues, one per line.
func (p *Project) OpenIssues() (all string) {
	defer p.server.lock()()
	for _, issue := range p.issues {
		if issue.State == "opened" {
			all += issue.Title + "\n"
		}
	}
	return all
}

func (s *Server) addIssueRoutes() {
	update := func(c *call, issue *gl.Issue) any {
		issue.Title, issue.Description = cmp.Or(c.param("title"), issue.Title), cmp.Or(s.extractActions(c.param("description")), issue.Description)
		issue.State = cmp.Or(stateEvents[c.param("state_event")], issue.State)
		return issue
	}
	s.handle("GET /projects/{project}/issues", Reporter, func(c *call) any { return selectPage(c, c.project.issues) })
	s.handle("POST /projects/{project}/issues", Reporter, func(c *call) any {
		issue := &gl.Issue{ID: s.newID(), IID: int64(len(c.project.issues) + 1), State: "opened", CreatedAt: s.now()}
		c.project.issues = append(c.project.issues, issue)
		return update(c, issue)
	})
	s.handle("PUT /projects/{project}/issues/{iid}", Reporter, func(c *call) any {
		if iid := int(c.number("iid")); iid > 0 && iid <= len(c.project.issues) {
			return update(c, c.project.issues[iid-1])
		}
		return errNotFound
	})
}
