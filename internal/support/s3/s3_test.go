package s3

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"gocloud.dev/blob"

	"github.com/assize-iac/assize/tools/moto"
)

// putConditionally makes a conditional write to handler, configured through the SDK's environment variables.
func putConditionally(t *testing.T, handler http.HandlerFunc, env ...string) error {
	server := httptest.NewServer(handler)
	defer server.Close()
	for _, entry := range append(moto.Env(server.URL), env...) {
		name, value, _ := strings.Cut(entry, "=")
		t.Setenv(name, value)
	}
	bucket, err := Open(t.Context(), Location{Bucket: "states"})
	if err != nil {
		t.Fatal(err)
	}
	defer bucket.Close()
	return bucket.WriteAll(t.Context(), "key", []byte("content"), &blob.WriterOptions{IfNotExist: true})
}

func TestChecksumSetting(t *testing.T) {
	config := filepath.Join(t.TempDir(), "config")
	if err := os.WriteFile(config, []byte("[default]\nrequest_checksum_calculation = when_required\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	const variable = "AWS_REQUEST_CHECKSUM_CALCULATION="
	for setting, want := range map[string]bool{variable: true, variable + "when_required": false, "AWS_CONFIG_FILE=" + config: false} {
		err := putConditionally(t, func(_ http.ResponseWriter, r *http.Request) {
			if sent := strings.Contains(fmt.Sprint(r.Header), "X-Amz-Checksum-"); sent != want {
				t.Errorf("%s: checksum sent: %v", setting, sent)
			}
		}, variable, setting)
		if err != nil {
			t.Error(err)
		}
	}
}

func TestConditionalWriteRetries(t *testing.T) {
	for _, c := range []struct {
		status         int
		code, attempts string
		retried        bool
	}{
		{409, "ConditionalRequestConflict", "", true},
		{409, "OperationAborted", "2", true},
		{503, "SlowDown", "", true},
		{409, "ConditionalRequestConflict", "1", false},
		{412, "PreconditionFailed", "", false},
	} {
		var calls atomic.Int64
		err := putConditionally(t, func(w http.ResponseWriter, r *http.Request) {
			if body, _ := io.ReadAll(r.Body); string(body) != "content" || r.Header.Get("If-None-Match") != "*" {
				t.Errorf("%+v: received %q with %v", c, body, r.Header)
			}
			if calls.Add(1) == 1 {
				w.WriteHeader(c.status)
				fmt.Fprintf(w, "<Error><Code>%s</Code></Error>", c.code)
			}
		}, "AWS_MAX_ATTEMPTS="+c.attempts)
		if (err == nil) != c.retried {
			t.Errorf("%+v: %v after %d calls", c, err, calls.Load())
		}
	}
}
