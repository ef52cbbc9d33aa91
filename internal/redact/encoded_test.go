package redact

import (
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
