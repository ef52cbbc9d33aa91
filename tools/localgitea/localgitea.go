// Package localgitea runs a real Gitea on loopback, for tests and benchmarks.
package localgitea

import (
	"bytes"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"os/user"
	"path/filepath"
	"slices"
	"strings"
	"time"
)

const timeout = 3 * time.Minute

const config = `WORK_PATH=%s
[server]
HTTP_ADDR=127.0.0.1
HTTP_PORT=%s
ROOT_URL=%s
DISABLE_SSH=true
LFS_START_SERVER=true
OFFLINE_MODE=true
[database]
DB_TYPE=sqlite3
SQLITE_JOURNAL_MODE=WAL
SQLITE_TIMEOUT=20000
[security]
INSTALL_LOCK=true
PASSWORD_HASH_ALGO=pbkdf2$1$16
[service]
DISABLE_REGISTRATION=true
[queue]
TYPE=channel
[queue.pr_patch_checker]
TYPE=%s
[indexer]
ISSUE_INDEXER_TYPE=db
[webhook]
ALLOWED_HOST_LIST=loopback
[cron.update_checker]
ENABLED=false
[log]
LEVEL=warn
logger.access.MODE=requests
ACCESS_LOG_TEMPLATE={{.Identity}} {{.Ctx.Req.Method}} {{.Ctx.Req.URL.Path}}
[log.requests]
MODE=file
LEVEL=info
FLAGS=none
FILE_NAME=requests.log
`

// A CheckQueue is the type of the queue in which Gitea keeps the pull requests that it must check for conflicts.
type CheckQueue string

const (
	// ReliableChecks is Gitea's default. A check starts within two seconds.
	ReliableChecks CheckQueue = "level"
	// PromptChecks starts each check at once, so that benchmarks do not measure the wait. On a busy machine a race
	// in this queue can lose a check, and Gitea then never reports the pull request as mergeable.
	PromptChecks CheckQueue = "channel"
)

// A Server is a running Gitea with the administrator admin.
type Server struct {
	URL      string
	Password string // of every user

	dir     string
	program []string
	web     *exec.Cmd
	log     bytes.Buffer
}

// Start runs the gitea program at an address. Its webhooks trust the certificate authority ca.
func Start(program, address string, ca []byte, checks CheckQueue) (*Server, error) {
	dir, err := os.MkdirTemp("", "assize-gitea") // a test's own directory is closed to other users
	if err != nil {
		return nil, err
	}
	s := &Server{URL: "http://" + address, Password: rand.Text()[:12], dir: dir, program: []string{program}}
	if err = s.prepareDirectory(address, ca, checks); err == nil {
		err = s.startWeb(address)
	}
	if err != nil {
		return nil, fmt.Errorf("starting Gitea: %w\n%s", err, s.Stop())
	}
	return s, nil
}

func (s *Server) prepareDirectory(address string, ca []byte, checks CheckQueue) error {
	_, port, _ := strings.Cut(address, ":")
	errConfig := os.WriteFile(filepath.Join(s.dir, "app.ini"), fmt.Appendf(nil, config, s.dir, port, s.URL, checks), 0o600)
	errCA := os.WriteFile(filepath.Join(s.dir, "ca.pem"), ca, 0o600)
	if err := errors.Join(errConfig, errCA); err != nil || os.Geteuid() != 0 {
		return err
	}

	// Gitea does not run as root.
	nobody, err := user.Lookup("nobody")
	if err != nil {
		return err
	}
	handOver := exec.Command("/bin/sh", "-c", `cp "$0" "$1/gitea" && chown -R nobody "$1"`, s.program[0], s.dir)
	s.program = []string{"setpriv", "--reuid", nobody.Uid, "--regid", nobody.Gid, "--clear-groups", filepath.Join(s.dir, "gitea")}
	return run(handOver)
}

func (s *Server) startWeb(address string) error {
	web := s.newCommand("web")
	web.Stdout, web.Stderr = &s.log, &s.log
	web.WaitDelay = 5 * time.Second
	if err := web.Start(); err != nil {
		return err
	}
	s.web = web
	if err := awaitListener(address); err != nil {
		return err
	}
	return run(s.newCommand("admin", "user", "create", "--admin", "--username", "admin", "--password", s.Password,
		"--email", "admin@example.test", "--must-change-password=false"))
}

func awaitListener(address string) error {
	for start := time.Now(); ; time.Sleep(100 * time.Millisecond) {
		conn, err := net.Dial("tcp", address)
		if err == nil {
			return conn.Close()
		}
		if time.Since(start) > timeout {
			return err
		}
	}
}

func (s *Server) newCommand(args ...string) *exec.Cmd {
	cmd := exec.Command(s.program[0], slices.Concat(s.program[1:], []string{"-c", filepath.Join(s.dir, "app.ini")}, args)...)
	cmd.Dir = s.dir
	cmd.Env = []string{"PATH=" + os.Getenv("PATH"), "HOME=" + s.dir, "SSL_CERT_FILE=" + filepath.Join(s.dir, "ca.pem")}
	cmd.Env = append(cmd.Env, "GOGC=400") // each push starts the program several times, as Git hooks
	return cmd
}

func run(cmd *exec.Cmd) error {
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("%w: %s", err, out)
	}
	return nil
}

// Stop ends the server, discards its data, and returns the end of its log.
func (s *Server) Stop() []byte {
	if s.web != nil {
		_ = s.web.Process.Kill()
		_ = s.web.Wait()
	}
	_ = os.RemoveAll(s.dir)
	return s.log.Bytes()[max(0, s.log.Len()-3000):]
}

// PID returns the ID of the server's process.
func (s *Server) PID() int { return s.web.Process.Pid }

// Requests returns the requests that a user has made so far, with the API or with Git, such as "GET /api/v1/user".
func (s *Server) Requests(login string) (routes []string, _ error) {
	text, err := os.ReadFile(filepath.Join(s.dir, "log", "requests.log"))
	for line := range strings.Lines(string(text)) {
		if route, ok := strings.CutPrefix(strings.TrimSpace(line), login+" "); ok {
			routes = append(routes, route)
		}
	}
	return routes, err
}

// Call makes a request such as "GET /user" as a user. out may be nil.
func (s *Server) Call(login, route string, in, out any) error {
	method, path, _ := strings.Cut(route, " ")
	body, err := json.Marshal(in)
	if err != nil {
		return err
	}
	req, err := http.NewRequest(method, s.URL+"/api/v1"+path, bytes.NewReader(body))
	if err != nil {
		return err
	}
	req.Header.Set("Content-Type", "application/json")
	req.SetBasicAuth(login, s.Password)

	res, err := (&http.Client{Timeout: timeout}).Do(req)
	if err != nil {
		return err
	}
	defer res.Body.Close()
	body, err = io.ReadAll(res.Body)
	if res.StatusCode >= 300 {
		return fmt.Errorf("%s: %s %s", route, res.Status, body)
	}
	if err != nil || out == nil {
		return err
	}
	return json.Unmarshal(body, out)
}

// AddUser creates an account.
func (s *Server) AddUser(login string) error {
	account := map[string]any{"username": login, "password": s.Password, "email": login + "@example.test", "must_change_password": false}
	return s.Call("admin", "POST /admin/users", account, nil)
}

// CreateBotToken returns a user's token with the scopes that Assize needs.
func (s *Server) CreateBotToken(login string) (string, error) {
	var token struct{ SHA1 string }
	scopes := []string{"write:repository", "write:issue", "read:organization", "read:user"}
	err := s.Call(login, "POST /users/"+login+"/tokens", map[string]any{"name": "assize", "scopes": scopes}, &token)
	return token.SHA1, err
}
