package workflow

import (
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/ci/login"
	"github.com/assize-iac/assize/internal/repo"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/support/lazy"
	"github.com/assize-iac/assize/internal/support/problem"
)

const (
	environmentsMax = 10
	nameRule        = "the name must start with a letter, and have up to 30 lower-case letters, digits and hyphens"
)

var environmentName = lazy.Regexp(`^[a-z][a-z0-9-]{0,29}$`)

// An Environment is a selection of stacks with its own jobs and credentials.
type Environment struct {
	Name       string
	Previous   string // the environment that is applied before it, or ""
	Unattended bool
	Stacks     []stack.Key

	only, skip []string // the patterns of the stacks to include and to skip
	listed     bool     // assize.yaml lists the environment, so the jobs select it by name
}

// Names returns the names of the environment's variables and secrets.
func (e Environment) Names() login.Names { return login.NamesOf(e.Name) }

// selection returns the arguments that select the environment's stacks.
func (e Environment) selection() []string {
	if e.listed {
		return []string{"--environment", e.Name}
	}
	args := slices.Clone(e.only)
	for _, pattern := range e.skip {
		args = append(args, "--skip", pattern)
	}
	return args
}

// CheckName refuses a name that no environment can have.
func CheckName(name string) error {
	if !environmentName().MatchString(name) {
		return problem.New(api.Invalid, "invalid environment %.100q: %s", name, nameRule)
	}
	return nil
}

// ListEnvironments returns the environments that assize.yaml lists. The first one that others are promoted from is unattended.
func ListEnvironments(r *repo.Repository) (environments []Environment, _ error) {
	stages := r.Config.Settings.Stages
	if len(stages) > environmentsMax {
		return nil, problem.New(api.Invalid, "a pipeline can have at most %d environments, and %s lists %d", environmentsMax, repo.ConfigName, len(stages))
	}
	stacks := map[int][]stack.Key{} // by the position of their environment
	for _, k := range r.Keys() {
		s, _ := r.Graph.Stack(k)
		if err := settings.CheckEnvironment(k, s.Stage); err != nil {
			return nil, err
		}
		stacks[s.Stage.Position] = append(stacks[s.Stage.Position], k)
	}

	isPromoted := func(s settings.Stage) bool { return !s.Shared }
	for i, s := range stages {
		e := Environment{Name: s.Name.Value, Stacks: stacks[i+1], listed: true}
		if err := CheckName(e.Name); err != nil {
			return nil, err
		}
		needsReview := s.Requirements.Approvals.Value > 0 || needsApproval(r, e.Stacks)
		e.Unattended = i == slices.IndexFunc(stages, isPromoted) && slices.ContainsFunc(stages[i+1:], isPromoted) && !needsReview
		for _, earlier := range environments {
			if err := checkSequence(r.Graph, earlier, e); err != nil {
				return nil, err
			}
			e.Previous = earlier.Name
		}
		environments = append(environments, e)
	}
	return environments, nil
}

// needsApproval reports whether an unattended job would refuse one of the stacks.
func needsApproval(r *repo.Repository, keys []stack.Key) bool {
	return slices.ContainsFunc(keys, func(k stack.Key) bool {
		own, _ := r.Config.Declared(k) // the scan reports invalid settings
		return own.Requirements.Approvals.Value > 0
	})
}

// Patterns returns the patterns that --environment has given for the environment.
func (e Environment) Patterns() []string { return e.only }

// ParseEnvironments reads the values of --environment. A stack belongs to the first environment that
// matches it, or else to the last if that has no pattern. The first of several is unattended.
func ParseEnvironments(r *repo.Repository, values []string) (environments []Environment, _ error) {
	if len(values) == 0 {
		return []Environment{{Name: "production", Stacks: r.Keys()}}, nil
	}
	if len(values) > environmentsMax {
		return nil, problem.New(api.Invalid, "there are more than %d environments", environmentsMax)
	}

	var previous Environment
	for i, value := range values {
		e, err := parseEnvironment(r, value, previous, i == len(values)-1)
		if err != nil {
			return nil, err
		}
		for _, earlier := range environments {
			if err := checkSequence(r.Graph, earlier, e); err != nil {
				return nil, err
			}
		}
		environments, previous = append(environments, e), e
	}
	return environments, nil
}

func parseEnvironment(r *repo.Repository, value string, previous Environment, last bool) (e Environment, err error) {
	const example = "for example: --environment 'dev=envs/dev/**' --environment production"
	name, patterns, _ := strings.Cut(value, "=")
	e = Environment{
		Name:       name,
		Previous:   previous.Name,
		Unattended: previous.Name == "" && !last,
		only:       strings.Fields(patterns),
		skip:       slices.Concat(previous.skip, previous.only),
	}
	invalid := func(reason string) error {
		return problem.New(api.Invalid, "invalid --environment %.100q: %s", value, reason).WithHint(example)
	}
	if !environmentName().MatchString(name) {
		return e, invalid(nameRule)
	}
	if !last && len(e.only) == 0 {
		return e, invalid("only the last environment needs no pattern")
	}
	if e.Stacks, _, err = r.Narrow(r.Keys(), e.only, e.skip); err != nil {
		return e, err
	}
	e.Unattended = e.Unattended && !needsApproval(r, e.Stacks)
	if len(e.Stacks) == 0 && len(e.only) > 0 {
		return e, invalid("no stack is left for it")
	}
	if !last {
		return e, nil
	}

	unmatched, _, err := r.Narrow(r.Keys(), nil, slices.Concat(e.only, e.skip))
	if len(e.only) > 0 && len(unmatched) > 0 {
		return e, problem.New(api.Invalid, "no environment has the stack %s", unmatched[0]).
			WithHint("add a pattern for it, separated by a space; or give %s none, so that it takes all remaining stacks", name)
	}
	return e, err
}

// checkSequence refuses an order in which one pipeline could not apply both environments.
func checkSequence(g stack.Graph, earlier, later Environment) error {
	if earlier.Name == later.Name {
		return problem.New(api.Invalid, "the environment %s is given twice", later.Name)
	}
	for _, k := range g.Ordered().Dependencies(earlier.Stacks...) {
		if slices.Contains(later.Stacks, k) {
			return problem.New(api.Invalid, "stacks of %s wait for %s, which belongs to the later environment %s", earlier.Name, k, later.Name).
				WithHint("add it to the patterns of %s, or give it an earlier environment", earlier.Name)
		}
	}
	return nil
}
