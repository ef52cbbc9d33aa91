package tfc

import (
	"encoding/json"
	"slices"

	"github.com/hashicorp/jsonapi"

	"github.com/assize-iac/assize/internal/support/lazy"
)

// This file translates IDs at the edge of the protocol, so that handlers see only stored
// IDs (docs/reference/protocol.md#ids). It goes by a document's type, because the ID of an
// organisation or a user can be a name that resembles a public ID.

func hasPublicIDs(documentType string) bool {
	return slices.Contains([]string{"workspaces", "varsets", "policy-sets", "teams", "authentication-tokens"}, documentType)
}

// resolvePathIDs replaces the public IDs in the request's path.
func (r *request) resolvePathIDs() {
	for _, name := range []string{"workspace", "varset", "team", "token", "id", "in", "of"} {
		if id := r.PathValue(name); id != "" {
			r.SetPathValue(name, r.control.StoredID(id))
		}
	}
}

// queryID returns the stored ID that a query parameter names.
func (r *request) queryID(name string) string { return r.control.StoredID(r.URL.Query().Get(name)) }

var publicIDMember = lazy.Regexp(`"id"\s*:\s*"[a-z]+-[0-9A-Za-z]{16}"`)

// identifierDepth is the JSON nesting depth of the items of data.relationships.NAME.data.
const identifierDepth = 5

// resolveBodyIDs replaces the public IDs in a request body. It leaves a malformed body for
// the decoder to report.
func (r *request) resolveBodyIDs(body []byte) []byte {
	if !publicIDMember().Match(body) {
		return body
	}
	return r.resolveIdentifiers(body, identifierDepth)
}

func (r *request) resolveIdentifiers(value json.RawMessage, depth int) json.RawMessage {
	var items []json.RawMessage
	var members map[string]json.RawMessage
	switch {
	case depth < 0:
		return value
	case json.Unmarshal(value, &items) == nil:
		for i, item := range items {
			items[i] = r.resolveIdentifiers(item, depth-1)
		}
		return encodeOr(value, items)
	case json.Unmarshal(value, &members) != nil:
		return value
	}
	for name, member := range members {
		if name != "attributes" {
			members[name] = r.resolveIdentifiers(member, depth-1)
		}
	}
	var kind, id string
	if json.Unmarshal(members["type"], &kind) == nil && hasPublicIDs(kind) && json.Unmarshal(members["id"], &id) == nil {
		members["id"] = encodeOr(members["id"], r.control.StoredID(id))
	}
	return encodeOr(value, members)
}

func encodeOr(fallback json.RawMessage, value any) json.RawMessage {
	data, err := json.Marshal(value)
	if err != nil {
		return fallback
	}
	return data
}

// publishIDs replaces the stored IDs of a response's documents and their relationships.
func (r *request) publishIDs(nodes []*jsonapi.Node) {
	for _, n := range nodes {
		if hasPublicIDs(n.Type) {
			n.ID = r.control.PublicID(n.ID)
		}
		for _, relation := range n.Relationships {
			r.publishIDs(relationIdentifiers(relation))
		}
	}
}
