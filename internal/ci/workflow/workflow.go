// Package workflow renders the pipelines that assize init --ci writes (docs/guides/ci.md).
package workflow

import (
	"net/url"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/lazy"
	"github.com/assize-iac/assize/internal/support/loopback"
	"github.com/assize-iac/assize/internal/support/problem"
)

// The CI services.
const (
	GitHub                 = "github"
	GitLab                 = "gitlab"
	GitHubEnterpriseServer = "ghes" // has older artifact actions, and no hosted runners
)

// DefaultTerragrunt is installed unless terragrunt.version names another release.
const DefaultTerragrunt = "1.0.6"

// A Pipeline describes the jobs to write.
type Pipeline struct {
	Service      string
	Source       Source
	Branches     []string // the branches that are applied, the default branch first
	Dir          string   // the directory of assize.yaml in the checkout
	Environments []Environment
	Clouds       Clouds
	Terragrunt   string // version; "" if it is not needed
	Drift        bool
	Submodules   bool
	OtherStacks  []string // patterns of the stacks that the default branch does not apply
}

// IsGitLab reports whether the pipeline is GitLab's, and not a GitHub workflow.
func (p Pipeline) IsGitLab() bool { return p.Service == GitLab }

// IsEnterpriseServer reports whether the workflow is for GitHub Enterprise Server.
func (p Pipeline) IsEnterpriseServer() bool { return p.Service == GitHubEnterpriseServer }

// DescribeWrongHost returns a warning if the workflow is for github.com but the Git remote origin, given as HOST/PATH,
// is on another host. Otherwise it returns "". It only warns, because the host may be an SSH alias.
func (p Pipeline) DescribeWrongHost(origin string) string {
	host, _, _ := strings.Cut(origin, "/")
	isCloud := strings.HasSuffix("."+host, ".github.com") || strings.HasSuffix(host, ".ghe.com")
	if p.Service != GitHub || host == "" || isCloud {
		return ""
	}
	return "origin is on " + host + "; if that is a GitHub Enterprise Server, write the pipeline with --ci ghes, because this one cannot apply there"
}

// InstallVariables returns the names of the variables in the generated pipeline file that select the programs to
// install. There may be none.
func (p Pipeline) InstallVariables() (names []string) {
	if p.Source.Commit != "" {
		names = append(names, "INSTALL_COMMIT")
	} else if p.Source.URL != "" {
		names = append(names, "INSTALL_FROM")
	}
	if p.Terragrunt != "" {
		names = append(names, "INSTALL_TERRAGRUNT")
	}
	return names
}

// A Source is the place to install Assize from. If it is zero, the runners must have Assize.
type Source struct {
	URL    string // the address of a release's files or, if Commit is set, of a Git repository
	Commit string
}

var (
	releaseVersion = lazy.Regexp(`^v?(\d+\.\d+\.\d+)$`)
	fullCommit     = lazy.Regexp(`^([0-9a-f]{40}|[0-9a-f]{64})$`)
)

// Resolve validates a source. If the source is zero and version is a release, it returns that release's download
// address.
func (s Source) Resolve(version string) (Source, error) {
	if s == (Source{}) {
		if m := releaseVersion().FindStringSubmatch(version); m != nil {
			s.URL = "https://github.com/assize-iac/assize/releases/download/v" + m[1]
		}
		return s, nil
	}

	s.URL = strings.TrimRight(s.URL, "/")
	address, err := url.Parse(s.URL)
	switch {
	case err != nil, !loopback.Secure(address) && address.Scheme != "file" && address.Scheme != "ssh":
		return s, problem.New(api.Invalid, "invalid --install-from: must be an https://, ssh:// or file:// URL")
	case address.User != nil && address.Scheme != "ssh", address.RawQuery != "":
		return s, problem.New(api.Invalid, "invalid --install-from: must have no credentials or query, because it is committed").
			WithHint("log in with a step of your own, before the installation")
	case s.Commit == "" && (address.Scheme == "ssh" || strings.HasSuffix(s.URL, ".git")):
		return s, problem.New(api.Invalid, "a Git URL in --install-from needs --install-commit")
	case s.Commit != "" && !fullCommit().MatchString(s.Commit):
		return s, problem.New(api.Invalid, "invalid --install-commit %.70q: must be a full commit ID", s.Commit).WithHint("git rev-parse prints it")
	}
	return s, nil
}

// Render returns the file's path in the checkout, and its content.
func (p Pipeline) Render() (path string, content []byte, _ error) {
	var template string
	switch p.Service {
	case GitHub, GitHubEnterpriseServer:
		path, template = gitHubPath, "github.yml.tmpl"
	case GitLab:
		path, template = gitLabPath, "gitlab.yml.tmpl"
	default:
		return "", nil, problem.New(api.Invalid, "invalid --ci %.50q: must be github, ghes or gitlab", p.Service).WithHint("for other services, see docs/guides/ci.md")
	}
	if err := p.checkTexts(); err != nil {
		return "", nil, err
	}

	// Not every supported version of Enterprise Server reads YAML anchors.
	text, err := newRenderer(!p.IsEnterpriseServer()).render(template, 0, p)
	return path, []byte(text + "\n"), err
}

// checkTexts refuses the values that a CI service would expand or misread.
func (p Pipeline) checkTexts() error {
	const lengthMax = 2000
	texts := slices.Concat(p.Branches, p.OtherStacks, []string{p.Dir, p.Source.URL})
	for _, e := range p.Environments {
		texts = append(texts, strings.Join(e.selection(), " "))
	}
	for _, text := range texts {
		if len(text) > lengthMax || strings.ContainsAny(text, "$'\"\r\n") {
			return problem.New(api.Invalid, "cannot write %.100q into a pipeline: it must have at most %d bytes, and no dollar sign, quote or line break", text, lengthMax)
		}
	}
	return nil
}
