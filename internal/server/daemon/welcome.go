package daemon

import (
	"fmt"
	"io"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"time"

	"golang.org/x/term"

	"github.com/assize-iac/assize/internal/support/problem"
)

// Welcome prints the variables to export and the next commands.
func (s *Server) Welcome(w io.Writer) {
	fmt.Fprintf(w, "Assize is ready at %s\n", s.URL())
	// Print the sign-in link only with a private database or on a terminal. A production server's output usually goes
	// to a log collector, which must not get the link.
	if file, ok := w.(*os.File); s.signInLink != "" && (s.settings.Database == "" || ok && term.IsTerminal(int(file.Fd()))) {
		fmt.Fprintf(w, "Sign in with this link, which works once within an hour: %s/login/link/%s\n", s.URL(), s.signInLink)
	}
	s.forgeSetup.describe(w, s.settings.Runs.Poll)
	if s.settings.Database != "" {
		if s.adminFile != "" {
			fmt.Fprintf(w, "The administrator's token is in %s\n", s.adminFile)
			s.describeAdminExpiry(w, "To replace it, run: assize server admin-token")
		} else {
			fmt.Fprintln(w, "The administrator's token was issued earlier. If it is lost, restart with --new-admin-token, or run: assize server admin-token")
		}
		return
	}
	if len(splitList(s.settings.Forge.Repositories)) > 0 {
		s.describeRepositorySteps(w)
	} else {
		s.describeStateSteps(w)
	}
	s.describeAdminExpiry(w, "The first start after that replaces it.")
	fmt.Fprintf(w, "The manual is at %s/docs/\n", s.URL())
	fmt.Fprintf(w, "Stop with Ctrl-C. Data is stored in %s.\n", s.settings.Data)
}

func (s *Server) describeAdminExpiry(w io.Writer, renewal string) {
	if !s.adminExpires.IsZero() {
		fmt.Fprintf(w, "The administrator's token expires on %s. %s\n", s.adminExpires.Format(time.DateOnly), renewal)
	}
}

// describeRepositorySteps is for a team that works in pull requests, and so needs no tofu login.
func (s *Server) describeRepositorySteps(w io.Writer) {
	fmt.Fprintf(w, "\nRuns inherit no credentials from this server. To give them some, in another terminal:\n\n")
	if s.settings.Certificate == "" && !s.settings.InsecureHTTP {
		fmt.Fprintf(w, "  export ASSIZE_CA=%s\n", problem.ShellWord(filepath.Join(s.settings.Data, fileAuthority)))
	}
	if s.adminFile != "" {
		fmt.Fprintf(w, "  assize login %s --token-file %s\n", s.URL(), problem.ShellWord(s.adminFile))
	}
	set := "  assize variable set --repository " + problem.ShellWord(splitList(s.settings.Forge.Repositories)[0]) + " --env --sensitive"
	fmt.Fprintf(w, "%s --pull-requests --file READ_ONLY_KEYS\n%[1]s --apply-only --file WRITING_KEYS\n\n", set)
}

// describeStateSteps is for a user who runs the tool against the server.
func (s *Server) describeStateSteps(w io.Writer) {
	host := s.URL()
	if u, err := url.Parse(host); err == nil {
		host = u.Host
	}
	fmt.Fprintf(w, "\nIn another terminal:\n\n")
	if s.settings.Certificate == "" && !s.settings.InsecureHTTP {
		fmt.Fprintf(w, "  export SSL_CERT_FILE=%s\n", problem.ShellWord(filepath.Join(s.settings.Data, fileAuthority)))
	}
	if s.settings.InsecureHTTP {
		fmt.Fprintf(w, "  # clients require HTTPS: point them at your TLS proxy\n")
	}
	fmt.Fprintf(w, "  tofu login %s\n\n", host)
	if s.adminFile != "" {
		fmt.Fprintf(w, "When prompted, paste the token from %s. To log in without a browser, or to use assize commands:\n\n", s.adminFile)
		fmt.Fprintf(w, "  assize login %s --token-file %s --tofu\n", s.URL(), problem.ShellWord(s.adminFile))
		fmt.Fprintf(w, "  env \"TF_TOKEN_%s=$(cat %s)\" tofu init     # for one command\n\n", tokenName(host), problem.ShellWord(s.adminFile))
	}
	fmt.Fprintf(w, "To store state on this server, add this to your configuration:\n\n")
	fmt.Fprintf(w, "  terraform {\n    cloud {\n      hostname     = %q\n      organization = %q\n      workspaces {\n        name = \"demo\"\n      }\n    }\n  }\n\n",
		host, s.settings.Organisation)
	fmt.Fprintf(w, "To see your roles or add users: assize whoami, assize member --help.\n")
}

// tokenName returns the host part of a TF_TOKEN_... variable name. Names with a port or dash can be set with env,
// but not by a shell.
func tokenName(host string) string { return strings.ReplaceAll(host, "-", "__") }
