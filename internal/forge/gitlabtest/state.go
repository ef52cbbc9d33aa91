package gitlabtest

import "net/http"

// State returns a GitLab-managed state.
func (p *Project) State(name string) string {
	defer p.server.lock()()
	return string(p.states[name])
}

func (s *Server) addStateRoutes() {
	const state = " /projects/{project}/terraform/state/{name}"
	s.handle("GET"+state, Developer, func(c *call) any {
		if stored := c.project.states[c.param("name")]; stored != nil {
			return stored
		}
		return errNotFound
	})
	s.handle("POST"+state, Maintainer, func(c *call) any {
		c.project.states[c.param("name")] = c.body
		return nil
	})
	s.handle("POST"+state+"/lock", Maintainer, func(c *call) any {
		if c.project.locked[c.param("name")] {
			return failure{http.StatusConflict, "locked"}
		}
		c.project.locked[c.param("name")] = true
		return nil
	})
	s.handle("DELETE"+state+"/lock", Maintainer, func(c *call) any {
		delete(c.project.locked, c.param("name"))
		return nil
	})
}
