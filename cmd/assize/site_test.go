//go:build integration

package main

import (
	"bufio"
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/assize-iac/assize/internal/support/tooltest"
)

// A site is a running `assize server` with its own data directory.
type site struct {
	data  string // directory
	host  string // and port
	token string // of the administrator
	ca    string // the file with the certificate authority
	http  *http.Client

	flags   []string
	env     []string
	process *exec.Cmd
	untie   func() // call after the server has exited
	log     string // file
	mayFail bool   // the test injects faults, so logged errors are expected
}

// newSite starts a server and stops it when the test ends. The server must not log an error.
func newSite(t *testing.T, flags ...string) *site {
	t.Helper()
	return newSiteWithEnv(t, nil, flags...)
}

func newSiteWithEnv(t *testing.T, env []string, flags ...string) *site {
	t.Helper()
	// The Postgres user must be able to reach it, which rules out t.TempDir.
	data, err := os.MkdirTemp("", "assize-server-")
	if err == nil {
		err = os.Chmod(data, 0o711)
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = os.RemoveAll(data) })
	s := &site{data: data, flags: flags, env: env, host: "localhost:0", ca: filepath.Join(data, "ca.pem"), log: filepath.Join(t.TempDir(), "log")}
	t.Cleanup(func() {
		log, _ := os.ReadFile(s.log)
		if t.Failed() {
			t.Logf("the server's log:\n%s", lastBytes(log, 8<<10))
		}
		if wrong := errorLine.Find(log); wrong != nil && !s.mayFail {
			t.Errorf("error in the server's log: %s", wrong)
		}
	})
	if err := s.start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := s.stop(); err != nil {
			t.Error(err)
		}
		s.assertNoLeak(t)
	})
	token, err := os.ReadFile(filepath.Join(data, "admin-token"))
	if err != nil {
		t.Fatal(err)
	}
	s.token = strings.TrimSpace(string(token))
	return s
}

// assertNoLeak searches the server's artifacts, database files and log for the canary, plain and in
// base64.
func (s *site) assertNoLeak(t *testing.T) {
	t.Helper()
	secrets := [][]byte{[]byte(canary)}
	for shift := range 3 {
		text := base64.RawStdEncoding.EncodeToString([]byte(strings.Repeat("x", shift) + canary))
		secrets = append(secrets, []byte(text[shift+1:len(text)-1]))
	}
	files := []string{s.log}
	err := filepath.WalkDir(s.data, func(path string, entry fs.DirEntry, err error) error {
		if err == nil && entry.Type().IsRegular() {
			files = append(files, path)
		}
		return err
	})
	if err != nil {
		t.Error(err)
	}
	for _, path := range files {
		text, err := os.ReadFile(path)
		if err != nil {
			t.Error(err)
		}
		for _, secret := range secrets {
			if bytes.Contains(text, secret) {
				t.Errorf("the secret is in %s, as %s", path, secret)
			}
		}
	}
}

// errorLine matches an error in the server's log.
var errorLine = regexp.MustCompile(`(?m)^.*level=ERROR.*$`)

func lastBytes(text []byte, most int) []byte { return text[max(0, len(text)-most):] }

// start starts the server at its previous address, and waits until it is ready.
func (s *site) start() error {
	log, err := os.OpenFile(s.log, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	if err != nil {
		return err
	}
	defer log.Close()
	bin, err := tooltest.Join("postgres")
	if err != nil {
		return err
	}
	s.process = exec.Command("assize", append([]string{"server", "--data", s.data, "--listen", s.host}, s.flags...)...)
	s.process.Env = append(os.Environ(), "ASSIZE_POSTGRES_BIN="+bin, "PATH="+filepath.Dir(bin)+string(os.PathListSeparator)+os.Getenv("PATH"))
	s.process.Env = append(s.process.Env, "ASSIZE_TOOL_MIRROR=http://localhost:0") // tests must not download releases
	s.process.Env = append(s.process.Env, s.env...)
	s.process.Stderr = log
	out, err := s.process.StdoutPipe()
	if err != nil {
		return err
	}
	if err := s.process.Start(); err != nil {
		return err
	}
	lines := bufio.NewReader(out)
	line, err := lines.ReadString('\n')
	host, ready := strings.CutPrefix(strings.TrimSpace(line), "Assize is ready at https://")
	if !ready {
		output, _ := os.ReadFile(s.log)
		return errors.Join(fmt.Errorf("the server is not ready: %q\n%s", line, lastBytes(output, 2<<10)), err, s.process.Wait())
	}
	go func() { _, _ = io.Copy(io.Discard, lines) }()
	if err := s.tieToProcess(); err != nil {
		return err
	}
	if s.http == nil {
		s.host = host
		s.http, err = trustingClient(s.ca)
	}
	return err
}

// watchdogScript stops a server and removes its data if the test dies, which closes the script's standard
// input.
const watchdogScript = `
read -r _
grep -qs -- "$2" "/proc/$1/cmdline" || exit 0
kill "$1"
while [ -e "/proc/$1" ]; do sleep 0.1; done
rm -rf "$2"`

// tieToProcess keeps the server from outliving this process.
func (s *site) tieToProcess() error {
	watch := exec.Command("/bin/sh", "-c", watchdogScript, "sh", strconv.Itoa(s.process.Process.Pid), s.data)
	stdin, err := watch.StdinPipe()
	if err == nil {
		err = watch.Start()
	}
	if err != nil {
		return err
	}
	s.untie = func() { _ = stdin.Close(); _ = watch.Wait() }
	return nil
}

// wait waits for the server to exit.
func (s *site) wait() error {
	err := s.process.Wait()
	s.untie()
	return err
}

// trustingClient returns a client that trusts only the CA in a file.
func trustingClient(ca string) (*http.Client, error) {
	pem, err := os.ReadFile(ca)
	if err != nil {
		return nil, err
	}
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(pem)
	return &http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots}}}, nil
}

// stop shuts the server down gracefully.
func (s *site) stop() error {
	s.http.CloseIdleConnections()
	if err := s.process.Process.Signal(syscall.SIGTERM); err != nil {
		return err
	}
	if err := s.wait(); err != nil {
		return fmt.Errorf("assize server: %w", err)
	}
	return nil
}

// adminRequest sends a request as the administrator, and returns the body of a successful response.
func (s *site) adminRequest(method, address, body string) ([]byte, error) {
	if strings.HasPrefix(address, "/") {
		address = "https://" + s.host + address
	}
	req, err := http.NewRequest(method, address, strings.NewReader(body))
	if err != nil {
		return nil, err
	}
	req.Header.Set("Authorization", "Bearer "+s.token)
	req.Header.Set("Content-Type", "application/vnd.api+json")
	res, err := s.http.Do(req)
	if err != nil {
		return nil, err
	}
	defer res.Body.Close()
	response, err := io.ReadAll(res.Body)
	if err == nil && res.StatusCode >= 300 {
		err = fmt.Errorf("%s %s: %s: %s", method, address, res.Status, bytes.TrimSpace(response))
	}
	return response, err
}

// getDocument returns the document at a path.
func (s *site) getDocument(path string) (doc document, err error) {
	response, err := s.adminRequest("GET", path, "")
	if err == nil {
		err = json.Unmarshal(response, &doc)
	}
	return doc, err
}

// A document holds the JSON:API fields that the tests read.
type document struct {
	Data struct {
		ID         string
		Attributes struct {
			Download string `json:"hosted-state-download-url"`
		}
	}
}

// createOrganisation creates an organisation with a secret in a variable set.
func (s *site) createOrganisation(t *testing.T, organisation string) {
	t.Helper()
	for _, request := range []struct{ path, body string }{
		{"", fmt.Sprintf(`{"type":"organizations","attributes":{"name":%q,"email":"ops@example.com"}}`, organisation)},
		{"/" + organisation + "/varsets", fmt.Sprintf(`{"type":"varsets","attributes":{"name":"all","global":true},"relationships":{"vars":{"data":[
			{"type":"vars","attributes":{"key":"secret","value":%q,"category":"terraform","sensitive":true}}]}}}`, canary)},
	} {
		if _, err := s.adminRequest("POST", "/api/v2/organizations"+request.path, `{"data":`+request.body+`}`); err != nil {
			t.Fatal(err)
		}
	}
}
