// Package lfs downloads objects with the Git LFS batch API, so that the server does not
// need git-lfs.
package lfs

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"io"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/forge/forgehttp"
	"github.com/assize-iac/assize/internal/support/problem"
)

const (
	mediaType    = "application/vnd.git-lfs+json"
	batchSize    = 100 // GitHub's limit
	responseMax  = 4 << 20
	redirectsMax = 5
	downloadsMax = 8 // concurrent downloads
	timeout      = 5 * time.Minute
)

// A Client reads from one LFS server.
type Client struct {
	Transport     http.RoundTripper
	Endpoint      string
	Authorization string // sent only to the endpoint's origin; may be ""
}

type object struct {
	ID   string `json:"oid"`
	Size int64  `json:"size"`
}

type batchEntry struct {
	object
	Actions struct {
		Download *struct {
			Href   string
			Header map[string]string
		}
	}
	Error struct{ Code int }
}

// Download calls save concurrently with the content of each object, which save must
// verify. sizes are by object ID. An object that fails does not stop the others of its batch.
func (c Client) Download(ctx context.Context, sizes map[string]int64, save func(id string, content io.Reader) error) error {
	for ids := range slices.Chunk(slices.Sorted(maps.Keys(sizes)), batchSize) {
		entries, err := c.requestBatch(ctx, ids, sizes)
		if err != nil {
			return err
		}
		var downloads sync.WaitGroup
		errs, slots := make([]error, len(ids)), make(chan struct{}, downloadsMax)
		for i, id := range ids {
			slots <- struct{}{}
			downloads.Go(func() {
				errs[i] = c.downloadObject(ctx, id, entries[id], save)
				<-slots
			})
		}
		downloads.Wait()
		if err := cmp.Or(errs...); err != nil {
			return err
		}
	}
	return nil
}

// requestBatch asks where the objects are.
func (c Client) requestBatch(ctx context.Context, ids []string, sizes map[string]int64) (map[string]batchEntry, error) {
	var objects []object
	for _, id := range ids {
		objects = append(objects, object{id, sizes[id]})
	}
	body, err := json.Marshal(map[string]any{"operation": "download", "transfers": []string{"basic"}, "objects": objects})
	if err != nil {
		return nil, err
	}
	r, err := http.NewRequestWithContext(ctx, http.MethodPost, c.Endpoint+"/objects/batch", bytes.NewReader(body))
	if err != nil {
		return nil, err
	}
	r.Header = http.Header{"Accept": {mediaType}, "Content-Type": {mediaType}}
	res, err := c.sendRequest(r)
	if err != nil {
		return nil, err
	}
	defer res.Body.Close()
	var response struct{ Objects []batchEntry }
	if err := json.NewDecoder(io.LimitReader(res.Body, responseMax)).Decode(&response); err != nil {
		return nil, problem.New(api.Unavailable, "invalid response from %s: %w", c.Endpoint, err)
	}
	entries := map[string]batchEntry{}
	for _, e := range response.Objects {
		entries[e.ID] = e
	}
	return entries, nil
}

func (c Client) downloadObject(ctx context.Context, id string, e batchEntry, save func(string, io.Reader) error) error {
	action := e.Actions.Download
	switch code := e.Error.Code; {
	case code != 0 && code != http.StatusNotFound && code != http.StatusGone:
		return forgehttp.FetchError(c.Endpoint, code)
	case action == nil:
		return problem.New(api.NotFound, "object %.12s is not on %s", id, c.Endpoint).WithHint("upload it with git lfs push --all origin")
	}
	r, err := http.NewRequestWithContext(ctx, http.MethodGet, action.Href, nil)
	if err != nil {
		return problem.New(api.Unavailable, "invalid download address from %s", c.Endpoint)
	}
	for name, value := range action.Header {
		r.Header.Set(name, value)
	}
	res, err := c.sendRequest(r)
	if err != nil {
		return err
	}
	defer res.Body.Close()
	return save(id, res.Body)
}

// sendRequest returns a successful response. Its errors omit download URLs, which can be signed.
func (c Client) sendRequest(r *http.Request) (*http.Response, error) {
	endpoint, err := url.Parse(c.Endpoint)
	if err != nil {
		return nil, err
	}
	switch given := r.Header.Get("Authorization"); {
	case c.Authorization == "":
	case sameOrigin(r.URL, endpoint):
		r.Header.Set("Authorization", cmp.Or(given, c.Authorization))
	case given == c.Authorization:
		// Gitea copies the batch request's credentials into its response. Do not send them to another origin.
		r.Header.Del("Authorization")
	}
	client := http.Client{Transport: c.Transport, Timeout: timeout, CheckRedirect: checkRedirect}
	res, err := client.Do(r)
	if failed, ok := errors.AsType[*url.Error](err); ok {
		return nil, forgehttp.Unreachable(r.URL.Host, failed.Err)
	}
	if err == nil && res.StatusCode != http.StatusOK {
		res.Body.Close()
		return nil, forgehttp.FetchError(c.Endpoint, res.StatusCode)
	}
	return res, err
}

// checkRedirect lets a download continue at another origin without its headers. A batch
// request is not redirected: it could reach a repository that is not allowed.
func checkRedirect(r *http.Request, via []*http.Request) error {
	if via[0].Method != http.MethodGet || len(via) > redirectsMax {
		return http.ErrUseLastResponse
	}
	if !sameOrigin(r.URL, via[0].URL) {
		clear(r.Header)
	}
	return nil
}

func sameOrigin(a, b *url.URL) bool { return a.Scheme == b.Scheme && strings.EqualFold(a.Host, b.Host) }
