package dispatch

import (
	"cmp"
	"context"
	"errors"
	"net/url"
	"path"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/coreos/go-oidc/v3/oidc"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/support/problem"
)

const (
	tokenSizeMax = 16 << 10
	tokenAgeMax  = 10 * time.Minute
)

// claims are the claims of a GitHub Actions OIDC token that the server checks. They omit sub, whose format varies, and
// sha, which is only the default branch's commit.
type claims struct {
	ID             string `json:"jti"`
	Repository     string `json:"repository"`
	RepositoryID   string `json:"repository_id"`
	Event          string `json:"event_name"`
	Ref            string `json:"ref"`
	WorkflowRef    string `json:"workflow_ref"`
	JobWorkflowRef string `json:"job_workflow_ref"`
	Run            int64  `json:"run_id,string"`
	RunAttempt     string `json:"run_attempt"`
	CheckRun       string `json:"check_run_id"`
	Environment    string `json:"environment"`
}

// A job is a GitHub Actions job whose OIDC token has been verified.
type job struct {
	claims
	dispatch postgres.Dispatch
}

// authenticateJob uses up an OIDC token and checks it against a dispatch. id is the ID of the dispatch or of one of its
// runs. The caller still has to check the workflow run.
func (e *Executor) authenticateJob(ctx context.Context, token, id string) (j job, err error) {
	all, err := e.Store.FindDispatches(ctx, id)
	if err != nil || len(all) == 0 {
		return j, cmp.Or(err, e.invalidToken())
	}
	repository, err := e.readRepository(ctx, all[0].Repository)
	if err != nil {
		return j, err
	}
	if j.claims, err = e.verifyToken(ctx, repository, token); err != nil {
		return j, err
	}
	j.dispatch = all[max(0, slices.IndexFunc(all, func(d postgres.Dispatch) bool { return d.WorkflowRun == j.Run }))]
	err = cmp.Or(
		expectClaim("repository_id", j.RepositoryID, strconv.FormatInt(repository.RemoteID, 10)),
		expectClaim("event_name", j.Event, "workflow_dispatch"),
		expectClaim("ref", j.Ref, j.dispatch.Ref),
		expectClaim("workflow_ref", j.WorkflowRef, j.Repository+"/"+workflowPath+"@"+j.Ref),
		expectClaim("run_attempt", j.RunAttempt, "1"))
	if err != nil {
		return j, err
	}
	first, err := e.Store.UseJobToken(ctx, repository.ID+" "+j.ID)
	if err == nil && !first {
		err = problem.New(api.Unauthenticated, "the OIDC token has already been used").WithHint("request a new one for each call")
	}
	return j, err
}

func expectClaim(claim, got, want string) error {
	if got == want {
		return nil
	}
	return problem.New(api.Forbidden, "the job's %s claim %.200q does not match the dispatch", claim, got).
		WithHint("only the workflow run that the server started can do this; comment \"assize plan\" to start another")
}

func (j job) checkWorkflowRun() error {
	return expectClaim("run_id", strconv.FormatInt(j.Run, 10), strconv.FormatInt(j.dispatch.WorkflowRun, 10))
}

func (e *Executor) checkWorkflowRef(j job) error {
	if matches, _ := path.Match(e.WorkflowRef, j.JobWorkflowRef); e.WorkflowRef != "" && !matches {
		return problem.New(api.Forbidden, "the job's job_workflow_ref claim %.200q is not allowed", j.JobWorkflowRef).
			WithHint("call a reusable workflow that matches %s", e.WorkflowRef)
	}
	return nil
}

// invalidToken returns one error for both a bad token and an unknown dispatch or run, so that callers cannot learn
// which IDs exist.
func (e *Executor) invalidToken() error {
	return problem.New(api.Unauthenticated, "invalid OIDC token, or unknown dispatch or run").
		WithHint("use the server URL %s, and check the server's --actions-issuer", e.Audience)
}

func (e *Executor) verifyToken(ctx context.Context, repository forge.Repository, raw string) (c claims, err error) {
	if len(raw) > tokenSizeMax {
		return c, e.invalidToken()
	}
	verifier, err := e.verifierFor(ctx, cmp.Or(e.Issuer, issuerOf(repository.URL)))
	if err != nil {
		return c, err
	}
	token, err := verifier.Verify(ctx, raw)
	if err != nil && strings.Contains(err.Error(), "fetching keys") { // go-oidc does not wrap this error
		return c, errors.Join(problem.New(api.Unavailable, "cannot fetch the OIDC issuer's keys"), err)
	}
	if err != nil || token.Claims(&c) != nil || c.ID == "" || c.Run <= 0 || time.Since(token.IssuedAt).Abs() > tokenAgeMax {
		return c, e.invalidToken()
	}
	return c, nil
}

type cachedVerifier struct {
	*oidc.IDTokenVerifier
	created time.Time
}

// verifierFor returns the cached token verifier for an issuer. It replaces the verifier hourly, because go-oidc would
// otherwise keep trusting a withdrawn key.
func (e *Executor) verifierFor(ctx context.Context, issuer string) (*oidc.IDTokenVerifier, error) {
	value, _ := e.verifiers.Load(issuer)
	if cached, ok := value.(cachedVerifier); ok && time.Since(cached.created) < time.Hour {
		return cached.IDTokenVerifier, nil
	}
	provider, err := oidc.NewProvider(oidc.ClientContext(ctx, e.HTTP), issuer)
	if err != nil {
		return nil, errors.Join(problem.New(api.Unavailable, "cannot reach the OIDC issuer %s", issuer).WithHint("check the server's --actions-issuer and --allow-network"), err)
	}
	verifier := provider.Verifier(&oidc.Config{ClientID: e.Audience, SupportedSigningAlgs: []string{oidc.RS256}})
	e.verifiers.Store(issuer, cachedVerifier{verifier, time.Now()})
	return verifier, nil
}

// issuerOf returns the default issuer for the repository at a web address.
func issuerOf(address string) string {
	switch u, err := url.Parse(address); {
	case err != nil:
		return ""
	case u.Host == "github.com":
		return "https://token.actions.githubusercontent.com"
	case strings.HasSuffix(u.Host, ".ghe.com"):
		return "https://token.actions." + u.Host
	default:
		return u.Scheme + "://" + u.Host + "/_services/token"
	}
}
