package statediff

import (
	"encoding/base64"
	"reflect"
	"strconv"
	"strings"
	"testing"

	"github.com/assize-iac/assize/internal/plan/secret"
	"github.com/assize-iac/assize/internal/state"
)

func TestFindCopies(t *testing.T) {
	const (
		password, name           = "Kq83mZp1Wd4rTz8Xc9Vb", "orders-main"
		deployed, encoded, other = "first-licence", "second-licence", "unused-licence"
	)
	text := `{"version":4,"resources":[1,{"instances":[{"sensitive_attributes":"malformed, get_attr"}]},
		{"mode":"managed","type":"random_password","name":"p","instances":[{"attributes":{"result":"` + password + `"}}]},
		{"mode":"managed","type":"a","name":"b","instances":[{"attributes":{"c":"` + name + `","d":"eu-west-1","e":"key=` + deployed + `"},
			"sensitive_attributes":[[{"type":"get_attr","value":"c"}],[{"type":"get_attr","value":"d"}]]}]}]}`
	var outputs []state.Output
	for _, value := range []string{"app:" + password + "@db", name, base64.StdEncoding.EncodeToString([]byte(encoded)), "eu-west-1"} {
		outputs = append(outputs, state.Output{Value: []byte(strconv.Quote(value))})
	}

	got, err := FindCopies(strings.NewReader(text), outputs, secret.Given(deployed, encoded, other).Collect())
	want := Copies{Lasting: []string{password, deployed, encoded}, Marked: []string{password, name}}
	if err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("got %q, %v, want %q", got, err, want)
	}
	if _, err := FindCopies(strings.NewReader(text[:100]), outputs, nil); err == nil {
		t.Error("a truncated state was accepted")
	}
}
