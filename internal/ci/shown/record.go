package shown

import (
	"bytes"
	"compress/gzip"
	"encoding/base64"
	"encoding/json"
	"io"
	"strings"
)

const (
	recordStart = "<!-- assize:shown "
	recordEnd   = " -->"
	encodedMax  = 32_000   // half of the size limit of a pull request comment
	decodedMax  = 16 << 20 // bytes of JSON
)

// A Record holds the changes that one job has shown on a pull request.
type Record struct {
	Head   string              `json:"head"`
	Base   string              `json:"base"` // the target's commit, into which Head was merged for the plans
	Target string              `json:"target"`
	Dir    string              `json:"dir"`
	Stacks map[string][]Change `json:"stacks"` // the changes of each stack that has a plan

	Variables Variables `json:"variables,omitzero"`
}

// DestroyKey returns the key in [Record.Stacks] for the destroy of a deleted stack. No stack has such a key, so that
// review never counts for a change that a merge would apply.
func DestroyKey(stack string) string { return "/deleted/" + stack }

// Encode returns the record as one hidden line of a comment. If that would be too long, it keeps
// only the losses and the variables, then only the losses, and failing that nothing. whole is then false.
func (r Record) Encode() (line string, whole bool) {
	if line, fits := r.compress(); fits {
		return line, true
	}

	losses := map[string][]Change{}
	for key, changes := range r.Stacks {
		for _, c := range changes {
			if c.IsLoss() {
				losses[key] = append(losses[key], Change{Address: c.Address, Kind: c.Kind, Object: c.Object, Code: c.Code})
			}
		}
	}
	r.Stacks = losses
	line, fits := r.compress()
	if !fits {
		r.Variables = Variables{}
		line, fits = r.compress()
	}
	if !fits {
		r.Stacks = nil
		line, _ = r.compress()
	}
	return line, false
}

func (r Record) compress() (line string, fits bool) {
	text, _ := json.Marshal(r) // cannot fail: a Record holds only plain values
	var packed bytes.Buffer
	w := gzip.NewWriter(&packed)
	_, _ = w.Write(text) // writing to a bytes.Buffer cannot fail
	_ = w.Close()
	line = recordStart + base64.StdEncoding.EncodeToString(packed.Bytes()) + recordEnd
	return line, len(line) <= encodedMax && len(text) <= decodedMax
}

// Decode reads a line of [Record.Encode]. found is false for any other text.
func Decode(line string) (r Record, found bool, _ error) {
	encoded, found := strings.CutPrefix(strings.TrimSpace(line), recordStart)
	if !found {
		return r, false, nil
	}
	text, err := gzip.NewReader(base64.NewDecoder(base64.StdEncoding, strings.NewReader(strings.TrimSuffix(encoded, recordEnd))))
	if err == nil {
		err = json.NewDecoder(io.LimitReader(text, decodedMax)).Decode(&r)
	}
	return r, true, err
}
