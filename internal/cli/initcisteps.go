package cli

import (
	"cmp"
	"fmt"
	"io"
	"strings"

	"github.com/assize-iac/assize/internal/ci"
	"github.com/assize-iac/assize/internal/ci/workflow"
	"github.com/assize-iac/assize/internal/report/page"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/support/manual"
)

// printPipelineSteps says what assize init --ci has written, and what the forge and the clouds still need.
// repository is its path on the forge, or "".
func printPipelineSteps(w io.Writer, path string, p workflow.Pipeline, repository string) {
	fmt.Fprintf(w, "Created %s.\n", path)
	for _, e := range p.Environments {
		mode := "after approval"
		if e.Unattended {
			mode = "unattended"
		}
		fmt.Fprintf(w, "  %s, %s: %s\n", e.Name, mode, page.Visible(cmp.Or(stack.Abbreviate(keyNames(e.Stacks), 5), "no stacks yet")))
	}

	steps := listGitHubSteps(p)
	if p.IsGitLab() {
		steps = listGitLabSteps(p)
	}
	if len(p.Clouds.Variables()) > 0 {
		steps = append(steps, describeSubjects(p, page.Visible(cmp.Or(repository, "OWNER/NAME"))))
	}
	steps = append(steps,
		"Set tool and tool_version in assize.yaml, so that all jobs run the same version.",
		"Check the forge's settings: run assize doctor with an administrator's token in "+ci.TokenVariable+".",
		"Open a pull request. The first one plans every stack.")

	fmt.Fprintln(w, manual.WithCommands("Next (see docs/guides/ci.md):"))
	for i, step := range steps {
		fmt.Fprintf(w, "  %d. %s\n", i+1, strings.ReplaceAll(step, "\n", "\n     "))
	}
}

const planKeyStep = `Store the output of "openssl rand -hex 32" as the secret ` + ci.KeyVariable + `.`

func listGitHubSteps(p workflow.Pipeline) []string {
	var approved, checks []string
	for _, e := range p.Environments {
		checks = append(checks, "plan-"+e.Name)
		if !e.Unattended {
			approved = append(approved, e.Name)
		}
	}
	reviewers := "Add required reviewers to the environment " + joinWithAnd(approved)
	if len(approved) > 1 {
		reviewers = "Add required reviewers to each of the environments " + joinWithAnd(approved)
	}
	steps := []string{
		planKeyStep,
		reviewers + ". Without them, each apply needs a manual run.",
		"Limit each environment's deployment branches to " + page.Visible(joinWithAnd(p.Branches)) + ", or any branch can ask for its credentials.",
		"Require " + joinWithAnd(checks) + " for merges, or a denied change can be merged.",
		"Store each environment's variables as NAME=VALUE lines, which its plans and applies share:" +
			listByEnvironment(p, func(e workflow.Environment) string {
				return "the repository variable " + e.Names().Plain + ", and the repository secret " + e.Names().Secrets
			}),
		describeLogins(p, "the secret ENV with NAME=VALUE lines, as in "+p.Environments[0].Names().PlanPrefix+"ENV"),
	}
	if p.IsEnterpriseServer() && p.Clouds.Google {
		steps = append(steps, "Make google-github-actions/auth available, with GitHub Connect or actions-sync. The server does not bundle it.")
	}
	if p.Submodules {
		steps = append(steps, "For private submodules, store a token that can read them and this repository as the secret CHECKOUT_TOKEN.")
	}
	return steps
}

// joinWithAnd returns a list such as "a, b and c".
func joinWithAnd(names []string) string {
	if len(names) < 2 {
		return strings.Join(names, "")
	}
	last := len(names) - 1
	return strings.Join(names[:last], ", ") + " and " + names[last]
}

func listGitLabSteps(p workflow.Pipeline) []string {
	steps := []string{
		planKeyStep,
		"Store a Developer's token with the scope api as " + ci.TokenVariable + ". Mask both variables.\n" +
			`Untick "Protect variable" for the token, or merge requests record no review. Leave it ticked for the key.`,
		`Turn on "Pipelines must succeed", or a denied change can be merged.`,
		"Store each environment's variables, which its plans and applies share. Protect none of them:" +
			listByEnvironment(p, func(e workflow.Environment) string {
				return "NAME=VALUE lines in " + e.Names().Plain + ", and each secret as " + e.Names().SecretPrefix + "NAME"
			}),
		describeLogins(p, "any variable that the tool reads") + " Protect only those for applies.",
	}
	if p.Submodules {
		steps = append(steps, `Add this project to the "Job token permissions" of each private submodule.`)
	}
	return steps
}

func listByEnvironment(p workflow.Pipeline, describe func(workflow.Environment) string) (text string) {
	for _, e := range p.Environments {
		text += "\n  " + e.Name + ": " + describe(e)
	}
	return text
}

// describeLogins returns the setup text that names the CI variables of the pipeline's cloud logins. other says where
// any other credentials go.
func describeLogins(p workflow.Pipeline, other string) string {
	var prefixes []string
	for _, e := range p.Environments {
		prefixes = append(prefixes, e.Names().PlanPrefix, e.Names().ApplyPrefix)
	}
	if names := p.Clouds.Variables(); len(names) > 0 {
		other = strings.Join(names, ", ") + " for OIDC, or " + other
	}
	return "Add credentials under each of the prefixes " + strings.Join(prefixes, ", ") + ":\n" + other + "."
}

func describeSubjects(p workflow.Pipeline, repository string) string {
	text := "Let each cloud identity trust the OIDC subjects of its jobs, in which * stands for any text:"
	for _, trust := range p.ListSubjects(repository) {
		text += "\n  " + trust.Prefix + " (" + strings.Join(trust.Jobs, ", ") + ")"
		for _, subject := range trust.Subjects {
			text += "\n    " + subject
		}
	}
	if p.Clouds.Azure {
		text += "\n" + manual.WithCommands("On Azure, a subject with * also needs the repository's ID; see docs/guides/azure.md#log-in-from-ci")
	}
	if p.IsGitLab() {
		return text + "\nA subject does not name the environment, so also require the claim environment where the cloud can."
	}
	if p.IsEnterpriseServer() {
		return text
	}
	return text + "\n" + workflow.SubjectPrefix + " has IDs that only GitHub knows. Get it from assize doctor, or with:\n" +
		"  gh api repos/" + repository + "/actions/oidc/customization/sub --jq .sub_claim_prefix"
}
