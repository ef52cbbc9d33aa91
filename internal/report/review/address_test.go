package review

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/plan/secret"
)

func keyedChange(action, key string) string {
	return fmt.Sprintf(`{"address":%q,"type":"dns","name":"record","change":{"actions":[%s],"before":{},"after":{}}}`, `dns.record["`+key+`"]`, action)
}

// TestMaskedAddress checks that the plan's predicate, the item and its notes agree.
func TestMaskedAddress(t *testing.T) {
	const holders = `{"address":"a.holder","type":"a","name":"holder","change":{"actions":["create"],"after":{"p":"Xk29dmQp81"},"after_sensitive":{"p":true}}},
		{"address":"aws_ssm_parameter.p","type":"aws_ssm_parameter","name":"p","change":{"actions":["create"],
			"after":{"type":"String","name":"zone","value":"example.com"},"after_sensitive":{"value":true}}}`
	classified := func(text string) secret.Catalog {
		classes := secret.Collector{}
		classes.MarkedAs("ZONE", text, true)
		return secret.Given(text).Classified(classes)
	}
	for name, c := range map[string]struct {
		action, key   string
		given         secret.Catalog
		masked, noted bool
	}{
		"ordinary key":           {`"delete"`, "legacy", secret.Given("swordfish"), false, false},
		"copy of a marked value": {`"delete"`, "u-Xk29dmQp81", secret.Catalog{}, true, true},
		"given value":            {`"delete"`, "legacy.example.com", secret.Given("example.com"), true, true},
		"given word":             {`"delete"`, "swordfish", secret.Given("swordfish"), true, true},
		"given value in clear":   {`"delete"`, "legacy.example.com", classified("example.com"), false, false},
		"name of the resource":   {`"delete"`, "legacy", secret.Given("record"), false, false},
		"replacement":            {`"create","delete"`, "swordfish", secret.Given("swordfish"), true, true},
		"creation":               {`"create"`, "swordfish", secret.Given("swordfish"), true, false},
	} {
		p := mustDecode(t, `"resource_changes":[`+keyedChange(c.action, c.key)+`,`+holders+`]`).WithSecrets(c.given)
		items := Items(p, nil, Options{Scrub: plan.Scrubber(p.Given(), p)})
		it := items[slices.IndexFunc(items, func(it Item) bool { return strings.HasPrefix(it.Address, "dns.") })]
		noted := strings.Contains(strings.Join(it.Notes, "\n"), "sensitive = false")
		if it.MasksAddress != c.masked || (it.Address != p.Changes[0].Address) != c.masked || noted != c.noted {
			t.Errorf("%s: got %s, MasksAddress %t and the notes %q", name, it.Address, it.MasksAddress, it.Notes)
		}
	}
}

func TestDestroysWithOneMaskedAddress(t *testing.T) {
	p := mustDecode(t, `"resource_changes":[`+keyedChange(`"delete"`, "www.example.com")+`,`+keyedChange(`"delete"`, "legacy.example.com")+`]`)
	items := Items(p.WithSecrets(secret.Given("example.com")), nil, Options{})
	if len(items) != 2 || items[0].Address == items[1].Address || !items[0].MasksAddress || !items[1].MasksAddress {
		t.Errorf("got %+v", items)
	}
}
