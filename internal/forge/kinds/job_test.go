package kinds

import (
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/forge/githubtest"
	"github.com/assize-iac/assize/internal/forge/gitlabtest"
	"github.com/assize-iac/assize/internal/forge/jobtest"
)

// A gitRepository gives the contract a fake that has commits.
type gitRepository struct {
	gitFake
	t *testing.T
}

type gitFake interface {
	Commit(branch string, files map[string]string) string
	Open(author, branch string) int
	Comment(number int, by, body string)
	Merge(number int, by string) error
	RunGit(args ...string) string
}

func (r gitRepository) Propose() (int, string) {
	r.Commit("main", map[string]string{"a": "1"})
	head := r.Commit("topic", map[string]string{"a": "2"})
	return r.Open("author", "topic"), head
}

func (r gitRepository) Land(number int) string {
	if err := r.Merge(number, "author"); err != nil {
		r.t.Fatal(err)
	}
	return r.RunGit("rev-parse", "main")
}

func connect(t *testing.T, kind string, a forge.JobAccess) forge.JobClient {
	t.Helper()
	c, err := NewJobClient(kind, a)
	if err != nil {
		t.Fatal(err)
	}
	return c
}

// The contract runs against a real Gitea in e2e.
func TestJobClients(t *testing.T) {
	t.Parallel()
	check := func(t *testing.T, kind string, a forge.JobAccess, r jobtest.Repository) {
		jobtest.CheckClient(t, func() forge.JobClient { return connect(t, kind, a) }, r, 101)
	}
	t.Run(forge.GitHub, func(t *testing.T) {
		s := githubtest.Start(t)
		r := s.Repository("acme/infra")
		check(t, forge.GitHub, forge.JobAccess{API: s.URL + "/api/v3", Repository: r.Name, Token: r.EnableJob()}, gitRepository{r, t})
	})
	t.Run(forge.GitLab, func(t *testing.T) {
		s := gitlabtest.Start(t)
		s.AddMembers("acme", gitlabtest.Developer, "ci")
		p := s.Project("acme/cloud/infra")
		check(t, forge.GitLab, forge.JobAccess{API: s.URL + "/api/v4", Repository: p.PathWithNamespace, Token: s.Token("ci")}, gitRepository{p, t})
	})
	for kind, start := range map[string]func() *jobtest.Fake{forge.Azure: jobtest.StartAzure, forge.Bitbucket: jobtest.StartBitbucket} {
		t.Run(kind, func(t *testing.T) {
			f := start()
			defer f.Close()
			check(t, kind, f.JobAccess, f)
			if _, blocked := f.Conversation(1); blocked {
				t.Error("a comment blocks the merge")
			}

			// With -artifacts, the traffic is kept for a comparison with the forge's API description.
			traffic, err := json.Marshal(f.Traffic())
			if err == nil {
				err = os.WriteFile(filepath.Join(t.ArtifactDir(), kind+".json"), traffic, 0o644)
			}
			if err != nil {
				t.Error(err)
			}
		})
	}
}

func TestBitbucketCountsOnlySignedOriginals(t *testing.T) {
	t.Parallel()
	f := jobtest.StartBitbucket()
	defer f.Close()
	c := connect(t, forge.Bitbucket, f.JobAccess)
	first, _ := f.Propose()
	second, _ := f.Propose()
	if _, err := c.CreateComment(t.Context(), first, "<!-- assize:ci a -->\n<!-- assize:shown b -->\n<details><summary>Plan</summary>\n"); err != nil {
		t.Fatal(err)
	}
	texts, _ := f.Conversation(first)
	stored := texts[0]
	if strings.Contains(stored, "<!--") || !strings.HasSuffix(stored, "\n\n**Plan**\n") {
		t.Errorf("Bitbucket would show markup as text:\n%s", stored)
	}

	f.Comment(first, "reviewer", stored)
	f.Comment(first, "pipeline", strings.Replace(stored, "shown b", "shown c", 1))
	f.Comment(second, "pipeline", stored)
	var own []bool
	for _, number := range []int{first, second} {
		comments, err := c.Comments(t.Context(), number)
		if err != nil {
			t.Fatal(err)
		}
		for _, m := range comments {
			own = append(own, m.Own)
		}
	}
	if want := []bool{true, false, false, false}; !slices.Equal(own, want) {
		t.Errorf("the original, a copy, an edit and a copy on another pull request: got %v, want %v", own, want)
	}
}

func TestBitbucketListsMergesOnce(t *testing.T) {
	t.Parallel()
	f := jobtest.StartBitbucket()
	defer f.Close()
	var commits []string
	for range 120 {
		number, _ := f.Propose()
		commits = append(commits, f.Land(number))
	}

	c := connect(t, forge.Bitbucket, f.JobAccess)
	for i, commit := range slices.Backward(commits) {
		if numbers, err := c.MergedBy(t.Context(), commit); err != nil || !slices.Equal(numbers, []int{i + 1}) {
			t.Fatalf("merge %d: got %v, %v", i+1, numbers, err)
		}
	}
	if got := len(f.Traffic()); got != 3 {
		t.Errorf("got %d requests, want one for each of 3 pages", got)
	}
}
