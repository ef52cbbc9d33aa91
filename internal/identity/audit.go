package identity

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"iter"
	"strings"
	"time"

	"github.com/go-json-experiment/json/jsontext"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/problem"
)

// An Entry is one line of the audit log: the actor, action, object, scope and outcome. It holds the
// digest of the entry before it, so that any edit, removal, insertion or reordering shows in all
// later entries (docs/operations/audit.md). It must hold no secret: it is exported and kept for
// years.
type Entry struct {
	Sequence  int64             `json:"sequence"` // 1 for the first
	At        time.Time         `json:"at"`       // UTC, to the microsecond, as databases keep it
	Principal Principal         `json:"principal"`
	Scope     Scope             `json:"scope,omitzero"` // the event's scope; empty outside any organisation
	Action    string            `json:"action"`         // a permission name, or an action such as "session:start"
	Object    string            `json:"object"`         // id of the affected object
	Outcome   string            `json:"outcome"`        // such as "done" and "forbidden"
	Detail    map[string]string `json:"detail,omitempty"`
	Previous  string            `json:"previous"` // digest of the entry before; "" for the first
	Digest    string            `json:"digest"`   // of the RFC 8785 form of the rest: "sha256:" and 64 hex digits
}

// Chain links next to previous, or starts a chain if previous is the zero Entry. It sets the sequence and both
// digests, and normalises next so that it round-trips through the database and JSON.
func Chain(previous, next Entry) Entry {
	next.Sequence = previous.Sequence + 1
	next.Previous = previous.Digest
	next = next.normalized()
	next.Digest = next.computeDigest()
	return next
}

// normalized returns e with times and text normalised to their stored form.
func (e Entry) normalized() Entry {
	e.At = e.At.UTC().Truncate(time.Microsecond)
	var detail map[string]string
	for key, value := range e.Detail {
		if detail == nil {
			detail = map[string]string{}
		}
		detail[sanitizeText(key)] = sanitizeText(value)
	}
	e.Detail = detail
	for _, text := range []*string{
		(*string)(&e.Principal.Kind), &e.Principal.ID, &e.Principal.Name, &e.Principal.Organisation,
		&e.Scope.Organisation, &e.Scope.Project, &e.Scope.Stack, &e.Action, &e.Object, &e.Outcome,
	} {
		*text = sanitizeText(*text)
	}
	return e
}

// sanitizeText removes the characters that Postgres rejects or JSON replaces.
func sanitizeText(text string) string {
	return strings.ReplaceAll(strings.ToValidUTF8(text, "\uFFFD"), "\x00", "\uFFFD")
}

// computeDigest hashes e without its own digest. It returns "", which no entry may have, if e cannot be
// encoded as JSON, as with a five-digit year.
func (e Entry) computeDigest() string {
	e.At = e.At.UTC() // the database returns the time in its own time zone
	body, err := canonicalJSON(struct {
		Entry
		Digest string `json:"digest,omitempty"` // shadows Entry.Digest, so that the hash omits it
	}{Entry: e})
	if err != nil {
		return ""
	}
	return digestOf(body)
}

// digestOf returns the formatted digest of an entry or token.
func digestOf(data []byte) string {
	sum := sha256.Sum256(data)
	return digestPrefix + hex.EncodeToString(sum[:])
}

const digestPrefix = "sha256:"

// IsDigest reports whether text has the format of a digest.
func IsDigest(text string) bool {
	digits, ok := strings.CutPrefix(text, digestPrefix)
	return ok && len(digits) == 2*sha256.Size && strings.Trim(digits, "0123456789abcdef") == ""
}

// canonicalJSON returns the RFC 8785 form of a value.
func canonicalJSON(v any) ([]byte, error) {
	body, err := json.Marshal(v)
	if err != nil {
		return nil, err
	}
	err = (*jsontext.Value)(&body).Canonicalize()
	return body, err
}

// Encode returns e as one line of an export, without the newline.
func (e Entry) Encode() ([]byte, error) {
	e.At = e.At.UTC()
	line, err := canonicalJSON(e)
	if err != nil {
		return nil, problem.New(api.Internal, "audit entry %d cannot be written: %w", e.Sequence, err)
	}
	return line, nil
}

// DecodeEntry reads one line of an export. In RFC 8785 form it must equal this build's encoding: a
// duplicate or unknown field would be shown by another reader and covered by no digest
// (docs/operations/audit.md#entry-format).
func DecodeEntry(line []byte) (Entry, error) {
	var e Entry
	if json.Unmarshal(line, &e) != nil {
		return Entry{}, brokenLogError("invalid audit entry")
	}
	want, errWant := e.Encode()
	got := jsontext.Value(line).Clone()
	errGot := got.Canonicalize()
	if errWant != nil || errGot != nil || !bytes.Equal(got, want) {
		return Entry{}, brokenLogError("a field is missing, unknown, duplicated or not in canonical form")
	}
	return e, nil
}

// A Log tracks the verification of a chain of entries, from the first.
type Log struct {
	First, Head Entry // the zero Entry before anything is read
}

// Read verifies and accepts the next entry. After an error the rest of the log cannot be trusted.
func (l *Log) Read(e Entry) error {
	want := l.Head.Sequence + 1
	switch {
	case e.Digest == "" || e.Digest != e.computeDigest():
		return brokenLogError("entry %d has been changed: its content does not match its digest", e.Sequence)
	case e.Sequence > want:
		return brokenLogError("found entry %d, expected entry %d: entries were removed or reordered", e.Sequence, want)
	case e.Sequence < want:
		return brokenLogError("found entry %d, expected entry %d: an entry was inserted, duplicated or reordered", e.Sequence, want)
	case e.Previous != l.Head.Digest:
		return brokenLogError("entry %d does not follow the entry before it: one of them has been replaced or inserted", e.Sequence)
	}
	if want == 1 {
		l.First = e
	}
	l.Head = e
	return nil
}

// Verify checks a whole chain from its first entry and names the first one that breaks it. A chain
// cannot reveal truncation at the end: compare the digest of the head with one that was noted
// elsewhere (docs/operations/audit.md#verification).
func Verify(entries iter.Seq[Entry]) error {
	var log Log
	for e := range entries {
		if err := log.Read(e); err != nil {
			return err
		}
	}
	return nil
}

func brokenLogError(format string, args ...any) *problem.Error {
	return problem.New(api.Refused, "the audit log is broken: "+format, args...).
		WithHint("compare with an earlier export; the preceding entries are intact")
}
