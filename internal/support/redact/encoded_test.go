package redact

import (
	"encoding/base64"
	"slices"
	"strings"
	"testing"
)

func TestEncoded(t *testing.T) {
	isSecret := func(text string) bool { return strings.Contains(text, "a/b c") }
	for text, want := range map[string]string{
		"Basic dXNlcjphL2IgYw== sent": "Basic * sent",
		"pg://u:a%2Fb+c@h/db":         "pg://u:*@h/db",
		"?p=a%2Fb%20c&q=1%2F2":        "?p=*&q=1%2F2",
		"Basic dXNlcjpvdGhlcg== 50%":  "Basic dXNlcjpvdGhlcg== 50%",
	} {
		if got := Encoded(text, "*", isSecret); got != want {
			t.Errorf("%s: got %s, want %s", text, got, want)
		}
	}
}

func TestWrappedBase64(t *testing.T) {
	for _, width := range wrapWidths {
		for n := 60; n < 240; n++ {
			secret := strings.Repeat("Kx81-Vb27.q", 30)[:n]
			text := "key\n"
			for line := range slices.Chunk([]byte(base64.StdEncoding.EncodeToString([]byte(secret))), width) {
				text += string(line) + "\n"
			}
			text += "done"

			decoded := Encoded(text, "*", func(text string) bool { return strings.Contains(text, secret) })
			streamed := strings.ReplaceAll(New([]string{secret}).Text(text), "(sensitive)", "*")
			if decoded != "key\n*\ndone" || wordsOf(alphanumeric, 9)(streamed) != nil {
				t.Fatalf("%d bytes in lines of %d: got %q and %q", n, width, decoded, streamed)
			}
		}
	}
}
