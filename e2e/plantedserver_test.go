//go:build e2e

package e2e

import (
	"fmt"
	"io"
	"net/http/cookiejar"
	"net/url"
	"slices"
	"strings"
	"testing"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/forge/githubtest"
)

// A plantedServer takes each action through a pull request.
type plantedServer struct {
	*journey
	forge      *githubtest.Server
	repository *githubtest.Repository
	id         string // of the repository on the server
	origin     string // the URL of the repository with the module
	number     int    // of the open pull request, or 0
	merged     int
	outputs    []plantedOutput
}

func newPlantedServer(t *testing.T) plantedPath {
	s := &plantedServer{journey: newJourney(t)}
	fake := githubtest.Start(t)
	s.forge = fake
	s.mirror = s.useLauncherMirror()
	s.setenv("ASSIZE_TERRAGRUNT_BIN=" + installedPath(t, terragruntProgram))
	s.setenv("ASSIZE_GUESTS=true")
	s.startServer(fake.Host)
	s.repository = fake.Repository(repositoryName)
	s.repository.SetRole("author", "write")
	s.repository.Commit("main", map[string]string{"assize.yaml": "tool: tofu\nterragrunt: {enabled: true}\n"})
	s.id = fake.Connect(s.api, s.client, "https://"+s.host, "default", repositoryName, "").ID
	modules := map[string]string{plantedModuleFile: plantedModule, relayModuleFile: plantedRepository{relays: true}.files()[relayModuleFile]}
	fake.Repository("teahouse/modules").Commit("main", modules)
	s.run(*assize, "repo", "allow", repositoryName, "teahouse/modules")
	s.origin = fake.URL + "/teahouse/modules.git"
	s.signInToPages()
	return s
}

func (s *plantedServer) signInToPages() {
	var err error
	s.client.Jar, err = cookiejar.New(nil)
	s.check(err)
	response, err := s.client.PostForm("https://"+s.host+"/login", url.Values{"token": {s.token}})
	s.check(err)
	s.check(response.Body.Close())
}

func (s *plantedServer) perform(a plantedAction) []plantedOutput {
	s.outputs = nil
	a.repository.origin = s.origin
	branch := fmt.Sprint("change-", s.merged)
	head := s.repository.Commit(branch, a.repository.files())
	if s.number == 0 {
		s.number = s.repository.Open("author", branch)
	}
	query := v1.ListRollouts{Repository: s.id, Commit: head, Kind: "pull_request"}
	planned := s.awaitRollout(query, "planned")
	s.await("the check of the plans", func() bool { return s.repository.Check(head, "assize/plan").State == "success" })
	s.collectForge("the review", head)
	s.collectRuns("plan", planned, true)

	s.repository.Comment(s.number, "author", "assize apply")
	status, check := "applied", "success"
	if a.repository.failsToApply() {
		status = "failed"
		check = "failure"
	}
	applied := s.awaitRollout(query, status)
	s.await("the check of the apply", func() bool { return s.repository.Check(head, "assize/apply").State == check })
	s.collectForge("the report of the apply", head)
	s.collectRuns("apply", applied, false)
	if a.repository.failsToApply() { // the next action mends the pull request
		return s.outputs
	}
	s.check(s.repository.Merge(s.number, "author"))
	s.number = 0
	s.merged++

	if a.drifts { // each run starts without the file
		s.await("the release of the locks", func() bool {
			return !slices.ContainsFunc(s.listStacks(), func(stack v1.RepositoryStack) bool { return stack.LockedBy != 0 })
		})
		s.check(s.api.Ask(s.t.Context(), v1.StartDrift{Repository: s.id}, nil))
		s.collectRuns("drift", s.awaitRollout(v1.ListRollouts{Repository: s.id, Kind: "drift"}, "planned"), false)
	}
	return s.outputs
}

func (s *plantedServer) awaitRollout(query v1.ListRollouts, status string) (rollout v1.Rollout) {
	s.t.Helper()
	s.await("a rollout that is "+status, func() bool {
		var page v1.Page[v1.Rollout]
		s.check(s.api.Ask(s.t.Context(), query, &page))
		if len(page.Items) == 0 {
			return false
		}
		s.check(s.api.Ask(s.t.Context(), v1.ShowRollout{Rollout: page.Items[0].ID}, &rollout))
		if rollout.Status == "failed" && status != "failed" {
			s.t.Fatalf("the rollout failed: %+v\n%s", rollout, fakeRepository{s.repository}.conversation(s.number))
		}
		return rollout.Status == status
	})
	return rollout
}

func (s *plantedServer) collectForge(name, head string) {
	text := fmt.Sprint(s.repository.Comments(s.number))
	for _, check := range []string{"assize/plan", "assize/plan: app", "assize/plan: db", "assize/apply", "assize/apply: app"} {
		text += fmt.Sprint(s.repository.Check(head, check))
	}
	s.outputs = append(s.outputs, plantedOutput{name: name, text: text})
}

func (s *plantedServer) collectRuns(step string, rollout v1.Rollout, whole bool) {
	var logs, documents, pages strings.Builder
	documents.WriteString(s.callAsAdmin("GET", "/v1/rollouts/"+rollout.ID, ""))
	pages.WriteString(s.readPage("/rollouts/" + rollout.ID))
	for _, stack := range rollout.Stacks {
		if stack.Run == "" {
			continue
		}
		logs.WriteString(s.run(*assize, "run", "logs", stack.Run))
		documents.WriteString(s.run(*assize, "run", "show", stack.Run))
		for _, part := range []string{"", "/changes", "/policy"} {
			documents.WriteString(s.callAsAdmin("GET", "/v1/runs/"+stack.Run+part, ""))
		}
		pages.WriteString(s.readPage("/app/default/any/runs/" + stack.Run))
	}
	if !slices.ContainsFunc(rollout.Stacks, func(stack v1.RolloutStack) bool { return stack.Key == "app" && stack.Run != "" }) {
		s.t.Fatalf("app has no run: %+v", rollout)
	}
	s.outputs = append(s.outputs,
		plantedOutput{name: "the logs of the " + step, text: logs.String(), whole: whole},
		plantedOutput{name: "the API's answers about the " + step, text: documents.String()},
		plantedOutput{name: "the pages of the " + step, text: pages.String(), whole: whole})
}

func (s *plantedServer) readPage(path string) string {
	response, err := s.client.Get("https://" + s.host + path)
	s.check(err)
	defer response.Body.Close()
	page, err := io.ReadAll(response.Body)
	s.check(err)
	if response.StatusCode != 200 || response.Request.URL.Path == "/login" {
		s.t.Fatalf("%s: %s at %s", path, response.Status, response.Request.URL)
	}
	return string(page)
}

func (s *plantedServer) state(stack string) string { return s.journey.state("GET", stack, "") }
