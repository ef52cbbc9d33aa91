package toolchain

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/ProtonMail/go-crypto/openpgp"
	"github.com/ProtonMail/go-crypto/openpgp/armor"
	"github.com/ProtonMail/go-crypto/openpgp/packet"
	"github.com/opentofu/tofudl/branding"

	"github.com/assize-iac/assize/internal/support/testkit"
)

// A signer has a key that expired long ago, as a vendor's will.
type signer struct {
	entity *openpgp.Entity
	config *packet.Config
	public string
}

func newSigner(t *testing.T, lifetime uint32) signer {
	then := func() time.Time { return time.Date(2020, 1, 1, 0, 0, 0, 0, time.UTC) }
	config := &packet.Config{Algorithm: packet.PubKeyAlgoEdDSA, Time: then, KeyLifetimeSecs: lifetime}
	entity, err := openpgp.NewEntity("mirror", "", "mirror@example.invalid", config)
	testkit.Must(t, err)
	var public bytes.Buffer
	w, err := armor.Encode(&public, openpgp.PublicKeyType, nil)
	testkit.Must(t, errors.Join(err, entity.Serialize(w), w.Close()))
	return signer{entity, config, public.String()}
}

func (s signer) sign(t *testing.T, text string) string {
	var signature bytes.Buffer
	testkit.Must(t, openpgp.DetachSign(&signature, s.entity, strings.NewReader(text), s.config))
	return signature.String()
}

func TestVendorKeys(t *testing.T) {
	for name, want := range map[string]string{"tofu": branding.GPGKeyFingerprint, "terraform": "C874011F0AB405110D02105534365D9472D7468F"} {
		keys, err := New(Options{Keyring: newSigner(t, 0).public}).trustedKeys(name) // without a mirror, the keyring adds nothing
		if err != nil || len(keys) == 0 {
			t.Fatal(name, err)
		}
		for _, key := range keys {
			if got := fmt.Sprintf("%X", key.PrimaryKey.Fingerprint); got != want {
				t.Errorf("%s: trusts %s", name, got)
			}
		}
	}
	if !New(Options{}).needsSignature() {
		t.Error("official releases need no signature")
	}
}

func TestSignatures(t *testing.T) {
	own, expired, stranger := newSigner(t, 0), newSigner(t, 3600), newSigner(t, 0)
	armored := func(sums string) string {
		var text bytes.Buffer
		testkit.Must(t, openpgp.ArmoredDetachSign(&text, own.entity, strings.NewReader(sums), own.config))
		return text.String()
	}
	by := func(s signer, extra string) func(string) string {
		return func(sums string) string { return s.sign(t, sums+extra) }
	}
	for _, c := range []struct {
		name, keyring string
		sign          func(sums string) string
		want          string // in the error or warning
	}{
		{"signed", own.public, by(own, ""), ""},
		{"armored, second key", stranger.public + "\n" + own.public, armored, ""},
		{"key has expired since", expired.public, by(expired, ""), ""},
		{"other checksums", own.public, by(own, "\n"), "invalid signature"},
		{"other checksums, expired key", expired.public, by(expired, "\n"), "invalid signature"},
		{"other key", own.public, by(stranger, ""), "invalid signature"},
		{"no keyring", "", by(own, ""), "ASSIZE_TOOL_KEYRING"},
		{"empty signature", own.public, func(string) string { return "" }, "invalid signature"},
		{"unsigned", own.public, nil, "is not signed"},
		{"unsigned, official keys", OfficialKeys, nil, "is not signed"},
		{"unsigned, no keyring", "", nil, "warning: the mirror has no signature"},
	} {
		for tool, suffix := range map[string]string{"tofu": ".gpgsig", "terraform": ".sig"} {
			s, m := newStore(t)
			got := ""
			s.opts.Keyring, s.opts.Warn = c.keyring, func(text string) { got = "warning: " + text }
			if sums := m.publishRelease(tool, "1.8.0", tool) + "SHA256SUMS"; c.sign != nil {
				m.files[sums+suffix] = c.sign(m.files[sums])
			}
			_, err := s.Resolve(t.Context(), tool, "1.8.0")
			if err != nil {
				got = err.Error()
			}
			accepted := c.want == "" || strings.HasPrefix(c.want, "warning")
			if _, cached := s.readRecord(tool, "1.8.0"); !strings.Contains(got, c.want) || (got == "") != (c.want == "") || (err == nil) != accepted || cached != accepted {
				t.Errorf("%s, %s: got %q, cached %v; want %q", c.name, tool, got, cached, c.want)
			}
		}
	}
}

func TestUnsignedDownloadIsNotReusedWithKeyring(t *testing.T) {
	s, _ := newStore(t)
	_, err := s.Resolve(t.Context(), "tofu", "1.9.1")
	testkit.Must(t, err)
	s.opts.Keyring = OfficialKeys
	if _, err := s.Resolve(t.Context(), "tofu", "1.9.1"); !strings.Contains(fmt.Sprint(err), "is not signed") {
		t.Errorf("got %v", err)
	}
}

func TestReadKeyring(t *testing.T) {
	key, dir := newSigner(t, 0).public, t.TempDir()
	for text, valid := range map[string]bool{key: true, strings.ReplaceAll(key, "\n", "\r\n"): true, "": false, "<html>": false, key[:100]: false, key + strings.Repeat("\n", maxKey): false} {
		file := filepath.Join(dir, "key.asc")
		testkit.Must(t, os.WriteFile(file, []byte(text), 0o600))
		if got, err := ReadKeyring(file); (err == nil) != valid || valid && got != text {
			t.Errorf("%.40q: %v", text, err)
		}
	}
	if _, err := ReadKeyring(filepath.Join(dir, "none")); err == nil {
		t.Error("read a missing file")
	}
}
