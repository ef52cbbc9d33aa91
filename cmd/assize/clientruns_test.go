//go:build integration

package main

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/rogpeppe/go-internal/testscript"
)

// TestClientRuns drives remote runs on one server with go-tfe's tests, and with scripts
// for tofu and terraform.
func TestClientRuns(t *testing.T) {
	t.Parallel()
	hooks := &webhookRecorder{}
	receiver, noReleases := httptest.NewServer(hooks), httptest.NewServer(http.NotFoundHandler())
	t.Cleanup(func() { receiver.CloseClientConnections(); receiver.Close() })
	t.Cleanup(noReleases.Close)
	// A module's source needs a host with a dot.
	s := newSite(t, "--listen", "127.0.0.1:0", "--default-execution-mode", "remote", "--run-capacity", "16",
		"--tool-mirror", noReleases.URL, "--provider-mirror", filepath.Join("..", "..", ".bin", "mirror"),
		"--allow-network", receiver.Listener.Addr().String())
	s.http.Transport = retryingTransport{s.http.Transport.(*http.Transport)}
	group := concurrentT{T: t, running: &sync.WaitGroup{}, slots: make(chan struct{}, 16)}
	defer group.running.Wait()
	deadline, _ := t.Deadline()
	recent := tagValues(t)
	for _, pair := range clientPairs() {
		tool, block := pair.tool, pair.block
		c := runClient{client{site: s, tool: tool, block: block, tagValues: recent}, receiver.URL}
		group.prefix = tool + "/" + block + "/"
		testscript.RunT(group, testscript.Params{
			Files: clientRunScripts(t, pair), RequireExplicitExec: true, RequireUniqueNames: true,
			Condition: c.condition, Setup: c.setup, Deadline: deadline,
			Cmds: map[string]func(*testscript.TestScript, bool, []string){
				"exits": cmdExits, "init": c.init, "api": c.cmdAPI, "create": c.cmdCreate, "await": c.awaitStatus, "capture": captureOutput,
				"start": startTool, "expect": expectOutput, "answer": answerPrompt, "interrupt": interruptTool, "finish": finishTool,
				"notified": hooks.awaitNotification,
			},
		})
	}
	group.prefix = "go-tfe/"
	runGoTFE(group, s)
}

// clientRunScripts returns the paths of a pair's scripts. Without CONFORMANCE=all, Terraform
// runs only an apply and the scripts that depend on the tool or the block.
func clientRunScripts(t *testing.T, pair clientPair) []string {
	t.Helper()
	paths, err := filepath.Glob(filepath.Join("testdata", "clientruns", "*.txtar"))
	if err != nil {
		t.Fatal(err)
	}
	if pair.tool != "terraform" || os.Getenv("CONFORMANCE") == "all" {
		return paths
	}

	sample := []string{"apply.txtar", "inputs.txtar", "options.txtar", "override.txtar", "saved.txtar"}
	return slices.DeleteFunc(paths, func(path string) bool { return !slices.Contains(sample, filepath.Base(path)) })
}

// A concurrentT runs subtests regardless of -parallel, because clients mostly sleep
// between polls.
type concurrentT struct {
	*testing.T
	prefix  string
	running *sync.WaitGroup
	slots   chan struct{}
}

func (c concurrentT) Parallel()     {}
func (c concurrentT) Verbose() bool { return testing.Verbose() }

func (c concurrentT) Run(name string, test func(testscript.T)) {
	c.start(name, func(t *testing.T) { test(concurrentT{T: t}) })
}

func (c concurrentT) start(name string, test func(*testing.T)) {
	c.slots <- struct{}{}
	c.running.Go(func() {
		defer func() { <-c.slots }()
		c.T.Run(c.prefix+name, test)
	})
}

// A runClient gives each script its own organisation.
type runClient struct {
	client
	webhook string
}

func (c runClient) setup(e *testscript.Env) error {
	c.organisation = c.tool + "-" + c.block + strings.TrimPrefix(filepath.Base(e.WorkDir), "script")
	c.createOrganisation(e.T().(concurrentT).T, c.organisation)
	err := c.client.setup(e)
	e.Setenv("TF_INPUT", "1")
	e.Setenv("ASSIZE_SERVER_URL", "https://"+c.host)
	e.Setenv("ASSIZE_API_KEY", c.token)
	e.Setenv("ASSIZE_ORGANISATION", c.organisation)
	e.Setenv("WEBHOOK", c.webhook)
	e.Values[toolSessionKey{}] = &toolSession{}
	return err
}

func (c runClient) condition(word string) (bool, error) {
	if word == "saved-plans" { // the fallback Terraform 1.5.7 has none
		return c.block == "cloud" && (c.tool == "tofu" || c.tagValues), nil
	}
	return c.client.condition(word)
}

// init connects the current directory to a workspace and sets $WS to its ID: init NAME.
// It first writes main.tf from main.tf.in, if that exists, with variables expanded.
func (c runClient) init(ts *testscript.TestScript, _ bool, args []string) {
	if text, err := os.ReadFile(ts.MkAbs("main.tf.in")); err == nil {
		ts.Check(os.WriteFile(ts.MkAbs("main.tf"), []byte(os.Expand(string(text), ts.Getenv)), 0o644))
	}
	c.organisation = ts.Getenv("ORG")
	c.writeBlock(ts, false, []string{"name", args[0]})
	ts.Check(ts.Exec(c.tool, "init"))
	ts.Setenv("WS", filepath.Base(c.findWorkspace(ts, args[0])))
}

// cmdAPI prints the response to a request with $ASSIZE_API_KEY: api METHOD PATH|URL [BODY|@FILE].
// Variables in BODY are expanded.
func (c runClient) cmdAPI(ts *testscript.TestScript, neg bool, args []string) {
	address, body := args[1], os.Expand(strings.Join(args[2:], ""), ts.Getenv)
	if !strings.HasPrefix(address, "https://") {
		address = "/api/v2/" + address
	}
	if file, ok := strings.CutPrefix(body, "@"); ok {
		body = ts.ReadFile(file)
	}
	caller := site{host: c.host, http: c.http, token: ts.Getenv("ASSIZE_API_KEY")}
	response, err := caller.adminRequest(args[0], address, body)
	if (err != nil) != neg {
		ts.Fatalf("unexpected response: %s (%v)", response, err)
	}
	_, err = ts.Stdout().Write(response)
	ts.Check(err)
}

// cmdCreate creates a resource: create PATH TYPE ATTRIBUTES [RELATIONSHIPS], both without braces.
func (c runClient) cmdCreate(ts *testscript.TestScript, neg bool, args []string) {
	c.cmdAPI(ts, neg, []string{"POST", args[0],
		fmt.Sprintf(`{"data":{"type":%q,"attributes":{%s},"relationships":{%s}}}`, args[1], args[2], strings.Join(args[3:], ","))})
}

// awaitStatus waits until the newest run of $WS that is not plan-only has a status, and sets
// $RUN to its ID: await STATUS. To wait for another run: await STATUS RUN.
func (c runClient) awaitStatus(ts *testscript.TestScript, _ bool, args []string) {
	path := "/api/v2/workspaces/" + ts.Getenv("WS") + "/runs?page[size]=1"
	if len(args) > 1 {
		path = "/api/v2/runs/" + args[1]
	}
	text := pollFor(ts, `"status":"`+args[0]+`"`, func() string {
		response, err := c.adminRequest("GET", path, "")
		ts.Check(err)
		return string(response)
	})
	ts.Setenv("RUN", firstGroup(ts, `"(run-[0-9a-f]{32})"`, text))
}

// A webhookRecorder keeps the notifications that it receives. It never answers /hang.
type webhookRecorder struct {
	mu   sync.Mutex
	text string
}

func (h *webhookRecorder) ServeHTTP(_ http.ResponseWriter, r *http.Request) {
	if r.URL.Path == "/hang" {
		<-r.Context().Done()
		return
	}
	body, _ := io.ReadAll(r.Body)
	h.mu.Lock()
	defer h.mu.Unlock()
	h.text += string(body) + "\n"
}

// awaitNotification prints all notifications once one matches: notified PATTERN.
func (h *webhookRecorder) awaitNotification(ts *testscript.TestScript, _ bool, args []string) {
	fmt.Fprint(ts.Stdout(), pollFor(ts, args[0], func() string {
		h.mu.Lock()
		defer h.mu.Unlock()
		return h.text
	}))
}

// A retryingTransport repeats a request after a 429, as go-tfe does.
type retryingTransport struct{ *http.Transport }

func (t retryingTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	for retries := 30; ; retries-- {
		response, err := t.Transport.RoundTrip(r)
		if err != nil || response.StatusCode != http.StatusTooManyRequests || r.GetBody == nil || retries == 0 {
			return response, err
		}
		response.Body.Close()
		r = r.Clone(r.Context())
		if r.Body, err = r.GetBody(); err != nil {
			return nil, err
		}
	}
}
