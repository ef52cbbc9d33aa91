package doctor

import (
	"cmp"
	"context"
	"os"
	"strings"

	"github.com/assize-iac/assize/internal/ci"
	"github.com/assize-iac/assize/internal/ci/workflow"
	"github.com/assize-iac/assize/internal/repo/git"
)

var severities = map[ci.Severity]Status{ci.Sound: OK, ci.Unknown: Warning, ci.Weak: Warning, ci.Broken: Failed}

// Pipeline checks the forge's settings for the generated pipeline of the working directory's checkout, if it has one.
// apiURL may be "" for the usual address on the host of origin.
func Pipeline(ctx context.Context, apiURL string) (results []Result) {
	fail := func(err error) []Result {
		result := FromError(Failed, err, "")
		result.Name = "pipeline"
		return append(results, result)
	}
	checkout, err := git.Open(ctx, ".")
	if err != nil {
		return nil
	}
	top, err := checkout.Root(ctx)
	if err != nil {
		return nil
	}
	pipelines, err := workflow.FindWritten(os.DirFS(top))
	if err != nil {
		return fail(err)
	}

	origin, token := checkout.Origin(ctx), strings.TrimSpace(os.Getenv(ci.TokenVariable))
	skip := func(detail, fix string) []Result {
		return []Result{{Name: "pipeline", Status: Skipped, Detail: detail, Fix: fix}}
	}
	switch {
	case len(pipelines) == 0:
		return nil
	case token == "":
		return skip("the forge's settings for "+pipelines[0].Path+" are not checked", "set "+ci.TokenVariable+" to the token of someone who may administer the repository")
	case origin == "":
		return skip("the remote origin is on no forge", "add it with git remote add origin URL")
	}

	p := pipelines[0]
	if host, _, _ := strings.Cut(origin, "/"); strings.Contains(host, "gitlab") { // a mirrored repository can have both files
		p = pipelines[len(pipelines)-1]
	}
	f := ci.GuessForge(p.Pipeline, origin)
	f.API = strings.TrimRight(cmp.Or(apiURL, f.API), "/")
	f.Token = token
	findings, err := ci.CheckSetUp(ctx, f, p, checkout.DefaultBranch(ctx))
	if err != nil {
		return fail(err)
	}
	for _, finding := range findings {
		results = append(results, Result{Name: finding.Name, Status: severities[finding.Severity], Detail: finding.Detail, Fix: finding.Fix})
	}
	return results
}
