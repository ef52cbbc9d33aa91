package servercmd

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/convert/migrate"
	"github.com/assize-iac/assize/internal/report/page"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/support/httpbind"
	"github.com/assize-iac/assize/internal/support/problem"
)

// A variableScope is the stack, repository, project or set that a variable command is about.
type variableScope struct {
	repository, pattern, project, set string // the values of the flags
	changed                           func(flag string) bool

	owner    any // a v1.Stack, v1.Repository, v1.Project or v1.VariableSet
	id, name string
}

func (s *variableScope) addFlags(cmd *cobra.Command) {
	cmd.Flags().StringVar(&s.repository, "repository", "", "use the variables of the repository `OWNER/NAME` instead of a stack's")
	cmd.Flags().Func("stacks", "with --repository, use those for the stack keys that match `PATTERN`", func(pattern string) error {
		if s.pattern != "" {
			return errors.New("it takes one pattern; combine several as {dev,net}")
		}
		s.pattern = pattern
		return nil
	})
	cmd.Flags().StringVar(&s.project, "project", "", "use the variables of `PROJECT` instead of a stack's")
	cmd.Flags().StringVar(&s.set, "set", "", "use the variables of the variable `SET` instead of a stack's")
	cmd.MarkFlagsMutuallyExclusive("repository", "project", "set")
	s.changed = cmd.Flags().Changed
}

// resolveOwner finds the stack, repository, project or set that owns the variables. It returns the remaining arguments,
// without a leading stack name.
func (s *variableScope) resolveOwner(ctx context.Context, r *connection, args []string) ([]string, error) {
	switch {
	case s.changed("stacks") && (s.pattern == "" || s.repository == ""): // an empty pattern would reach every stack
		return nil, problem.New(api.Invalid, "--stacks needs a pattern and a repository").WithHint("--repository acme/infra --stacks 'prod/**'")
	case s.changed("repository"):
		found, err := r.findRepository(ctx, s.repository)
		s.owner, s.id, s.name = found, found.ID, found.Name
		if s.pattern != "" {
			s.name = s.pattern + " in " + found.Name
		}
		return args, err
	case s.changed("set"):
		found, err := r.variableSet(ctx, s.set)
		s.owner, s.id, s.name = found, found.ID, "variable set "+found.Name
		return args, err
	case s.changed("project"):
		in, err := r.ResolveOrganisation(ctx)
		if err != nil {
			return nil, err
		}
		found, err := r.findProject(ctx, in, s.project)
		s.owner, s.id, s.name = found, found.ID, "project "+found.Name
		return args, err
	case len(args) == 0 || strings.Contains(args[0], "="): // the error does not quote the argument, which can hold a secret
		return nil, problem.New(api.Invalid, "no stack was named").WithHint("name a stack first, or use --repository OWNER/NAME, --project PROJECT or --set SET")
	}
	found, err := r.findStack(ctx, args[0])
	s.owner, s.id, s.name = found, found.ID, found.Name
	return args[1:], err
}

func (s *variableScope) listVariables(ctx context.Context, r *connection) ([]v1.Variable, error) {
	all, err := listItems[v1.Variable](ctx, r, 0, func(p v1.Paging) httpbind.Request {
		switch owner := s.owner.(type) {
		case v1.Repository:
			return v1.ListRepositoryVariables{Repository: owner.ID, Paging: p}
		case v1.Project:
			return v1.ListProjectVariables{Project: owner.ID, Paging: p}
		case v1.VariableSet:
			return v1.ListSetVariables{VariableSet: owner.ID, Paging: p}
		}
		return v1.ListVariables{Stack: s.owner.(v1.Stack).ID, Paging: p}
	})
	return slices.DeleteFunc(all, func(v v1.Variable) bool { return s.pattern != "" && v.Stacks != s.pattern }), err
}

// keepHCL marks as HCL the values that replace an HCL variable of this scope, which would otherwise become a string.
func (s *variableScope) keepHCL(ctx context.Context, r *connection, values []v1.VariableValue) error {
	all, err := s.listVariables(ctx, r)
	if err != nil {
		return err
	}
	owner, isStack := s.owner.(v1.Stack)
	mayHideOwn := isStack && slices.ContainsFunc(all, func(v v1.Variable) bool { return v.Set != "" })
	all = slices.DeleteFunc(all, func(v v1.Variable) bool {
		return v.Stacks != s.pattern || isStack && v.Set+v.Project+v.Repository != ""
	})
	if mayHideOwn {
		own, err := migrate.Destination{Client: r.Client}.OwnVariables(ctx, owner.ID)
		if err != nil {
			return err
		}
		for _, v := range own {
			all = append(all, v1.Variable{Key: v.Text("key"), Category: v.Text("category"), HCL: v.Flag("hcl")})
		}
	}
	for i, value := range values {
		values[i].HCL = slices.ContainsFunc(all, func(v v1.Variable) bool {
			return v.HCL && v.Category != "env" && v.Key == value.Key && v.ApplyOnly == value.ApplyOnly
		})
	}
	return nil
}

// changeVariables sets and deletes variables of the scope's owner, and returns the variables that it has set.
func (s *variableScope) changeVariables(ctx context.Context, r *connection, changes v1.VariableChanges) ([]v1.Variable, error) {
	var request httpbind.Request
	switch owner := s.owner.(type) {
	case v1.Repository:
		request = v1.ChangeRepositoryVariables{Repository: owner.ID, Stacks: s.pattern, VariableChanges: changes}
	case v1.Project:
		request = v1.ChangeProjectVariables{Project: owner.ID, VariableChanges: changes}
	case v1.VariableSet:
		request = v1.ChangeSetVariables{VariableSet: owner.ID, VariableChanges: changes}
	case v1.Stack:
		request = v1.ChangeStackVariables{Stack: owner.ID, VariableChanges: changes}
	}
	var out v1.ChangedVariables
	err := r.Ask(ctx, request, &out)
	return out.Variables, err
}

// warnOfMistakes prints notes about two likely mistakes: a --stacks pattern that matches too few stacks, and an apply-only
// secret that plans still get because it is also set without --apply-only.
func (s *variableScope) warnOfMistakes(ctx context.Context, r *connection, set []v1.Variable) error {
	if owner, ok := s.owner.(v1.Repository); ok && s.pattern != "" {
		var graph v1.RepositoryGraph
		if err := r.Ask(ctx, v1.ShowRepositoryGraph{Repository: owner.ID}, &graph); err != nil {
			return err
		}
		known := len(graph.Stacks)
		matched := slices.DeleteFunc(graph.Stacks, func(k v1.RepositoryStack) bool { return !stack.Selects(s.pattern, k.Key) })
		note := fmt.Sprintf("The pattern matches %d of %s so far.", len(matched), page.Plural(known, "stack"))
		if graph.Commit == "" {
			note = "The pattern was not checked, because the repository has not been scanned yet."
		}
		if err := printResult(r.g, r, nil, "%s", note); err != nil {
			return err
		}
	}
	if !slices.ContainsFunc(set, func(v v1.Variable) bool { return v.ApplyOnly }) {
		return nil
	}
	all, err := s.listVariables(ctx, r)
	var planned []string
	for _, v := range set {
		if slices.ContainsFunc(all, func(o v1.Variable) bool {
			return !o.ApplyOnly && o.Key == v.Key && o.Category == v.Category && (o.Stacks == v.Stacks || v.Repository == "")
		}) {
			planned = append(planned, v.Key)
		}
	}
	if err != nil || len(planned) == 0 {
		return err
	}
	return printResult(r.g, r, nil, "Plans keep their own values of %s.", strings.Join(planned, ", "))
}
