package inventory

import (
	"maps"
	"slices"
	"strings"
)

// tagPaths lead to the attributes in which providers keep an object's own tags and labels.
// Of two tags with one key, the first counts.
var tagPaths = []string{"tags_all", "tags", "tag", "freeform_tags", "effective_labels", "terraform_labels", "labels", "resource_labels", "user_labels",
	"settings.user_labels", "metadata.labels", "manifest.metadata.labels", "manifest.value.metadata.labels"}

// attributeAt follows a path through objects and single blocks.
func attributeAt(value any, path string) any {
	for name := range strings.SplitSeq(path, ".") {
		if blocks, ok := value.([]any); ok && len(blocks) == 1 {
			value = blocks[0]
		}
		object, _ := value.(map[string]any)
		value = object[name]
	}
	return value
}

// readTags accepts a map, a list of words, or a list of blocks with a key and a value.
func readTags(attribute any) map[string]any {
	list, isList := attribute.([]any)
	if !isList {
		tags, _ := attribute.(map[string]any)
		return tags
	}
	tags := map[string]any{}
	for _, item := range list {
		if word, ok := item.(string); ok {
			tags[word] = ""
		}
		block, _ := item.(map[string]any)
		for _, name := range []string{"key", "label", "name"} {
			if key, ok := block[name].(string); ok {
				tags[key] = block["value"]
				break
			}
		}
	}
	return tags
}

// collectTags returns a resource's tags. public returns "" for text that must not be indexed, and a tag is omitted if
// public rejects its key or its value.
func collectTags(attributes map[string]any, public func(name string, v any) string) map[string]string {
	var all map[string]string
	for _, path := range tagPaths {
		tags := readTags(attributeAt(attributes, path))
		for _, key := range slices.Sorted(maps.Keys(tags)) {
			if _, known := all[key]; known || len(all) == tagsMax {
				continue
			}
			shownKey, value := public("", key), public(key, tags[key])
			if shownKey == "" || value == "" && tags[key] != "" {
				continue
			}
			if all == nil {
				all = map[string]string{}
			}
			all[shownKey] = value
		}
	}
	return all
}

// TagList returns the tags as KEY=VALUE or KEY, sorted.
func TagList(tags map[string]string) []string {
	var list []string
	for _, key := range slices.Sorted(maps.Keys(tags)) {
		if tags[key] == "" {
			list = append(list, key)
		} else {
			list = append(list, key+"="+tags[key])
		}
	}
	return list
}
