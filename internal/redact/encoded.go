package redact

import (
	"bytes"
	"compress/gzip"
	"encoding/base64"
	"io"
	"net/url"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/assize-iac/assize/internal/lazy"
)

var (
	base64Word  = lazy.Regexp(`[A-Za-z0-9+/]{12,}={0,2}`)
	escapedWord = lazy.Regexp(`[^\s"'%:@/?&=]*%[0-9A-Fa-f]{2}[^\s"':@/?&=]*`)
)

// Encoded replaces the words of text that hold a secret in base64 or URL encoding, as an
// Authorization header or a connection string does. isSecret gets the decoded words.
func Encoded(text, marker string, isSecret func(string) bool) string {
	if strings.Contains(text, "%") {
		text = escapedWord().ReplaceAllStringFunc(text, func(word string) string {
			for _, unescape := range []func(string) (string, error){url.QueryUnescape, url.PathUnescape} {
				if decoded, err := unescape(word); err == nil && isSecret(decoded) {
					return marker
				}
			}
			return word
		})
	}
	return base64Word().ReplaceAllStringFunc(text, func(word string) string {
		data, err := base64.StdEncoding.DecodeString(word)
		isText := err == nil && utf8.Valid(data) && !strings.ContainsFunc(strings.TrimSpace(string(data)), unicode.IsControl)
		if isText && isSecret(string(data)) {
			return marker
		}
		return word
	})
}

// DecodeBase64 returns the text that all of encoded holds, which may be compressed with gzip.
// It fails for binary data, and for more than limit bytes.
func DecodeBase64(encoded string, limit int) (string, bool) {
	if len(encoded) > limit {
		return "", false
	}
	data, err := base64.StdEncoding.DecodeString(encoded)
	if err == nil && bytes.HasPrefix(data, []byte("\x1f\x8b")) {
		var plain io.Reader
		if plain, err = gzip.NewReader(bytes.NewReader(data)); err == nil {
			data, err = io.ReadAll(io.LimitReader(plain, int64(limit)+1))
		}
	}
	binary := func(r rune) bool { return unicode.IsControl(r) && !unicode.IsSpace(r) }
	if err != nil || len(data) > limit || !utf8.Valid(data) || bytes.ContainsFunc(data, binary) {
		return "", false
	}
	return string(data), true
}
