// Package v1 defines the request and response types of the native API. Struct tags
// map fields to paths, queries and bodies, and generate docs/openapi.yaml.
package v1

import "github.com/assize-iac/assize/api"

// An Error is the response to a failed request.
type Error struct {
	Code    api.Code `json:"code" doc:"error code; see docs/reference/api.md"`
	Message string   `json:"message"`
	Hint    string   `json:"hint,omitempty" doc:"suggested next step"`

	LockHolder string `json:"lock_holder,omitempty" doc:"the kind of principal that holds the stack's lock; runner means a run, whose lock cannot be broken"`
}

// A Page is one page of an ordered list.
type Page[T any] struct {
	Items []T    `json:"items"`
	Next  string `json:"next,omitempty" doc:"cursor for the next page; omitted on the last page"`
}

// Paging selects a page of a list. Every list request includes it.
type Paging struct {
	Cursor string `query:"cursor" json:"-" max:"500" doc:"next value from the previous page; omit for the first page"`
	Limit  int    `query:"limit" json:"-" max:"500" doc:"page size, 50 by default"`
}

// A Principal is an identity that performs actions.
type Principal struct {
	Kind         string `json:"kind" doc:"person, token, runner or job"`
	ID           string `json:"id"`
	Name         string `json:"name"`
	Organisation string `json:"organisation,omitempty" doc:"id of the organisation that a token belongs to"`
}
