package review

import (
	"encoding/base64"
	"net/url"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/assize-iac/assize/internal/lazy"
)

// encodedMax is the length of the texts that are searched for encoded parts, in bytes.
const encodedMax = 4096

var base64Word = lazy.Regexp(`[A-Za-z0-9+/]{12,}={0,2}`)

// encodedSecret reports whether a text in v holds a secret in base64 or URL encoding, as a
// connection string or an Authorization header does.
func (b builder) encodedSecret(v any) bool {
	switch v := v.(type) {
	case []any:
		return slices.ContainsFunc(v, b.encodedSecret)
	case string:
		if decoded, ok := decodeBase64(v); ok {
			return b.plainSecret(decoded)
		}
		return len(v) <= encodedMax && slices.ContainsFunc(decodedParts(v), func(text string) bool { return b.plainSecret(text) })
	}
	return false
}

func decodedParts(text string) (parts []string) {
	if strings.Contains(text, "%") {
		for _, word := range strings.Fields(text) {
			for _, unescape := range []func(string) (string, error){url.QueryUnescape, url.PathUnescape} {
				if decoded, err := unescape(word); err == nil && decoded != word {
					parts = append(parts, decoded)
				}
			}
		}
	}
	for _, word := range base64Word().FindAllString(text, -1) {
		data, err := base64.StdEncoding.DecodeString(word)
		if err == nil && utf8.Valid(data) && !strings.ContainsFunc(strings.TrimSpace(string(data)), unicode.IsControl) {
			parts = append(parts, string(data))
		}
	}
	return parts
}
