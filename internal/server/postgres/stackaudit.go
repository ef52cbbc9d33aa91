package postgres

import (
	"cmp"
	"encoding/json"
	"maps"
	"reflect"
	"slices"
	"strconv"

	"github.com/assize-iac/assize/internal/run"
)

// ChangedSettings returns the keys whose values differ in two versions of a stack's settings.
// An absent key has its default. It returns none if either is not an object.
func ChangedSettings(was, now []byte) []string {
	before, after := settingsWithDefaults(was), settingsWithDefaults(now)
	if before == nil || after == nil {
		return nil
	}
	keys := slices.Concat(slices.Collect(maps.Keys(before)), slices.Collect(maps.Keys(after)))
	slices.Sort(keys)
	return slices.DeleteFunc(slices.Compact(keys), func(key string) bool { return reflect.DeepEqual(before[key], after[key]) })
}

// auditedTexts are the settings whose text is audited. Others are free text, which may hold a secret.
var auditedTexts = []string{"execution-mode", "agent-pool-id", "tool", "terraform-version", "working-directory", "ssh-key-id"}

// addSettingValues adds the new values of changed settings to an audit entry's detail, as settings.KEY.
func addSettingValues(detail map[string]string, keys []string, settings []byte) {
	now, defaults := settingsWithDefaults(settings), settingsWithDefaults([]byte("{}"))
	for _, key := range keys {
		if _, isSwitch := defaults[key].(bool); isSwitch {
			detail["settings."+key] = strconv.FormatBool(now[key] == true)
		} else if slices.Contains(auditedTexts, key) {
			text, _ := now[key].(string)
			detail["settings."+key] = cmp.Or(text, "default")
		}
	}
}

func settingsWithDefaults(stored []byte) (all map[string]any) {
	defaults, _ := json.Marshal(run.DefaultSettings()) // cannot fail for strings and booleans
	if json.Unmarshal(defaults, &all) != nil || json.Unmarshal(stored, &all) != nil {
		return nil
	}
	maps.DeleteFunc(all, func(_ string, value any) bool { return value == "" })
	return all
}
