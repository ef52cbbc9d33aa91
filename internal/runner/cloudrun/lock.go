package cloudrun

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/url"

	"github.com/assize-iac/assize/internal/runner/workdir"
	"github.com/assize-iac/assize/internal/state"
)

const workspaceMax = 1 << 20 // limits the server's response, in bytes

// ReadLockStatus asks a server about the lock of a stack's state. The status is "" if the server
// does not report it, as HCP Terraform does not.
func ReadLockStatus(ctx context.Context, stack workdir.ServerStack, token string) (state.LockStatus, error) {
	if token == "" {
		return "", noTokenError(stack.Host)
	}
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	address := (&url.URL{Scheme: "https", Host: stack.Host, Path: "/api/v2/organizations"}).
		JoinPath(url.PathEscape(stack.Organisation), "workspaces", url.PathEscape(stack.Name))
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, address.String(), nil)
	if err != nil {
		return "", err
	}
	request.Header.Set(state.LockStatusHeader, "true")
	response, err := sendRequest(request, token)
	if err != nil {
		return "", err
	}
	defer response.Body.Close()
	if response.StatusCode == http.StatusNotFound { // a server other than Assize may have its API at another path
		return "", nil
	}
	if response.StatusCode != http.StatusOK {
		return "", fmt.Errorf("%s responded with status %d", stack.Host, response.StatusCode)
	}

	var document struct {
		Data struct {
			Attributes struct {
				Status state.LockStatus `json:"assize-lock-status"`
			}
		}
	}
	err = json.NewDecoder(io.LimitReader(response.Body, workspaceMax)).Decode(&document)
	return document.Data.Attributes.Status, err
}
