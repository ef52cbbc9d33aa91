package toolchain

import (
	"bytes"
	"context"
	_ "embed"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"time"

	"github.com/ProtonMail/go-crypto/openpgp"
	"github.com/ProtonMail/go-crypto/openpgp/armor"
	pgperrors "github.com/ProtonMail/go-crypto/openpgp/errors"
	"github.com/ProtonMail/go-crypto/openpgp/packet"
	"github.com/opentofu/tofudl/branding"

	"github.com/assize-iac/assize/internal/tofu/toolchain/selection"
)

// hashicorpKey is HashiCorp's public release key, as in hc-install v0.10.0. That library
// does not export it, and its downloader needs index files that a mirror may not have.
//
//go:embed hashicorp.asc
var hashicorpKey string

// OfficialKeys is the value of the keyring setting that requires the vendors' own signatures on a mirror.
const OfficialKeys = "official"

const (
	maxKey       = 64 << 10
	maxSignature = 64 << 10
	armorStart   = "-----BEGIN PGP"
)

// ReadKeyring returns the [Options.Keyring] for a setting, which is a file name, an
// armored public key, [OfficialKeys] or "".
func ReadKeyring(setting string) (string, error) {
	if setting == "" || setting == OfficialKeys {
		return setting, nil
	}
	if !strings.Contains(setting, armorStart) {
		f, err := os.Open(setting)
		if err != nil {
			return "", err
		}
		defer f.Close()
		data, err := io.ReadAll(io.LimitReader(f, maxKey+1))
		if err != nil {
			return "", err
		}
		setting = string(data)
	}
	keys, err := parseKeys(setting)
	if err != nil || len(keys) == 0 || len(setting) > maxKey || strings.Contains(setting, "PRIVATE KEY") {
		return "", fmt.Errorf("must be an ASCII-armored OpenPGP public key of at most %d KiB", maxKey>>10)
	}
	return setting, nil
}

// parseKeys parses the OpenPGP keys in one or more ASCII-armored blocks.
func parseKeys(text string) (openpgp.EntityList, error) {
	var all openpgp.EntityList
	for _, block := range strings.Split(text, armorStart)[1:] {
		keys, err := openpgp.ReadArmoredKeyRing(strings.NewReader(armorStart + block))
		if err != nil {
			return nil, err
		}
		all = append(all, keys...)
	}
	return all, nil
}

func (s *Store) trustedKeys(name string) (openpgp.EntityList, error) {
	text := hashicorpKey
	if name == selection.Tofu {
		text = branding.DefaultGPGKey
	}
	if s.opts.Mirror != "" {
		text += "\n" + s.opts.Keyring
	}
	return parseKeys(text)
}

// needsSignature reports whether releases must be signed. It is false only for a mirror without a keyring,
// because such a mirror may hold no signatures.
func (s *Store) needsSignature() bool { return s.opts.Mirror == "" || s.opts.Keyring != "" }

// verifyChecksums checks the signature of a release's SHA256SUMS. signed is false, without an error, if the
// mirror has no signature and none is required.
func (s *Store) verifyChecksums(ctx context.Context, name, release string, sums []byte) (signed bool, err error) {
	suffix := "SHA256SUMS.sig"
	if name == selection.Tofu {
		suffix = "SHA256SUMS.gpgsig" // OpenTofu's .sig file is for cosign
	}
	var signature bytes.Buffer
	_, err = fetchFile(ctx, &signature, s.releaseURL(name, release, suffix), maxSignature)
	missing := errors.Is(err, errNotFound) || errors.Is(err, errForbidden) // S3 returns 403 for a missing object
	switch {
	case missing && s.needsSignature():
		return false, fmt.Errorf("the release is not signed: %s_%s_%s is missing", name, release, suffix)
	case missing:
		s.opts.Warn(fmt.Sprintf("the mirror has no signature for %s %s, so only its checksum is verified; add %s_%s_%s", name, release, name, release, suffix))
		return false, nil
	case err != nil:
		return false, err
	}
	keys, err := s.trustedKeys(name)
	if err == nil {
		err = verifySignature(keys, sums, signature.Bytes())
	}
	if err != nil {
		return false, fmt.Errorf("invalid signature of SHA256SUMS: %v (a mirror that signs releases itself needs ASSIZE_TOOL_KEYRING)", err)
	}
	return true, nil
}

func verifySignature(keys openpgp.EntityList, message, signature []byte) error {
	if block, err := armor.Decode(bytes.NewReader(signature)); err == nil {
		if signature, err = io.ReadAll(block.Body); err != nil {
			return err
		}
	}
	parsed, _, err := openpgp.VerifyDetachedSignature(keys, bytes.NewReader(message), bytes.NewReader(signature), nil)
	if errors.Is(err, pgperrors.ErrKeyExpired) && parsed != nil {
		// A release stays valid after the key that signed it has expired.
		then := &packet.Config{Time: func() time.Time { return parsed.CreationTime }}
		_, _, err = openpgp.VerifyDetachedSignature(keys, bytes.NewReader(message), bytes.NewReader(signature), then)
	}
	return err
}
