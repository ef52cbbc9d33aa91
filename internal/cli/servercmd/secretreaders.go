package servercmd

import (
	"context"
	"fmt"
	"strings"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/report"
	"github.com/assize-iac/assize/internal/report/page"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/support/httpbind"
	"github.com/assize-iac/assize/internal/support/manual"
	"github.com/assize-iac/assize/internal/support/redact"
)

// warnOfReaders says who can read a secret that the object owner has just got. It fails nothing, because the secret is stored.
func (r *connection) warnOfReaders(ctx context.Context, owner, subject string, kind report.SecretKind) {
	var readers v1.SecretReaders
	if err := r.Ask(ctx, v1.ShowSecretReaders{Of: owner}, &readers); err != nil {
		report.Problem(r.g.Err, "warning", "cannot tell who can read "+subject+": "+err.Error())
	}
	r.printReaders(subject, kind, readers)
}

func (r *connection) printReaders(subject string, kind report.SecretKind, readers v1.SecretReaders) {
	for _, line := range report.DescribeSecretReaders(subject, kind, readers) {
		fmt.Fprintln(r.g.Err, page.Visible(manual.WithCommands(line)))
	}
}

// warnOfVariableReaders is [connection.warnOfReaders] for those of an owner's variables that are secrets which plans get.
// It also warns of a likely secret that was not stored as one.
func (r *connection) warnOfVariableReaders(ctx context.Context, owner any, variables []v1.Variable) {
	var names []string
	for _, v := range variables {
		if v.Sensitive && !v.ApplyOnly {
			names = append(names, v.Key)
		}
		if !v.Sensitive && !strings.HasPrefix(v.Key, "TFC_") && redact.Setting.IsSecret(v.Key) {
			report.Problem(r.g.Err, "warning", v.Key+" is named like a secret, but everyone who lists variables sees it; if it is one, set it again with --sensitive")
		}
	}
	if len(names) == 0 {
		return
	}

	subject := stack.Abbreviate(names, 3)
	switch owner := owner.(type) {
	case v1.Stack:
		r.warnOfReaders(ctx, owner.ID, subject, report.OwnVariable)
	case v1.Project:
		r.warnOfReaders(ctx, owner.ID, subject, report.OwnVariable)
	case v1.Repository:
		r.warnOfReaders(ctx, owner.ID, subject, report.OwnVariable)
	case v1.VariableSet:
		r.warnOfReaders(ctx, owner.ID, subject, report.SetVariable)
	}
}

// warnOfSetReaders says who can read the secrets of a variable set that has gained stacks.
func (r *connection) warnOfSetReaders(ctx context.Context, set v1.VariableSet) error {
	variables, err := (&variableScope{owner: set}).listVariables(ctx, r)
	r.warnOfVariableReaders(ctx, set, variables)
	return err
}

// warnOfOrganisationReaders says who can read the secrets that a migration has stored all over an organisation.
func (r *connection) warnOfOrganisationReaders(ctx context.Context, organisation string) {
	list := func(p v1.Paging) httpbind.Request { return v1.ListRepositories{Organisation: organisation, Paging: p} }
	connected, _ := listItems[v1.Repository](ctx, r, 0, list) // a failure costs only the remark
	var readers v1.SecretReaders
	for _, repository := range connected {
		if repository.Secrets == v1.SecretsAlways {
			readers.Repositories = append(readers.Repositories, repository.Name)
		}
	}
	r.printReaders("the secrets of the stacks that it plans", report.OwnVariable, readers)
}
