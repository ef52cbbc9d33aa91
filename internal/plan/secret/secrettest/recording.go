package secrettest

import (
	"bytes"
	"compress/gzip"
	"encoding/base64"
	"encoding/json"
	"errors"
	"strings"
)

// A Recording is what the real tool made of one action on a stack with planted secrets.
type Recording struct {
	Action    string
	Files     map[string]string // of the stack
	State     string            // before the plan
	Plan      string            // as JSON
	Text      string            // the output of the plan command
	Sensitive []string          // the outputs that the stack's dependency declares sensitive
	Passed    []string          // the outputs in which another dependency passes on a secret

	Secrets  map[string][]string // the present and former secrets, by source and format
	Harmless []string            // the values that every whole view of the plan must show
}

// EncodeRecordings returns the recordings as compressed JSON.
func EncodeRecordings(recordings []Recording) ([]byte, error) {
	var data bytes.Buffer
	w := gzip.NewWriter(&data)
	err := errors.Join(json.NewEncoder(w).Encode(recordings), w.Close())
	return data.Bytes(), err
}

// DecodeRecordings reverses [EncodeRecordings].
func DecodeRecordings(data []byte) (recordings []Recording, err error) {
	r, err := gzip.NewReader(bytes.NewReader(data))
	if err != nil {
		return nil, err
	}
	err = json.NewDecoder(r).Decode(&recordings)
	return recordings, err
}

// Shows reports whether text has one of the secrets, plain or in base64. It looks only for a secret's start, because an
// output may cut a long value.
func Shows(text string, secrets []string) bool {
	for _, secret := range secrets {
		start := secret[:12]
		if strings.Contains(text, start) || strings.Contains(text, base64.StdEncoding.EncodeToString([]byte(start))) {
			return true
		}
	}
	return false
}
