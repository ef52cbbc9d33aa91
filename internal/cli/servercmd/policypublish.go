package servercmd

import (
	"bytes"
	"context"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/api/client"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/cli/command"
	"github.com/assize-iac/assize/internal/policy"
	"github.com/assize-iac/assize/internal/report"
	"github.com/assize-iac/assize/internal/report/page"
	"github.com/assize-iac/assize/internal/server/policyset"
	"github.com/assize-iac/assize/internal/support/httpbind"
	"github.com/assize-iac/assize/internal/support/problem"
)

func newPolicyPublishCmd(g *globals) *cobra.Command {
	var flags command.PolicyFlags
	var dir, key string
	cmd := g.newCommand(commandSpec{
		use: "publish SET [POLICY...]", short: "Publish a new version of a policy set on a server", args: cobra.MinimumNArgs(1),
		long: `Uploads the policies with their data, exceptions and tests, and waits for the
server to compile and test them. Without POLICY, it publishes the policies and
checks in assize.yaml. The set is created if it does not exist. A version has no
effect until you attach it. See docs/guides/policy-sets.md.`,
		example: `  assize policy publish baseline policy/
  assize policy publish baseline rego/ limits.cue --data data/ --exceptions exceptions.yaml`,
		do: func(ctx context.Context, r *connection, args []string) error {
			flags.Any = args[1:]
			if err := g.ApplyConftestRego(dir, &flags, flags.Any); err != nil {
				return err
			}
			source, err := policyset.Pack(dir, flags.PolicyOptions)
			if err != nil {
				return err
			}
			v, err := r.publishPolicy(ctx, args[0], key, source)
			if err != nil {
				return err
			}
			tests := 0
			for _, p := range v.Policies {
				tests += p.Tests
			}
			return printResult(g, r, v, "Published %s@%d: %s, %s passed.", v.SetName, v.Number,
				problem.Count(len(v.Policies), "policy", "policies"), problem.Count(tests, "test", "tests"))
		},
	})
	flags.AddRegoFlags(cmd)
	flags.AddExceptionFlags(cmd)
	cmd.Flags().Lookup("facts").Usage = "JSON or YAML `FILE` whose keys are added to Rego's input in tests (repeatable)"
	cmd.Flags().Lookup("exceptions").Usage = "`FILE` of policy exceptions, in JSON or YAML"
	cmd.Flags().StringVarP(&dir, "chdir", "C", ".", "resolve policies and assize.yaml in `DIR`")
	cmd.Flags().StringVar(&key, "idempotency-key", "", "repeating the command with this `KEY` within 24 hours returns the same version")
	return cmd
}

// publishPolicy uploads a new version of a policy set, and waits until the server has compiled and tested it. It
// creates the set if necessary.
func (r *connection) publishPolicy(ctx context.Context, name, key string, source []byte) (v v1.PolicyVersion, err error) {
	in, err := r.ResolveOrganisation(ctx)
	if err != nil {
		return v, err
	}
	var s v1.PolicySet
	if err = r.Ask(ctx, v1.CreatePolicySet{Organisation: in, Name: name}, &s); problem.Code(err) == api.Conflict {
		s, err = r.policySet(ctx, name)
	}
	if err != nil {
		return v, err
	}
	err = r.Ask(ctx, v1.PublishPolicyVersion{Set: s.ID, IdempotencyKey: key, Source: bytes.NewReader(source)}, &v)
	deadline := time.Now().Add(10 * time.Minute)
	for wait := 20 * time.Millisecond; err == nil && v.Status == v1.PolicyPending; wait = min(wait*3/2, time.Second) {
		if time.Now().After(deadline) {
			return v, problem.New(api.Unavailable, "%s@%d is still pending after 10 minutes", name, v.Number).WithHint("assize policy list %s", name)
		}
		time.Sleep(wait)
		err = r.Ask(ctx, v1.ShowPolicyVersion{Version: v.ID}, &v)
	}
	if err == nil && v.Status != v1.PolicyPublished {
		err = problem.New(api.Invalid, "%s@%d was not published (%s): %s", name, v.Number, v.FailureCode, v.Error).WithHint("%s", v.Hint)
	}
	return v, err
}

func (r *connection) policySets(ctx context.Context) ([]v1.PolicySet, error) {
	in, err := r.ResolveOrganisation(ctx)
	if err != nil {
		return nil, err
	}
	return listItems[v1.PolicySet](ctx, r, 0, func(p v1.Paging) httpbind.Request { return v1.ListPolicySets{Organisation: in, Paging: p} })
}

// policySet finds a published policy set by name or ID.
func (r *connection) policySet(ctx context.Context, name string) (v1.PolicySet, error) {
	all, err := r.policySets(ctx)
	if err != nil {
		return v1.PolicySet{}, err
	}
	for _, s := range all {
		if s.ID == name || strings.EqualFold(s.Name, name) {
			return s, nil
		}
	}
	return v1.PolicySet{}, problem.New(api.NotFound, "policy set %s not found", page.Visible(name)).WithHint("assize policy list")
}

func versionsOfSet(s v1.PolicySet) func(v1.Paging) httpbind.Request {
	return func(p v1.Paging) httpbind.Request { return v1.ListPolicyVersions{Set: s.ID, Paging: p} }
}

// policyVersion finds SET@NUMBER, or the newest published version of SET.
func (r *connection) policyVersion(ctx context.Context, reference string) (v1.PolicyVersion, error) {
	name, number, pinned := strings.Cut(reference, "@")
	s, err := r.policySet(ctx, name)
	if err != nil {
		return v1.PolicyVersion{}, err
	}
	if !pinned {
		number = strconv.Itoa(s.Latest)
	}
	for v, err := range client.All[v1.PolicyVersion](ctx, r.Client, versionsOfSet(s)) {
		if err != nil || strconv.Itoa(v.Number) == number {
			return v, err
		}
	}
	return v1.PolicyVersion{}, problem.New(api.NotFound, "no published version matches %s", page.Visible(reference)).WithHint("assize policy list %s", s.Name)
}

func newPolicyListCmd(g *globals) *cobra.Command {
	var stack string
	cmd := g.newCommand(commandSpec{
		use: "list [SET]", short: "List a server's policy sets, a set's versions or a stack's policies", args: cobra.MaximumNArgs(1),
		example: `  assize policy list
  assize policy list baseline
  assize policy list --stack network-prod`,
		do: func(ctx context.Context, r *connection, args []string) error {
			switch {
			case stack != "" && len(args) > 0:
				return problem.New(api.Invalid, "--stack cannot be combined with a policy set")
			case stack != "":
				return listStackPolicies(ctx, r, stack)
			case len(args) > 0:
				return listPolicyVersions(ctx, r, args[0])
			}
			return listPolicySets(ctx, r)
		},
	})
	cmd.Flags().StringVar(&stack, "stack", "", "list the policies that cover `STACK`, including those from /api/v2")
	return cmd
}

func versionCell(number int) string {
	if number == 0 {
		return ""
	}
	return strconv.Itoa(number)
}

func listPolicySets(ctx context.Context, r *connection) error {
	published, err := r.policySets(ctx)
	if err != nil {
		return err
	}
	cloud, err := r.cloudSets(ctx)
	if err != nil {
		return err
	}
	all := []listedPolicySet{}
	for _, s := range published {
		all = append(all, listedPolicySet{s, "published"})
	}
	for _, s := range cloud {
		all = append(all, s.toListed())
	}
	return printTable(r.g, r, all, "NAME,LATEST,ATTACHMENTS,ID,KIND", func(s listedPolicySet) []string {
		return []string{s.Name, versionCell(s.Latest), strconv.Itoa(s.Attachments), s.ID, s.Kind}
	})
}

func listPolicyVersions(ctx context.Context, r *connection, name string) error {
	if set, err := r.findCloudSet(ctx, name); err != nil {
		return err
	} else if set != nil {
		return r.listCloudPolicies(ctx, set)
	}
	s, err := r.policySet(ctx, name)
	if err != nil {
		return err
	}
	all, err := listItems[v1.PolicyVersion](ctx, r, 0, versionsOfSet(s))
	if err != nil {
		return err
	}
	return printTable(r.g, r, all, "VERSION,STATUS,CREATED,BY,BUNDLE,FAILURE", func(v v1.PolicyVersion) []string {
		return []string{versionCell(v.Number), v.Status, command.FormatTime(v.Created), v.CreatedBy, policy.Short(v.BundleDigest), v.FailureCode}
	})
}

func listStackPolicies(ctx context.Context, r *connection, name string) error {
	s, err := r.findStack(ctx, name)
	if err != nil {
		return err
	}
	var found v1.StackPolicies
	if err := r.Ask(ctx, v1.ShowStackPolicies{Stack: s.ID}, &found); err != nil {
		return err
	}
	if found.Warning != "" {
		report.Problem(r.g.Err, "warning", "these policies are "+found.Warning)
	}
	return printTable(r.g, r, found.Policies, "POLICY,VERSION,KIND,SCOPE,ENFORCEMENT", func(p v1.AppliedPolicy) []string {
		return []string{p.Name, versionCell(p.Number), p.Kind, p.Scope, string(p.Enforcement)}
	})
}

func newPolicyDeleteCmd(g *globals) *cobra.Command {
	const example = "assize policy delete baseline"
	return g.newCommand(commandSpec{
		use: "delete SET", short: "Delete a policy set and all its versions from a server", args: command.RequireOneArg("policy set", example),
		long: "The set must not be attached. Existing runs keep their policies and results.", example: "  " + example,
		do: func(ctx context.Context, r *connection, args []string) error {
			if set, err := r.findCloudSet(ctx, args[0]); err != nil {
				return err
			} else if set != nil {
				return r.deleteCloudSet(ctx, set)
			}
			s, err := r.policySet(ctx, args[0])
			if err != nil {
				return err
			}
			if err := r.Ask(ctx, v1.DeletePolicySet{Set: s.ID}, nil); err != nil {
				return err
			}
			return printResult(g, r, s, "Deleted policy set %s.", s.Name)
		},
	})
}
