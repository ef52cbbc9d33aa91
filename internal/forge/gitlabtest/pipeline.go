package gitlabtest

import (
	"cmp"
	"net/http"
	"slices"
	"strings"
	"time"

	gl "gitlab.com/gitlab-org/api/client-go/v3"
)

// findPipeline returns a commit's newest pipeline for one of some refs, of which "" stands for any.
func (p *Project) findPipeline(commit string, refs ...string) *gl.Pipeline {
	for _, pipeline := range p.pipelines {
		if pipeline.SHA == commit && (slices.Contains(refs, pipeline.Ref) || slices.Contains(refs, "")) {
			return pipeline
		}
	}
	return nil
}

func (p *Project) addPipeline(commit, ref string, source gl.PipelineSource) *gl.Pipeline {
	p.pipelines = slices.Insert(p.pipelines, 0, &gl.Pipeline{ID: p.server.newID(), ProjectID: p.ID, SHA: commit, Ref: ref, Source: source})
	return p.pipelines[0]
}

// RunPipeline starts a merge request pipeline whose jobs have the given states. A manual job is optional.
func (p *Project) RunPipeline(number int, jobs map[string]string) {
	defer p.server.lock()()
	m := p.requests[number-1]
	pipeline := p.addPipeline(m.SHA, m.headRef(), "merge_request_event")
	for name, state := range jobs {
		p.setStatus(pipeline, &gl.CommitStatus{Name: name, Status: state, AllowFailure: state == "manual"})
	}
}

// AddEmptyPipeline adds a branch pipeline that has failed or was skipped before it got any job.
func (p *Project) AddEmptyPipeline(branch, state, yamlErrors string) {
	defer p.server.lock()()
	pipeline := p.addPipeline(p.RunGit("rev-parse", branch), branch, "push")
	pipeline.YamlErrors = yamlErrors
	p.setResult(pipeline, state)
}

// SetJob sets the state of a job in a commit's newest pipeline.
func (p *Project) SetJob(commit, name, state string) {
	defer p.server.lock()()
	p.setStatus(p.findPipeline(commit, ""), &gl.CommitStatus{Name: name, Status: state})
}

// PipelineState returns the state of a commit's newest pipeline.
func (p *Project) PipelineState(commit string) string {
	defer p.server.lock()()
	return p.findPipeline(commit, "").Status
}

// Status returns the state of a status in a commit's newest pipeline, or "".
func (p *Project) Status(commit, name string) string {
	defer p.server.lock()()
	for _, s := range p.statuses {
		if s.SHA == commit && s.Name == name && s.PipelineID == p.findPipeline(commit, "").ID {
			return s.Status
		}
	}
	return ""
}

// DelayPipelines makes a pipeline's state follow its statuses only after a while, as GitLab's background job does.
func (p *Project) DelayPipelines(delay time.Duration) {
	defer p.server.lock()()
	p.pipelineDelay = delay
}

var refusedTransitions = map[string][]string{"pending": {"pending"}, "running": {"pending", "running", "skipped"}}

func (p *Project) setStatus(pipeline *gl.Pipeline, status *gl.CommitStatus) any {
	replaced := func(s *gl.CommitStatus) bool { return s.PipelineID == pipeline.ID && s.Name == status.Name }
	if i := slices.IndexFunc(p.statuses, replaced); i >= 0 && slices.Contains(refusedTransitions[p.statuses[i].Status], status.Status) {
		return failure{http.StatusBadRequest, "Cannot transition status from :" + p.statuses[i].Status}
	}
	status.ID, status.PipelineID, status.SHA, status.Ref = p.server.newID(), pipeline.ID, pipeline.SHA, pipeline.Ref
	p.statuses = append(slices.DeleteFunc(p.statuses, replaced), status)

	if p.pipelineDelay == 0 {
		p.setResult(pipeline, p.computeResult(pipeline))
		return status
	}
	timer := time.AfterFunc(p.pipelineDelay, func() {
		defer p.server.lock()()
		p.setResult(pipeline, p.computeResult(pipeline))
	})
	p.server.t.Cleanup(func() { timer.Stop() })
	return status
}

// computeResult derives a pipeline's state only from its commit statuses, so the first status that is posted replaces
// the state of a pipeline without jobs.
func (p *Project) computeResult(pipeline *gl.Pipeline) string {
	for _, state := range []string{"running", "pending", "created", "failed", "canceled", "success"} {
		if slices.ContainsFunc(p.statuses, func(s *gl.CommitStatus) bool { return s.PipelineID == pipeline.ID && s.Status == state }) {
			return state
		}
	}
	return "skipped"
}

func (p *Project) setResult(pipeline *gl.Pipeline, state string) {
	if pipeline.Status != state {
		pipeline.Status = state
		attributes := object{"iid": pipeline.ID, "sha": pipeline.SHA, "source": pipeline.Source, "status": state}
		p.emitEvent("pipeline", object{"object_attributes": attributes, "user": pipeline.User, "merge_request": nil})
	}
}

func (p *Project) hasSucceeded(pipeline *gl.Pipeline) bool {
	return pipeline != nil && (pipeline.Status == "success" || pipeline.Status == "skipped" && p.AllowMergeOnSkippedPipeline)
}

func isRunning(pipeline *gl.Pipeline) bool {
	return pipeline != nil && slices.Contains([]string{"created", "pending", "running"}, pipeline.Status)
}

func (p *Project) postStatus(c *call) any {
	commit, ref := c.param("sha"), c.param("ref")
	branches, err := p.TryGit(nil, "branch", "--format=%(refname:short)", "--contains", commit)
	if err != nil {
		return errNotFound
	}
	if !slices.Contains([]string{"pending", "running", "success", "failed", "canceled", "skipped"}, c.param("state")) {
		return failure{http.StatusBadRequest, "state does not have a valid value"}
	}

	pipeline := p.findPipeline(commit, ref)
	if id := c.number("pipeline_id"); id != 0 {
		i := slices.IndexFunc(p.pipelines, func(other *gl.Pipeline) bool {
			return other.ID == id && other.SHA == commit && (ref == "" || other.Ref == ref)
		})
		if i < 0 {
			return errNotFound
		}
		pipeline = p.pipelines[i]
	} else if pipeline == nil {
		branch, _, _ := strings.Cut(branches, "\n")
		pipeline = p.addPipeline(commit, cmp.Or(ref, branch), "external")
		pipeline.User = &c.user.BasicUser
	}
	return p.setStatus(pipeline, &gl.CommitStatus{Name: c.param("name"), Status: c.param("state"), Description: c.param("description"), TargetURL: c.param("target_url")})
}

func (s *Server) addPipelineRoutes() {
	s.handle("POST /projects/{project}/statuses/{sha}", Developer, func(c *call) any { return c.project.postStatus(c) })
	s.handle("GET /projects/{project}/repository/commits/{sha}/statuses", Reporter, func(c *call) any {
		return selectPage(c, slices.DeleteFunc(slices.Clone(c.project.statuses), func(s *gl.CommitStatus) bool { return s.SHA != c.param("sha") }))
	})
	s.handle("GET /projects/{project}/pipelines/{pipeline}", Reporter, func(c *call) any {
		for _, pipeline := range c.project.pipelines {
			if pipeline.ID == c.number("pipeline") {
				return pipeline
			}
		}
		return errNotFound
	})
	s.handle("GET /projects/{project}/pipelines", Reporter, func(c *call) any {
		return selectPage(c, slices.DeleteFunc(slices.Clone(c.project.pipelines), func(p *gl.Pipeline) bool { return p.SHA != cmp.Or(c.param("sha"), p.SHA) }))
	})
}
