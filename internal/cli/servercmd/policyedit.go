package servercmd

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/cli/command"
	"github.com/assize-iac/assize/internal/convert/origin"
	"github.com/assize-iac/assize/internal/report"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/worker/attempt/archive"
)

func (r *connection) requireCloudSet(ctx context.Context, name string) (*cloudSet, error) {
	s, err := r.findCloudSet(ctx, name)
	if s == nil && err == nil {
		err = problem.New(api.NotFound, "no policy set from /api/v2 is named %.100q", name).
			WithHint("see assize policy list; change a published set with assize policy publish")
	}
	return s, err
}

func newPolicyDownloadCmd(g *globals) *cobra.Command {
	const example = "assize policy download baseline baseline/"
	return g.newCommand(commandSpec{use: "download SET DIR", short: "Download the policies of a set from /api/v2", example: "  " + example,
		long: "DIR must not exist. It gets the uploaded files, and a file for each individually\nmanaged policy. Send changes with assize policy edit.",
		args: requireTwoArgs("a policy set", "a directory", example),
		do: func(ctx context.Context, r *connection, args []string) error {
			s, err := r.requireCloudSet(ctx, args[0])
			if err != nil {
				return err
			}
			if err := os.Mkdir(args[1], 0o755); err != nil {
				return problem.New(api.Invalid, "cannot create the directory: %w", err).WithHint("name a new one")
			}
			if err := s.download(ctx, args[1]); err != nil {
				return errors.Join(err, os.RemoveAll(args[1]))
			}
			return printResult(g, r, s.toListed(), "Downloaded policy set %s to %s.", s.Name(), args[1])
		}})
}

func (s cloudSet) download(ctx context.Context, dir string) error {
	root, err := os.OpenRoot(dir)
	if err != nil {
		return err
	}
	defer root.Close()
	if version := s.One("current-version").ID; version != "" {
		body, err := s.server.OpenPolicySetVersion(ctx, version)
		if err != nil {
			return err
		}
		defer body.Close()
		if err := archive.Unpack(body, root, nil); err != nil {
			return problem.New(api.Invalid, "cannot unpack policy set %s: %w", s.Name(), err)
		}
	}
	policies, err := s.server.Policies(ctx)
	for _, p := range policies {
		// The API lists a policy's "enforce" entries only once its code has been uploaded.
		if err == nil && slices.Contains(s.Many("policies"), p.ID) && len(p.List("enforce")) > 0 {
			err = s.downloadPolicy(ctx, p, root)
		}
	}
	return err
}

func (s cloudSet) downloadPolicy(ctx context.Context, p origin.Resource, root *os.Root) error {
	body, err := s.server.OpenPolicy(ctx, p.ID)
	if err != nil {
		return err
	}
	defer body.Close()
	extension := ".rego"
	if p.Text("kind") != "opa" {
		extension = ".sentinel"
	}
	file, err := root.OpenFile(p.Name()+extension, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o644)
	if err == nil {
		_, err = io.Copy(file, body)
		err = errors.Join(err, file.Close())
	}
	if err != nil {
		return problem.New(api.Invalid, "cannot write policy %s: %w", p.Name(), err)
	}
	return nil
}

const policyEditHelp = `Change a set that assize migrate or the tfe provider created. --policy names an
individually managed policy; a new one needs --file, --query and --enforcement.
--files replaces the uploaded files, whose policies.hcl sets queries and levels.
The policies are compiled during the next run. Existing runs keep theirs.`

// A policyEdit holds the flags of assize policy edit.
type policyEdit struct {
	policy, file, query, enforcement, files string
	remove, overridable                     bool
}

func newPolicyEditCmd(g *globals) *cobra.Command {
	const example = "assize policy edit baseline --policy no-deletes --file no-deletes.rego --enforcement advisory"
	var e policyEdit
	var cmd *cobra.Command
	cmd = g.newCommand(commandSpec{use: "edit SET", short: "Change the policies of a set from /api/v2", long: policyEditHelp, args: command.RequireOneArg("policy set", example),
		example: "  " + example + "\n  assize policy edit uploaded --files policies/ --overridable=false",
		do: func(ctx context.Context, r *connection, args []string) error {
			overridable, changesPolicy := cmd.Flags().Changed("overridable"), e.file+e.query+e.enforcement != "" || e.remove
			switch {
			case changesPolicy != (e.policy != "") || !changesPolicy && e.files == "" && !overridable:
				return problem.New(api.Invalid, "expected --files, --overridable, or --policy with a change").WithHint("%s", example)
			case !slices.Contains([]string{"", "advisory", "mandatory"}, e.enforcement):
				return problem.New(api.Invalid, "invalid --enforcement %.40q: must be advisory or mandatory", e.enforcement).WithHint("--overridable makes mandatory policies soft")
			}
			s, err := r.requireCloudSet(ctx, args[0])
			switch {
			case err != nil:
				return err
			case s.Text("kind") != "opa":
				return problem.New(api.Invalid, "policy set %s is for Sentinel, which is not supported", s.Name()).WithHint("detach it, and publish a replacement")
			case e.files != "" && s.Object("vcs-repo")["identifier"] != nil:
				return problem.New(api.Conflict, "policy set %s follows a repository", s.Name()).WithHint("change its files there; see assize repo links")
			case e.files != "":
				err = s.server.UploadPolicySet(ctx, s.ID, e.files)
			case e.policy != "":
				err = g.editCloudPolicy(ctx, s, e)
			}
			if err == nil && overridable {
				err = s.server.SetPolicySetOverridable(ctx, s.ID, e.overridable)
			}
			if err != nil {
				return err
			}
			return printResult(g, r, s.toListed(), "Changed policy set %s.", s.Name())
		}})
	f := cmd.Flags()
	f.StringVar(&e.policy, "policy", "", "change or add the policy `NAME`")
	f.StringVar(&e.file, "file", "", "take its Rego from `FILE`")
	f.StringVar(&e.query, "query", "", "take its violations from `RULE`, such as data.main.deny")
	f.StringVar(&e.enforcement, "enforcement", "", "set its `LEVEL`: advisory or mandatory")
	f.BoolVar(&e.remove, "remove", false, "take it out of the set")
	f.StringVar(&e.files, "files", "", "upload the files in `DIR` as the set's new version")
	f.BoolVar(&e.overridable, "overridable", false, "allow overrides of the set's mandatory policies")
	cmd.MarkFlagsMutuallyExclusive("policy", "files")
	for _, change := range []string{"file", "query", "enforcement"} {
		cmd.MarkFlagsMutuallyExclusive("remove", change)
	}
	return cmd
}

// editCloudPolicy changes, adds or removes one policy of a Terraform Cloud API policy set. A new policy joins the set only
// after its code is uploaded, so that no run gets the policy without its code.
func (g *globals) editCloudPolicy(ctx context.Context, s *cloudSet, e policyEdit) error {
	all, err := s.server.Policies(ctx)
	if err != nil {
		return err
	}
	var stored origin.Resource
	if i := slices.IndexFunc(all, func(p origin.Resource) bool { return strings.EqualFold(p.Name(), e.policy) }); i >= 0 {
		stored = all[i]
	}
	isMember := slices.Contains(s.Many("policies"), stored.ID)
	if !isMember && (e.file == "" || e.query == "" || e.enforcement == "") {
		return problem.New(api.NotFound, "policy set %s has no individually managed policy %.100q", s.Name(), e.policy).
			WithHint("add one with --file, --query and --enforcement, or change uploaded policies with --files")
	}
	if e.remove {
		return s.server.RelatePolicySet(ctx, s.ID, "policies", "policies", stored.ID, false)
	}
	var code []byte
	if e.file != "" {
		if code, err = os.ReadFile(e.file); err != nil {
			return problem.New(api.Invalid, "cannot read --file: %w", err)
		}
	}
	attributes := map[string]any{}
	if stored.ID == "" {
		attributes["name"], attributes["kind"] = e.policy, "opa"
	}
	for name, value := range map[string]string{"query": e.query, "enforcement-level": e.enforcement} {
		if value != "" {
			attributes[name] = value
		}
	}
	sets, _ := stored.Attributes["policy-set-count"].(float64)
	switch {
	case !isMember && sets > 0:
		return problem.New(api.Conflict, "policy %s belongs to another set", stored.Name()).WithHint("choose another name")
	case sets > 1:
		report.Problem(g.Err, "warning", fmt.Sprintf("the change affects all %.0f sets that have %s", sets, stored.Name()))
	}
	id, err := s.server.WritePolicy(ctx, stored.ID, attributes, code)
	if err != nil || isMember {
		return err
	}
	return s.server.RelatePolicySet(ctx, s.ID, "policies", "policies", id, true)
}
