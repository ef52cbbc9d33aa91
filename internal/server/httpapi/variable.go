package httpapi

import (
	"cmp"
	"context"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/problem"
	"github.com/assize-iac/assize/internal/server/control"
	"github.com/assize-iac/assize/internal/server/postgres"
)

func (s *server) variables() []endpoint {
	return []endpoint{
		answering("List a stack's variables, including those of variable sets", identity.VariableRead, s.listVariables),
		answering("Set a stack's variable", identity.VariableWrite, s.setVariable),
		answering("Delete a stack's variable", identity.VariableWrite, s.deleteVariable),
	}
}

func variable(v control.Variable) v1.Variable {
	return v1.Variable{Key: v.Key, Category: v.Category, Value: v.Shown, HCL: v.HCL, Sensitive: v.Sensitive, Set: v.Set}
}

func (s *server) listVariables(ctx context.Context, who identity.Principal, in v1.ListVariables) (v1.Page[v1.Variable], error) {
	c, err := paging(in.Paging)
	if err != nil {
		return v1.Page[v1.Variable]{}, err
	}
	all, err := s.control.EffectiveVariables(ctx, who, in.Stack)
	key := func(v control.Variable) string { return v.Category + "/" + v.Key }
	return page(c, after(c, all, key), key, variable), err
}

// findVariable returns a stack's own variable, which has no ID if it does not exist.
func (s *server) findVariable(ctx context.Context, who identity.Principal, stack, key string, env bool) (postgres.Variable, error) {
	wanted := postgres.Variable{Key: key, Category: "terraform"}
	if env {
		wanted.Category = "env"
	}
	all, err := s.control.Variables(ctx, who, stack)
	for _, v := range all {
		if v.Key == key && v.Category == wanted.Category {
			return v.Variable, err
		}
	}
	return wanted, err
}

func (s *server) setVariable(ctx context.Context, who identity.Principal, in v1.SetVariable) (v1.Variable, error) {
	x, err := s.findVariable(ctx, who, in.Stack, in.Key, in.Env)
	if err != nil {
		return v1.Variable{}, err
	}
	var v control.Variable
	if x.HCL, x.Sensitive = in.HCL, x.Sensitive || in.Sensitive; x.ID == "" {
		v, err = s.control.CreateVariable(ctx, who, in.Stack, x, in.Value)
	} else {
		v, err = s.control.ChangeVariable(ctx, who, in.Stack, x.ID, postgres.VariableChange{HCL: &x.HCL, Sensitive: &x.Sensitive}, &in.Value)
	}
	return variable(v), err
}

func (s *server) deleteVariable(ctx context.Context, who identity.Principal, in v1.DeleteVariable) (nothing, error) {
	x, err := s.findVariable(ctx, who, in.Stack, in.Key, in.Env)
	if err != nil || x.ID == "" {
		return nothing{}, cmp.Or(err, error(problem.New(api.NotFound, "the stack has no %s variable %q", x.Category, in.Key).WithHint("assize variable list STACK")))
	}
	return nothing{}, s.control.Update(ctx, func(u *postgres.Update) error { return u.DeleteVariable(ctx, who, in.Stack, x.ID) })
}
