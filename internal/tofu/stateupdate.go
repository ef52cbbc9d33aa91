package tofu

import (
	"archive/zip"
	"bytes"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"strings"
)

// plannedStateMax limits the uncompressed size of the state inside a plan file.
const plannedStateMax = 1 << 30

// UpdatesState reports whether applying a saved plan without changes would still alter the state's resource
// metadata (docs/reference/runs.md#plans-that-only-update-the-state). It is false for a plan file that is not
// a zip archive: an encrypted plan, or a reference to a remote run.
//
// The archive's entry tfstate is the state that an apply starts from. It is compared with
// the stored state, because tfstate-prev already has the new providers and schema versions.
func UpdatesState(saved []byte, readStored func() (Snapshot, error)) (bool, error) {
	if !bytes.HasPrefix(saved, []byte("PK\x03\x04")) {
		return false, nil
	}
	planned, err := plannedMetadata(saved)
	if err != nil {
		return false, fmt.Errorf("cannot read the state in the saved plan: %w", err)
	}
	stored, err := readStored()
	if err != nil {
		return false, err
	}
	if stored.text == nil {
		return planned != metadataDigest(nil), nil
	}
	current, err := readMetadata(bytes.NewReader(stored.text))
	return planned != current, err
}

func plannedMetadata(saved []byte) (string, error) {
	archive, err := zip.NewReader(bytes.NewReader(saved), int64(len(saved)))
	if err != nil {
		return "", err
	}
	entry, err := archive.Open("tfstate")
	if err != nil {
		return "", err
	}
	defer entry.Close()
	return readMetadata(io.LimitReader(entry, plannedStateMax))
}

func readMetadata(text io.Reader) (string, error) {
	var state struct{ Resources []map[string]any }
	decoder := json.NewDecoder(text)
	decoder.UseNumber()
	if err := decoder.Decode(&state); err != nil {
		return "", err
	}
	return metadataDigest(state.Resources), nil
}

// metadataDigest returns a digest of a state's managed objects without their attributes. Attributes and data
// sources are left out, because every plan reads them again.
func metadataDigest(resources []map[string]any) string {
	var objects []string
	for _, r := range resources {
		if r["mode"] != "managed" {
			continue
		}
		instances, _ := r["instances"].([]any)
		for _, instance := range instances {
			o, _ := instance.(map[string]any)
			objects = append(objects, jsonText([]any{r["module"], r["type"], r["name"], o["index_key"], o["deposed"],
				r["provider"], o["provider"], o["schema_version"], o["create_before_destroy"], o["skip_destroy"],
				sortedElements(o["dependencies"]), sortedElements(o["sensitive_attributes"])}))
		}
	}
	slices.Sort(objects)
	return fmt.Sprintf("%x", sha256.Sum256([]byte(strings.Join(objects, "\n"))))
}

// sortedElements returns the distinct elements of a JSON array, whose order has no meaning.
func sortedElements(array any) (texts []string) {
	elements, _ := array.([]any)
	for _, element := range elements {
		texts = append(texts, jsonText(element))
	}
	slices.Sort(texts)
	return slices.Compact(texts)
}

func jsonText(decoded any) string {
	text, _ := json.Marshal(decoded) // decoded JSON always encodes
	return string(text)
}
