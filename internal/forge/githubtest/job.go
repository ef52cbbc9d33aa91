package githubtest

import (
	"net/http"
	"slices"
)

// A Job places a check run in GitHub Actions.
type Job struct {
	Workflow int64
	Event    string
	Run      int64 // ID of the workflow run and of its check suite; 0 starts a new run
	Attempt  int
}

// ReportJob adds the check run of a job.
func (r *Repository) ReportJob(job Job, commit, name, state string) {
	defer r.server.lock()()
	id := r.server.newID()
	if job.Run == 0 {
		job.Run = id
	}
	r.checks = append(r.checks, &Check{id: id, app: AppID + 1, job: job, name: name, commit: commit, State: state})
}

func (s *Server) jobRoutes() {
	s.Handle("GET /repos/{owner}/{repo}/actions/runs", "actions:read", func(c *Call) (int, any) {
		var found []object
		seen := map[int64]bool{}
		for _, k := range c.Repository.checks {
			if job := k.job; job.Run != 0 && !seen[job.Run] && k.commit == c.URL.Query().Get("head_sha") {
				seen[job.Run] = true
				found = append(found, object{"id": job.Run, "check_suite_id": job.Run, "workflow_id": job.Workflow, "event": job.Event})
			}
		}
		return http.StatusOK, object{"total_count": len(found), "workflow_runs": c.requestedPage(found)}
	})
	s.Handle("GET /repos/{owner}/{repo}/actions/runs/{run_id}/jobs", "actions:read", func(c *Call) (int, any) {
		var found []object
		latest := 0
		for _, k := range slices.Backward(c.Repository.checks) {
			if k.job.Run == c.pathNumber("run_id") && k.job.Attempt >= latest {
				latest, found = k.job.Attempt, append(found, object{"id": k.id})
			}
		}
		return http.StatusOK, object{"total_count": len(found), "jobs": c.requestedPage(found)}
	})
}
