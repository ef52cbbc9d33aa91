package servercmd

import (
	"context"
	"fmt"
	"io"
	"os"
	"strings"
	"unicode/utf8"

	"github.com/spf13/cobra"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/cli/command"
	"github.com/assize-iac/assize/internal/report/page"
	"github.com/assize-iac/assize/internal/support/httpbind"
	"github.com/assize-iac/assize/internal/support/problem"
)

func newSSHKeyCmd(g *globals) *cobra.Command {
	return command.NewGroup("ssh-key", "Manage the SSH keys with which runs fetch Git modules", newSSHKeyCreateCmd(g), newSSHKeyListCmd(g),
		newSSHKeyAllowCmd(g), newSSHKeyDisallowCmd(g), newSSHKeyDeleteCmd(g))
}

func (r *connection) sshKeys(ctx context.Context) ([]v1.SSHKey, error) {
	in, err := r.ResolveOrganisation(ctx)
	if err != nil {
		return nil, err
	}
	return listItems[v1.SSHKey](ctx, r, 0, func(p v1.Paging) httpbind.Request { return v1.ListSSHKeys{Organisation: in, Paging: p} })
}

// sshKey finds a key by its name or ID.
func (r *connection) sshKey(ctx context.Context, called string) (v1.SSHKey, error) {
	all, err := r.sshKeys(ctx)
	for _, k := range all {
		if k.ID == called || strings.EqualFold(k.Name, called) {
			return k, nil
		}
	}
	return v1.SSHKey{}, notFoundError(err, "ssh-key", called, r.Organisation)
}

// chosenSSHKey returns the ID of the key that --ssh-key names. The result is nil without the flag, and an empty ID if the
// flag asks to remove the key.
func (r *connection) chosenSSHKey(ctx context.Context, called *string) (*string, error) {
	if called == nil || *called == "" {
		return called, nil
	}
	k, err := r.sshKey(ctx, *called)
	return &k.ID, err
}

const secretFileMax = 64 << 10

// readSecretFile reads a file, or standard input for "-", without the space around its text.
func (g *globals) readSecretFile(name string) (string, error) {
	in := g.In
	if name == "-" {
		name = "standard input"
	} else {
		f, err := os.Open(name)
		if err != nil {
			return "", problem.New(api.Invalid, "cannot read the file: %w", err)
		}
		defer f.Close()
		in = f
	}
	data, err := io.ReadAll(io.LimitReader(in, secretFileMax+1))
	if err != nil {
		return "", problem.New(api.Invalid, "cannot read %s: %w", name, err)
	}
	if len(data) > secretFileMax || !utf8.Valid(data) {
		return "", problem.New(api.Invalid, "%s must be UTF-8 text of at most 64 KiB", name)
	}
	return strings.TrimSpace(strings.TrimPrefix(string(data), "\ufeff")), nil
}

func newSSHKeyCreateCmd(g *globals) *cobra.Command {
	const example = "assize ssh-key create modules deploy_key"
	var replace, pullRequests bool
	cmd := g.newCommand(commandSpec{use: "create NAME FILE", short: "Store a private key", example: "  " + example, args: requireTwoArgs("a name", "a file", example),
		long: "FILE holds a key without a passphrase, of up to 64 KiB; - is standard input.\nGive it to a stack with \"assize stack set STACK --ssh-key NAME\".",
		do: func(ctx context.Context, r *connection, args []string) error {
			in, err := r.ResolveOrganisation(ctx)
			if err != nil {
				return err
			}
			// The user passed the key itself; an error from opening it as a file would quote the key.
			if strings.Contains(args[1], "PRIVATE KEY") {
				return problem.New(api.Invalid, "expected the name of a file, not the key").WithHint("%s", example)
			}
			value, err := g.readSecretFile(args[1])
			if err != nil {
				return err
			}
			var k v1.SSHKey
			if replace {
				if k, err = r.sshKey(ctx, args[0]); err != nil {
					return err
				}
				if err := r.Ask(ctx, v1.ReplaceSSHKey{Key: k.ID, Value: value}, nil); err != nil {
					return err
				}
				return printResult(g, r, k, "Replaced SSH key %s for new runs.", k.Name)
			}
			if err := r.Ask(ctx, v1.CreateSSHKey{Organisation: in, Name: args[0], Value: value, PullRequests: pullRequests}, &k); err != nil {
				return err
			}
			return printResult(g, r, k, "Stored SSH key %s.\nNext: assize stack set STACK --ssh-key %q", k.Name, k.Name)
		}})
	cmd.Flags().BoolVar(&replace, "replace", false, "change the value of an existing key, which its stacks keep")
	cmd.Flags().BoolVar(&pullRequests, pullRequestsFlag, false, "give it to the plans of unapproved pull requests, and so to everyone who can push")
	cmd.MarkFlagsMutuallyExclusive("replace", pullRequestsFlag)
	return cmd
}

func newSSHKeyAllowCmd(g *globals) *cobra.Command {
	return newSSHKeyChoiceCmd(g, true, commandSpec{use: "allow KEY", short: "Give an SSH key to the plans of unapproved pull requests", long: allowHelp,
		example: "  assize ssh-key allow modules"})
}

func newSSHKeyDisallowCmd(g *globals) *cobra.Command {
	return newSSHKeyChoiceCmd(g, false, commandSpec{use: "disallow KEY", short: "Withhold an SSH key until a pull request is approved",
		long: "Earlier plans have had the key, so consider replacing it.", example: "  assize ssh-key disallow modules"})
}

func newSSHKeyChoiceCmd(g *globals, allow bool, spec commandSpec) *cobra.Command {
	spec.args = command.RequireOneArg("SSH key", strings.TrimSpace(spec.example))
	spec.do = func(ctx context.Context, r *connection, args []string) error {
		k, err := r.sshKey(ctx, args[0])
		if err != nil {
			return err
		}
		if err := r.Ask(ctx, v1.ChangeSSHKey{Key: k.ID, PullRequests: allow}, &k); err != nil {
			return err
		}
		if allow {
			return printResult(g, r, k, "The plans of unapproved pull requests get SSH key %s.\n"+planAgainHint, k.Name)
		}
		return printResult(g, r, k, "Plans that need SSH key %s wait for an approval.", k.Name)
	}
	return g.newCommand(spec)
}

func newSSHKeyListCmd(g *globals) *cobra.Command {
	return g.newCommand(commandSpec{use: "list", short: "List SSH keys", args: cobra.NoArgs, example: "  assize ssh-key list",
		do: func(ctx context.Context, r *connection, _ []string) error {
			all, err := r.sshKeys(ctx)
			if err != nil {
				return err
			}
			return printTable(g, r, all, "ID,NAME,CREATED,FOR", func(k v1.SSHKey) []string {
				runs := "reviewed"
				if k.PullRequests {
					runs = "all"
				}
				return []string{k.ID, k.Name, command.FormatTime(k.Created), runs}
			})
		}})
}

func newSSHKeyDeleteCmd(g *globals) *cobra.Command {
	const example = "assize ssh-key delete modules"
	return g.newCommand(commandSpec{use: "delete KEY", short: "Delete an SSH key and remove it from all stacks", example: "  " + example, args: command.RequireOneArg("SSH key", example),
		do: func(ctx context.Context, r *connection, args []string) error {
			k, err := r.sshKey(ctx, args[0])
			if err != nil {
				return err
			}
			if err := r.Ask(ctx, v1.DeleteSSHKey{Key: k.ID}, nil); err != nil {
				return err
			}
			if len(k.Stacks) > 0 {
				fmt.Fprintf(g.Err, "assize: warning: %s can no longer fetch Git modules with this key: %s\n", page.Plural(len(k.Stacks), "stack"), page.Visible(strings.Join(k.Stacks, ", ")))
				fmt.Fprintln(g.Err, "assize: hint: assign another with assize stack set STACK --ssh-key NAME")
			}
			return printResult(g, r, k, "Deleted SSH key %s.", k.Name)
		}})
}
