package page

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
)

// JSON writes a type of the api package, completely or not at all, since a partial document does
// not parse. Terminal and log control sequences are escaped.
func JSON(w io.Writer, v any) error { return writeJSON(w, v, "  ") }

// JSONLine is [JSON] on one line, for streams of documents.
func JSONLine(w io.Writer, v any) error { return writeJSON(w, v, "") }

func writeJSON(w io.Writer, v any, indent string) error {
	var b bytes.Buffer
	enc := json.NewEncoder(&b)
	enc.SetEscapeHTML(false) // resource addresses often contain > and &, which need no escaping outside HTML
	enc.SetIndent("", indent)
	if err := enc.Encode(v); err != nil {
		return fmt.Errorf("encoding the report: %w", err)
	}
	_, err := w.Write(Inert(b.Bytes()))
	return err
}
