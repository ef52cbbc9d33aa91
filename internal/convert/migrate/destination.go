package migrate

import (
	"bytes"
	"context"
	"encoding/json"
	"io"
	"net/http"
	"net/url"
	"strconv"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/api/client"
	"github.com/assize-iac/assize/internal/convert/origin"
	"github.com/assize-iac/assize/internal/support/problem"
)

// A Destination is an organisation on an Assize server. Most objects are written through
// /api/v2, where they have the same form as at the source.
type Destination struct {
	*client.Client
	Organisation string
}

const responseMax = 64 << 20 // bytes

// organisationPath returns the path of the organisation, or of one of its collections.
func (d Destination) organisationPath(collection string) string {
	return strings.TrimSuffix(joinPath("organizations", d.Organisation)+"/"+collection, "/")
}

func (d Destination) getResource(ctx context.Context, path string) (origin.Resource, error) {
	var doc struct{ Data origin.Resource }
	_, err := d.callAPI(ctx, http.MethodGet, "/api/v2/"+path, nil, &doc)
	return doc.Data, err
}

func (d Destination) listResources(ctx context.Context, path string) ([]origin.Resource, error) {
	page, err := d.readList(ctx, path)
	return page.Data, err
}

// readList returns all pages of a collection, with the included resources.
func (d Destination) readList(ctx context.Context, path string) (origin.Page, error) {
	return origin.ReadList(path, func(address string, page any) error {
		_, err := d.callAPI(ctx, http.MethodGet, "/api/v2/"+address, nil, page)
		return err
	})
}

// writeResource sends one resource, and returns the stored one and the server's warnings.
func (d Destination) writeResource(ctx context.Context, method, path string, r origin.Resource) (origin.Resource, []string, error) {
	var doc struct{ Data origin.Resource }
	warnings, err := d.sendDocument(ctx, method, path, r, &doc)
	return doc.Data, warnings, err
}

func (d Destination) patchResource(ctx context.Context, path, kind string, attributes map[string]any) error {
	_, _, err := d.writeResource(ctx, http.MethodPatch, path, origin.Resource{Type: kind, Attributes: attributes})
	return err
}

func (d Destination) sendDocument(ctx context.Context, method, path string, data, out any) ([]string, error) {
	body, err := json.Marshal(map[string]any{"data": data})
	if err != nil {
		return nil, err
	}
	return d.callAPI(ctx, method, "/api/v2/"+path, bytes.NewReader(body), out)
}

// uploadBytes sends bytes to an address that the server has returned. It keeps only the path,
// because a server behind a proxy may not know its public scheme.
func (d Destination) uploadBytes(ctx context.Context, address string, body io.Reader) error {
	u, err := url.Parse(address)
	if err != nil || address == "" {
		return problem.New(api.Forbidden, "the server returned no upload URL").WithHint("log in as an owner of the organisation")
	}
	_, err = d.callAPI(ctx, http.MethodPut, u.RequestURI(), body, nil)
	return err
}

// openFile downloads the bytes at an absolute path.
func (d Destination) openFile(ctx context.Context, path string) (io.ReadCloser, error) {
	res, err := d.Do(ctx, http.MethodGet, path, "", nil)
	if err != nil {
		return nil, err
	}
	if res.StatusCode != http.StatusOK {
		res.Body.Close()
		return nil, problem.New(api.Unavailable, "%s returned HTTP %d for a download", d.Address(), res.StatusCode)
	}
	return res.Body, nil
}

// callAPI sends a request to the destination, and returns the texts of the response's Warning headers.
func (d Destination) callAPI(ctx context.Context, method, path string, body io.Reader, out any) (warnings []string, _ error) {
	contentType := "application/vnd.api+json"
	if method == http.MethodPut {
		contentType = "application/octet-stream"
	}
	res, err := d.Do(ctx, method, path, contentType, body)
	if err != nil {
		return nil, err
	}
	defer res.Body.Close()
	decoder := json.NewDecoder(io.LimitReader(res.Body, responseMax))
	if res.StatusCode >= http.StatusMultipleChoices {
		var doc struct {
			Errors []struct{ Title, Detail string }
		}
		if decoder.Decode(&doc) != nil || len(doc.Errors) == 0 {
			return nil, problem.New(api.Unavailable, "%s returned HTTP %d", d.Address(), res.StatusCode).WithHint("check any proxy in between")
		}
		return nil, problem.New(api.Code(doc.Errors[0].Title), "%s", doc.Errors[0].Detail)
	}
	if out != nil && decoder.Decode(out) != nil {
		return nil, problem.New(api.Unavailable, "%s returned an incomplete response", d.Address()).WithHint("run the command again")
	}
	for _, header := range res.Header.Values("Warning") {
		if text, err := strconv.Unquote(strings.TrimPrefix(header, "299 - ")); err == nil {
			warnings = append(warnings, text)
		}
	}
	return warnings, nil
}
