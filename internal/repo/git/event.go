package git

import (
	"cmp"
	"strconv"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/problem"
)

// ReadEvent returns what started the CI job. It knows GitHub Actions, Gitea Actions and GitLab CI.
func ReadEvent(getenv func(string) string) (e Event, err error) {
	switch {
	case getenv("GITHUB_ACTIONS") == "true":
		e, err = GitHubEvent(getenv)
		if e.PullRequest != 0 {
			e.Branch = getenv("GITHUB_BASE_REF")
		} else if !strings.HasPrefix(getenv("GITHUB_REF"), "refs/tags/") {
			e.Branch = getenv("GITHUB_REF_NAME")
		}
	case getenv("GITLAB_CI") != "":
		e, err = gitLabEvent(getenv)
	default:
		flagged, _ := strconv.ParseBool(getenv("CI")) // unset or invalid means no
		if !flagged && cmp.Or(getenv("JENKINS_URL"), getenv("TF_BUILD"), getenv("CODEBUILD_BUILD_ID"), getenv("TEAMCITY_VERSION")) == "" {
			return e, nil
		}
		e.Visibility = map[string]Visibility{"true": Private, "false": Public}[getenv("BITBUCKET_REPO_IS_PRIVATE")]
	}
	e.InCI = true
	return e, err
}

func gitLabEvent(getenv func(string) string) (Event, error) {
	e := Event{Name: getenv("CI_PIPELINE_SOURCE"), DefaultBranch: getenv("CI_DEFAULT_BRANCH"), Branch: getenv("CI_COMMIT_BRANCH")}
	e.Visibility = map[string]Visibility{"private": Private, "internal": Private, "public": Public}[getenv("CI_PROJECT_VISIBILITY")]
	// A private fork's pipeline comments on the merge request's project, which may be public.
	if target := getenv("CI_MERGE_REQUEST_PROJECT_PATH"); e.Visibility == Private && target != "" && target != getenv("CI_PROJECT_PATH") {
		e.Visibility = UnknownVisibility
	}
	if iid := getenv("CI_MERGE_REQUEST_IID"); iid != "" {
		e.PullRequest, _ = strconv.Atoi(iid) // 0 is refused below
		e.Branch, e.Base = getenv("CI_MERGE_REQUEST_TARGET_BRANCH_NAME"), getenv("CI_MERGE_REQUEST_DIFF_BASE_SHA")
		// GitLab sets CI_MERGE_REQUEST_SOURCE_BRANCH_SHA in merged results pipelines.
		e.Head = cmp.Or(getenv("CI_MERGE_REQUEST_SOURCE_BRANCH_SHA"), getenv("CI_COMMIT_SHA"))
		e.InTrain = getenv("CI_MERGE_REQUEST_EVENT_TYPE") == "merge_train"
		if e.PullRequest <= 0 || !isCommit(e.Base) || !isCommit(e.Head) {
			return Event{}, problem.New(api.Invalid, "the CI_MERGE_REQUEST variables name no merge request").
				WithHint("set CI_MERGE_REQUEST_IID, CI_MERGE_REQUEST_DIFF_BASE_SHA and CI_COMMIT_SHA as GitLab does")
		}
		return e, nil
	}

	// Only the default branch is compared with the commit before the push. Any other branch is compared with the
	// default branch, whatever its last push has changed.
	if before := getenv("CI_COMMIT_BEFORE_SHA"); e.Branch == e.DefaultBranch && isCommit(before) && strings.Trim(before, "0") != "" {
		e.Before = before
	}
	return e, nil
}
