package check

import (
	"bytes"
	"errors"
	"io"

	"github.com/go-json-experiment/json"
	"github.com/go-json-experiment/json/jsontext"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/problem"
)

// maxDocuments limits the JSON objects in one output, log lines included.
const maxDocuments = 10_000

// decodeDocuments calls use for each JSON object that starts a line. Tools print banners
// and logs around their report, and a script may print one report after another.
func decodeDocuments[T any](format Format, text []byte, use func(*T) error) error {
	documents := 0
	for rest := bytes.TrimSpace(text); len(rest) > 0; rest = bytes.TrimSpace(rest) {
		if rest[0] != '{' {
			_, rest, _ = bytes.Cut(rest, []byte("\n"))
			continue
		}
		documents++
		if documents > maxDocuments {
			return malformedError(format, "the output has more than %d JSON documents", maxDocuments)
		}
		var document T
		dec := jsontext.NewDecoder(bytes.NewBuffer(rest), jsontext.AllowInvalidUTF8(true))
		if err := json.UnmarshalDecode(dec, &document); err != nil {
			return decodeError(format, err)
		}
		if err := use(&document); err != nil {
			return err
		}
		rest = rest[dec.InputOffset():]
	}
	return nil
}

// decodeError names the place of an error without quoting a value, which may be a secret.
func decodeError(format Format, err error) error {
	if errors.Is(err, errTooMany) {
		return tooMany()
	}
	if errors.Is(err, io.ErrUnexpectedEOF) {
		return malformedError(format, "the JSON is truncated")
	}
	if syntax, ok := errors.AsType[*jsontext.SyntacticError](err); ok {
		return malformedError(format, "malformed JSON at byte %d", syntax.ByteOffset)
	}
	if semantic, ok := errors.AsType[*json.SemanticError](err); ok {
		return malformedError(format, "%s has the wrong type", semantic.JSONPointer)
	}
	return malformedError(format, "malformed JSON")
}

var errTooMany = errors.New("too many elements")

func tooMany() error {
	return problem.New(api.TooLarge, "the report has more than %d results", MaxResults).WithHint(narrowHint)
}

// A list is a JSON array that stops decoding at MaxResults elements. It is nil for null.
type list[T any] []T

func (l *list[T]) UnmarshalJSONFrom(dec *jsontext.Decoder) error {
	if dec.PeekKind() != '[' {
		return json.UnmarshalDecode(dec, (*[]T)(l))
	}
	if _, err := dec.ReadToken(); err != nil {
		return err
	}
	*l = list[T]{}
	for dec.PeekKind() != ']' {
		if len(*l) == MaxResults {
			return errTooMany
		}
		*l = append(*l, *new(T))
		if err := json.UnmarshalDecode(dec, &(*l)[len(*l)-1]); err != nil {
			return err
		}
	}
	_, err := dec.ReadToken()
	return err
}
