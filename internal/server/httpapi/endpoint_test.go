//go:build integration

package httpapi

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/support/httpbind"
)

// targetPath fills an endpoint's path parameters with the fixture's values, or with one word.
func (s running) targetPath(e endpoint, word string) (method, path string) {
	method, path, _ = strings.Cut(e.route, " ")
	values := map[string]string{"organisation": "acme", "stack": s.stack.ID, "name": "network", "token": s.token, "version": s.version, "quarantined": s.refused, "deleted": s.deleted,
		"project": s.project.ID, "team": s.team, "member": s.member, "user": s.who.ID, "phase": "plan"}
	for _, f := range httpbind.Fields(e.in) {
		if f.Location != httpbind.Path {
			continue
		}
		value, known := values[f.Name]
		if !known {
			value = "absent" // package postgres tests strangers against existing ones
		}
		if word != "" {
			value = word
		}
		path = strings.ReplaceAll(path, "{"+f.Name+"}", value)
	}
	return method, path
}

// TestEveryEndpoint calls every endpoint without a token, with another organisation's token, with path
// traversal, and with malformed bodies and queries. Each must be rejected without a server error.
func TestEveryEndpoint(t *testing.T) {
	t.Parallel()
	s := startWithState(t)
	for _, e := range (&server{}).allEndpoints() {
		method, path := s.targetPath(e, "")
		for _, bad := range []string{"", "nonsense", "assize_u_" + strings.Repeat("0", 49)} {
			if got := s.sendRaw(t, bad, method, path, nil); got.status != http.StatusUnauthorized {
				t.Errorf("%s with the token %q: %d %s", e.route, bad, got.status, got.body)
			}
		}
		want := http.StatusNotFound
		if e.needs == identity.SiteAdmin { // the existence of users and administrators is no secret
			want = http.StatusForbidden
		}
		if got := s.sendRaw(t, s.bob, method, path, validBody(e)); strings.Contains(e.route, "{") && got.status != want {
			t.Errorf("%s by a user of another organisation: %d %s", e.route, got.status, got.body)
		}
		for _, word := range []string{"nonexisting", "%2e%2e%2f%2e%2e%2fetc%2fpasswd", "%00", "%ff%fe", "stk_0000000000000000000000", strings.Repeat("x", 5000)} {
			for _, body := range []string{"", "null", "[]", "{", `{"unknown":1}`, `{"name":7,"description":[]}`, `{"name":"\u0000"}`, strings.Repeat(`[`, 20000)} {
				_, path := s.targetPath(e, word)
				got := s.sendRaw(t, s.ann, method, path, strings.NewReader(body))
				if got.status >= 500 || len(httpbind.Fields(e.in)) > 0 && got.status < 300 && strings.Contains(e.route, "{") {
					t.Errorf("%s %.100s %.40s: %d %s", e.route, path, body, got.status, got.body)
				}
			}
		}
		for _, query := range []string{"?unknown=1", "?%zz", "?cursor=%00", "?cursor=~~~", "?limit=-1", "?limit=501", "?limit=1&limit=2", "?cursor=" + strings.Repeat("A", 600)} {
			if got := s.sendRaw(t, s.ann, method, path+query, nil); got.status != http.StatusUnprocessableEntity {
				t.Errorf("%s%s: %d %s", e.route, query, got.status, got.body)
			}
		}
	}
	if got := s.sendRaw(t, s.ann, "GET", "/v1/elephants", nil); got.status != http.StatusNotFound {
		t.Errorf("a path that leads nowhere: %d", got.status)
	}
}

// validBody is a body that the endpoint accepts.
func validBody(e endpoint) io.Reader {
	body := map[string]any{}
	for _, f := range httpbind.Fields(e.in) {
		if f.Location == httpbind.Body && f.Required {
			body[f.Name] = "something"
			if f.Type == reflect.TypeFor[time.Time]() {
				body[f.Name] = time.Now()
			} else if f.Type.Kind() == reflect.Bool {
				body[f.Name] = true
			} else if f.Type.Kind() == reflect.Slice {
				body[f.Name] = []any{}
			}
		}
	}
	if len(body) == 0 {
		return nil
	}
	data, err := json.Marshal(body)
	if err != nil {
		panic(err)
	}
	return bytes.NewReader(data)
}

func TestStacks(t *testing.T) {
	t.Parallel()
	s := startServer(t)
	created := mustCall[v1.Stack](t, s, s.ann, v1.CreateStack{Organisation: "acme", Name: "database"})
	for _, in := range []httpbind.Request{v1.ShowStack{Stack: created.ID}, v1.FindStack{Organisation: "acme", Name: "DATABASE"}} {
		if got := mustCall[v1.Stack](t, s, s.ann, in); got != created {
			t.Errorf("%+v, want what was created: %+v", got, created)
		}
	}
	found := mustCall[v1.Page[v1.Stack]](t, s, s.ann, v1.ListStacks{Organisation: "acme", Search: "BASE"})
	if len(found.Items) != 1 || found.Items[0] != created || found.Next != "" {
		t.Errorf("%+v", found)
	}
	if got := s.sendChecked(t, s.ann, v1.CreateStack{Organisation: "acme", Name: "database"}); got.status != http.StatusConflict {
		t.Errorf("a second one: %d %s", got.status, got.body)
	}
	if got := s.sendChecked(t, s.ann, v1.CreateStack{Organisation: "acme", Name: "../x"}); got.status != http.StatusUnprocessableEntity {
		t.Errorf("a bad name: %d %s", got.status, got.body)
	}
}

func TestTokens(t *testing.T) {
	t.Parallel()
	s := startServer(t)
	created := mustCall[v1.Token](t, s, s.ann, v1.CreateToken{Description: "for CI"})
	if me := mustCall[v1.Caller](t, s, created.Token, v1.Whoami{}); me.ID != s.who.ID || me.Name != "ann" {
		t.Errorf("%+v", me)
	}
	robot := mustCall[v1.Token](t, s, s.ann, v1.CreateToken{Owner: s.stack.Organisation, Role: "reader", Description: "a job"})
	if got := s.sendChecked(t, robot.Token, v1.ListTokens{}); got.status != http.StatusUnprocessableEntity {
		t.Errorf("the tokens of a token: %d %s", got.status, got.body)
	}
	for _, token := range mustCall[v1.Page[v1.Token]](t, s, s.ann, v1.ListTokens{}).Items {
		if token.Token != "" {
			t.Errorf("a list shows a token: %+v", token)
		}
	}
	if got := s.sendChecked(t, s.ann, v1.RevokeToken{Token: created.ID}); got.status != http.StatusNoContent {
		t.Errorf("%d %s", got.status, got.body)
	}
	if got := s.sendChecked(t, created.Token, v1.Whoami{}); got.status != http.StatusUnauthorized {
		t.Errorf("a revoked token: %d %s", got.status, got.body)
	}
}

// TestAudit checks that an export verifies and ends with the head.
func TestAudit(t *testing.T) {
	t.Parallel()
	s := startServer(t)
	s.update(t, func(u *postgres.Update) error {
		for i := range exportPage {
			if err := u.ChangeProject(t.Context(), s.who, postgres.Project{ID: s.project.ID, Name: fmt.Sprint("p", i), Settings: s.project.Settings}); err != nil {
				return err
			}
		}
		return nil
	})
	head := mustCall[v1.AuditHead](t, s, s.ann, v1.HeadAudit{Organisation: "acme"})
	export := s.sendChecked(t, s.ann, v1.ExportAudit{Organisation: "acme"})
	var log identity.Log
	for line := range bytes.Lines(export.body) {
		e, err := identity.DecodeEntry(line)
		if err == nil {
			err = log.Read(e)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	if log.Head.Digest != head.Digest || log.Head.Sequence != head.Sequence || head.Sequence < exportPage {
		t.Errorf("the export ends with %d %s, the head is %+v", log.Head.Sequence, log.Head.Digest, head)
	}
}

// TestState checks push, pull, the list of versions and rollback.
func TestState(t *testing.T) {
	t.Parallel()
	s := startWithState(t)
	second := stateFile(2, "second")
	if got := s.sendChecked(t, s.ann, v1.PushState{Stack: s.stack.ID, Body: strings.NewReader(second)}); got.status != http.StatusConflict {
		t.Errorf("without a lock: %d %s", got.status, got.body)
	}
	mustCall[v1.Lock](t, s, s.ann, v1.TakeLock{Stack: s.stack.ID, Reason: "a test", Key: "mine"})
	if l := mustCall[v1.Locking](t, s, s.ann, v1.ShowLock{Stack: s.stack.ID}).Lock; l == nil || l.Reason != "a test" || l.Holder.Name != "ann" {
		t.Errorf("%+v", l)
	}
	if got := s.sendChecked(t, s.ann, v1.PushState{Stack: s.stack.ID, Key: "another", Body: strings.NewReader(second)}); got.status != http.StatusConflict {
		t.Errorf("with the key of another process: %d %s", got.status, got.body)
	}
	wrong := v1.PushState{Stack: s.stack.ID, Key: "mine", MD5: strings.Repeat("0", 32), Body: strings.NewReader(second)}
	if got := s.sendChecked(t, s.ann, wrong); got.status != http.StatusUnprocessableEntity {
		t.Errorf("with another md5: %d %s", got.status, got.body)
	}
	push := func() v1.StateVersion {
		return mustCall[v1.StateVersion](t, s, s.ann, v1.PushState{Stack: s.stack.ID, Key: "mine", Body: strings.NewReader(second)})
	}
	created := push()
	if second := push(); second.ID != created.ID || created.Serial != 2 || created.Sequence != 2 {
		t.Errorf("%+v, and once more %+v", created, second)
	}
	if got := s.sendChecked(t, s.ann, v1.DownloadState{Version: created.ID}); string(got.body) != second {
		t.Errorf("%d %s", got.status, got.body)
	}
	for _, requested := range []httpbind.Request{v1.RollbackState{Version: s.version}, v1.ImportQuarantined{Quarantined: s.refused, Key: "another"}} {
		if got := s.sendChecked(t, s.ann, requested); got.status != http.StatusConflict {
			t.Errorf("%T of another process: %d %s", requested, got.status, got.body)
		}
	}
	back := mustCall[v1.StateVersion](t, s, s.ann, v1.RollbackState{Version: s.version, Key: "mine"})
	if back.CopyOf != s.version || back.Serial != 1 || back.Sequence != 3 {
		t.Errorf("%+v", back)
	}
	if now := mustCall[v1.StateVersion](t, s, s.ann, v1.CurrentState{Stack: s.stack.ID}); now.ID != back.ID {
		t.Errorf("%+v, want %+v", now, back)
	}
	saved := mustCall[v1.StateVersion](t, s, s.ann, v1.ImportQuarantined{Quarantined: s.refused, Key: "mine"})
	if got := s.sendChecked(t, s.ann, v1.DownloadState{Version: saved.ID}); string(got.body) != stateFile(1, "something else") {
		t.Errorf("%d %s", got.status, got.body)
	}
	if got := s.sendChecked(t, s.ann, v1.ReleaseLock{Stack: s.stack.ID, Key: "mine"}); got.status != http.StatusNoContent {
		t.Errorf("%d %s", got.status, got.body)
	}
	mustCall[v1.Lock](t, s, s.ann, v1.TakeLock{Stack: s.stack.ID, Key: "another"})
	mustCall[v1.Lock](t, s, s.ann, v1.BreakLock{Stack: s.stack.ID, Reason: "the job is dead"})
	deletedStacks := mustCall[v1.Page[v1.DeletedStack]](t, s, s.ann, v1.ListDeleted{Organisation: "acme"}).Items
	if len(deletedStacks) != 1 || deletedStacks[0].Stack != s.deleted || deletedStacks[0].Serial != 5 || deletedStacks[0].Name != "gone" {
		t.Errorf("%+v", deletedStacks)
	}
	if got := s.sendChecked(t, s.ann, v1.DownloadDeleted{Stack: s.deleted}); string(got.body) != stateFile(5, "gone") {
		t.Errorf("%d %s", got.status, got.body)
	}
	var ids []string
	in := v1.ListStateVersions{Stack: s.stack.ID, Paging: v1.Paging{Limit: 1}}
	for {
		page := mustCall[v1.Page[v1.StateVersion]](t, s, s.ann, in)
		for _, v := range page.Items {
			ids = append(ids, v.ID)
		}
		if in.Cursor = page.Next; in.Cursor == "" {
			break
		}
	}
	if want := []string{saved.ID, back.ID, created.ID, s.version}; !slices.Equal(ids, want) {
		t.Errorf("%q, want %q", ids, want)
	}
}
