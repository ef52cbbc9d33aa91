//go:build integration

package migrate

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/assize-iac/assize/api/client"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/convert/migrate/migratetest"
	"github.com/assize-iac/assize/internal/convert/origin"
	"github.com/assize-iac/assize/internal/server/daemon/daemontest"
)

// A move is a source and a new organisation on the shared server.
type move struct {
	*testing.T
	Destination
	address, token string
	database       string
	options        Options
}

func (m *move) must(err error) {
	m.Helper()
	if err != nil {
		m.Fatal(err)
	}
}

func (m *move) run(ctx context.Context, dryRun bool) (*Report, error) {
	source, err := origin.OpenOrganisation(ctx, m.address, func(string) string { return m.token })
	if err != nil {
		return nil, err
	}
	migration, err := Read(ctx, source, m.Destination, m.options)
	if err != nil {
		return nil, err
	}
	return migration.runPass(ctx, dryRun)
}

// copyAndCheck copies, and requires the given failures and a plan that has predicted the result.
func (m *move) copyAndCheck(failures ...string) *Report {
	m.Helper()
	plan, err := m.run(m.Context(), true)
	m.must(err)
	report, err := m.run(m.Context(), false)
	m.must(err)
	var got []string
	for _, o := range report.NotCopied {
		if o.Failed {
			got = append(got, o.Kind+" "+o.Name)
		}
	}
	if !slices.Equal(got, failures) {
		m.Fatalf("failed: %q, want %q\n%+v", got, failures, report.NotCopied)
	}
	if diff := cmp.Diff(plan.Objects, report.Objects); diff != "" && len(failures) == 0 {
		m.Errorf("-plan +result:\n%s", diff)
	}
	return report
}

func (m *move) findStack(name string) origin.Resource {
	m.Helper()
	stack, err := m.getResource(m.Context(), m.organisationPath("workspaces/"+name))
	m.must(err)
	return stack
}

// expectResponse requires texts in the response for a path. {NAME} stands for a stack's ID.
func (m *move) expectResponse(path string, texts ...string) {
	m.Helper()
	ids := strings.NewReplacer("{network}", m.findStack("network").ID, "{app}", m.findStack("app").ID, "{org}", m.Organisation)
	res, err := m.Do(m.Context(), http.MethodGet, "/api/v2/"+ids.Replace(path), "", nil)
	m.must(err)
	defer res.Body.Close()
	body, err := io.ReadAll(res.Body)
	m.must(err)
	for _, text := range texts {
		if !strings.Contains(string(body), ids.Replace(text)) {
			m.Errorf("%s lacks %s:\n%s", path, text, body)
		}
	}
}

func (m *move) expectRefusal(stack, text string) {
	m.Helper()
	err := m.Ask(m.Context(), v1.CreateRun{Stack: m.findStack(stack).ID, PlanOnly: true}, nil)
	if err == nil || !strings.Contains(err.Error(), text) {
		m.Errorf("a run of %s: %v, want %q", stack, err, text)
	}
}

func (m *move) stateSerials(stack string) (serials []int64) {
	m.Helper()
	var page v1.Page[v1.StateVersion]
	m.must(m.Ask(m.Context(), v1.ListStateVersions{Stack: m.findStack(stack).ID}, &page))
	for _, version := range page.Items {
		serials = append(serials, version.Serial)
	}
	return serials
}

func (m *move) importState(stack, state string) {
	m.Helper()
	m.must(m.Ask(m.Context(), v1.ImportState{Stack: m.findStack(stack).ID, Body: strings.NewReader(state)}, nil))
}

func TestMigrate(t *testing.T) {
	dir := t.TempDir()
	donor := migratetest.Start(migratetest.Options{}) // every source has the same certificate
	donor.Close()
	files := migratetest.PolicyFiles()
	files["ca.pem"] = string(donor.Certificate())
	for name, content := range files {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	t.Setenv("SSL_CERT_FILE", filepath.Join(dir, "ca.pem"))
	server := daemontest.Start(t, daemontest.Options{})
	c, err := client.New(client.Server{URL: server.URL, Token: server.Token, CA: server.CA})
	if err != nil {
		t.Fatal(err)
	}
	start := func(t *testing.T, organisation string, o migratetest.Options) (*move, *migratetest.Source) {
		source := migratetest.Start(o)
		t.Cleanup(source.Close)
		m := &move{T: t, Destination: Destination{Client: c, Organisation: organisation}, address: source.Address(), token: migratetest.Token,
			database: server.Database, options: Options{Parallel: 2, PolicySets: map[string]string{"uploaded": dir}}}
		m.must(c.Ask(t.Context(), v1.CreateOrganisation{Name: organisation}, nil))
		return m, source
	}

	t.Run("everything, and on from Assize", func(t *testing.T) {
		m, source := start(t, "first", migratetest.Options{PageSize: 2})
		m.options.History = 1
		checkEverything(m)
		if writes := source.Writes(); len(writes) > 0 {
			t.Errorf("the source was changed: %q", writes)
		}
		target, _ := url.Parse(server.URL)
		proxy := httputil.NewSingleHostReverseProxy(target)
		proxy.Transport = server.Client(t).Transport
		front := httptest.NewTLSServer(proxy) // for its certificate
		defer front.Close()
		next, _ := start(t, "second", migratetest.Options{})
		next.address, next.token = "tfe://"+front.Listener.Addr().String()+"/first", server.Token
		next.options.History, next.options.PolicySets = 1, nil
		project := v1.VariableChanges{Set: []v1.VariableValue{{VariableName: v1.VariableName{Key: "of_project"}, Value: "kept"}}}
		m.must(c.Ask(t.Context(), v1.ChangeProjectVariables{Project: m.findStack("app").One("project").ID, VariableChanges: project}, nil))
		checkEverything(next)
		next.expectResponse("workspaces/{app}/vars", `"of_project"`, `"kept"`)
		plan, err := next.run(t.Context(), true)
		next.must(err)
		next.expectReason(plan, "variable scope app: of_project", "new stacks lack it")
		testSourceChanges(m, next)
		next.options.LockSource = true
		next.copyAndCheck()
		next.copyAndCheck() // finds its own locks
		m.expectResponse("workspaces/{app}", `"locked":true`)
	})
	t.Run("interrupted", func(t *testing.T) { testInterrupted(t, start) })
	t.Run("repeated", func(t *testing.T) { testRepeated(start(t, "repeated", migratetest.Options{})) })
	t.Run("removals", func(t *testing.T) { testRemovals(start(t, "removals", migratetest.Options{})) })
	t.Run("unenforced sets", func(t *testing.T) { testUnenforcedSets(t, start) })
	t.Run("free plan", func(t *testing.T) { testFreePlan(t, start) })
	t.Run("hidden lists", func(t *testing.T) { testHiddenLists(t, start) })
	t.Run("incomplete", func(t *testing.T) { testIncomplete(t, start) })
}

type starter func(*testing.T, string, migratetest.Options) (*move, *migratetest.Source)

// checkEverything copies the whole test organisation, and loads its secrets.
func checkEverything(m *move) {
	report := m.copyAndCheck()
	m.expectResponse("workspaces/{network}?include=project", `"execution-mode":"remote"`, `"working-directory":"envs/prod"`, `"tool":"terraform"`,
		`"auto-apply":true`, `"terraform-version":"\u003e= 1.5.0"`, `"name":"Platform"`, `"current-configuration-version"`)
	m.expectResponse("workspaces/{app}", `"identifier":"acme/infra"`, `"/envs/**"`, `"queue-all-runs":true`)
	var links v1.Page[v1.Link]
	m.must(m.Ask(m.Context(), v1.ListLinks{Organisation: m.Organisation}, &links))
	if !slices.ContainsFunc(links.Items, func(l v1.Link) bool { return l.Name == "app" && strings.Contains(l.Problem, "not connected") }) {
		m.Errorf("app does not wait for its repository: %+v", links.Items)
	}
	m.expectResponse("organizations/{org}/workspaces/unused?include=agent_pool", `"execution-mode":"agent"`)
	m.expectResponse("organizations/{org}/agent-pools", `"datacentre"`, m.findStack("unused").ID)
	m.expectResponse("workspaces/{network}/effective-tag-bindings", `"legacy"`, `"key":"env","value":"prod"`, `"key":"cost-centre","value":"42"`)
	m.expectResponse("workspaces/{network}/all-vars", `"eu-west-1"`, `"hcl":true,"key":"zones"`, `"TIER"`, `"platform"`, `"value-missing":true`)
	m.expectResponse("workspaces/{network}/relationships/remote-state-consumers", `"{app}"`)
	m.expectResponse("workspaces/{app}/run-triggers?filter[run-trigger][type]=inbound", `"sourceable-name":"network"`)
	m.expectResponse("workspaces/{network}/notification-configurations", `"https://127.0.0.1:9/hook"`, `"run:errored"`, `"bob@example.com"`)
	m.expectResponse("team-workspaces?filter[workspace][id]={network}", `"access":"write"`, `"access":"custom"`, `"runs":"plan"`)
	m.expectResponse("team-projects?filter[project][id]="+m.findStack("network").One("project").ID, `"access":"read"`)
	m.expectResponse("organizations/{org}/teams?filter[names]=developers&include=organization_memberships", `"bob@example.com"`)
	m.expectResponse("organizations/{org}/policy-sets?search[name]=baseline", `"policy-count":1`, `"overridable":true`, m.findStack("unused").ID)
	m.expectResponse("organizations/{org}/policy-sets?search[name]=uploaded&include=current_version", `"{app}"`, `"status":"ready"`)
	m.expectResponse("organizations/{org}/policies", `"mode":"mandatory"`, `"data.terraform.baseline.deny"`)
	m.expectResponse("organizations/{org}/registry-modules", `"setup_complete"`, `"1.0.0"`, `"1.1.0"`, `"acme/terraform-aws-vpc"`)
	m.expectResponse("organizations/{org}/policy-sets?search[name]=from-git", `"acme/policies"`, `"/production"`)
	if got := m.stateSerials("network"); !slices.Equal(got, []int64{3, 2}) {
		m.Errorf("serials %v, want 3 and 2", got)
	}
	m.expectResponse("workspaces/{app}", `"ingress-submodules":false`)
	if m.token == migratetest.Token {
		m.expectReason(report, "configuration network", "last complete apply")
		for _, name := range []string{"cost-limit", "costs", "scanner", "community/eks/aws", "vpc/aws 2.0.0", "acme/infra"} {
			if !slices.ContainsFunc(report.NotCopied, func(o Omission) bool { return o.Name == name }) {
				m.Errorf("%s is not listed in %+v", name, report.NotCopied)
			}
		}
	}
	if second := m.copyAndCheck(); second.HasChanges() || strings.Contains(fmt.Sprint(second.NotCopied), "--overwrite") {
		m.Errorf("a repetition finds differences: %+v\n%+v", second.Objects, second.NotCopied)
	}

	if second := m.copyAndCheck(); !cmp.Equal(second.Secrets, report.Secrets) {
		m.Errorf("the second template has %v, want %v", second.Secrets, report.Secrets)
	}
	m.expectRefusal("network", "2 sensitive variables: TF_VAR_token (env), password")
	m.expectRefusal("app", "1 sensitive variable: TF_VAR_token")
	filled := strings.ReplaceAll(string(renderTemplate(m.Organisation, report.Secrets)), "value: ''", "value: 'canary'")
	template, err := ReadTemplate("", strings.NewReader(filled))
	m.must(err)
	loaded, err := m.LoadSecrets(m.Context(), template)
	m.must(err)
	i := slices.IndexFunc(loaded, func(l Loaded) bool { return l.SSHKey != "" })
	if !strings.Contains(loaded[i].Error, "must be a private key") {
		m.Errorf("an invalid SSH key: %+v", loaded[i])
	}
	template.Entries[i].value = func() string {
		return "-----BEGIN PRIVATE KEY-----\n" + strings.Repeat("AAAA\n", 800) + "-----END PRIVATE KEY-----"
	}
	loaded, err = m.LoadSecrets(m.Context(), template)
	m.must(err)
	if text, _ := json.Marshal(loaded); strings.Count(string(text), `"outcome":"set"`) != 4 || strings.Contains(string(text), "canary") {
		m.Errorf("loaded %s", text)
	}
	var other v1.SSHKey
	unused := m.findStack("unused")
	m.must(m.Ask(m.Context(), v1.CreateSSHKey{Organisation: m.Organisation, Name: "other", Value: template.Entries[i].value()}, &other))
	m.must(m.assignSSHKey(m.Context(), unused.ID, other.ID))
	loaded, err = m.LoadSecrets(m.Context(), template)
	m.must(err)
	if loaded[i].Outcome != SecretSet || loaded[i].Detail != "unused keeps its other key" {
		m.Errorf("an existing SSH key is not replaced, or is assigned again: %+v", loaded)
	}
	m.must(m.assignSSHKey(m.Context(), unused.ID, unused.One("ssh-key").ID))
	m.sendRequest(http.MethodDelete, joinPath("ssh-keys", other.ID), nil)
	if m.findStack("unused").One("ssh-key").ID == "" || len(m.copyAndCheck().Secrets) > 0 {
		m.Error("the SSH key is not assigned, or a value is still missing")
	}
}

// testInterrupted stops at each download in turn, which leaves an object without its content.
func testInterrupted(t *testing.T, start starter) {
	var stop atomic.Pointer[context.CancelFunc]
	var downloads, stopAt atomic.Int64
	m, _ := start(t, "interrupted", migratetest.Options{Intercept: func(w http.ResponseWriter, r *http.Request) bool {
		if !strings.HasPrefix(r.URL.Path, "/v1/object") || downloads.Add(1) != stopAt.Load() {
			return false
		}
		(*stop.Load())()
		return true
	}})
	m.options.History, m.options.Parallel = 2, 1
	for n := int64(1); ; n++ {
		ctx, cancel := context.WithCancel(t.Context())
		stop.Store(&cancel)
		downloads.Store(0)
		stopAt.Store(n)
		_, err := m.run(ctx, false)
		cancel()
		if err == nil {
			break
		}
		if !strings.Contains(err.Error(), "interrupted") {
			t.Fatal(err)
		}
		m.expectRefusal("network", "the migration of stack network is incomplete")
	}
	stopAt.Store(0)
	if report := m.copyAndCheck(); report.HasChanges() || !slices.Equal(m.stateSerials("app"), []int64{3, 2, 1}) {
		t.Errorf("serials %v after %+v", m.stateSerials("app"), report.Objects)
	}
	m.expectRefusal("network", "sensitive variables")
}

func testRepeated(m *move, source *migratetest.Source) {
	m.options.Workspaces = []string{"net*"}
	m.expectReason(m.copyAndCheck(), "earlier state all of acme", "--history")
	if listed := fmt.Sprint(m.copyAndCheck().NotCopied); strings.Contains(listed, "--history") {
		m.Errorf("a repetition advises --history: %s", listed)
	}
	m.options.Workspaces = nil
	m.copyAndCheck()
	m.expectResponse("workspaces/{network}/relationships/remote-state-consumers", `"{app}"`)

	source.Apply("network", 5)
	m.importState("app", migratetest.State("app", 4))
	m.must(m.Ask(m.Context(), v1.SetVariable{Stack: m.findStack("app").ID, Key: "region", Value: "edited"}, nil))
	m.expectListed(m.copyAndCheck(), true, "state app")
	m.expectResponse("workspaces/{app}/vars", `"edited"`)
	if network, app := m.stateSerials("network"), m.stateSerials("app"); network[0] != 5 || app[0] != 4 {
		m.Errorf("serials %v and %v, want the newer state of each side", network, app)
	}

	// Each side has now applied something that the other lacks.
	source.Apply("app", 9)
	source.Apply("network", 6)
	m.importState("network", migratetest.State("network", 7))
	m.options.Overwrite, m.options.LockSource = true, true
	for range 2 {
		m.copyAndCheck("state app", "state network")
	}
	m.expectResponse("workspaces/{app}/vars", `"eu-west-1"`)
	m.expectResponse("organizations/{org}/teams?filter[names]=owners&include=organization_memberships", `"manage-membership":true`, `"ada@example.com"`)
	if network, app := m.stateSerials("network"), m.stateSerials("app"); network[0] != 7 || app[0] != 4 {
		m.Errorf("serials %v and %v, want both unchanged", network, app)
	}
	if writes := source.Writes(); len(writes) != 6 || !strings.HasSuffix(writes[0], "/actions/lock") {
		m.Errorf("writes at the source: %q", writes)
	}

	// The hint's way out of a divergence ends the failure.
	for stack, serial := range map[string]int{"app": 9, "network": 6} {
		m.must(m.Ask(m.Context(), v1.ImportState{Stack: m.findStack(stack).ID, Force: true, Body: strings.NewReader(migratetest.State(stack, serial))}, nil))
	}
	m.copyAndCheck()
	testRollbacks(m, source)
	testRenamedSets(m)
	testPrecedence(m, source)
}

func testIncomplete(t *testing.T, start starter) {
	m, _ := start(t, "incomplete", migratetest.Options{Intercept: func(w http.ResponseWriter, r *http.Request) bool {
		hidden := r.URL.Path == "/api/v2/workspaces/ws-network/current-state-version"
		if hidden {
			w.WriteHeader(http.StatusNotFound)
		}
		return hidden
	}})
	m.options.PolicySets = nil
	m.must(m.Ask(t.Context(), v1.CreateStack{Organisation: m.Organisation, Name: "unused"}, nil))
	report := m.copyAndCheck("policy upload policy set uploaded", "state network", "workspace unused")
	if !slices.Equal(report.Held, []string{"app", "network"}) || m.findStack("unused").Text("working-directory") != "" {
		t.Errorf("held %q, and the other stack is %+v", report.Held, m.findStack("unused"))
	}
	m.expectRefusal("app", "incomplete")
	m.must(m.Release(t.Context(), m.findStack("app").ID))
	m.expectRefusal("app", "TF_VAR_token")
}
