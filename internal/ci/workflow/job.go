package workflow

import (
	"slices"

	"github.com/assize-iac/assize/internal/ci/login"
	"github.com/assize-iac/assize/internal/support/problem"
)

// A Job has the facts that the templates need for the plan job or the apply job of an environment.
type Job struct {
	Pipeline
	Environment
	Purpose login.Purpose
}

// PlanJob returns the job that only plans an environment.
func (p Pipeline) PlanJob(e Environment) Job { return Job{p, e, login.Plan} }

// ApplyJob returns the job that applies an environment. The environment's recovery job uses the same login.
func (p Pipeline) ApplyJob(e Environment) Job {
	if e.Unattended {
		return Job{p, e, login.PlanAndApply}
	}
	return Job{p, e, login.Apply}
}

// Pushes reports whether the job pushes the branch's record of applied commits to the Git remote.
func (j Job) Pushes() bool { return j.Purpose != login.Plan }

// Secrets returns the names of the job's secrets on GitHub.
func (j Job) Secrets() []string {
	names := j.Names()
	secrets := []string{names.Secrets, names.LoginPrefix(j.Purpose) + login.LinesSuffix}
	if j.Purpose == login.PlanAndApply {
		secrets = slices.Insert(secrets, 1, names.PlanPrefix+login.LinesSuffix)
	}
	return secrets
}

// Variables returns the names of the job's variables on GitHub that are no secrets.
func (j Job) Variables() []string {
	variables := []string{j.Names().Plain}
	for _, name := range j.Clouds.Variables() {
		variables = append(variables, j.Names().LoginPrefix(j.Purpose)+name)
	}
	return variables
}

// Command returns the shell command that runs a subcommand of Assize in the directory of the stacks.
func (p Pipeline) Command(subcommand string, args ...string) string {
	if p.Dir != "." {
		args = slices.Concat([]string{"-C", p.Dir}, args)
	}
	line := "assize " + subcommand
	for _, arg := range args {
		line += " " + problem.ShellWord(arg)
	}
	return line
}

// PlanCommand returns the command that plans the environment's changed stacks.
func (j Job) PlanCommand() string {
	return j.Command("ci plan", slices.Concat([]string{"--affected"}, j.selection())...)
}

// ApplyCommand returns the command that applies the environment's plans. GitHub starts a job at once if its environment
// has no reviewers, so there the command checks the approval.
func (j Job) ApplyCommand() string {
	if j.Unattended || j.IsGitLab() {
		return j.Command("ci apply")
	}
	return j.Command("ci apply", "--require-approval", j.Name)
}

// ReportCommand returns the command that comments on an apply job that has failed without a comment.
func (j Job) ReportCommand() string { return j.Command("ci report", j.selection()...) }

// DriftCommand returns the command that checks the environment's stacks of the default branch.
func (j Job) DriftCommand() string {
	args := []string{"--lock=false"}
	if len(j.only) == 0 { // assize drift selects nothing by default
		args = append(args, "--all")
	}
	args = append(args, j.selection()...)
	for _, pattern := range j.OtherStacks {
		args = append(args, "--skip", pattern)
	}
	return j.Command("drift", args...)
}
