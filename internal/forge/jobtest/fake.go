package jobtest

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"

	"github.com/assize-iac/assize/internal/forge"
)

// T is the part of [testing.TB] that the contract needs.
type T interface {
	Context() context.Context
	Errorf(format string, args ...any)
	Fatalf(format string, args ...any)
}

type object = map[string]any

// jobUser is the user of a fake's token.
const jobUser = "pipeline"

// A Fake is a forge with one repository, of which it knows only the pull requests.
type Fake struct {
	forge.JobAccess
	Public atomic.Bool // only for Azure Repos

	server  *httptest.Server
	mux     *http.ServeMux
	mu      sync.Mutex
	pulls   []*pull // by number, from 1
	lastID  int64
	traffic []Exchange
}

type pull struct {
	number      int
	head, merge string // commits
	comments    []*comment
}

type comment struct {
	id           int64
	author, text string
	blocks       bool // it is an unresolved thread
}

// An Exchange is a successful API call.
type Exchange struct {
	Method, URL       string
	Request, Response json.RawMessage `json:",omitempty"`
}

func startFake() *Fake {
	f := &Fake{mux: http.NewServeMux(), lastID: 100}
	f.server = httptest.NewServer(f.mux)
	return f
}

// Close stops the fake.
func (f *Fake) Close() { f.server.Close() }

func (f *Fake) lock() func() {
	f.mu.Lock()
	return f.mu.Unlock
}

// Traffic returns the API calls so far.
func (f *Fake) Traffic() []Exchange {
	defer f.lock()()
	return slices.Clone(f.traffic)
}

// Open opens a pull request, and returns its number.
func (f *Fake) Open(head string) int {
	defer f.lock()()
	f.pulls = append(f.pulls, &pull{number: len(f.pulls) + 1, head: head})
	return len(f.pulls)
}

// Merge marks a pull request as merged with a commit.
func (f *Fake) Merge(number int, commit string) {
	defer f.lock()()
	f.pulls[number-1].merge = commit
}

func (f *Fake) inventCommit() string {
	defer f.lock()()
	f.lastID++
	return fmt.Sprintf("%.20x", sha256.Sum256(fmt.Append(nil, f.lastID)))
}

// Propose implements [Repository].
func (f *Fake) Propose() (number int, head string) {
	head = f.inventCommit()
	return f.Open(head), head
}

// Land implements [Repository].
func (f *Fake) Land(number int) (commit string) {
	commit = f.inventCommit()
	f.Merge(number, commit)
	return commit
}

// Comment implements [Repository].
func (f *Fake) Comment(number int, by, body string) {
	defer f.lock()()
	f.addComment(f.pulls[number-1], by, body)
}

// Conversation returns the comments of a pull request as they are stored, and whether one of them blocks the merge.
func (f *Fake) Conversation(number int) (texts []string, blocked bool) {
	defer f.lock()()
	for _, c := range f.pulls[number-1].comments {
		texts = append(texts, c.text)
		blocked = blocked || c.blocks
	}
	return texts, blocked
}

func (f *Fake) addComment(p *pull, author, text string) *comment {
	f.lastID++
	c := &comment{id: f.lastID, author: author, text: text}
	p.comments = append(p.comments, c)
	return c
}

// A call is an authorized request, with the objects that its route names.
type call struct {
	*http.Request
	body    []byte
	pull    *pull
	comment *comment
}

// decode reads the request's body. A body that does not fit leaves the value empty.
func (c call) decode(value any) { _ = json.Unmarshal(c.body, value) }

// handle adds a route, in which {pull} and {comment} must exist. respond runs under the lock.
func (f *Fake) handle(route string, respond func(call) (status int, body any)) {
	f.mux.HandleFunc(route, func(w http.ResponseWriter, r *http.Request) {
		c := call{Request: r}
		c.body, _ = io.ReadAll(r.Body) // a partly read body is not valid JSON
		defer f.lock()()
		status, body := f.admit(&c), any(nil)
		if status == 0 {
			status, body = respond(c)
		}
		response, _ := json.Marshal(body) // it has only plain values
		if status < http.StatusMultipleChoices {
			f.traffic = append(f.traffic, Exchange{Method: r.Method, URL: r.URL.String(), Request: c.body, Response: response})
		}
		w.WriteHeader(status)
		_, _ = w.Write(response) // the client may be gone
	})
}

// admit finds the objects of a call. It returns the status of an error, or 0.
func (f *Fake) admit(c *call) int {
	if c.Header.Get("Authorization") != "Bearer "+f.Token {
		return http.StatusUnauthorized
	}
	if c.PathValue("pull") == "" {
		return 0
	}
	number, _ := strconv.Atoi(c.PathValue("pull")) // 0 is refused below
	if number < 1 || number > len(f.pulls) {
		return http.StatusNotFound
	}
	c.pull = f.pulls[number-1]
	if c.PathValue("comment") == "" {
		return 0
	}
	i := slices.IndexFunc(c.pull.comments, func(m *comment) bool { return fmt.Sprint(m.id) == c.PathValue("comment") })
	if i < 0 {
		return http.StatusNotFound
	}
	c.comment = c.pull.comments[i]
	if c.comment.author != jobUser {
		return http.StatusForbidden
	}
	return 0
}

func formatUUID(user string) string {
	sum := sha256.Sum256([]byte(user))
	return fmt.Sprintf("%x-%x-%x-%x-%x", sum[:4], sum[4:6], sum[6:8], sum[8:10], sum[10:16])
}
