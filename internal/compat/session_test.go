//go:build integration

package compat

import (
	"archive/zip"
	"bufio"
	"crypto/tls"
	"crypto/x509"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"
)

// A session runs commands in a temporary directory with a clean environment.
type session struct {
	t   *testing.T
	dir string
	env []string

	// Set once a server has started.
	url  string
	http *http.Client
}

func newSession(t *testing.T) *session {
	return &session{t: t, dir: t.TempDir(), env: []string{
		"PATH=" + absPath(t, "../../.bin") + string(os.PathListSeparator) + os.Getenv("PATH"),
		"HOME=" + t.TempDir(), "USER=tester", "CHECKPOINT_DISABLE=1", "TF_CLI_CONFIG_FILE=" + os.DevNull,
	}}
}

func (s *session) setenv(entries ...string)    { s.env = append(s.env, entries...) }
func (s *session) readFile(name string) string { return readFile(s.t, s.dir, name) }
func (s *session) writeFile(name, text string) { writeFile(s.t, filepath.Join(s.dir, name), text) }

func (s *session) newCommand(program string, args ...string) *exec.Cmd {
	cmd := exec.Command(program, args...)
	cmd.Dir, cmd.Env = s.dir, s.env
	if program == binary {
		cmd.Args[0] = "assize" // the local log stores it, and a fixture must not hold a path of this machine
	}
	return cmd
}

// exec runs a program and requires an exit code.
func (s *session) exec(code int, program string, args ...string) (stdout, stderr string) {
	s.t.Helper()
	var out, errs strings.Builder
	cmd := s.newCommand(program, args...)
	cmd.Stdout, cmd.Stderr = &out, &errs
	if err := cmd.Run(); cmd.ProcessState.ExitCode() != code {
		s.t.Fatalf("%s: %v, want exit code %d\n%s%s", cmd, err, code, &out, &errs)
	}
	return out.String(), errs.String()
}

// runAssize runs a command line that must succeed, and returns its standard output.
func (s *session) runAssize(line string) string {
	s.t.Helper()
	out, _ := s.exec(0, binary, strings.Fields(line)...)
	return out
}

// expectOutput runs an assize command line and requires an exit code and a text in its output.
func (s *session) expectOutput(code int, line, want string) {
	s.t.Helper()
	if out, errs := s.exec(code, binary, strings.Fields(line)...); !strings.Contains(out+errs, want) {
		s.t.Errorf("assize %s: output lacks %q:\n%s%s", line, want, out, errs)
	}
}

// expectFile requires a text in a file.
func (s *session) expectFile(name, want string) {
	s.t.Helper()
	if text := s.readFile(name); !strings.Contains(text, want) {
		s.t.Errorf("%s lacks %q:\n%s", name, want, text)
	}
}

func (s *session) waitUntil(what string, check func() (got any, done bool)) {
	s.t.Helper()
	for deadline := time.Now().Add(5 * time.Minute); ; time.Sleep(300 * time.Millisecond) {
		got, done := check()
		if done {
			return
		}
		if time.Now().After(deadline) {
			s.t.Fatalf("timed out waiting for %s:\n%+v", what, got)
		}
	}
}

// awaitOutput repeats an assize command line until it prints a text.
func (s *session) awaitOutput(line, want string) {
	s.t.Helper()
	s.waitUntil(want+" from assize "+line, func() (any, bool) {
		out := s.runAssize(line)
		return out, strings.Contains(out, want)
	})
}

// startServer starts a server on a database and the directory data, and logs in as its administrator.
func (s *session) startServer(database string, flags ...string) (stop func()) {
	s.t.Helper()
	s.setenv("DATABASE_URL="+database, "ASSIZE_ARTIFACTS="+filepath.Join(s.dir, "data/artifacts"), "ASSIZE_ARTIFACT_KEY="+artifactKey)
	cmd := s.newCommand(binary, append([]string{"server", "--data", "data", "--listen", "127.0.0.1:0", "--log-level", "warn"}, flags...)...)
	var log strings.Builder
	cmd.Stderr = &log
	out, err := cmd.StdoutPipe()
	must(s.t, err)
	must(s.t, cmd.Start())
	stop = s.stopFunc(cmd, &log)
	line, _ := bufio.NewReader(out).ReadString('\n')
	url, ready := strings.CutPrefix(strings.TrimSpace(line), "Assize is ready at ")
	if !ready {
		stop()
		s.t.Fatalf("the server did not start: %s%s", line, &log)
	}
	s.url, s.http = url, http.DefaultClient
	if strings.HasPrefix(url, "https:") {
		roots := x509.NewCertPool()
		roots.AppendCertsFromPEM([]byte(s.readFile("data/ca.pem")))
		s.http = &http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots}}}
		s.setenv("ASSIZE_CA=" + filepath.Join(s.dir, "data/ca.pem"))
	}
	s.setenv("ASSIZE_SERVER_URL="+url, "ASSIZE_API_KEY="+s.readToken("data/admin-token"))
	return stop
}

// stopFunc returns a function that stops a started process. The end of the test calls it too.
func (s *session) stopFunc(cmd *exec.Cmd, log *strings.Builder) func() {
	stop := func() {
		_ = cmd.Process.Signal(syscall.SIGTERM) // fails if already stopped
		_ = cmd.Wait()
	}
	s.t.Cleanup(func() {
		stop()
		if s.t.Failed() {
			s.t.Logf("%s:\n%s", cmd, log)
		}
	})
	return stop
}

// toolWrapper runs the nearest pinned-tofu above itself. Its text must not change: recorded plans bind its digest.
const toolWrapper = `#!/bin/sh
dir=$(cd "${0%/*}" && pwd)
while [ -n "$dir" ] && [ ! -e "$dir/pinned-tofu" ]; do dir=${dir%/*}; done
exec "$dir/pinned-tofu" "$@"
`

// wrapTool puts toolWrapper first in PATH as tofu. A plan binds the digest of its tool, and the digest of
// the pinned OpenTofu depends on where it was built.
func (s *session) wrapTool() {
	dir := s.t.TempDir()
	must(s.t, os.WriteFile(filepath.Join(dir, "tofu"), []byte(toolWrapper), 0o755))
	must(s.t, os.Symlink(absPath(s.t, "../../.bin/tofu"), filepath.Join(filepath.Dir(dir), "pinned-tofu")))
	s.setenv("PATH=" + dir + string(os.PathListSeparator) + os.Getenv("PATH"))
}

func (s *session) readToken(file string) string { return strings.TrimSpace(s.readFile(file)) }

// approveAs runs a command line as a new owner, because the administrator's approval of its own work does not count.
func (s *session) approveAs(user, line string) {
	s.t.Helper()
	s.setenv("ASSIZE_API_KEY=" + strings.TrimSpace(s.runAssize("member create "+user+" --team owners")))
	s.runAssize(line)
	s.setenv("ASSIZE_API_KEY=" + s.readToken("data/admin-token"))
}

// adminRequest sends a request as the administrator, requires a status and returns the body.
func (s *session) adminRequest(status int, method, path, body string) string {
	s.t.Helper()
	req, err := http.NewRequestWithContext(s.t.Context(), method, s.url+path, strings.NewReader(body))
	must(s.t, err)
	req.Header.Set("Content-Type", "application/vnd.api+json")
	req.Header.Set("Authorization", "Bearer "+s.readToken("data/admin-token"))
	if strings.HasPrefix(path, "/state/") {
		req.SetBasicAuth("token", s.readToken("data/admin-token"))
	}
	res, err := s.http.Do(req)
	must(s.t, err)
	defer res.Body.Close()
	data, err := io.ReadAll(res.Body)
	if err != nil || res.StatusCode != status {
		s.t.Fatalf("%s %s: %s, %v, want %d\n%s", method, path, res.Status, err, status, data)
	}
	return string(data)
}

// packDirectory archives the session's directory. Loose files would be hidden by the .gitignore files among them.
func (s *session) packDirectory(path string) {
	s.t.Helper()
	var data strings.Builder
	w := zip.NewWriter(&data)
	must(s.t, w.AddFS(os.DirFS(s.dir)))
	must(s.t, w.Close())
	writeFile(s.t, path, data.String())
}

func (s *session) unpackDirectory(path string) {
	s.t.Helper()
	r, err := zip.OpenReader(path)
	must(s.t, err)
	defer r.Close()
	must(s.t, os.CopyFS(s.dir, r))
	for _, f := range r.File {
		must(s.t, os.Chmod(filepath.Join(s.dir, f.Name), f.Mode().Perm()))
	}
}
