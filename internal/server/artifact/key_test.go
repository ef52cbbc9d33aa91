package artifact

import (
	"bytes"
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/problem"
)

func TestParseRing(t *testing.T) {
	a, b := NewKey(), NewKey()
	for _, text := range []string{"", " \n", "x", a[:len(a)-1], a + "A", a + "," + b, strings.ToUpper(a), a[len(keyPrefix):], a + " " + b[1:],
		a[:len(a)-1] + "=", keyPrefix + strings.Repeat("_", 43)} {
		_, err := ParseRing(text)
		if problem.Code(err) != api.Invalid {
			t.Errorf("%q: %v", text, err)
			continue
		}
		for _, secret := range []string{a, b} {
			if output := err.Error() + problem.Hint(err); strings.Contains(output, secret[len(keyPrefix):len(secret)-1]) {
				t.Errorf("the key is in %q", output)
			}
		}
	}
	first, both := mustRing(t, a), mustRing(t, b, a)
	if ids := both.IDs(); len(ids) != 2 || ids[1] != first.Current() || ids[0] == ids[1] {
		t.Errorf("%q and %q", ids, first.IDs())
	}
	for _, verb := range []string{"%v", "%+v", "%#v", "%s"} {
		if output := fmt.Sprintf(verb, first); strings.Contains(output, a[len(keyPrefix):]) {
			t.Errorf("the key is in %s", output)
		}
	}
}

func TestKeyFile(t *testing.T) {
	a, b := NewKey(), NewKey()
	r := mustRing(t, "# of today\n"+a+"\r\n\n  # of "+b+"\n"+b)
	if ids := r.IDs(); len(ids) != 2 || ids[0] != mustRing(t, a).Current() || ids[1] != mustRing(t, b).Current() {
		t.Errorf("%q", ids)
	}
}

// kms is a fake key management service over HTTP. Its named keys never leave it, and can be destroyed.
type kms struct {
	mu   sync.Mutex
	keys map[string]*Ring
	down bool
}

// A kmsRequest is a request, or a response with only Data.
type kmsRequest struct {
	Data, Context []byte
}

func (k *kms) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	k.mu.Lock()
	defer k.mu.Unlock()
	key := k.keys[r.PathValue("key")]
	var in kmsRequest
	switch err := json.NewDecoder(r.Body).Decode(&in); {
	case k.down:
		w.WriteHeader(http.StatusServiceUnavailable)
	case err != nil:
		w.WriteHeader(http.StatusBadRequest)
	case key == nil:
		w.WriteHeader(http.StatusNotFound)
	default:
		do := key.Unwrap
		if r.PathValue("verb") == "wrap" {
			do = key.Wrap
		}
		out, err := do(r.Context(), key.Current(), in.Data, in.Context)
		if err != nil {
			w.WriteHeader(http.StatusUnprocessableEntity)
			return
		}
		json.NewEncoder(w).Encode(kmsRequest{Data: out})
	}
}

// client implements Keys with a kms.
type client struct{ url, current string }

func (c client) Current() string { return c.current }

func (c client) Wrap(ctx context.Context, id string, dataKey, context []byte) ([]byte, error) {
	return c.callKMS(ctx, id, "wrap", dataKey, context)
}

func (c client) Unwrap(ctx context.Context, id string, wrapped, context []byte) ([]byte, error) {
	return c.callKMS(ctx, id, "unwrap", wrapped, context)
}

func (c client) callKMS(ctx context.Context, id, verb string, data, bound []byte) ([]byte, error) {
	body, err := json.Marshal(kmsRequest{data, bound})
	if err != nil {
		return nil, err
	}
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, c.url+"/"+id+"/"+verb, bytes.NewReader(body))
	if err != nil {
		return nil, err
	}
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		return nil, err
	}
	defer resp.Body.Close()
	switch resp.StatusCode {
	case http.StatusOK:
		var out kmsRequest
		err := json.NewDecoder(resp.Body).Decode(&out)
		return out.Data, err
	case http.StatusUnprocessableEntity:
		return nil, ErrDamaged
	}
	return nil, problem.New(api.Unavailable, "the key management service says %s", resp.Status)
}

func TestKeyManagementService(t *testing.T) {
	service := &kms{keys: map[string]*Ring{"one": mustRing(t, NewKey()), "two": mustRing(t, NewKey())}}
	mux := http.NewServeMux()
	mux.Handle("POST /{key}/{verb}", service)
	server := httptest.NewServer(mux)
	defer server.Close()
	set := func(do func()) {
		service.mu.Lock()
		defer service.mu.Unlock()
		do()
	}

	s := newTreeStore(t, client{server.URL, "one"})
	a, b := putState(t, s, "a"), putState(t, s, "b")
	if got, err := getText(t, s, a); err != nil || got != "a" {
		t.Errorf("%q, %v", got, err)
	}

	set(func() { service.down = true })
	if _, err := getText(t, s, a); problem.Code(err) != api.Unavailable || errors.Is(err, ErrDamaged) {
		t.Errorf("%v", err)
	}
	if _, err := s.Put(t.Context(), stateName("c"), strings.NewReader("c")); problem.Code(err) != api.Unavailable {
		t.Errorf("%v", err)
	}
	if got := listKeys(t, s); len(got) != 4 {
		t.Errorf("left behind: %q", got)
	}
	v, err := s.Verify(t.Context(), func(error) {})
	if err != nil || v.Unread != 2 || v.Whole() {
		t.Errorf("%+v, %v", v, err)
	}
	set(func() { service.down = false })

	s = s.withKeys(client{server.URL, "two"})
	if n, err := s.Rotate(t.Context(), ignoreProgress); n != 2 || err != nil {
		t.Errorf("%d, %v", n, err)
	}
	set(func() { delete(service.keys, "one") })
	for name, want := range map[Name]string{a: "a", b: "b"} {
		if got, err := getText(t, s, name); err != nil || got != want {
			t.Errorf("%q, %v", got, err)
		}
	}

	// A new key with an old name cannot unwrap the old key's data.
	set(func() { service.keys["two"] = mustRing(t, NewKey()) })
	if _, err := getText(t, s, a); !errors.Is(err, ErrDamaged) {
		t.Errorf("%v", err)
	}
}

// bad implements Keys incorrectly.
type bad struct {
	id      string
	wrapped []byte
	key     []byte
}

func (b bad) Current() string                                                { return b.id }
func (b bad) Wrap(context.Context, string, []byte, []byte) ([]byte, error)   { return b.wrapped, nil }
func (b bad) Unwrap(context.Context, string, []byte, []byte) ([]byte, error) { return b.key, nil }

func TestBadKeys(t *testing.T) {
	good := make([]byte, dataKeySize)
	rand.Read(good)
	for title, keys := range map[string]bad{
		"no id":    {"", []byte("x"), good},
		"long id":  {strings.Repeat("x", 256), []byte("x"), good},
		"nothing":  {"x", nil, good},
		"too much": {"x", make([]byte, 1<<16), good},
	} {
		s := newTreeStore(t, keys)
		if _, err := s.Put(t.Context(), stateName("x"), strings.NewReader("x")); err == nil {
			t.Errorf("%s: Put succeeded", title)
		}
		assertAbsent(t, s, stateName("x"))
	}
	s := newTreeStore(t, bad{"x", []byte("x"), good[1:]})
	name := putState(t, s, "x")
	if _, err := getText(t, s, name); !errors.Is(err, ErrDamaged) {
		t.Error(err)
	}
	if _, err := getText(t, s.withKeys(bad{"x", []byte("x"), good}), name); !errors.Is(err, ErrDamaged) {
		t.Error(err) // not the key of this body
	}
}
