package forgehttp

import (
	"errors"
	"fmt"
	"net/http"
	"time"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/support/egress"
	"github.com/assize-iac/assize/internal/support/problem"
)

// Client returns a client that follows no redirect, so credentials reach only the forge.
func Client(transport http.RoundTripper) *http.Client {
	return &http.Client{Transport: transport, Timeout: waitMax + 30*time.Second,
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }}
}

// Unreachable describes a request without a usable response.
func Unreachable(host string, err error) error {
	if known, ok := errors.AsType[*problem.Error](err); ok {
		return known
	}
	if errors.Is(err, egress.ErrBlocked) {
		return problem.New(api.Invalid, "cannot reach %s: %w", host, err).WithHint("ask the server's operator to add its HOST:PORT to --allow-network")
	}
	return problem.New(api.Unavailable, "cannot reach %s: %w", host, err)
}

// Refusal describes an error response.
func Refusal(host string, r *http.Request, status int, message string) error {
	request := r.Method + " " + r.URL.Path
	if status == http.StatusNotFound || status == http.StatusGone {
		return problem.New(api.NotFound, "%s: %w", request, forge.ErrNotFound)
	}
	code, hint := api.Unavailable, "check the status of "+host
	switch {
	case status < http.StatusBadRequest:
		code, hint = api.Refused, "check the forge's URL; after renaming a repository, run: assize forge sync"
	case status < http.StatusInternalServerError:
		code, hint = api.Refused, "check the forge's credentials and permissions; see docs/guides/forges.md"
	}
	response := responseError{status: status, text: fmt.Sprintf("%s responded to %s with %d: %.300q", host, request, status, message)}
	return problem.New(code, "%w", response).WithHint("%s", hint)
}

type responseError struct {
	status int
	text   string
}

func (e responseError) Error() string { return e.text }

// IsUnauthorized reports whether a forge has rejected a token, or denied it a permission.
func IsUnauthorized(err error) bool {
	e, ok := errors.AsType[responseError](err)
	return ok && (e.status == http.StatusUnauthorized || e.status == http.StatusForbidden)
}

// IsInvalidToken reports whether a forge has rejected the token itself.
func IsInvalidToken(err error) bool {
	e, ok := errors.AsType[responseError](err)
	return ok && e.status == http.StatusUnauthorized
}

const itemsMax = 50_000

// List reads pages, numbered from 1, until page reports that there are no more.
func List[T any](page func(number int) (items []T, more bool, err error)) (all []T, _ error) {
	for number := 1; len(all) <= itemsMax; number++ {
		items, more, err := page(number)
		if err != nil {
			return nil, err
		}
		all = append(all, items...)
		if !more || len(items) == 0 {
			return all, nil
		}
	}
	return nil, problem.New(api.TooLarge, "a list on the forge has more than %d items", itemsMax)
}

// IgnoreNotFound is for queries where a 404 response means "no".
func IgnoreNotFound(err error) error {
	if errors.Is(err, forge.ErrNotFound) {
		return nil
	}
	return err
}

// Replaced is the error for a name that now belongs to a different repository.
func Replaced(r forge.Repository) error {
	return problem.New(api.Refused, "%s is no longer the repository that was connected", r.Name).WithHint("run: assize forge sync")
}

// FetchError describes an error response of a Git or LFS server.
func FetchError(url string, status int) error {
	code, hint := api.Refused, "check the URL; a private repository must be on a forge whose App or account can read it"
	switch {
	case status >= http.StatusInternalServerError || status == http.StatusTooManyRequests:
		code, hint = api.Unavailable, "try again later"
	case status < http.StatusBadRequest:
		hint = "redirects are not followed, so use the repository's current URL"
	}
	return problem.New(code, "%s responded with %d %s", url, status, http.StatusText(status)).WithHint("%s", hint)
}
