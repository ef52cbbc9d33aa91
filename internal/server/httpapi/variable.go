package httpapi

import (
	"context"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/server/control"
	"github.com/assize-iac/assize/internal/server/postgres"
)

func (s *server) variableEndpoints() []endpoint {
	return []endpoint{
		newEndpoint("List a stack's variables, including inherited ones", identity.VariableRead, s.listVariables),
		newEndpoint("Set a stack's variable", identity.VariableWrite, s.setVariable),
		newEndpoint("Delete a stack's variable", identity.VariableWrite, s.deleteVariable),
		newEndpoint("Set and delete several variables of a stack", identity.VariableWrite, s.changeStackVariables),
		newEndpoint("List a project's variables", identity.VariableRead, s.listProjectVariables),
		newEndpoint("Set and delete variables of a project", identity.VariableWrite, s.changeProjectVariables),
		newEndpoint("List a repository's variables", identity.VariableRead, s.listRepositoryVariables),
		newEndpoint("Set and delete variables of a repository", identity.VariableWrite, s.changeRepositoryVariables),
		newEndpoint("Show whose unapproved pull requests get all of an object's secrets", identity.VariableRead, s.showSecretReaders),
	}
}

func variableDocument(v control.Variable) v1.Variable {
	out := v1.Variable{Key: v.Key, Category: v.Category, Value: v.Shown, HCL: v.HCL, Sensitive: v.Sensitive, ApplyOnly: v.ApplyOnly,
		Set: v.Set, Repository: v.Repository, Stacks: v.Pattern, Missing: v.Missing, PullRequests: v.PullRequests}
	if v.OfProject() {
		out.Project = v.Project
	}
	return out
}

func variablePage(p v1.Paging, list func() ([]control.Variable, error)) (v1.Page[v1.Variable], error) {
	c, err := parsePaging(p)
	if err != nil {
		return v1.Page[v1.Variable]{}, err
	}
	all, err := list()
	key := func(v control.Variable) string {
		// An apply-only variable sorts after the ordinary variable with the same name, whatever their IDs.
		if v.ApplyOnly {
			return v.Category + "/" + v.Key + " ~" + v.ID
		}
		return v.Category + "/" + v.Key + " " + v.ID
	}
	return buildPage(c, itemsAfter(c, all, key), key, variableDocument), err
}

func (s *server) listVariables(ctx context.Context, who identity.Principal, in v1.ListVariables) (v1.Page[v1.Variable], error) {
	return variablePage(in.Paging, func() ([]control.Variable, error) { return s.control.EffectiveVariables(ctx, who, in.Stack) })
}

func (s *server) listProjectVariables(ctx context.Context, who identity.Principal, in v1.ListProjectVariables) (v1.Page[v1.Variable], error) {
	return variablePage(in.Paging, func() ([]control.Variable, error) {
		return s.control.OwnedVariables(ctx, who, postgres.VariableOwner{Project: in.Project})
	})
}

func (s *server) listRepositoryVariables(ctx context.Context, who identity.Principal, in v1.ListRepositoryVariables) (v1.Page[v1.Variable], error) {
	return variablePage(in.Paging, func() ([]control.Variable, error) {
		return s.control.OwnedVariables(ctx, who, postgres.VariableOwner{Repository: in.Repository})
	})
}

func (s *server) setVariable(ctx context.Context, who identity.Principal, in v1.SetVariable) (v1.Variable, error) {
	value := v1.VariableValue{VariableName: v1.VariableName{Key: in.Key, Env: in.Env}, Value: in.Value, HCL: in.HCL, Sensitive: in.Sensitive,
		Readable: in.Readable, PullRequests: in.PullRequests}
	out, err := s.changeVariables(ctx, who, postgres.VariableOwner{Stack: in.Stack}, "", v1.VariableChanges{Set: []v1.VariableValue{value}})
	if err != nil {
		return v1.Variable{}, err
	}
	return out.Variables[0], nil
}

func (s *server) deleteVariable(ctx context.Context, who identity.Principal, in v1.DeleteVariable) (nothing, error) {
	_, err := s.changeVariables(ctx, who, postgres.VariableOwner{Stack: in.Stack}, "", v1.VariableChanges{Delete: []v1.VariableName{{Key: in.Key, Env: in.Env}}})
	return nothing{}, err
}

func (s *server) changeStackVariables(ctx context.Context, who identity.Principal, in v1.ChangeStackVariables) (v1.ChangedVariables, error) {
	return s.changeVariables(ctx, who, postgres.VariableOwner{Stack: in.Stack}, "", in.VariableChanges)
}

func (s *server) changeProjectVariables(ctx context.Context, who identity.Principal, in v1.ChangeProjectVariables) (v1.ChangedVariables, error) {
	return s.changeVariables(ctx, who, postgres.VariableOwner{Project: in.Project}, "", in.VariableChanges)
}

func (s *server) changeRepositoryVariables(ctx context.Context, who identity.Principal, in v1.ChangeRepositoryVariables) (v1.ChangedVariables, error) {
	return s.changeVariables(ctx, who, postgres.VariableOwner{Repository: in.Repository}, in.Stacks, in.VariableChanges)
}

func (s *server) changeVariables(ctx context.Context, who identity.Principal, owner postgres.VariableOwner, pattern string, in v1.VariableChanges) (out v1.ChangedVariables, _ error) {
	set, err := s.control.ChangeVariables(ctx, who, owner, pattern, in)
	for _, v := range set {
		out.Variables = append(out.Variables, variableDocument(v))
	}
	return out, err
}

func (s *server) showSecretReaders(ctx context.Context, who identity.Principal, in v1.ShowSecretReaders) (v1.SecretReaders, error) {
	return control.Read(ctx, s.control, who, (*postgres.View).SecretReaders, in.Of)
}
