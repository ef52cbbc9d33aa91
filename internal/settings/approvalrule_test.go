package settings

import (
	"strings"
	"testing"
)

// An omitted selector selects everything, so none may be dropped by mistake.
func TestInvalidApprovalRules(t *testing.T) {
	const valid = "{id: a, authors: bot, allow: [{type: t}]}"
	for rules, want := range map[string]string{
		"[{id: a, allow: [{type: t}]}]":                                                          "authors is required",
		"[{id: a b, authors: bot, allow: [{type: t}]}]":                                          "invalid id",
		"[" + valid + ", " + valid + "]":                                                         "duplicate id",
		`[{id: a, authors: "bot*", allow: [{type: t}]}]`:                                         "invalid author",
		"[{id: a, authors: bot, allow: []}]":                                                     "allow is empty",
		"[{id: a, authors: bot, allow: [{path: tags}]}]":                                         "type is required",
		"[{id: a, authors: bot, allow: [{type: t, path: null}]}]":                                "path has no value",
		"[{id: a, authors: bot, allow: [{type: t, path: []}]}]":                                  "path is an empty list",
		`[{id: a, authors: bot, allow: [{type: t, path: ""}]}]`:                                  "path",
		"[{id: a, authors: bot, allow: [{type: t, paths: tags}]}]":                               "paths",
		"[{id: a, authors: bot, stack: null, allow: [{type: t}]}]":                               "stack has no value",
		"[{id: a, authors: bot, stack: {}, allow: [{type: t}]}]":                                 "stack is empty",
		"[{id: a, authors: bot, stack: {key: null}, allow: [{type: t}]}]":                        "key has no value",
		`[{id: a, authors: bot, allow: [{type: "t*", actions: replace}]}]`:                       "named in full",
		"[{id: a, authors: bot, allow: [{type: t, actions: delete, path: a}]}]":                  "cannot limit a delete",
		"[{id: a, authors: bot, forge_review: true, allow: [{type: t}]}]":                        "needs apply.auto_merge",
		"[{id: a, authors: bot, notify: ann, allow: [{type: t}]}]":                               "needs auto_apply",
		"[{id: a, authors: bot, auto_apply: true, notify: a b, allow: [{type: t}]}]":             "must be a login",
		"[{id: a, authors: bot, max_changes: 1001, allow: [{type: t}]}]":                         "the limit is 1000",
		"[{id: a, authors: bot, auto_apply: true, allow: [{type: t}]}]\napply: {mode: on_merge}": "cannot be combined",
	} {
		if _, err := ParseRoot("assize.yaml", []byte("approval_rules: "+rules)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", rules, err, want)
		}
	}
}
