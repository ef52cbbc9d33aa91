package servercmd

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/api/client"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/cli/command"
	"github.com/assize-iac/assize/internal/cli/credentials"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/report"
	"github.com/assize-iac/assize/internal/support/problem"
)

const loginHelp = `Verify an API token and save it for later commands. The token is read from a
hidden prompt, --token-file or standard input, and stored in
assize/credentials.json in your user configuration directory, readable only by
you.

In CI, set the ASSIZE_SERVER_URL and ASSIZE_API_KEY environment variables
instead. To trust a private CA, set ASSIZE_CA or SSL_CERT_FILE to its
certificate, such as ca.pem in the server's data directory.`

func newLoginCmd(g *globals) *cobra.Command {
	var tokenFile string
	var tofu bool
	cmd := &cobra.Command{
		Use:   "login [URL]",
		Short: "Log in to a server",
		Long:  loginHelp,
		Example: `  assize login https://assize.example.com
  assize login https://localhost:8443 --token-file DIR/admin-token --tofu`,
		Args: cobra.MaximumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			r := newConnection(g)
			if len(args) > 0 {
				r.Server = args[0]
			}
			return g.runLogin(cmd.Context(), r, tokenFile, tofu)
		},
	}
	cmd.Flags().StringVar(&tokenFile, "token-file", "", "read the token from `FILE`; - for standard input")
	cmd.Flags().BoolVar(&tofu, "tofu", false, "also save the token for tofu and terraform")
	return cmd
}

func (g *globals) runLogin(ctx context.Context, r *connection, tokenFile string, tofu bool) error {
	path, saved, address, err := r.savedLogin()
	if err != nil {
		return err
	}
	token, err := g.readToken(tokenFile, address)
	if err != nil {
		return err
	}
	c, err := client.New(client.Server{URL: address, Token: token.Reveal(), CA: os.Getenv(command.CAVariable), Agent: "assize/" + g.Version})
	if err != nil {
		return err
	}
	var who v1.Principal
	if err := c.Ask(ctx, v1.Whoami{}, &who); err != nil {
		return err
	}
	saved.Default, saved.Tokens[address] = address, token.Reveal()
	if err := credentials.Write(path, saved); err != nil {
		return err
	}
	fmt.Fprintf(g.Out, "You are logged in to %s as %s.\n", address, who.Name)
	if !tofu {
		return nil
	}
	return g.shareToken(address, token.Reveal(), "saved the token for tofu and terraform")
}

// savedLogin returns the credentials file's path and content, and the selected server's address.
func (r *connection) savedLogin() (path string, saved credentials.Saved, address string, err error) {
	if path, err = credentials.Path(); err == nil {
		saved, err = credentials.Read(path)
	}
	if err == nil {
		address, err = r.ResolveAddress(saved)
	}
	return path, saved, address, err
}

// shareToken saves a token in the credentials file of tofu and terraform, or removes the saved token if token is "". done is
// the message to print afterwards.
func (g *globals) shareToken(address, token, done string) error {
	path, err := credentials.TofuPath()
	if err != nil {
		return err
	}
	if err := credentials.Share(path, address, token); err != nil {
		return err
	}
	if os.Getenv("TF_CLI_CONFIG_FILE") != "" {
		report.Problem(g.Err, "warning", "TF_CLI_CONFIG_FILE is set, so tofu and terraform do not read "+path)
	}
	if filepath.Base(filepath.Dir(path)) == "opentofu" && token != "" {
		report.Problem(g.Err, "warning", "terraform does not read "+path+"; to use it too, create ~/.terraform.d and log in again")
	}
	_, err = fmt.Fprintf(g.Out, "%s: %s\n", path, done)
	return err
}

// readToken reads an API token from a file, from standard input or from a hidden prompt. Errors never include the token.
func (g *globals) readToken(file, address string) (identity.Token, error) {
	var text string
	var err error
	in, terminal := g.In.(*os.File)
	switch {
	case file == "" && terminal && command.IsTerminal(in):
		fmt.Fprintf(g.Err, "Token for %s (input is hidden): ", address)
		text, err = command.ReadHidden(in)
		fmt.Fprintln(g.Err)
	case file == "" || file == "-":
		text, err = firstLine(g.In)
	default:
		var opened *os.File
		if opened, err = os.Open(file); err == nil {
			defer opened.Close()
			text, err = firstLine(opened)
		}
	}
	if err != nil {
		return identity.Token{}, problem.New(api.Invalid, "the token cannot be read: %w", err).
			WithHint("pass a file with --token-file, or omit the flag to use the terminal or standard input")
	}
	if text == "" {
		return identity.Token{}, problem.New(api.Invalid, "no token was provided").
			WithHint("paste it at the prompt, or run: assize login %s --token-file FILE", address)
	}
	return identity.ParseToken(text)
}

// firstLine reads the first line, up to the maximum length of a token.
func firstLine(in io.Reader) (string, error) {
	line, err := bufio.NewReader(io.LimitReader(in, 4096)).ReadString('\n')
	if errors.Is(err, io.EOF) {
		err = nil
	}
	return strings.TrimSpace(line), err
}

func newLogoutCmd(g *globals) *cobra.Command {
	var tofu bool
	cmd := &cobra.Command{
		Use:   "logout [URL]",
		Short: "Log out of a server",
		Long: `Remove the saved token for a server, by default the one you last logged in to.
The token stays valid until it expires or you run "assize token revoke".`,
		Example: `  assize logout
  assize logout https://assize.example.com --tofu`,
		Args: cobra.MaximumNArgs(1),
		RunE: func(_ *cobra.Command, args []string) error {
			r := newConnection(g)
			if len(args) > 0 {
				r.Server = args[0]
			}
			return g.runLogout(r, tofu)
		},
	}
	cmd.Flags().BoolVar(&tofu, "tofu", false, "also remove the token saved for tofu and terraform")
	return cmd
}

func (g *globals) runLogout(r *connection, tofu bool) error {
	path, saved, address, err := r.savedLogin()
	if err != nil {
		return err
	}
	if _, ok := saved.Tokens[address]; ok {
		delete(saved.Tokens, address)
		if saved.Default == address {
			saved.Default = ""
		}
		if err := credentials.Write(path, saved); err != nil {
			return err
		}
	}
	fmt.Fprintf(g.Out, "You are logged out of %s.\n", address)
	if !tofu {
		return nil
	}
	return g.shareToken(address, "", "removed the token for tofu and terraform")
}
