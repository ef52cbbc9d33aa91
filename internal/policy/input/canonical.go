package input

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"strconv"

	"github.com/go-json-experiment/json/jsontext"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/plan/planjson"
	"github.com/assize-iac/assize/internal/support/problem"
)

// treeOf converts a document to its JSON tree, with JSON names, omitted fields dropped and numbers
// normalised.
func treeOf(d *api.PolicyInput) (any, error) {
	text, err := json.Marshal(d)
	if err == nil {
		var tree any
		if tree, err = planjson.Parse(string(text)); err == nil {
			return tree, nil
		}
	}
	return nil, problem.New(api.Internal, "the policy input cannot be written: %w", err)
}

// canonicalJSON encodes a document in canonical form (docs/reference/policy-input.md#canonical-form).
// The library provides UTF-16 member order and minimal escapes. It is not used for all of RFC 8785,
// because it would round numbers.
func canonicalJSON(tree any) ([]byte, error) {
	text, err := json.Marshal(canonicalNumbers(tree))
	if err != nil {
		return nil, problem.New(api.Internal, "the policy input cannot be written: %w", err)
	}
	v := jsontext.Value(text)
	if err := v.Format(jsontext.ReorderRawObjects(true)); err != nil {
		return nil, problem.New(api.Internal, "the policy input cannot be written: %w", err)
	}
	return v, nil
}

// canonicalNumbers copies a tree with its numbers formatted as in RFC 8785. The original is not modified,
// since the plan shares its values.
func canonicalNumbers(v any) any {
	switch v := v.(type) {
	case json.Number:
		return canonicalNumber(v)
	case []any:
		out := make([]any, len(v))
		for i, e := range v {
			out[i] = canonicalNumbers(e)
		}
		return out
	case map[string]any:
		out := make(map[string]any, len(v))
		for k, e := range v {
			out[k] = canonicalNumbers(e)
		}
		return out
	}
	return v
}

// canonicalNumber returns the RFC 8785 form of n only if that is lossless: a double cannot hold
// 9007199254740993, and different numbers must not share a digest.
func canonicalNumber(n json.Number) json.Number {
	f, err := strconv.ParseFloat(string(n), 64)
	if err != nil {
		return n
	}
	text := string(jsontext.AppendFloat(nil, f, 64))
	if back, err := planjson.Number(text); err != nil || back != n {
		return n
	}
	return json.Number(text)
}

// canonicalDigest hashes the canonical text rather than the received bytes, so that equivalent documents are
// one input (docs/reference/policy-input.md#canonical-form).
func canonicalDigest(text []byte) string {
	sum := sha256.Sum256(text)
	return "sha256:" + hex.EncodeToString(sum[:])
}
