package gitlab

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"

	gl "gitlab.com/gitlab-org/api/client-go/v3"

	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/forge/forgehttp"
)

const (
	ownPrefix = "assize/"
	// startStatus is the status that keeps a pipeline failed if it has failed without any job. The space in its name
	// sets it apart from named checks.
	startStatus = ownPrefix + "pipeline start"
)

// isOwn reports whether Assize posted a status. It checks the name and not the author, because Assize's account is also
// the author of the jobs that its merges start.
func isOwn(s *gl.CommitStatus) bool { return strings.HasPrefix(s.Name, ownPrefix) }

func isOptional(s *gl.CommitStatus) bool { return s.Status == "manual" && s.AllowFailure }

func isFailure(state string) bool { return state == "failed" || state == "canceled" }

// A pipeline is a GitLab pipeline with the commit statuses of its commit and ref. Its ID is 0 if GitLab has not created
// it yet.
type pipeline struct {
	gl.Pipeline
	target    string             // target branch of the pipeline's merge request, if any
	own, jobs []*gl.CommitStatus // Assize's statuses and all others; see [pipeline.selectStatuses]
}

// selectStatuses picks the statuses that belong to this pipeline from all the statuses of its commit.
func (p *pipeline) selectStatuses(all []*gl.CommitStatus) {
	for _, s := range all {
		switch {
		case s.PipelineID != p.ID:
		case isOwn(s):
			p.own = append(p.own, s)
		default:
			p.jobs = append(p.jobs, s)
		}
	}
}

// findStatus returns one of Assize's statuses, or nil.
func (p pipeline) findStatus(name string) *gl.CommitStatus {
	for _, s := range p.own {
		if s.Name == name {
			return s
		}
	}
	return nil
}

// isExternal reports whether the pipeline comes from a status, and not from GitLab CI.
func (p pipeline) isExternal() bool { return p.ID == 0 || p.Source == "external" }

// failedToStart reports whether the pipeline failed without a job, for example because of invalid YAML. Posting any
// status erases that result, so [startStatus] is posted before all other statuses.
func (p pipeline) failedToStart() bool {
	untouched := !p.isExternal() && len(p.own) == 0 && len(p.jobs) == 0
	return untouched && isFailure(p.Status) || p.YamlErrors != "" || p.findStatus(startStatus) != nil
}

// hasStartedJob reports whether a job will give the pipeline a result. One that is only created may yet be skipped.
func (p pipeline) hasStartedJob() bool {
	return slices.ContainsFunc(p.jobs, func(s *gl.CommitStatus) bool { return !isSkipped(s) && s.Status != "created" })
}

// skipsAllJobs reports whether every job of the pipeline is skipped, or the pipeline has no jobs.
func (p pipeline) skipsAllJobs() bool {
	return !slices.ContainsFunc(p.jobs, func(s *gl.CommitStatus) bool { return !isSkipped(s) })
}

func isSkipped(s *gl.CommitStatus) bool { return s.Status == "skipped" || isOptional(s) }

// listRefs returns the refs of a merge request's pipelines, first the one for a new pipeline.
func listRefs(m *gl.MergeRequest) []string {
	refs := []string{mergeRequestRef(m.IID, "head"), mergeRequestRef(m.IID, "merge")}
	// Omit the source branch of a fork, because the target project may have a different branch with the same name.
	if m.SourceProjectID != m.TargetProjectID {
		return refs
	}
	return append([]string{m.SourceBranch}, refs...)
}

// findPipeline returns the pipeline that decides whether a merge request's head can be merged.
func (c client) findPipeline(ctx context.Context, m *gl.MergeRequest, head string) (pipeline, error) {
	switch p := m.HeadPipeline; {
	case p == nil || p.ProjectID != m.TargetProjectID:
	case p.SHA == head:
		return pipeline{Pipeline: *p, target: m.TargetBranch}, nil
	case p.Ref == mergeRequestRef(m.IID, "merge"): // this pipeline runs on the merged result, not on the head
		merge, res, err := c.api.Commits.GetCommit(c.project, p.SHA, nil, gl.WithContext(ctx))
		if err != nil || slices.Contains(merge.ParentIDs, head) {
			return pipeline{Pipeline: *p, target: m.TargetBranch}, c.convertError(res, err)
		}
	}

	// Just after a push, the merge request's head pipeline is still that of an older commit, so look the pipeline up by
	// commit.
	p, err := c.findNewestPipeline(ctx, head, listRefs(m)...)
	p.target = m.TargetBranch
	return p, err
}

// sideSources lists the sources of pipelines that do not count as their ref's pipeline and accept no commit statuses.
var sideSources = []string{"container_registry_push", "duo_workflow", "ondemand_dast_scan", "ondemand_dast_validation",
	"parent_pipeline", "pipeline_execution_policy_schedule", "security_orchestration_policy", "webide"}

// findNewestPipeline returns a commit's newest pipeline for one of refs. If there is none, it returns a pipeline
// without an ID for the first ref. The ref "" stands for any ref.
func (c client) findNewestPipeline(ctx context.Context, commit string, refs ...string) (pipeline, error) {
	none := pipeline{Pipeline: gl.Pipeline{SHA: commit, Ref: refs[0]}}
	newestFirst, err := listAll(c.host, func(page gl.ListOptions) ([]*gl.PipelineInfo, *gl.Response, error) {
		return c.api.Pipelines.ListProjectPipelines(c.project, &gl.ListProjectPipelinesOptions{ListOptions: page, SHA: &commit}, gl.WithContext(ctx))
	})
	i := slices.IndexFunc(newestFirst, func(p *gl.PipelineInfo) bool {
		return (refs[0] == "" || slices.Contains(refs, p.Ref)) && !slices.Contains(sideSources, p.Source)
	})
	if i < 0 {
		return none, err
	}

	p, res, err := c.api.Pipelines.GetPipeline(c.project, newestFirst[i].ID, gl.WithContext(ctx))
	if err != nil || p.Archived {
		return none, c.convertError(res, err)
	}
	return pipeline{Pipeline: *p}, nil
}

// expectsJobs reports whether any CI should report on a pipeline's commit.
func (c client) expectsJobs(ctx context.Context, project *gl.Project, p pipeline) (bool, error) {
	ctx = forgehttp.AcceptExpired(ctx) // only a push to the target branch changes the answer
	configured, err := c.hasConfiguration(ctx, project, p)
	if configured || err != nil || p.target == "" {
		return configured, err
	}
	return c.lastMergeHadJobs(ctx, p.target)
}

// lastMergeHadJobs reports whether the last merge request that was merged into target had CI jobs. This detects Auto
// DevOps and external CI services, which no project setting reveals. Only a merge changes the result, so an author's
// pushes cannot.
func (c client) lastMergeHadJobs(ctx context.Context, target string) (bool, error) {
	newest := &gl.ListProjectMergeRequestsOptions{ListOptions: gl.ListOptions{PerPage: 1}, State: new("merged"), TargetBranch: &target}
	merged, res, err := c.api.MergeRequests.ListProjectMergeRequests(c.project, newest, gl.WithContext(ctx))
	if err != nil || len(merged) == 0 {
		return false, c.convertError(res, err)
	}

	statuses, err := c.listStatuses(ctx, merged[0].SHA)
	if errors.Is(err, forge.ErrNotFound) { // the commit was squashed and pruned
		return false, nil
	}
	return slices.ContainsFunc(statuses, func(s *gl.CommitStatus) bool {
		replaced := strings.HasPrefix(s.Name, "atlantis/")
		afterMerge := s.Ref == target
		return !isOwn(s) && !replaced && !afterMerge
	}), err
}

// hasConfiguration reports whether GitLab CI is configured at a pipeline's commit, or on the target branch, so that
// deleting the file is no way around it.
func (c client) hasConfiguration(ctx context.Context, project *gl.Project, p pipeline) (bool, error) {
	if project.BuildsAccessLevel == gl.DisabledAccessControl {
		return false, nil
	}
	file := cmp.Or(project.CIConfigPath, ".gitlab-ci.yml")
	if strings.ContainsAny(file, "@:") { // the CI configuration is in another project, or at a URL
		return true, nil
	}

	key := fileKey{c.project, p.SHA, file}
	found, isKnown := c.files.get(key)
	if !isKnown {
		var err error
		if found, err = c.hasFile(ctx, p.SHA, file); err != nil {
			return false, err
		}
		c.files.set(key, found)
	}
	if found || p.target == "" {
		return found, nil
	}
	return c.hasFile(ctx, p.target, file)
}

type fileKey struct {
	project      any
	commit, path string
}

func (c client) hasFile(ctx context.Context, ref, file string) (bool, error) {
	_, res, err := c.api.RepositoryFiles.GetFile(c.project, file, &gl.GetFileOptions{Ref: &ref}, gl.WithContext(ctx))
	return err == nil, forgehttp.IgnoreNotFound(c.convertError(res, err))
}
