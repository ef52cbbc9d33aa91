package evidence

import (
	"bytes"
	"crypto/ed25519"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/support/problem"
)

func TestSignAndVerify(t *testing.T) {
	by := run.Actor{At: time.Date(2030, 1, 2, 3, 4, 5, 0, time.UTC)}
	r := run.NewRemote("run_1", run.Request{}, by)
	r.Files[run.FileConfiguration], r.Files[run.FileInputs] = "sha256:c0", "sha256:variables"
	if _, err := Describe(&r, Location{}); problem.Code(err) != api.Conflict {
		t.Errorf("a queued run: %v", err)
	}
	r.EndAttempt(by, run.OutcomeFailed, problem.Notice{Message: "text from user code"})
	s, err := Describe(&r, Location{Stack: "net"})
	if err != nil || !cmp.Equal(s.Subject, []Subject{{"configuration", map[string]string{"sha256": "c0"}}}) {
		t.Fatal(s, err)
	}
	key, other := ed25519.NewKeyFromSeed(make([]byte, 32)), ed25519.NewKeyFromSeed(bytes.Repeat([]byte{1}, 32))
	sign := func(s Statement, key ed25519.PrivateKey) string {
		data, err := Sign(t.Context(), s, key)
		if err != nil {
			t.Fatal(err)
		}
		return string(data)
	}
	signed := sign(s, key)
	public, _, err := PublicKey(key)
	if err != nil {
		t.Fatal(err)
	}
	if got, err := Verify(t.Context(), []byte(signed), []byte(public)); err != nil || !cmp.Equal(s, got) {
		t.Errorf("%v: %s", err, cmp.Diff(s, got))
	}

	// Check the envelope as the DSSE specification describes it, without the library.
	var e struct {
		Payload    []byte
		Signatures []struct{ Sig []byte }
	}
	if err := json.Unmarshal([]byte(signed), &e); err != nil {
		t.Fatal(err)
	}
	message := fmt.Appendf(nil, "DSSEv1 28 application/vnd.in-toto+json %d %s", len(e.Payload), e.Payload)
	if !ed25519.Verify(key.Public().(ed25519.PublicKey), message, e.Signatures[0].Sig) {
		t.Error("the signature is not over the DSSE encoding")
	}
	if bytes.Contains(e.Payload, []byte("variables")) || bytes.Contains(e.Payload, []byte("user code")) {
		t.Errorf("the statement could reveal a secret: %s", e.Payload)
	}

	encode := base64.StdEncoding.EncodeToString
	newer := s
	newer.PredicateType += "0"
	for name, c := range map[string]struct {
		data, key string
		want      api.Code
	}{
		"changed payload": {strings.Replace(signed, encode(e.Payload), encode(bytes.ReplaceAll(e.Payload, []byte("failed"), []byte("applied"))), 1), public, api.Refused},
		"changed type":    {strings.Replace(signed, "vnd.in-toto+", "", 1), public, api.Refused},
		"unsigned":        {strings.Replace(signed, `"signatures"`, `"other"`, 1), public, api.Refused},
		"another key":     {sign(s, other), public, api.Refused},
		"newer predicate": {sign(newer, key), public, api.Refused},
		"two envelopes":   {signed + signed, public, api.Invalid},
		"bare statement":  {string(e.Payload), public, api.Invalid},
		"no key":          {signed, signed, api.Invalid},
	} {
		if _, err := Verify(t.Context(), []byte(c.data), []byte(c.key)); problem.Code(err) != c.want {
			t.Errorf("%s: %v, want %s", name, err, c.want)
		}
	}
}

// Without a merge, the source is as releases wrote it.
func TestSourceNamesBothParents(t *testing.T) {
	for base, want := range map[string]string{"": `"commit":"head"}`, "base": `"commit":"head","merged_with":"base"}`} {
		r := run.Remote{Stage: run.StageFailed, Request: run.Request{Commit: "head"}, Rollout: &run.Membership{MergedWith: base}}
		s, err := Describe(&r, Location{})
		if err != nil {
			t.Fatal(err)
		}
		if got, _ := json.Marshal(s.Predicate.Source); !strings.HasSuffix(string(got), want) {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}
