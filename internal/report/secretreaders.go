package report

import (
	"fmt"
	"slices"
	"strings"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/support/problem"
)

// A SecretKind is a place for a secret on a server. It decides how the secret can be kept from all plans.
type SecretKind int

// The kinds of secrets.
const (
	OwnVariable SecretKind = iota // of a stack, repository or project
	SetVariable                   // of a variable set
	SSHKey
)

const readersNamedMax = 3

// DescribeSecretReaders returns the lines that say who can read a stored secret, and the two ways to restrict that.
// It returns nil if no unapproved pull request gets the secret. subject names it, or several.
func DescribeSecretReaders(subject string, kind SecretKind, readers v1.SecretReaders) []string {
	total := len(readers.Repositories) + readers.Hidden
	if total == 0 {
		return nil
	}

	names := slices.Clone(readers.Repositories[:min(len(readers.Repositories), readersNamedMax)])
	repository := "OWNER/NAME"
	switch others := total - len(names); {
	case len(names) == 0:
		names = append(names, problem.Count(others, "connected repository", "connected repositories"))
	case others > 0:
		names = append(names, problem.Count(others, "other repository", "other repositories"))
	case total == 1:
		repository = names[0]
	}

	withhold := map[SecretKind]string{
		OwnVariable: "delete the value, and set it again with --apply-only",
		SetVariable: "move the value from the set to a stack, repository or project, with --apply-only",
		SSHKey:      "remove the key; see docs/concepts/execution.md#private-git-modules",
	}[kind]
	return []string{
		fmt.Sprintf("Everyone who can push a branch to %s can read %s, through the plan of an unapproved pull request.", strings.Join(names, " or "), subject),
		"To make such plans wait for an approval: assize repo connect " + repository + " --secrets after-approval",
		"To keep a secret from all plans: " + withhold,
	}
}
