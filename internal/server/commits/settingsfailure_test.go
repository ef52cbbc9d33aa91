package commits

import (
	"encoding/json"
	"errors"
	"testing"

	"github.com/assize-iac/assize/internal/settings"
)

func TestSettingsFailureRepeats(t *testing.T) {
	parse := func(text string) error {
		_, err := settings.ParseRoot("assize.yaml", []byte(text))
		if err == nil {
			t.Fatalf("%q is valid", text)
		}
		return err
	}
	for _, c := range []struct {
		name       string
		base, head error
		want       bool
	}{
		{"the same file", parse("tol: tofu\n"), parse("tol: tofu\n"), true},
		{"the same fault in an edited file", parse("tol: tofu\n"), parse("tol: tofu\ntool: tofu\n"), true},
		{"another fault at the same position", parse("tol: tofu\n"), parse("toll: tofu\n"), false},
		{"a further fault", parse("tol: tofu\n"), parse("tol: tofu\nwach: []\n"), false},
		{"two unusable files", errors.New("base/assize.yml"), errors.New("head/assize.yml"), true},
		{"only the head is unusable", parse("tol: tofu\n"), errors.New("head/assize.yml"), false},
		{"only the head is broken", nil, errors.New("head/assize.yml"), false},
		{"only the base is broken", errors.New("base/assize.yml"), nil, false},
	} {
		var sent, received Result
		if c.head != nil {
			sent.SettingsFailure = newSettingsFailure(c.head)
		}
		response, err := json.Marshal(sent)
		if err := errors.Join(err, json.Unmarshal(response, &received)); err != nil {
			t.Fatal(err)
		}
		var broken error
		if c.base != nil {
			broken = onDefaultBranch(c.base)
		}
		if got := received.SettingsFailure.repeats(broken); got != c.want {
			t.Errorf("%s: got %t", c.name, got)
		}
	}
}
