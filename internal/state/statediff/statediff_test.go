package statediff

import (
	"fmt"
	"testing"

	"github.com/assize-iac/assize/internal/plan/secret"
)

func stateWith(attributes, marks string) []byte {
	return fmt.Appendf(nil, `{"version":4,"resources":[{"module":"module.m","mode":"data","type":"t","name":"n",
		"instances":[{"index_key":0,"attributes":%s,"sensitive_attributes":[%s]}]}]}`, attributes, marks)
}

func TestCompare(t *testing.T) {
	const a, hidden = `{"type":"get_attr","value":"a"}`, "(sensitive) (sensitive)"
	index := func(key, kind string) string {
		return fmt.Sprintf(`[%s,{"type":"index","value":{"value":%s,"type":%q}}]`, a, key, kind)
	}
	for name, c := range map[string]struct{ before, after, marks, want string }{
		"large numbers": {`{"a":9007199254740992}`, `{"a":9007199254740993}`, "", "{a 9007199254740992 9007199254740993}"},
		"quoted keys":   {`{"a":{"b":{"c":1}}}`, `{"a":{"b":{"c":1},"b.c":2}}`, "", `{a["b.c"]  2}`},
		"newly marked":  {`{"a":true}`, `{"a":false}`, "[" + a + "]", "{a " + hidden + "}"},
		"marked object": {`{}`, `{"a":{"user":1}}`, "[" + a + "]", "{a  (sensitive)}"},
		"list element":  {`{"a":[1,2]}`, `{"a":[3,4]}`, index("1", "number"), "{a[0] 1 3} {a[1] " + hidden + "}"},
		"set element":   {`{}`, `{"a":["x"]}`, index(`"x"`, "string"), "{a  (sensitive)}"},
		"dynamic value": {`{}`, `{"a":{"value":{"k":1},"type":["map","number"]}}`, index(`"k"`, "string"), "{a.k  (sensitive)}"},
		"unmarked copy": {`{}`, `{"a":"s3cr3t","url":"db://s3cr3t@host"}`, "[" + a + "]", "{a  (sensitive)} {url  (sensitive)}"},
		"known secret":  {`{}`, `{"a":"is from-variable"}`, "", "{a  (sensitive)}"},
		"by name":       {`{"master_password":"x1"}`, `{"master_password":"x2"}`, "", "{master_password " + hidden + "}"},
	} {
		got, err := Compare(stateWith(c.before, ""), stateWith(c.after, c.marks), secret.Given("from-variable").Collect())
		if want := "[{module.m.data.t.n[0] update [" + c.want + "]}]"; err != nil || fmt.Sprint(got) != want {
			t.Errorf("%s: got %v, %v; want %s", name, got, err, want)
		}
	}
}

func TestCompareWholeObjects(t *testing.T) {
	one, output := stateWith(`{"a":1}`, ""), []byte(`{"version":4,"outputs":{"o":{"value":1,"sensitive":true}}}`)
	if got, err := Compare(one, one, nil); got != nil || err != nil {
		t.Errorf("equal states: got %v, %v", got, err)
	}
	if got, _ := Compare(one, output, nil); fmt.Sprint(got) != "[{module.m.data.t.n[0] delete [{a 1 }]} {output.o create [{value  (sensitive)}]}]" {
		t.Errorf("got %v", got)
	}
	for _, bad := range []string{"", "null", `{"version":3}`, string(stateWith("{}", `"a"`))} {
		if _, err := Compare([]byte(bad), one, nil); err == nil {
			t.Errorf("accepted %q", bad)
		}
	}
}

func TestCopiesOfAParameter(t *testing.T) {
	for attributes, masked := range map[string]bool{
		`"type":"String","name":"/shop/queue"`:       false,
		`"type":"SecureString","name":"/shop/queue"`: true,
		`"type":"String","name":"/shop/password"`:    true,
	} {
		contents, err := Read([]byte(`{"version":4,"outputs":{"o":{"value":"shop-orders"}},"resources":[{"mode":"managed","type":"aws_ssm_parameter","name":"p",
			"instances":[{"attributes":{` + attributes + `,"value":"shop-orders"},"sensitive_attributes":[[{"type":"get_attr","value":"value"}]]}]}]}`))
		if err != nil {
			t.Fatal(err)
		}
		if _, got := contents.Output("o"); got != masked {
			t.Errorf("%s: masked is %t", attributes, got)
		}
	}
}
