package gitlabtest

import (
	"slices"

	gl "gitlab.com/gitlab-org/api/client-go/v3"
)

func (s *Server) addIssueNoteRoutes() {
	onIssue := func(do func(c *call, iid int64) any) func(*call) any {
		return func(c *call) any {
			if iid := c.number("iid"); iid > 0 && int(iid) <= len(c.project.issues) {
				return do(c, iid)
			}
			return errNotFound
		}
	}
	s.handle("GET /projects/{project}/issues/{iid}/notes", Reporter, onIssue(func(c *call, iid int64) any {
		notes := slices.Clone(c.project.issueNotes[iid])
		if c.param("sort") != "asc" {
			slices.Reverse(notes)
		}
		return selectPage(c, notes)
	}))
	s.handle("POST /projects/{project}/issues/{iid}/notes", Reporter, onIssue(func(c *call, iid int64) any {
		now := s.now()
		n := &gl.Note{ID: s.newID(), Author: gl.NoteAuthor{ID: c.user.ID, Username: c.user.Username}, Body: s.extractActions(c.param("body")), CreatedAt: now, UpdatedAt: now}
		if c.project.issueNotes == nil {
			c.project.issueNotes = map[int64][]*gl.Note{}
		}
		c.project.issueNotes[iid] = append(c.project.issueNotes[iid], n)
		c.project.emitEvent("note", object{"user": object{"username": c.user.Username}, "issue": object{"iid": iid}})
		return n
	}))
}
