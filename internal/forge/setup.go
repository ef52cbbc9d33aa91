package forge

import "context"

// Deployments is implemented by a [JobClient] whose forge can make a job wait for the reviewers of an environment.
type Deployments interface {
	// Environment returns the zero value for an environment that does not exist.
	Environment(ctx context.Context, name string) (Environment, error)
	// ApprovedEnvironments returns the environments that a person has approved in any attempt of a pipeline's run.
	ApprovedEnvironments(ctx context.Context, run int64) ([]string, error)
}

// An Environment has the rules that a forge enforces before it starts a job that deploys there.
type Environment struct {
	HasReviewers   bool
	LimitsBranches bool
}

// A SetUpReader is a [JobClient] that reads the settings on which a generated pipeline relies.
type SetUpReader interface {
	// RequiredJobs returns the jobs that must pass before a merge into a branch. all means the whole pipeline.
	RequiredJobs(ctx context.Context, branch string) (names []string, all bool, err error)
	// Secrets returns the secrets that the repository's jobs can get, including inherited ones that the token can see.
	Secrets(ctx context.Context) ([]Secret, error)
	// SubjectPrefix returns the start of the subject of the jobs' OIDC tokens.
	SubjectPrefix(ctx context.Context) (string, error)
}

// A Secret is a stored variable of a pipeline, without its value.
type Secret struct {
	Name      string
	Protected bool // the jobs of pull requests do not get it
}
