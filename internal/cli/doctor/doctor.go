// Package doctor checks that this machine has the programs and kernel features that Assize
// needs, using the same code as the commands that need them.
package doctor

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/checkout"
	"github.com/assize-iac/assize/internal/repo"
	"github.com/assize-iac/assize/internal/server/daemon"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/server/postgres/cluster"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/tofu"
)

// Status is the outcome of a check.
type Status string

const (
	OK      Status = "ok"
	Skipped Status = "skipped"
	Note    Status = "note"    // the condition may be deliberate, so it never fails the command
	Warning Status = "warning" // matters only to a server or an agent, or weakens a pipeline
	Failed  Status = "failed"
)

// A Result is the outcome of one check.
type Result struct {
	Name   string `json:"name"`
	Status Status `json:"status"`
	Detail string `json:"detail"`
	Fix    string `json:"fix,omitempty"`
}

// FromError reports err. The error's own hint takes precedence over fix.
func FromError(status Status, err error, fix string) Result {
	return Result{Status: status, Detail: err.Error(), Fix: cmp.Or(problem.Hint(err), fix)}
}

// Tool runs the OpenTofu or Terraform that the working directory selects. It downloads nothing.
func Tool(ctx context.Context) Result {
	const fix = "install OpenTofu or Terraform, and check ASSIZE_TOOL, ASSIZE_TOFU_BIN and ASSIZE_TERRAFORM_BIN"
	s, err := checkout.OpenDirectory(append(os.Environ(), "ASSIZE_TOOL_DOWNLOAD=false"))
	if err != nil {
		return FromError(Failed, err, "correct "+repo.ConfigName)
	}
	if err := s.Tool.Find(ctx); err != nil {
		return FromError(Failed, err, fix)
	}
	tool := s.Work.Tool()
	session := tofu.NewSession(tofu.Config{Tool: tool, Console: tofu.Console{Out: io.Discard, Err: io.Discard}})
	version, err := session.Version(ctx)
	if err != nil {
		return FromError(Failed, err, fix)
	}
	return Result{Status: OK, Detail: strings.TrimSuffix(fmt.Sprintf("%s %s (%s): %s", tool.Name, version, tool.Path, s.Tool.Reason()), ": ")}
}

// ProviderHost says whether plans in the working directory use the provider host. They work without it.
func ProviderHost(ctx context.Context) Result {
	s, err := checkout.OpenDirectory(os.Environ())
	if err != nil {
		return Result{Status: Skipped, Detail: "the settings cannot be read"}
	}
	name := "tofu"
	if choice, err := s.Tool.Select(); err == nil {
		name = choice.Candidates[0].Tool
	}
	s.Tool.Pin(tofu.Tool{Name: name}, "")
	use, err := s.Session().DescribeHost(ctx)
	if err != nil {
		return FromError(Skipped, fmt.Errorf("the provider host is not used: %w", err), "")
	}
	return Result{Status: OK, Detail: "the provider host " + use}
}

// Git checks for Git 2.32 or later, which added GIT_CONFIG_GLOBAL. A server needs 2.38 to merge without a work tree.
func Git(ctx context.Context) Result {
	const fix = "install Git 2.32 or later and add it to PATH"
	out, err := exec.CommandContext(ctx, "git", "version").Output()
	if err != nil {
		return FromError(Failed, fmt.Errorf("cannot run git: %w", err), fix)
	}
	version := strings.TrimSpace(string(out))
	var major, minor int
	if _, err := fmt.Sscanf(version, "git version %d.%d", &major, &minor); err != nil || major < 2 || major == 2 && minor < 32 {
		return FromError(Failed, fmt.Errorf("%.80q is not supported", version), fix)
	}
	isAgent := os.Getenv(daemon.AgentTokenVariable) != ""
	if major == 2 && minor < 38 && !isAgent {
		return Result{
			Status: Warning,
			Detail: version + " cannot merge pull requests on a server, so branches that are behind their base need an update",
			Fix:    "install Git 2.38 or later on the server",
		}
	}
	return Result{Status: OK, Detail: version}
}

// Postgres checks the role's rights and the schema at DATABASE_URL, or else finds the programs for the
// built-in database.
func Postgres(ctx context.Context) Result {
	url := os.Getenv("DATABASE_URL")
	if url == "" {
		programs, err := cluster.Find()
		if err != nil && os.Getenv(daemon.AgentTokenVariable) != "" {
			return Result{Status: Skipped, Detail: "an agent does not need it"}
		}
		if err != nil {
			return FromError(Warning, err, "install PostgreSQL")
		}
		return Result{Status: OK, Detail: programs.Version()}
	}
	var store *postgres.Store
	err := postgres.CheckRights(ctx, url)
	if err == nil {
		store, err = postgres.Open(ctx, url)
	}
	switch {
	case err == nil:
		store.Close()
		return Result{Status: OK, Detail: "connected to DATABASE_URL"}
	case problem.Code(err) == api.Conflict:
		return Result{Status: OK, Detail: "connected to DATABASE_URL; the server will migrate the schema when it starts"}
	case ctx.Err() != nil:
		return Result{Status: Warning, Detail: "timed out connecting to DATABASE_URL", Fix: "check its host and port, and that no firewall blocks the connection"}
	}
	return FromError(Warning, err, "check DATABASE_URL")
}
