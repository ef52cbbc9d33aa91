package sealed

import (
	"bytes"
	"context"
	"encoding/hex"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/server/artifact"
	"github.com/assize-iac/assize/internal/support/problem"
)

func mustRing(t interface{ Fatal(...any) }, keys ...string) *artifact.Ring {
	r, err := artifact.ParseRing(strings.Join(keys, "\n"))
	if err != nil {
		t.Fatal(err)
	}
	return r
}

// TestEncrypt checks that a secret decrypts with a current or former key, and only in the context for
// which it was encrypted (docs/reference/secrets.md#encryption).
func TestEncrypt(t *testing.T) {
	t.Parallel()
	a, b := artifact.NewKey(), artifact.NewKey()
	keys, both, other := mustRing(t, a), mustRing(t, b, a), mustRing(t, b)
	rapid.Check(t, func(t *rapid.T) {
		secret := rapid.SliceOfN(rapid.Byte(), 0, 2000).Draw(t, "secret")
		location := rapid.Custom(func(t *rapid.T) Location {
			return Location{ID: rapid.StringMatching(`[a-z0-9:/_.]{0,8}`).Draw(t, "id"), Field: rapid.StringMatching(`[a-z0-9:/_.]{0,8}`).Draw(t, "field")}
		})
		at, elsewhere := location.Draw(t, "at"), location.Draw(t, "elsewhere")
		text, err := Encrypt(t.Context(), keys, at, secret)
		if err != nil {
			t.Fatal(err)
		}
		if len(secret) > 3 && bytes.Contains(text, secret) {
			t.Fatal("the ciphertext contains the secret")
		}
		if second, _ := Encrypt(t.Context(), keys, at, secret); bytes.Equal(text, second) {
			t.Fatal("encrypting a secret twice gives the same ciphertext, which reveals equal secrets")
		}
		for _, k := range []artifact.Keys{keys, both} {
			if got, err := Open(t.Context(), k, at, text); err != nil || !bytes.Equal(got, secret) {
				t.Fatalf("%q, %v", got, err)
			}
		}
		if got, err := Open(t.Context(), keys, elsewhere, text); elsewhere != at && !errors.Is(err, artifact.ErrDamaged) {
			t.Fatalf("it opens at %+v as well: %q, %v", elsewhere, got, err)
		}
		_, err = Open(t.Context(), other, at, text)
		if problem.Code(err) != api.Unavailable || errors.Is(err, artifact.ErrDamaged) {
			t.Fatalf("a missing key: %v", err)
		}
	})
}

// TestAnyDamageIsDetected flips bits, truncates and extends a value. No error may reveal the secret.
func TestAnyDamageIsDetected(t *testing.T) {
	t.Parallel()
	keys, at := mustRing(t, artifact.NewKey()), Location{ID: "var_1", Field: "variables.value"}
	const secret = "canary-4f1e"
	text, err := Encrypt(t.Context(), keys, at, []byte(secret))
	if err != nil {
		t.Fatal(err)
	}
	broken := [][]byte{append(bytes.Clone(text), 0), nil}
	for i := range text {
		broken = append(broken, text[:i])
		for bit := range 8 {
			flipped := bytes.Clone(text)
			flipped[i] ^= 1 << bit
			broken = append(broken, flipped)
		}
	}
	inKeyID := func(b []byte) bool { // that selects another key, which is missing
		box, err := decodeBox(b)
		return err == nil && box.keyID != keys.Current()
	}
	for _, b := range broken {
		got, err := Open(t.Context(), keys, at, b)
		if err == nil || !errors.Is(err, artifact.ErrDamaged) && !inKeyID(b) {
			t.Errorf("%x opens: %q, %v", b, got, err)
		}
		if strings.Contains(err.Error(), secret) {
			t.Errorf("the secret is in %v", err)
		}
	}
}

// TestRotate checks that the old key is unnecessary after a rotation, and that the bodies are
// unchanged (docs/reference/secrets.md#key-rotation).
func TestRotate(t *testing.T) {
	t.Parallel()
	a, b := artifact.NewKey(), artifact.NewKey()
	old, both, newRing := mustRing(t, a), mustRing(t, b, a), mustRing(t, b)
	at := Location{ID: "var_1", Field: "variables.value"}
	text, err := Encrypt(t.Context(), old, at, []byte("secret"))
	if err != nil {
		t.Fatal(err)
	}
	if _, changed, err := Rotate(t.Context(), old, at, text); changed || err != nil {
		t.Errorf("nothing to do, and it changed: %v, %v", changed, err)
	}
	if _, _, err := Rotate(t.Context(), both, Location{ID: "var_2", Field: at.Field}, text); !errors.Is(err, artifact.ErrDamaged) {
		t.Errorf("a secret of another place was rotated: %v", err)
	}
	rotated, changed, err := Rotate(t.Context(), both, at, text)
	if !changed || err != nil {
		t.Fatalf("%v, %v", changed, err)
	}
	if got, err := Open(t.Context(), newRing, at, rotated); err != nil || string(got) != "secret" {
		t.Errorf("%q, %v", got, err)
	}
	if _, err := Open(t.Context(), old, at, rotated); problem.Code(err) != api.Unavailable {
		t.Errorf("the old key alone: %v", err)
	}
	before, _ := decodeBox(text)
	after, _ := decodeBox(rotated)
	if !bytes.Equal(before.body, after.body) {
		t.Error("the rotation has written the body anew")
	}
}

func TestTooLarge(t *testing.T) {
	t.Parallel()
	keys := mustRing(t, artifact.NewKey())
	if _, err := Encrypt(t.Context(), keys, Location{}, make([]byte, Max)); err != nil {
		t.Error(err)
	}
	if _, err := Encrypt(t.Context(), keys, Location{}, make([]byte, Max+1)); problem.Code(err) != api.TooLarge {
		t.Error(err)
	}
}

// unavailableKeys is a key service that does not respond.
type unavailableKeys struct{ artifact.Keys }

func (unavailableKeys) Unwrap(context.Context, string, []byte, []byte) ([]byte, error) {
	return nil, problem.New(api.Unavailable, "the keys do not answer")
}

func TestUnavailableKeysAreNotDamage(t *testing.T) {
	t.Parallel()
	keys, at := mustRing(t, artifact.NewKey()), Location{ID: "var_1", Field: "variables.value"}
	text, err := Encrypt(t.Context(), keys, at, []byte("secret"))
	if err != nil {
		t.Fatal(err)
	}
	if _, err := Open(t.Context(), unavailableKeys{keys}, at, text); problem.Code(err) != api.Unavailable || errors.Is(err, artifact.ErrDamaged) {
		t.Error(err)
	}
}

// TestFormat decrypts values of an earlier release.
func TestFormat(t *testing.T) {
	t.Parallel()
	keyFile, err := os.ReadFile(filepath.Join("..", "..", "..", "testdata", "artifacts", "artifacts.key"))
	if err != nil {
		t.Fatal(err)
	}
	keys := mustRing(t, string(keyFile))
	at := Location{ID: "var_0000000000000000000000", Field: "variables.value"}
	path := filepath.Join("testdata", "sealed.hex")
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	ciphertext, err := hex.DecodeString(strings.TrimSpace(string(text)))
	if err != nil {
		t.Fatal(err)
	}
	if got, err := Open(t.Context(), keys, at, ciphertext); err != nil || string(got) != "a secret of version 1" {
		t.Errorf("%q, %v", got, err)
	}
}

// FuzzDecode checks that decoding accounts for every byte of a stored value.
func FuzzDecode(f *testing.F) {
	keys := mustRing(f, artifact.NewKey())
	text, err := Encrypt(f.Context(), keys, Location{ID: "var_1", Field: "variables.value"}, []byte("secret"))
	if err != nil {
		f.Fatal(err)
	}
	f.Add(text)
	f.Add([]byte(magic + "\x01\x01k\x00\x01w"))
	f.Fuzz(func(t *testing.T, text []byte) {
		if b, err := decodeBox(text); err == nil && !bytes.Equal(b.encode(), text) {
			t.Errorf("%x is read as %x", text, b.encode())
		}
		if secret, err := Open(t.Context(), keys, Location{ID: "var_2", Field: "variables.value"}, text); err == nil {
			t.Errorf("%x opens as %q", text, secret)
		}
	})
}
