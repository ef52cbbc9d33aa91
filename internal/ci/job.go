package ci

import (
	"cmp"
	"context"
	"strconv"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/forge/forgehttp"
	"github.com/assize-iac/assize/internal/repo/git"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/support/lazy"
	"github.com/assize-iac/assize/internal/support/manual"
	"github.com/assize-iac/assize/internal/support/problem"
)

// The variables that hold a job's secrets.
const (
	KeyVariable   = "ASSIZE_PLAN_KEY"
	TokenVariable = "ASSIZE_FORGE_TOKEN"
)

// The variables that hold the inputs of a manual run.
const (
	StacksVariable = "ASSIZE_STACKS"
	AcceptVariable = "ASSIZE_ACCEPT"
)

// SubjectVariable passes the subject of a job's OIDC tokens from its login to its later steps.
const SubjectVariable = "ASSIZE_OIDC_SUBJECT"

// queuedBranch matches a branch of GitHub's merge queue, and captures its target and its pull request.
var queuedBranch = lazy.Regexp(`^gh-readonly-queue/(.+)/pr-(\d+)-\w+$`)

// A Job is what a CI job works on. After [Job.Fetch], exactly one of Branch and Target is set.
type Job struct {
	Branch  string // the branch that the job applies
	Target  string // the branch into which the job's change is to be merged
	Stacked bool   // the pull request targets another branch than the one that pipelines apply

	ByHand         bool // a person started the job's pipeline
	RecordInBranch bool // a new branch record is an ordinary branch

	PullRequest int
	Queued      []int  // in a merge queue or train: the pull requests that are planned together
	Head        string // the head commit of the pull request, if known
	URL         string // the address of the job's log
	Selection   string // distinguishes the job's comments from those of jobs for other stacks
	Forge       Forge
	Manual      manual.Site // the copy of the manual that the job's comments link to

	Checkout *git.Checkout
	Commit   string // the commit that is checked out
	Tip      string // the newest commit of Branch or Target, once fetched
	Dir      string // the directory of assize.yaml in the checkout
	Top      string // the top directory of the checkout

	event         git.Event
	run           workflowRun
	name          string // the job's name on GitLab
	mayBeByHand   bool   // the service does not say how the pipeline was started
	awaitsDefault bool   // the job's work depends on the default branch, which the service does not name
	disposable    bool   // the runner is known to end with the job
	inCI          bool
	visibility    git.Visibility // of the repository that the job comments on, if the service says
	hasPublicLog  bool
	defaultBranch string
	pushed        string // the pushed branch, which the job applies only if the branches setting lists it
	branches      []settings.Branch
}

// Detect fills in the job's fields that flags have not set, from the CI service's environment.
func (j *Job) Detect(getenv func(string) string) (err error) {
	if j.event, err = git.ReadEvent(getenv); err != nil {
		return err
	}
	j.Branch = strings.TrimPrefix(j.Branch, branchPrefix)
	j.Target = strings.TrimPrefix(j.Target, branchPrefix)
	s := detectService(getenv)
	j.inCI = j.event.InCI || s.forge.Kind != ""
	if j.Forge.Repository == "" || j.Forge.Repository == s.forge.Repository {
		j.visibility = j.event.Visibility
	}
	// These services can build another repository than the one that their variables describe, so --branch wins over a push.
	if s.event.Name == pullEvent || s.event.Name != "" && j.Branch == "" {
		j.event = s.event
		j.awaitsDefault = j.Branch == "" && j.Target == ""
	}
	j.PullRequest = cmp.Or(j.PullRequest, j.event.PullRequest)
	j.Head = j.event.Head
	j.defaultBranch = j.event.DefaultBranch
	j.ByHand, j.mayBeByHand, j.name = s.byHand, !s.namesCause, s.jobName
	j.disposable = s.disposable
	j.run = s.run
	j.URL = cmp.Or(j.URL, s.jobURL)
	if !j.awaitsDefault {
		if err := j.chooseWork(); err != nil {
			return err
		}
	}

	j.Forge = Forge{
		Kind:       cmp.Or(j.Forge.Kind, s.forge.Kind),
		API:        strings.TrimRight(cmp.Or(j.Forge.API, s.forge.API), "/"),
		Repository: cmp.Or(j.Forge.Repository, s.forge.Repository),
		Token:      strings.TrimSpace(getenv(TokenVariable)),
	}
	return j.Forge.connect()
}

// MayBePublic reports whether the job publishes its reports in a repository that is not known to be private. It asks
// the forge if the CI service does not say. Outside CI and without a token, nothing is published.
func (j *Job) MayBePublic(ctx context.Context) (bool, error) {
	if j.visibility != git.UnknownVisibility || j.Forge.client == nil {
		return j.inCI && j.visibility != git.Private, nil
	}
	private := false
	err := forgehttp.Retry(ctx, func() (err error) {
		private, err = j.Forge.client.IsPrivate(ctx)
		return err
	})
	j.hasPublicLog = err == nil && !private && j.Forge.Kind == forge.Azure
	return !private, err
}

// HasPublicLog reports whether [Job.MayBePublic] has found a public project of Azure DevOps, whose variables do not say so.
func (j *Job) HasPublicLog() bool { return j.hasPublicLog }

// chooseWork decides whether the job applies a branch or plans a change to one.
func (j *Job) chooseWork() error {
	e := j.event
	queued := queuedBranch().FindStringSubmatch(e.Branch)
	switch applies := cmp.Or(j.Branch, j.defaultBranch); {
	case j.Target != "":
		j.Branch = ""
	case j.PullRequest != 0 || e.Name == pullEvent:
		j.Branch, j.Target = "", cmp.Or(e.Branch, applies)
		j.Stacked = j.Target != applies
	case e.Name == "" || e.Branch == applies:
		j.Branch = applies
	case queued != nil:
		j.Branch, j.Target = "", queued[1]
	default: // a push of a tag, or of a branch that is not applied
		j.Branch, j.Target, j.pushed = "", applies, e.Branch
	}
	if e.InTrain {
		j.Queued = []int{j.PullRequest}
	} else if queued != nil && j.Branch == "" && e.PullRequest == 0 {
		number, _ := strconv.Atoi(queued[2]) // an invalid number gives 0, which matches no pull request
		j.Queued = []int{number}
	}
	if j.Branch == "" && j.Target == "" {
		return problem.New(api.Invalid, "cannot tell what this job is for").
			WithHint("pass --branch BRANCH after a merge; a pull request is only planned, with assize ci plan --target BRANCH")
	}
	return nil
}

// Fetch opens the checkout that holds dir, and fetches the job's branch with its history.
func (j *Job) Fetch(ctx context.Context, dir string) error {
	checkout, err := git.Open(ctx, dir)
	if err != nil {
		return err
	}
	if j.Top, err = checkout.Root(ctx); err != nil {
		return err
	}
	j.Checkout = git.At(j.Top)
	if j.Commit, err = j.Checkout.Head(ctx); err != nil {
		return err
	}
	j.Head = j.Checkout.ExpandCommit(ctx, j.Head)
	if err := j.readBranches(ctx); err != nil {
		return err
	}
	if branch := cmp.Or(j.Branch, j.Target); branch != j.defaultBranch {
		j.Tip, err = j.Checkout.FetchBranch(ctx, branch)
	}
	return err
}
