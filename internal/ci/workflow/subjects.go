package workflow

// SubjectPrefix stands for the start of a subject on github.com. That has the IDs of the owner and the repository unless
// the repository is old, so only GitHub can tell it.
const SubjectPrefix = "PREFIX"

// A Trust lists the OIDC subjects that the cloud identity of one login must accept.
type Trust struct {
	Prefix   string // the prefix of the names of the login's variables
	Jobs     []string
	Subjects []string // patterns of OIDC subjects, in which * stands for any text
}

// ListSubjects returns the subjects of both logins of each environment. repository is its path on the forge.
func (p Pipeline) ListSubjects(repository string) (trusts []Trust) {
	for _, e := range p.Environments {
		plan := Trust{Prefix: e.Names().PlanPrefix, Jobs: []string{"plan-" + e.Name}}
		apply := Trust{Prefix: e.Names().ApplyPrefix, Jobs: []string{"apply-" + e.Name, "recover-" + e.Name}}
		if p.IsGitLab() {
			plan.Subjects, apply.Subjects = p.listGitLabSubjects(repository)
		} else {
			plan.Subjects, apply.Subjects = p.listGitHubSubjects(repository, e)
		}
		if p.IsGitLab() && p.Drift {
			plan.Jobs = append(plan.Jobs, "assize-drift-"+e.Name)
		}
		trusts = append(trusts, plan, apply)
	}
	return trusts
}

// The OIDC subject of a merge request's job ends with its source branch, so the plan login must accept any branch.
func (p Pipeline) listGitLabSubjects(repository string) (plan, apply []string) {
	start := "project_path:" + repository + ":ref_type:branch:ref:"
	for _, branch := range p.Branches {
		apply = append(apply, start+branch)
	}
	return []string{start + "*"}, apply
}

// If a job has a GitHub environment, the subject of its OIDC token names the environment instead of the event or
// branch.
func (p Pipeline) listGitHubSubjects(repository string, e Environment) (plan, apply []string) {
	start := SubjectPrefix + ":"
	if p.IsEnterpriseServer() {
		start = "repo:" + repository + ":"
	}
	plan = []string{start + "pull_request"}
	for i, branch := range p.Branches {
		checksDrift := p.Drift && i == 0
		if !e.Unattended || checksDrift {
			plan = append(plan, start+"ref:refs/heads/"+branch)
		}
		plan = append(plan, start+"ref:refs/heads/gh-readonly-queue/"+branch+"/*")
	}
	return plan, []string{start + "environment:" + e.Name}
}
