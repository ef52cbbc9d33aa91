//go:build unix

package ci

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/rollout"
)

// newClone returns a clone at the only commit of the branches main and topic. Its origin is beside it.
func newClone(t *testing.T) (dir, commit string) {
	t.Helper()
	script := exec.CommandContext(t.Context(), "sh", "-ec", `
git init -q --bare -b main origin.git; git init -q -b main work; cd work; git remote add origin ../origin.git
git -c user.name=a -c user.email=a@example.test commit -q --allow-empty -m first
git push -q origin main main:topic
git rev-parse HEAD`)
	script.Dir = t.TempDir()
	script.Env = append(os.Environ(), "GIT_CONFIG_GLOBAL="+os.DevNull)
	script.Stderr = t.Output()
	out, err := script.Output()
	if err != nil {
		t.Fatal(err)
	}
	return filepath.Join(script.Dir, "work"), strings.TrimSpace(string(out))
}

func startJob(t *testing.T, j *Job, dir, environ string) {
	t.Helper()
	j.Dir = "."
	if err := j.Detect(lookUpIn(environ)); err != nil {
		t.Fatalf("%s: %v", environ, err)
	}
	if err := j.Fetch(t.Context(), dir); err != nil {
		t.Fatalf("%s: %v", environ, err)
	}
}

func TestServicesWithoutADefaultBranch(t *testing.T) {
	t.Parallel()
	const (
		azure      = "TF_BUILD=True SYSTEM_COLLECTIONURI=https://dev.azure.com/acme/ SYSTEM_TEAMPROJECT=cloud BUILD_REPOSITORY_NAME=infra "
		azureRepos = azure + "BUILD_REPOSITORY_PROVIDER=TfsGit "
		azurePull  = "BUILD_SOURCEBRANCH=refs/pull/7/merge SYSTEM_PULLREQUEST_PULLREQUESTID=7 SYSTEM_PULLREQUEST_TARGETBRANCH="
		bitbucket  = "BITBUCKET_BUILD_NUMBER=3 BITBUCKET_REPO_FULL_NAME=acme/infra "
		jenkins    = "JENKINS_URL=https://ci.example.test "
	)
	dir, commit := newClone(t)
	type work struct {
		branch, target, kind, head string
		number                     int
		stacked                    bool
	}
	for _, c := range []struct {
		environ string
		flags   Job
		want    work
	}{
		{environ: azureRepos + "BUILD_SOURCEBRANCH=refs/heads/main", want: work{branch: "main", kind: forge.Azure}},
		{environ: azureRepos + "BUILD_SOURCEBRANCH=refs/heads/fix/main", want: work{target: "main", kind: forge.Azure}},
		{environ: azureRepos + "BUILD_SOURCEBRANCH=refs/tags/main", want: work{target: "main", kind: forge.Azure}},
		{environ: azureRepos + azurePull + "refs/heads/main SYSTEM_PULLREQUEST_SOURCECOMMITID=" + commit, want: work{target: "main", kind: forge.Azure, number: 7, head: commit}},
		{environ: azureRepos + azurePull + "refs/heads/topic", want: work{target: "topic", kind: forge.Azure, number: 7, stacked: true}},
		{environ: azureRepos + azurePull + "refs/heads/main", flags: Job{Branch: "main"}, want: work{target: "main", kind: forge.Azure, number: 7}},
		{environ: azure + "BUILD_REPOSITORY_PROVIDER=GitHub SYSTEM_PULLREQUEST_PULLREQUESTNUMBER=2 " + azurePull + "main", want: work{target: "main", kind: forge.GitHub, number: 2}},
		{environ: azure, flags: Job{Target: "refs/heads/main"}, want: work{target: "main"}},
		{environ: bitbucket + "BITBUCKET_BRANCH=main", want: work{branch: "main", kind: forge.Bitbucket}},
		{environ: bitbucket + "BITBUCKET_TAG=main", want: work{target: "main", kind: forge.Bitbucket}},
		{
			environ: bitbucket + "BITBUCKET_BRANCH=main BITBUCKET_PR_ID=7 BITBUCKET_PR_DESTINATION_BRANCH=topic BITBUCKET_COMMIT=" + commit[:12],
			want:    work{target: "topic", kind: forge.Bitbucket, number: 7, head: commit, stacked: true},
		},
		{environ: jenkins + "BRANCH_NAME=main", want: work{branch: "main"}},
		{environ: jenkins + "BRANCH_NAME=main TAG_NAME=main", want: work{target: "main"}},
		{environ: jenkins + "BRANCH_NAME=PR-7 CHANGE_ID=7 CHANGE_TARGET=main", want: work{target: "main", number: 7}},
		{environ: jenkins + "BRANCH_NAME=34/1234/2 CHANGE_ID=1234/2 CHANGE_TARGET=main", want: work{target: "main"}},
		{environ: jenkins + "BRANCH_NAME=of-another-repository", flags: Job{Branch: "main"}, want: work{branch: "main"}},
	} {
		j := c.flags
		startJob(t, &j, dir, c.environ)
		if got := (work{branch: j.Branch, target: j.Target, kind: j.Forge.Kind, head: j.Head, number: j.PullRequest, stacked: j.Stacked}); got != c.want {
			t.Errorf("%s: got %+v, want %+v", c.environ, got, c.want)
		}
	}
}

func TestRecordStaysWhereItWasCreated(t *testing.T) {
	t.Parallel()
	const hidden, branch = "refs/assize/ci/main", "refs/heads/assize-records/ci/main"
	onBitbucket := Job{Forge: Forge{Kind: forge.Bitbucket}}
	for _, c := range []struct {
		name string
		jobs []Job
		want string
	}{
		{name: "by default", jobs: []Job{{}, onBitbucket, {RecordInBranch: true}}, want: hidden},
		{name: "on Bitbucket", jobs: []Job{onBitbucket, {}}, want: branch},
		{name: "with the flag", jobs: []Job{{RecordInBranch: true}, {}}, want: branch},
	} {
		dir, _ := newClone(t)
		for i, j := range c.jobs {
			j.Branch = "main"
			startJob(t, &j, dir, "")
			h, err := j.ReadHistory(t.Context())
			if err != nil || (h.version != "") != (i > 0) {
				t.Fatalf("%s: job %d read the version %q (%v)", c.name, i, h.version, err)
			}
			if err := j.UpdateRecord(t.Context(), &h, func() (rollout.PipelineRecord, error) { return h.Record, nil }); err != nil {
				t.Fatal(err)
			}
			if refs, err := j.Checkout.ListRemoteRefs(t.Context(), hidden, branch); err != nil || len(refs) != 1 || refs[c.want] == "" {
				t.Errorf("%s: after job %d, origin has %v (%v)", c.name, i, refs, err)
			}
		}
	}
}
