// Package artifact is an encrypted, content-addressed store for state and uploaded
// archives, backed by a directory or S3. Reading a damaged or renamed artifact
// returns an error. The database tracks references and tells Sweep which artifacts to
// retain. See docs/operations/artifacts.md.
package artifact

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"hash"
	"regexp"
	"strings"
	"sync"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/problem"
)

// A Name identifies an artifact and is bound into its encryption. The same bytes with two owners
// are two artifacts.
type Name struct {
	Kind   string // the content type, such as "state": at most 32 of a-z, 0-9 and _
	Owner  string // the owner's id: at most 64 letters, digits, _ and -
	Digest string // the digest of the plain text: "sha256:" and 64 hexadecimal digits
}

func (n Name) String() string { return n.Kind + "/" + n.Owner + "/" + n.Digest }

// ErrDamaged is wrapped by every error for stored data that fails verification.
var ErrDamaged = errors.New("is damaged")

const digestPrefix = "sha256:"

var (
	kinds   = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^[a-z][a-z0-9_]{0,31}$`) })
	owners  = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^[A-Za-z0-9_-]{1,64}$`) })
	digests = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^sha256:[0-9a-f]{64}$`) })
)

// validate refuses a name that could mean a path, or be spelt in two ways
// (docs/operations/artifacts.md#storage-format).
func (n Name) validate() error {
	if err := checkOwner(n.Kind, n.Owner); err != nil {
		return err
	}
	if !digests().MatchString(n.Digest) {
		return problem.New(api.Invalid, "invalid artifact digest %q", n.Digest).
			WithHint("use sha256: followed by 64 lowercase hex digits")
	}
	return nil
}

func checkOwner(kind, owner string) error {
	if !kinds().MatchString(kind) {
		return problem.New(api.Invalid, "invalid artifact kind %q: must be 1 to 32 lowercase letters, digits or _", kind)
	}
	if !owners().MatchString(owner) {
		return problem.New(api.Invalid, "invalid artifact owner ID %q: must be 1 to 64 letters, digits, _ or -", owner)
	}
	return nil
}

// The two objects of an artifact. The header is small and describes the body; it is written last,
// so an artifact exists once its header does.
const (
	headerPrefix = "header/"
	bodyPrefix   = "body/"
)

// headerKey returns the object key of n's header.
func (n Name) headerKey() string {
	return headerPrefix + n.Kind + "/" + n.Owner + "/" + strings.TrimPrefix(n.Digest, digestPrefix)
}

// bodyKey returns the object key of the body with this ID. The key has no digest, which is known
// only after the whole body is read.
func bodyKey(kind, owner string, id bodyID) string {
	return bodyPrefix + kind + "/" + owner + "/" + id.String()
}

// nameOf parses a header's object key.
func nameOf(key string) (Name, bool) {
	parts := strings.Split(strings.TrimPrefix(key, headerPrefix), "/")
	if len(parts) != 3 {
		return Name{}, false
	}
	n := Name{Kind: parts[0], Owner: parts[1], Digest: digestPrefix + parts[2]}
	return n, n.validate() == nil && n.headerKey() == key
}

func digestOf(h hash.Hash) string { return digestPrefix + hex.EncodeToString(h.Sum(nil)) }

// Digest returns the content digest of data.
func Digest(data []byte) string {
	sum := sha256.Sum256(data)
	return digestPrefix + hex.EncodeToString(sum[:])
}

// damagedError returns an [ErrDamaged] error for an artifact. The result also wraps an error that format names with %w.
func damagedError(n Name, format string, args ...any) error {
	what := fmt.Errorf(format, args...)
	return problem.New(api.Internal, "artifact %s %w", n, damage{what}).
		WithHint("upload the same content again, or restore it from a backup; see docs/operations/artifacts.md")
}

// damage is ErrDamaged with details.
type damage struct{ what error }

func (d damage) Error() string   { return ErrDamaged.Error() + ": " + d.what.Error() }
func (d damage) Unwrap() []error { return []error{ErrDamaged, d.what} }

func notFoundError(n Name) error {
	return problem.New(api.NotFound, "artifact %s not found", n)
}
