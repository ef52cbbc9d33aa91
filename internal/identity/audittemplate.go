package identity

import (
	"bytes"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/problem"
)

// A Template is an audit entry whose position in the chain is not yet known. Its digest
// is that of Before + the previous digest + Between + the sequence number + "}". This
// lets the database append it without a round trip while the chain is locked.
type Template struct {
	Entry
	Before, Between []byte
}

// Template normalises e as [Chain] does and splits its canonical form.
func (e Entry) Template() (Template, error) {
	e = e.normalized()
	e.Sequence, e.Previous, e.Digest = 0, "", ""
	body, err := e.Encode()
	if err != nil {
		return Template{}, err
	}
	// Search from the end. Keys are sorted, so the entry's own "digest" and "previous" come after any keys of the same
	// name in its details.
	const digest, previous = `"digest":"",`, `"previous":"`
	body, last := bytes.CutSuffix(body, []byte(`0}`))
	i, j := bytes.LastIndex(body, []byte(digest)), bytes.LastIndex(body, []byte(previous))
	if !last || i < 0 || j < i {
		return Template{}, problem.New(api.Internal, "unexpected canonical form of an audit entry")
	}
	j += len(previous)
	return Template{Entry: e, Before: append(body[:i:i], body[i+len(digest):j]...), Between: body[j:]}, nil
}
