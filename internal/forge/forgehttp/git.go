package forgehttp

import (
	"bytes"
	"context"
	"io"
	"net/http"

	"github.com/assize-iac/assize/internal/forge"
)

// FetchMax limits one response of a Git server, in bytes.
const FetchMax = 4 << 30

// A Fetch is one request of Git's smart HTTP protocol. It cannot express a push.
type Fetch struct {
	Body     []byte // nil requests the list of refs
	Protocol string // the Git-Protocol header
	Encoding string // the content encoding of Body
}

// Send returns the body of a remote's response. It follows no redirect.
func (f Fetch) Send(ctx context.Context, transport http.RoundTripper, remote forge.Remote) (io.ReadCloser, error) {
	method, path := http.MethodPost, "/git-upload-pack"
	if f.Body == nil {
		method, path = http.MethodGet, "/info/refs?service=git-upload-pack"
	}
	request, err := http.NewRequestWithContext(ctx, method, remote.URL+path, bytes.NewReader(f.Body))
	if err != nil {
		return nil, err
	}
	if f.Body != nil {
		request.Header.Set("Content-Type", "application/x-git-upload-pack-request")
	}
	for name, value := range map[string]string{"Authorization": remote.Authorization, "Git-Protocol": f.Protocol, "Content-Encoding": f.Encoding, "User-Agent": "git/assize"} {
		if value != "" {
			request.Header.Set(name, value)
		}
	}
	response, err := transport.RoundTrip(request)
	if err != nil {
		return nil, Unreachable(request.URL.Host, err)
	}
	if response.StatusCode != http.StatusOK {
		response.Body.Close()
		return nil, FetchError(remote.URL, response.StatusCode)
	}
	return http.MaxBytesReader(nil, response.Body, FetchMax), nil
}
