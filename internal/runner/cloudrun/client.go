package cloudrun

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"time"
)

// requestTimeout limits a request to the server, so that an unreachable server does not
// delay a command that has finished its own work.
const requestTimeout = 15 * time.Second

// Discard ends the run, so that nobody can apply it. A run that has ended or is being applied stays as it is.
func (b Bookmark) Discard(ctx context.Context, token, reason string) error {
	status, err := b.post(ctx, token, "actions/discard", map[string]string{"comment": reason})
	if status == http.StatusConflict {
		return nil
	}
	return err
}

// Comment adds a comment to the run.
func (b Bookmark) Comment(ctx context.Context, token, text string) error {
	comment := map[string]any{"type": "comments", "attributes": map[string]string{"body": text}}
	_, err := b.post(ctx, token, "comments", map[string]any{"data": comment})
	return err
}

// post calls the Terraform Cloud API, which Assize's server shares with HCP Terraform.
func (b Bookmark) post(ctx context.Context, token, path string, document any) (status int, _ error) {
	if token == "" {
		return 0, noTokenError(b.Host)
	}
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	body, _ := json.Marshal(document) // the document has only strings, so it always encodes
	address := (&url.URL{Scheme: "https", Host: b.Host, Path: "/api/v2/runs"}).JoinPath(url.PathEscape(b.Run), path)
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, address.String(), bytes.NewReader(body))
	if err != nil {
		return 0, err
	}
	response, err := sendRequest(request, token)
	if err != nil {
		return 0, err
	}
	defer response.Body.Close()
	if response.StatusCode >= http.StatusMultipleChoices {
		return response.StatusCode, fmt.Errorf("%s responded with status %d", b.Host, response.StatusCode)
	}
	return response.StatusCode, nil
}

// sendRequest follows no redirect, so that the token stays with its server.
func sendRequest(request *http.Request, token string) (*http.Response, error) {
	request.Header.Set("Authorization", "Bearer "+token)
	request.Header.Set("Content-Type", "application/vnd.api+json")

	client := http.Client{CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }}
	return client.Do(request)
}

func noTokenError(host string) error {
	return fmt.Errorf("no token for %s is in TF_TOKEN_ variables or credentials.tfrc.json", host)
}
