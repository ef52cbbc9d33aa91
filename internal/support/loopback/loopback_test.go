package loopback

import (
	"net/url"
	"testing"
)

func TestSecure(t *testing.T) {
	for text, want := range map[string]bool{
		"https://example.com/path":     true,
		"http://localhost":             true,
		"http://127.0.0.2:8080":        true,
		"http://[::1]:8080":            true,
		"http://[::ffff:127.0.0.1]":    true,
		"http://example.com":           false,
		"http://localhost.example.com": false,
		"http://localhost@example.com": false,
		"http://127.0.0.1.example.com": false,
		"http://0.0.0.0":               false,
		"http://:8080":                 false,
		"https:///path":                false,
		"ftp://localhost":              false,
	} {
		u, err := url.Parse(text)
		if err != nil {
			t.Fatal(err)
		}
		if got := Secure(u); got != want {
			t.Errorf("Secure(%s) = %v, want %v", text, got, want)
		}
	}
}
