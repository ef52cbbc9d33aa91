package httpbind

import (
	"reflect"
	"strings"
	"testing"
)

func TestResolveIDs(t *testing.T) {
	type rule struct {
		Teams []string `doc:"ids; omit for any"`
	}
	type request struct {
		Stack    string `doc:"id of the stack"`
		Either   string `doc:"name or id"`
		Text     string `doc:"valid text"`
		Rule, No *rule
	}
	got := request{"a", "b", "c", &rule{[]string{"d", "e"}}, nil}
	resolveIDs(&got, strings.ToUpper)
	if want := (request{"A", "b", "c", &rule{[]string{"D", "E"}}, nil}); !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v with %+v", got, got.Rule)
	}
}
