package workflow

import (
	"slices"
	"strings"
	"testing"
	"testing/fstest"
)

func TestResolveSource(t *testing.T) {
	const repository = "https://git.example.com/assize.git"
	commit := strings.Repeat("a", 40)
	for name, c := range map[string]struct {
		source        Source
		version, want string
		refused       bool
	}{
		"a release":        {version: "v1.2.3", want: "https://github.com/assize-iac/assize/releases/download/v1.2.3"},
		"a later build":    {version: "v1.2.3-4-gabcdef0"},
		"a commit":         {version: "v1.2.3", source: Source{URL: repository, Commit: commit}, want: repository},
		"a branch":         {source: Source{URL: repository, Commit: "main"}, refused: true},
		"no commit":        {source: Source{URL: repository}, refused: true},
		"no URL":           {source: Source{Commit: commit}, refused: true},
		"no TLS":           {source: Source{URL: "http://example.com/v1"}, refused: true},
		"a password":       {source: Source{URL: "https://a:b@example.com/v1"}, refused: true},
		"a local Git path": {source: Source{URL: "file:///srv/assize", Commit: commit}, want: "file:///srv/assize"},
	} {
		got, err := c.source.Resolve(c.version)
		if (err != nil) != c.refused || err == nil && got.URL != c.want {
			t.Errorf("%s: got %+v (%v)", name, got, err)
		}
	}
}

func TestFindClouds(t *testing.T) {
	for text, want := range map[string]Clouds{
		`resource "terraform_data" "laws" {}`:                       {},
		`backend "s3" {}`:                                           {AWS: true},
		`resource "azurerm_subnet" "a" {}`:                          {Azure: true},
		`source = "tfr:///example/network/google?version=1.0.0"`:    {Google: true},
		`remote_state { backend = "gcs" } source = "hashicorp/aws"`: {AWS: true, Google: true},
	} {
		got, err := FindClouds(fstest.MapFS{"app/root.hcl": {Data: []byte(text)}, "app/.terraform/a.tf": {Data: []byte(`provider "aws" {}`)}})
		if err != nil || got != want {
			t.Errorf("%s: got %+v (%v)", text, got, err)
		}
	}
}

func TestExpressionsAreNotWritten(t *testing.T) {
	if _, _, err := (Pipeline{Service: GitHub, Dir: "${{ github.token }}"}).Render(); err == nil {
		t.Error("a directory's name would be evaluated")
	}
}

func TestSubjects(t *testing.T) {
	const queue = "repo:a/b:ref:refs/heads/gh-readonly-queue/main/*"
	environments := []Environment{{Name: "dev", Unattended: true}, {Name: "live"}}
	for service, want := range map[string][]string{
		GitHubEnterpriseServer: {
			"repo:a/b:pull_request " + queue, "repo:a/b:environment:dev",
			"repo:a/b:pull_request repo:a/b:ref:refs/heads/main " + queue, "repo:a/b:environment:live",
		},
		GitLab: slices.Repeat([]string{"project_path:a/b:ref_type:branch:ref:*", "project_path:a/b:ref_type:branch:ref:main"}, 2),
	} {
		var got []string
		for _, trust := range (Pipeline{Service: service, Branches: []string{"main"}, Environments: environments}).ListSubjects("a/b") {
			got = append(got, strings.Join(trust.Subjects, " "))
		}
		if !slices.Equal(got, want) {
			t.Errorf("%s: got %q", service, got)
		}
	}
}

func TestWrongHost(t *testing.T) {
	for origin, warns := range map[string]bool{"": false, "github.com/a/b": false, "ssh.github.com/a/b": false, "acme.ghe.com/a/b": false, "git.example.com/a/b": true} {
		if got := (Pipeline{Service: GitHub}).DescribeWrongHost(origin); (got != "") != warns {
			t.Errorf("%s: got %q", origin, got)
		}
	}
}

func TestCommandsAreQuoted(t *testing.T) {
	p := Pipeline{Service: GitLab, Dir: "a: b #c", Branches: []string{"main"}, Environments: []Environment{{Name: "dev", only: []string{"**:dev"}}}}
	const want = `- "assize ci plan -C 'a: b #c' --affected '**:dev'"`
	if _, text, err := p.Render(); !strings.Contains(string(text), want) {
		t.Errorf("want %s, got %v:\n%s", want, err, text)
	}
}
