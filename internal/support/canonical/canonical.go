// Package canonical hashes values by their canonical JSON.
package canonical

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"

	"github.com/go-json-experiment/json/jsontext"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/problem"
)

// Digest returns the SHA-256 of a value's RFC 8785 form, in which neither white
// space nor the order of keys matters.
func Digest(v any) (string, error) {
	body, err := json.Marshal(v)
	if err == nil {
		err = (*jsontext.Value)(&body).Canonicalize()
	}
	if err != nil {
		return "", problem.New(api.Internal, "cannot compute a digest: %w", err)
	}
	return DigestBytes(body), nil
}

// DigestBytes returns the SHA-256 of data as it is, in the form of [Digest].
func DigestBytes(data []byte) string { return fmt.Sprintf("sha256:%x", sha256.Sum256(data)) }
