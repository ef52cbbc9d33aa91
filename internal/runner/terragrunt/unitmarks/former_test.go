package unitmarks

import (
	"encoding/json"
	"testing"
)

func TestMarkReplaced(t *testing.T) {
	before := map[string]any{"kept": 12345678.0, "pin": 48291737.0, "port": 80.0, "pw": "Zq9-Leak", "word": "plain"}
	for traced, want := range map[bool]string{
		false: `{"kept":false,"pin":true,"port":false,"pw":true,"word":false}`,
		true:  `{"kept":false,"pin":true,"port":false,"pw":true,"word":true}`,
	} {
		got, _ := json.Marshal(FormerUses{Anywhere: true}.markReplaced(before, []any{12345678.0}, nil, traced))
		if string(got) != want {
			t.Errorf("traced %t: got %s, want %s", traced, got, want)
		}
	}
}
