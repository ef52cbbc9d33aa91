package githubtest

import (
	"cmp"
	"fmt"
	"net/http"
	"slices"
	"unicode/utf8"
)

// A Check is a check run.
type Check struct {
	State          string // "pending" or its conclusion; "" if there is no such check
	Title, Summary string
	Annotations    string // a line for each: "LEVEL PATH:LINE: QUOTED MESSAGE"

	id           int64
	app          int64 // 0 for a commit status
	name, commit string
	url          string
	job          Job
}

// Check returns the latest check run of that name on a commit.
func (r *Repository) Check(commit, name string) Check {
	defer r.server.lock()()
	return r.latestCheck(commit, name)
}

// ReportCheck adds a check run, in a new run of the same workflow.
func (r *Repository) ReportCheck(commit, name, state string) {
	r.ReportJob(Job{Workflow: 1, Event: "pull_request"}, commit, name, state)
}

// ReportStatus sets a commit status.
func (r *Repository) ReportStatus(commit, name, state string) {
	defer r.server.lock()()
	r.checks = slices.DeleteFunc(r.checks, func(k *Check) bool { return k.app == 0 && k.commit == commit && k.name == name })
	r.checks = append(r.checks, &Check{id: r.server.newID(), name: name, commit: commit, State: state})
}

// Rerun presses the Re-run button of a commit's "check_run" or "check_suite".
func (r *Repository) Rerun(kind, commit, by string) {
	defer r.server.lock()()
	r.emitEvent(kind, object{"action": "rerequested", "sender": userDocument(by), kind: object{"head_sha": commit, "app": object{"id": AppID}}})
}

func (r *Repository) latestCheck(commit, name string) Check {
	for _, k := range slices.Backward(r.checks) {
		if k.commit == commit && k.name == name {
			return *k
		}
	}
	return Check{}
}

func (k Check) document() object {
	out := object{"id": k.id, "name": k.name, "app": object{"id": k.app}, "check_suite": object{"id": k.job.Run}, "status": "in_progress", "details_url": k.url}
	if k.State != "pending" {
		out["status"], out["conclusion"] = "completed", k.State
	}
	return out
}

// saveFields applies a create or update request to a check run. It never removes a conclusion.
func (k *Check) saveFields(c *Call, status int) (int, any) {
	output, conclusion := c.Body["output"], stringField(c.Body, "conclusion")
	if len(stringField(output, "summary")) > 65535 || len(stringField(output, "text")) > 65535 || c.Body["status"] == "completed" && conclusion == "" {
		return errorResponse(http.StatusUnprocessableEntity, "Validation Failed: the output is too long or the conclusion is missing")
	}
	fields, _ := output.(map[string]any)
	annotations, _ := fields["annotations"].([]any)
	added := ""
	for _, a := range annotations {
		level, path, message := stringField(a, "annotation_level"), stringField(a, "path"), stringField(a, "message")
		lines, _ := a.(map[string]any)
		if len(annotations) > 50 || !slices.Contains([]string{"notice", "warning", "failure"}, level) || path == "" || message == "" ||
			len(message) > 64<<10 || utf8.RuneCountInString(stringField(a, "title")) > 255 || lines["start_line"] == nil || lines["end_line"] == nil {
			return errorResponse(http.StatusUnprocessableEntity, "Validation Failed: invalid annotations")
		}
		added += fmt.Sprintf("%s %s:%v: %q\n", level, path, lines["start_line"], message)
	}
	k.Annotations += added
	k.State, k.Title, k.Summary = cmp.Or(conclusion, k.State, "pending"), stringField(output, "title"), stringField(output, "summary")
	k.url = stringField(c.Body, "details_url")
	return status, k.document()
}

func (s *Server) checkRoutes() {
	s.jobRoutes()
	s.Handle("GET /repos/{owner}/{repo}/commits/{ref}/check-runs", "checks:read", func(c *Call) (int, any) {
		var found []object
		seen, wanted := map[string]bool{}, c.URL.Query().Get("check_name")
		for _, k := range slices.Backward(c.Repository.checks) {
			if k.app != 0 && k.commit == c.PathValue("ref") && (wanted == "" || k.name == wanted) && !seen[k.name] {
				// Only Assize's App has its older check runs hidden. Earlier runs of Actions jobs stay in the list.
				seen[k.name] = k.app == AppID
				found = append(found, k.document())
			}
		}
		return http.StatusOK, object{"total_count": len(found), "check_runs": c.requestedPage(found)}
	})
	s.Handle("GET /repos/{owner}/{repo}/commits/{ref}/status", "statuses:read", func(c *Call) (int, any) {
		var found []object
		for _, k := range c.Repository.checks {
			if k.app == 0 && k.commit == c.PathValue("ref") {
				found = append(found, object{"context": k.name, "state": k.State})
			}
		}
		return http.StatusOK, object{"total_count": len(found), "statuses": c.requestedPage(found)}
	})
	s.Handle("POST /repos/{owner}/{repo}/check-runs", "checks:write", func(c *Call) (int, any) {
		k := &Check{id: s.newID(), app: AppID, name: stringField(c.Body, "name"), commit: stringField(c.Body, "head_sha")}
		if _, err := c.Repository.TryGit(nil, "cat-file", "-e", k.commit); err != nil {
			return errorResponse(http.StatusUnprocessableEntity, "No commit found for SHA: "+k.commit)
		}
		status, body := k.saveFields(c, http.StatusCreated)
		if status == http.StatusCreated {
			c.Repository.checks = append(c.Repository.checks, k)
		}
		return status, body
	})
	s.Handle("PATCH /repos/{owner}/{repo}/check-runs/{check_run_id}", "checks:write", func(c *Call) (int, any) {
		for _, k := range c.Repository.checks {
			if k.id == c.pathNumber("check_run_id") {
				return k.saveFields(c, http.StatusOK)
			}
		}
		return notFound()
	})
}
