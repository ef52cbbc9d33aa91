package forgehttp

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
)

// A JSONAPI calls a forge for which Assize uses no client library.
type JSONAPI struct {
	Product string // the forge's name in errors
	HTTP    *http.Client
	Header  http.Header // sent with each request
	Token   string      // removed from the forge's error messages
}

// Call sends one request, and returns the response's header. Either of in and out may be nil.
func (a JSONAPI) Call(ctx context.Context, method, address string, in map[string]any, out any) (http.Header, error) {
	var body bytes.Buffer
	if in != nil {
		if err := json.NewEncoder(&body).Encode(in); err != nil {
			return nil, err
		}
	}
	r, err := http.NewRequestWithContext(ctx, method, address, &body)
	if err != nil {
		return nil, err
	}
	r.Header = a.Header.Clone()
	r.Header.Set("Content-Type", "application/json")
	r.Header.Set("User-Agent", "assize")

	res, err := a.HTTP.Do(r)
	if err != nil {
		return nil, Unreachable(a.Product, err)
	}
	defer res.Body.Close()
	if res.StatusCode >= http.StatusMultipleChoices {
		var failure struct {
			Message string
			Error   struct{ Message string }
		}
		_ = json.NewDecoder(res.Body).Decode(&failure) // a proxy's error page is not JSON
		message := cmp.Or(failure.Message, failure.Error.Message)
		return nil, Refusal(a.Product, r, res.StatusCode, strings.ReplaceAll(message, a.Token, "(token)"))
	}
	if out == nil || res.StatusCode == http.StatusNoContent {
		return res.Header, nil
	}
	if err := json.NewDecoder(res.Body).Decode(out); err != nil {
		return nil, Unreachable(a.Product, fmt.Errorf("invalid response: %w", err))
	}
	return res.Header, nil
}
