package ci

import (
	"context"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/ci/login"
	"github.com/assize-iac/assize/internal/ci/workflow"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/support/problem"
)

// A Severity says what follows from a [Finding].
type Severity int

// The severities.
const (
	Sound   Severity = iota
	Unknown          // the setting cannot be read
	Weak             // the pipeline works, with less protection or more manual work
	Broken           // the pipeline cannot work, or skips an approval
)

// A Finding is the result of one check of a forge's set-up.
type Finding struct {
	Name        string
	Severity    Severity
	Detail, Fix string
}

func newUnknown(name string, err error) Finding {
	fix := problem.Hint(err)
	if problem.Code(err) != api.Invalid {
		fix = "use the token of someone who may administer the repository, and check --api-url"
	}
	return Finding{Name: name, Severity: Unknown, Detail: "cannot tell: " + err.Error(), Fix: fix}
}

// GuessForge returns the forge of a generated pipeline whose Git remote is HOST/PATH.
func GuessForge(p workflow.Pipeline, origin string) Forge {
	host, repository, _ := strings.Cut(origin, "/")
	host = strings.TrimPrefix(strings.TrimPrefix(host, "ssh."), "altssh.")
	f := Forge{Kind: forge.GitHub, API: "https://api." + host, Repository: repository}
	if p.IsGitLab() {
		f.Kind, f.API = forge.GitLab, "https://"+host+"/api/v4"
	} else if (forge.Connection{URL: "https://" + host}).IsEnterpriseServer() {
		f.API = "https://" + host + "/api/v3"
	}
	return f
}

// CheckSetUp asks the forge for each setting that assize init --ci has told the team to make.
func CheckSetUp(ctx context.Context, f Forge, p workflow.Written, branch string) ([]Finding, error) {
	if err := f.connect(); err != nil {
		return nil, err
	}
	var findings []Finding
	if deployments, ok := f.client.(forge.Deployments); ok {
		for _, e := range p.Environments {
			rules, err := deployments.Environment(ctx, e.Name)
			if err != nil {
				findings = append(findings, newUnknown("approval", err))
				continue
			}
			findings = append(findings, checkRules(e, rules, slices.Contains(p.Verified, e.Name))...)
		}
	}
	reader, ok := f.client.(forge.SetUpReader)
	if !ok {
		return findings, nil
	}

	if names, all, err := reader.RequiredJobs(ctx, branch); err != nil {
		findings = append(findings, newUnknown("merges", err))
	} else {
		findings = append(findings, checkRequiredJobs(p.Pipeline, branch, names, all))
	}
	if secrets, err := reader.Secrets(ctx); err != nil {
		findings = append(findings, newUnknown("secrets", err))
	} else {
		findings = append(findings, checkSecrets(p.Pipeline, secrets)...)
	}
	prefix, err := reader.SubjectPrefix(ctx)
	if err != nil {
		return append(findings, newUnknown("oidc", err)), nil
	}
	return append(findings, Finding{Name: "oidc", Detail: "the jobs' subjects start with " + prefix + ":"}), nil
}

// checkRules checks a GitHub environment. isVerified says that its apply job refuses to run without an approval.
func checkRules(e workflow.Environment, rules forge.Environment, isVerified bool) (findings []Finding) {
	const addReviewers = "add required reviewers to the environment, if your plan allows it"
	switch {
	case e.Unattended:
	case rules.HasReviewers:
		findings = append(findings, Finding{Name: "approval", Detail: e.Name + " waits for a reviewer"})
	case isVerified:
		findings = append(findings, Finding{Name: "approval", Severity: Weak, Detail: e.Name + " has no reviewers, so each apply needs a manual run", Fix: addReviewers})
	default:
		fix := addReviewers + "; or write the pipeline again with assize init --ci, so that it waits for a manual run"
		findings = append(findings, Finding{Name: "approval", Severity: Broken, Detail: e.Name + " has no reviewers, so it is applied unattended", Fix: fix})
	}
	if !rules.LimitsBranches {
		return append(findings, Finding{Name: "branches", Severity: Weak, Detail: describeOpenEnvironment(e.Name), Fix: limitBranchesHint})
	}
	return append(findings, Finding{Name: "branches", Detail: "only some branches can deploy to " + e.Name})
}

func checkRequiredJobs(p workflow.Pipeline, branch string, required []string, all bool) Finding {
	var missing []string
	for _, e := range p.Environments {
		if job := "plan-" + e.Name; !all && !slices.Contains(required, job) {
			missing = append(missing, job)
		}
	}
	if len(missing) == 0 {
		return Finding{Name: "merges", Detail: "a merge into " + branch + " needs all plans to pass"}
	}
	fix := "require the checks " + strings.Join(missing, " and ") + " for " + branch
	if p.IsGitLab() {
		fix = `turn on "Pipelines must succeed"`
	}
	return Finding{Name: "merges", Severity: Weak, Detail: "a denied change can be merged into " + branch, Fix: fix}
}

func checkSecrets(p workflow.Pipeline, secrets []forge.Secret) (findings []Finding) {
	add := func(severity Severity, detail, fix string) {
		findings = append(findings, Finding{Name: "secrets", Severity: severity, Detail: detail, Fix: fix})
	}
	require := func(name, fix string) {
		if !slices.ContainsFunc(secrets, func(s forge.Secret) bool { return s.Name == name }) {
			add(Broken, name+" is not among the secrets that this token can list", fix)
		}
	}
	require(KeyVariable, `store the output of "openssl rand -hex 32" under that name`)
	if p.IsGitLab() {
		require(TokenVariable, Forge{Kind: forge.GitLab}.adviseOnToken())
		for _, s := range secrets {
			switch purpose := findPurpose(p, s.Name); {
			case purpose == login.Plan && s.Protected:
				add(Broken, s.Name+" is protected, so merge requests do not get it", `untick "Protect variable"`)
			case purpose == login.Apply && !s.Protected:
				add(Weak, s.Name+" is not protected, so every merge request gets it", `tick "Protect variable"`)
			}
		}
	}
	if len(findings) == 0 {
		add(Sound, "the jobs have the secrets that Assize needs", "")
	}
	return findings
}

// findPurpose returns [login.Plan] for a variable that a pull request's job needs, [login.Apply] for one that it must
// not get, and "" for a variable that is not Assize's.
func findPurpose(p workflow.Pipeline, name string) login.Purpose {
	switch name {
	case TokenVariable:
		return login.Plan
	case KeyVariable:
		return login.Apply
	}
	for _, e := range p.Environments {
		names := e.Names()
		if strings.HasPrefix(name, names.ApplyPrefix) {
			return login.Apply
		}
		if name == names.Plain || strings.HasPrefix(name, names.SecretPrefix) || strings.HasPrefix(name, names.PlanPrefix) {
			return login.Plan
		}
	}
	return ""
}
