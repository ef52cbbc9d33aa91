package review

import (
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"github.com/assize-iac/assize/internal/plan/planjson"
	"github.com/assize-iac/assize/internal/support/redact"
)

const (
	base64Min  = 24      // characters; shorter words are often valid base64 by chance
	decodedMax = 1 << 20 // bytes of base64 or YAML; longer values are compared as text
)

// writeDocument writes strings that hold JSON, YAML, base64 or several lines, and reports whether it did.
func (d *differ) writeDocument(at position, op string, before, after side) bool {
	prefix := ""
	if old, next, ok := decodeBase64Sides(before, after); ok {
		if op == OpChange && old.value == next.value {
			at.note = joinNotes(at.note, "only its encoding changes")
			d.changedScalar(at, before, after)
			return true
		}
		at.note, at.decoded = joinNotes(at.note, compressionChange(before, after)), true
		prefix, before, after = "base64 ", old, next
	} else if isBase64(before) || isBase64(after) {
		return false // only one side is base64, so the caller writes each side by itself
	}
	inside := at
	inside.inDocument = true
	if old, next, ok := decodeBoth(decodeJSON, before, after); ok {
		if op == OpChange && compareSides(old, next, true) == equal {
			d.addLine(at, Line{Op: op, New: noteValue(prefix + "JSON"), Note: "only its formatting or key order changes"})
			d.writeOmitted(at.nested(), Line{New: noteValue("2 equivalent texts")}, !d.holdsSecret(old.value), func(fold *differ) {
				fold.textLines(at.nested(), op, prefix, before, after, nil)
			})
			return true
		}
		if d.writeCollection(inside, op, prefix+"JSON ", old, next) {
			return true
		}
		if d.isSensitive(old, next) {
			d.writeHidden(at, op, old, next)
			return true
		}
	}
	if op == OpChange {
		if old, next, ok := decodeYAMLChange(before, after); ok && d.writeCollection(inside, op, prefix+"YAML ", old, next) {
			return true
		}
	}
	multiline := func(s side) bool { return s.exists && strings.Contains(s.value.(string), "\n") }
	if prefix == "" && !multiline(before) && !multiline(after) {
		return false
	}
	d.textLines(at, op, prefix, before, after, nil)
	return true
}

// decodeBoth applies decode to the old and the new string, and skips a side that does not exist. If decoding fails, it
// returns the sides unchanged.
func decodeBoth(decode func(string) (any, bool), before, after side) (old, next side, ok bool) {
	sides := [2]side{before, after}
	for i, s := range sides {
		if !s.exists {
			continue
		}
		if sides[i].value, ok = decode(s.value.(string)); !ok {
			return before, after, false
		}
	}
	return sides[0], sides[1], true
}

func decodeJSON(text string) (any, bool) {
	v, ok, _ := planjson.Inner(text)
	if !ok {
		return nil, false
	}
	// planjson.Inner rejects repeated keys, but it normalises numbers. Decode again to keep their spelling, because 1.0 may
	// differ from 1 for the program that reads the document.
	var exact any
	decoder := json.NewDecoder(strings.NewReader(text))
	decoder.UseNumber()
	if decoder.Decode(&exact) == nil {
		return exact, true
	}
	return v, true
}

// decodeBase64 decodes a base64 string only if it holds JSON or text of several lines, which may be compressed with gzip. So
// it decodes an instance's user data, but not a token or a hash.
func decodeBase64(text string) (any, bool) {
	if len(text) < base64Min {
		return nil, false
	}
	return decodeAnyBase64(text)
}

// decodeAllBase64 returns value with every base64 string decoded that a diff would decode, and reports whether there was
// any. It copies only the lists and objects that change.
func decodeAllBase64(value any) (_ any, found bool) {
	switch v := value.(type) {
	case string:
		if decoded, ok := decodeBase64(v); ok {
			return decoded, true
		}
	case []any:
		list := v
		for i, e := range v {
			if decoded, ok := decodeAllBase64(e); ok {
				if !found {
					list, found = slices.Clone(v), true
				}
				list[i] = decoded
			}
		}
		if found {
			return list, true
		}
	case map[string]any:
		object := v
		for key, e := range v {
			if decoded, ok := decodeAllBase64(e); ok {
				if !found {
					object, found = maps.Clone(v), true
				}
				object[key] = decoded
			}
		}
		if found {
			return object, true
		}
	}
	return value, false
}

// decodeBase64Sides decodes the old and the new value from base64. A value that is too short to be recognised as base64 is
// decoded too, if the other value is recognised.
func decodeBase64Sides(before, after side) (old, next side, ok bool) {
	if !isBase64(before) && !isBase64(after) {
		return before, after, false
	}
	return decodeBoth(decodeAnyBase64, before, after)
}

func decodeAnyBase64(text string) (any, bool) {
	decoded, ok := redact.DecodeBase64(text, decodedMax)
	if !ok {
		return nil, false
	}
	_, isJSON := decodeJSON(decoded)
	return decoded, isJSON || strings.Contains(decoded, "\n")
}

// compressionChange returns a note if a new base64 value is gzip-compressed, or if only one side of a change is.
func compressionChange(before, after side) string {
	isGzip := func(s side) bool { return strings.HasPrefix(s.value.(string), "H4sI") }
	switch {
	case !before.exists && isGzip(after):
		return "compressed with gzip"
	case !before.exists || !after.exists || isGzip(before) == isGzip(after):
		return ""
	case isGzip(after):
		return "it becomes compressed with gzip"
	}
	return "it is no longer compressed with gzip"
}

func isBase64(s side) bool {
	text, _ := s.value.(string)
	_, ok := decodeBase64(text)
	return ok
}
