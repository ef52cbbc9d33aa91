package ci

import (
	"cmp"
	"net/url"
	"strconv"
	"strings"

	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/repo/git"
)

// A service is what a CI service's variables say about a job. It is zero for an unknown service.
type service struct {
	forge      Forge
	jobURL     string
	jobName    string
	byHand     bool
	namesCause bool // the service says how the pipeline was started, so byHand can be true
	disposable bool
	run        workflowRun
	// event is set for the services that [git.ReadEvent] does not know. They name no default branch.
	event git.Event
}

// A workflowRun is a run of a workflow in GitHub Actions.
type workflowRun struct {
	id      int64
	attempt int // from 1; 0 if it is unknown
}

// The addresses of the APIs that have only one.
const (
	gitHubAPI    = "https://api.github.com"
	bitbucketAPI = "https://api.bitbucket.org/2.0"
)

func detectService(getenv func(string) string) service {
	switch {
	case getenv("GITEA_ACTIONS") == "true", getenv("GITHUB_ACTIONS") == "true":
		return readActions(getenv)
	case getenv("GITLAB_CI") != "":
		return readGitLab(getenv)
	case getenv("TF_BUILD") != "":
		return readAzurePipelines(getenv)
	case getenv("BITBUCKET_BUILD_NUMBER") != "":
		return readBitbucketPipelines(getenv)
	case getenv("JENKINS_URL") != "":
		return readJenkins(getenv)
	}
	return service{}
}

// InKnownService reports whether the process is a job of a CI service whose forge Assize detects.
func InKnownService(getenv func(string) string) bool { return detectService(getenv).forge.Kind != "" }

func readActions(getenv func(string) string) service {
	server, name := getenv("GITHUB_SERVER_URL"), getenv("GITHUB_REPOSITORY")
	s := service{jobURL: server + "/" + name + "/actions", byHand: getenv("GITHUB_EVENT_NAME") == "workflow_dispatch", namesCause: true}
	if getenv("GITEA_ACTIONS") == "true" {
		s.forge = Forge{Kind: forge.Gitea, API: server + "/api/v1", Repository: name}
		return s
	}
	s.forge = Forge{Kind: forge.GitHub, API: getenv("GITHUB_API_URL"), Repository: name}
	s.run.id, _ = strconv.ParseInt(getenv("GITHUB_RUN_ID"), 10, 64) // 0 names no run
	s.run.attempt, _ = strconv.Atoi(getenv("GITHUB_RUN_ATTEMPT"))
	s.jobURL += "/runs/" + getenv("GITHUB_RUN_ID")
	s.disposable = getenv("RUNNER_ENVIRONMENT") == "github-hosted"
	return s
}

func readGitLab(getenv func(string) string) service {
	project := cmp.Or(getenv("CI_MERGE_REQUEST_PROJECT_PATH"), getenv("CI_PROJECT_PATH"))
	return service{
		forge:      Forge{Kind: forge.GitLab, API: getenv("CI_API_V4_URL"), Repository: project},
		jobURL:     getenv("CI_JOB_URL"),
		byHand:     getenv("CI_PIPELINE_SOURCE") == "web",
		namesCause: true,
		jobName:    getenv("CI_JOB_NAME"),
		disposable: getenv("CI_DISPOSABLE_ENVIRONMENT") == "true",
	}
}

func readAzurePipelines(getenv func(string) string) service {
	organisation := strings.TrimRight(getenv("SYSTEM_COLLECTIONURI"), "/")
	project, name := getenv("SYSTEM_TEAMPROJECT"), getenv("BUILD_REPOSITORY_NAME")
	s := service{byHand: getenv("BUILD_REASON") == "Manual", namesCause: true, disposable: getenv("AGENT_ISSELFHOSTED") == "0"}
	if organisation != "" {
		s.jobURL = organisation + "/" + url.PathEscape(project) + "/_build/results?buildId=" + getenv("BUILD_BUILDID")
	}
	switch getenv("BUILD_REPOSITORY_PROVIDER") {
	case "TfsGit":
		s.forge = Forge{Kind: forge.Azure, API: organisation, Repository: project + "/" + name}
	case "GitHub":
		s.forge = Forge{Kind: forge.GitHub, API: gitHubAPI, Repository: name}
	case "Bitbucket":
		s.forge = Forge{Kind: forge.Bitbucket, API: bitbucketAPI, Repository: name}
	}

	if target := getenv("SYSTEM_PULLREQUEST_TARGETBRANCH"); target != "" {
		// For a repository on GitHub, the ID is not the pull request's number.
		number := cmp.Or(getenv("SYSTEM_PULLREQUEST_PULLREQUESTNUMBER"), getenv("SYSTEM_PULLREQUEST_PULLREQUESTID"))
		s.event = newPullEvent(number, target, getenv("SYSTEM_PULLREQUEST_SOURCECOMMITID"))
	} else if branch, isBranch := strings.CutPrefix(getenv("BUILD_SOURCEBRANCH"), branchPrefix); isBranch {
		s.event = newPushEvent(branch, "")
	} else {
		s.event = newPushEvent("", getenv("BUILD_SOURCEBRANCH"))
	}
	return s
}

func readBitbucketPipelines(getenv func(string) string) service {
	name := getenv("BITBUCKET_REPO_FULL_NAME")
	s := service{
		forge:  Forge{Kind: forge.Bitbucket, API: bitbucketAPI, Repository: name},
		jobURL: "https://bitbucket.org/" + name + "/pipelines/results/" + getenv("BITBUCKET_BUILD_NUMBER"),
		event:  newPushEvent(getenv("BITBUCKET_BRANCH"), getenv("BITBUCKET_TAG")),

		disposable: true, // a step's files end with its container
	}
	if number := getenv("BITBUCKET_PR_ID"); number != "" {
		s.event = newPullEvent(number, getenv("BITBUCKET_PR_DESTINATION_BRANCH"), getenv("BITBUCKET_COMMIT"))
	}
	return s
}

// readJenkins reads the variables of a multibranch pipeline. They name neither the forge nor a pull request's head.
func readJenkins(getenv func(string) string) service {
	s := service{jobURL: getenv("BUILD_URL"), event: newPushEvent(getenv("BRANCH_NAME"), getenv("TAG_NAME"))}
	if number := getenv("CHANGE_ID"); number != "" {
		s.event = newPullEvent(number, getenv("CHANGE_TARGET"), "")
	}
	return s
}

const (
	branchPrefix = "refs/heads/"
	pullEvent    = "pull_request"
)

func newPullEvent(number, target, head string) git.Event {
	n, _ := strconv.Atoi(number) // a change that has no number, as on Gerrit, gets no comment
	return git.Event{Name: pullEvent, PullRequest: max(n, 0), Branch: strings.TrimPrefix(target, branchPrefix), Head: head}
}

// newPushEvent returns the event for a tag, if there is one, or for a branch. It is zero if there is neither.
func newPushEvent(branch, tag string) git.Event {
	switch {
	case tag != "":
		return git.Event{Name: "push"}
	case branch != "":
		return git.Event{Name: "push", Branch: branch}
	}
	return git.Event{}
}
