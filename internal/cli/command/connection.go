package command

import (
	"context"
	"errors"
	"os"
	"strings"

	"github.com/spf13/cobra"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/api/client"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/cli/credentials"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/report/page"
	"github.com/assize-iac/assize/internal/support/problem"
)

// The environment variables that select the server and the identity. The token has no
// flag, because other users of a machine can read command lines.
const (
	ServerURLVariable    = "ASSIZE_SERVER_URL"
	TokenVariable        = "ASSIZE_API_KEY"
	CAVariable           = "ASSIZE_CA"
	OrganisationVariable = identity.OrganisationVariable
)

// ErrNoServer is the cause of the error of a command that needs a server and finds no address.
var ErrNoServer = errors.New("no server is configured")

// A Connection is a command's client for one server and organisation.
type Connection struct {
	*client.Client
	Version      string // the version of this program, for the User-Agent header
	Server       string // the value of --server
	Organisation string // the value of --organisation, and later the resolved name
	JSON         bool   // the value of --json
}

// AddFlags adds --server and --organisation.
func (r *Connection) AddFlags(cmd *cobra.Command) {
	r.AddServerFlag(cmd)
	cmd.Flags().StringVar(&r.Organisation, "organisation", "", "organisation `NAME` (default: $"+OrganisationVariable+", or your only organisation)")
}

// AddServerFlag adds --server.
func (r *Connection) AddServerFlag(cmd *cobra.Command) {
	cmd.Flags().StringVar(&r.Server, "server", "", "server `URL` (default: $"+ServerURLVariable+", or your last login)")
}

// AddJSONFlag adds --json.
func (r *Connection) AddJSONFlag(cmd *cobra.Command) {
	cmd.Flags().BoolVar(&r.JSON, "json", false, "print JSON in the native API's format")
}

// Connect creates the client, once. Flags override the environment, which overrides the
// saved login (docs/reference/api.md#client-configuration).
func (r *Connection) Connect() error {
	if r.Client != nil {
		return nil
	}
	path, err := credentials.Path()
	if err != nil && os.Getenv(TokenVariable) == "" {
		return err
	}
	var saved credentials.Saved
	if err == nil {
		if saved, err = credentials.Read(path); err != nil {
			return err
		}
	}
	address, err := r.ResolveAddress(saved)
	if err != nil {
		return err
	}
	token := os.Getenv(TokenVariable)
	if token == "" {
		token = saved.Tokens[address]
	}
	if token == "" {
		return problem.New(api.Unauthenticated, "you are not logged in to %s", address).
			WithHint("assize login %s, or set %s", address, TokenVariable)
	}
	r.Client, err = client.New(client.Server{URL: address, Token: token, CA: os.Getenv(CAVariable), Agent: "assize/" + r.Version})
	return err
}

// ResolveAddress returns the server from the flag, the environment or the saved login.
func (r *Connection) ResolveAddress(saved credentials.Saved) (string, error) {
	for _, text := range []string{r.Server, os.Getenv(ServerURLVariable), saved.Default} {
		if text != "" {
			return client.Address(text)
		}
	}
	return "", problem.New(api.Invalid, "%w", ErrNoServer).
		WithHint("assize login https://assize.example.com, or set %s", ServerURLVariable)
}

// ResolveOrganisation connects and returns the name of the selected organisation.
func (r *Connection) ResolveOrganisation(ctx context.Context) (string, error) {
	if err := r.Connect(); err != nil {
		return "", err
	}
	if r.Organisation == "" {
		var err error
		if r.Organisation, err = identity.OrganisationFromEnv(os.Getenv); err != nil {
			return "", err
		}
	}
	if r.Organisation != "" {
		return r.Organisation, nil
	}
	var all v1.Page[v1.Organisation]
	if err := r.Ask(ctx, v1.ListOrganisations{}, &all); err != nil {
		return "", err
	}
	var names []string
	for _, o := range all.Items {
		names = append(names, o.Name)
	}
	switch len(names) {
	case 0:
		return "", problem.New(api.NotFound, "you are not a member of any organisation on %s", r.Address()).
			WithHint("ask an organisation owner to invite you")
	case 1:
		r.Organisation = names[0]
		return names[0], nil
	}
	return "", problem.New(api.Invalid, "you are a member of %s; specify one", page.Plural(len(names), "organisation")).
		WithHint("--organisation %s, or set %s", strings.Join(names, " or "), OrganisationVariable)
}
