package kms

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/tools/moto"
)

// The end-to-end tests cover successful calls, on moto.
func TestDecryptErrors(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !strings.Contains(r.Header.Get("Authorization"), "/eu-west-3/kms/") {
			t.Error("the request is not signed for the key's region")
		}
		http.Error(w, `{"__type":"DisabledException"}`, http.StatusBadRequest)
	}))
	defer server.Close()
	for _, entry := range moto.Env(server.URL) {
		name, value, _ := strings.Cut(entry, "=")
		t.Setenv(name, value)
	}
	const key = Prefix + "arn:aws:kms:eu-west-3:123456789012:key/mrk-1"
	for entry, want := range map[string]string{
		key + ":canary": "DisabledException", key: "invalid", key + ":A": "invalid", Prefix + "alias/a:canary": "invalid",
	} {
		_, err := Decrypt(t.Context(), entry)
		if text := fmt.Sprint(err); !strings.Contains(text, want) || strings.Contains(text, "canary") || problem.Hint(err) == "" {
			t.Errorf("%s: %v", entry, err)
		}
	}
}
