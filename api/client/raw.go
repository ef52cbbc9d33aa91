package client

import (
	"context"
	"io"
	"net/http"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/problem"
)

// Do sends a request to a path of the server outside the native API, such as
// /api/v2/ping. It returns the response whatever its status; close the body.
func (c *Client) Do(ctx context.Context, method, path, contentType string, body io.Reader) (*http.Response, error) {
	r, err := http.NewRequestWithContext(ctx, method, c.base.String()+path, body)
	if err != nil || !strings.HasPrefix(path, "/") {
		return nil, problem.New(api.Invalid, "invalid request path")
	}
	if size, ok := uploadSize(body); ok {
		r.ContentLength = size
	}
	if body != nil {
		r.Header.Set("Content-Type", contentType)
	}
	r.Header.Set("Authorization", "Bearer "+c.token())
	res, err := c.sendWithRetry(r)
	if err != nil {
		return nil, c.unreachableError(err)
	}
	return res, nil
}
