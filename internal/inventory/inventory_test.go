package inventory

import (
	"bytes"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/plan/secret"
	"github.com/assize-iac/assize/internal/worker/attempt/archive"
)

const canary = "canary-5f1c9e7b2a"

func readInstance(t *testing.T, kind, instance, others string) State {
	t.Helper()
	text := fmt.Sprintf(`{"version":4,"resources":[{"mode":"managed","type":%q,"name":"x","instances":[%s]}%s]}`, kind, instance, others)
	s, err := ReadState([]byte(strings.ReplaceAll(text, "CANARY", canary)))
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func TestSecretsAreOmitted(t *testing.T) {
	t.Parallel()
	mark := func(name string) string {
		return fmt.Sprintf(`"sensitive_attributes":[[{"type":"get_attr","value":%q}]]`, name)
	}
	parameter := func(value string) string {
		return fmt.Sprintf(`,{"mode":"data","type":"aws_ssm_parameter","name":"p","instances":[{"attributes":{"value":%q},%s}]}`, value, mark("value"))
	}
	shown, err := ReadShownSecrets([]byte(`{"values":{"root_module":{"child_modules":[{"resources":[{"values":{"a":"` + canary + `"},"sensitive_values":{"a":true}}]}]}}}`))
	if err != nil {
		t.Fatal(err)
	}
	for name, c := range map[string]struct {
		kind, instance, others string
		filter                 Filter
		want                   string
	}{
		"allowed":             {instance: `{"attributes":{"id":"i","arn":"a","bucket":"b","user_data":"u","tags":{"k":"v"},"labels":{"l":"w"}}}`, want: "t.x i a b k=v l=w"},
		"marked":              {instance: `{"attributes":{"id":"CANARY","arn":"arn:CANARY","name":"CANARY"},` + mark("name") + `}`, want: "t.x"},
		"marked word":         {instance: `{"attributes":{"id":"hunter@host","name":"n","user":"hunter"},` + mark("user") + `}`, want: "t.x n"},
		"marked tags":         {instance: `{"attributes":{"id":"i","tags":{"k":"word"},"tags_all":{"k":"word","d":"default"}},` + mark("tags") + `}`, want: "t.x i d=default"},
		"named like a secret": {instance: `{"attributes":{"id":"CANARY","token":"CANARY","tags":{"db_pass":"12345678"}}}`, want: "t.x"},
		"password in a URL":   {instance: `{"attributes":{"id":"https://me:CANARY@host"}}`, want: "t.x"},
		"random":              {kind: "random_string", instance: `{"attributes":{"id":"CANARY"}}`, want: "random_string.x"},
		"copy":                {instance: `{"index_key":"CANARY","attributes":{"id":"i","tags":{"CANARY":"v","k":"a CANARY"}}}`, others: parameter("CANARY"), want: `t.x["(sensitive)"] i`},
		"coincidence":         {instance: `{"attributes":{"arn":"arn:us-east-1:x"}}`, others: parameter("us-east-1"), want: "t.x arn:us-east-1:x"},
		"variable":            {instance: `{"attributes":{"id":"i","name":"hunter","arn":"arn:role/hunter"}}`, filter: Filter{}.With(secret.Given("hunter")), want: "t.x i"},
		"encoded": {instance: `{"index_key":"Ymx1ZSBob3JzZS9zdGFwbGU=","attributes":{"id":"blue+horse%2Fstaple-teal","name":"Ymx1ZSBob3JzZS9zdGFwbGU=-teal",
			"arn":"arn:role/Ymx1ZSBob3JzZS9zdGFwbGU=-teal","tags":{"script":"YQpibHVlIGhvcnNlL3N0YXBsZQo=","gzip":"H4sIAAAAAAACA0vkSsopTVXIyC8qTtUvLkksyEnlAgDbnsudFAAAAA==","k":"cHVibGljIHZhbHVl"}}}`,
			others: parameter("blue horse/staple"), want: `t.x["(sensitive)"] k=cHVibGljIHZhbHVl`},
		"encoded variable": {instance: `{"attributes":{"id":"i","tags":{"a":"aHVudGVy","b":"68756e746572","c":"blue+horse","d":"x/Ymx1ZSBob3JzZQ","e":"a hunter"}}}`,
			filter: Filter{}.With(secret.Given("hunter", "blue horse")), want: "t.x i e=a hunter"},
		"provider's schema": {instance: `{"attributes":{"id":"CANARY"}}`, filter: Filter{}.With(shown), want: "t.x"},
		"not text":          {instance: `{"attributes":{"id":"a\u0000b","name":7,"tags":[7]}}`, want: "t.x a\uFFFDb"},
		"tag blocks":        {instance: `{"attributes":{"tag":[{"key":"CostCenter","value":"payments","propagate_at_launch":true},{"key":"db_pass","value":"12345678"},{"key":"u"}]}}`, want: "t.x CostCenter=payments"},
		"marked tag block":  {instance: `{"attributes":{"id":"i","tag":[{"key":"k","value":"word"}]},` + mark("tag") + `}`, want: "t.x i"},
		"label blocks":      {instance: `{"attributes":{"labels":[{"label":"team","value":"web"},{"label":"copy","value":"CANARY"}]}}`, others: parameter("CANARY"), want: "t.x team=web"},
		"nested labels":     {instance: `{"attributes":{"metadata":[{"labels":{"app":"web"},"annotations":{"a":"b"}}],"settings":[{"user_labels":{"tier":"db"}}]}}`, want: "t.x app=web tier=db"},
		"words":             {instance: `{"attributes":{"tags":["ssh","CANARY"],"effective_labels":{"empty":""}}}`, others: parameter("CANARY"), want: "t.x empty ssh"},
	} {
		if c.kind == "" {
			c.kind = "t"
		}
		s := readInstance(t, c.kind, c.instance, c.others)
		for _, r := range []Resource{s.Resources(c.filter)[0], CompareStates(State{}, s, c.filter)[0].Resource, CompareStates(s, State{}, c.filter)[0].Resource} {
			if got := strings.Join(strings.Fields(strings.Join(r.Values(), " ")), " "); got != c.want {
				t.Errorf("%s: got %q, want %q", name, got, c.want)
			}
		}
	}
}

func TestObject(t *testing.T) {
	t.Parallel()
	const vpc = "vpc-0123456789abcdef0"
	role := func(account string) Resource {
		return Resource{Type: "aws_iam_role", ID: "deploy", ARN: "arn:aws:iam::" + account + ":role/deploy"}
	}
	for _, c := range []struct {
		a, b Resource
		same bool
	}{
		{Resource{Type: "aws_vpc", ID: vpc, ARN: "arn:x"}, Resource{Type: "aws_default_vpc", ID: vpc}, true},
		{role("1"), role("1"), true},
		{role("1"), role("2"), false},
		{Resource{Type: "aws_s3_bucket", ID: "logs"}, Resource{Type: "aws_s3_bucket", ID: "logs"}, true},
		{Resource{Type: "aws_s3_bucket", ID: "logs"}, Resource{Type: "aws_s3_bucket_policy", ID: "logs"}, false},
		{Resource{Type: "aws_s3_bucket_object", ID: "index.html"}, Resource{Type: "aws_s3_bucket_object", ID: "index.html"}, false},
		{Resource{Type: "kubernetes_namespace", ID: "web"}, Resource{Type: "kubernetes_namespace", ID: "web"}, false},
		{Resource{Type: "azurerm_subnet", ID: "/subscriptions/a/B"}, Resource{Type: "azurerm_subnet", ID: "/subscriptions/a/b"}, true},
		{Resource{Type: "aws_vpc"}, Resource{Type: "aws_vpc"}, false},
	} {
		if same := c.a.Object() != "" && c.a.Object() == c.b.Object(); same != c.same {
			t.Errorf("%+v and %+v: same is %v", c.a, c.b, same)
		}
	}
}

const backendPlan = `{"format_version":"1.2","planned_values":{},
	"prior_state":{"values":{"root_module":{"resources":[
		{"address":"t.kept","mode":"managed","type":"t","values":{"id":"kept","name":"CANARY","seed":"CANARY"},"sensitive_values":{"seed":true}},
		{"address":"t.gone","mode":"managed","type":"t","values":{"id":"arn:gone"}},
		{"address":"t.moved","mode":"managed","type":"t","values":{"id":"moved"}},
		{"address":"t.imported","mode":"managed","type":"t","values":{"id":"arn:imported"}},
		{"address":"data.t.read","mode":"data","type":"t","values":{"id":"read"}}]}}},
	"resource_changes":[
		{"address":"t.gone","change":{"actions":["delete"],"before":{"id":"arn:gone"}}},
		{"address":"t.moved","previous_address":"t.was","change":{"actions":["no-op"],"before":{"id":"moved"},"after":{"id":"moved"}}},
		{"address":"t.imported","change":{"actions":["no-op"],"importing":{"id":"x"},"before":{"id":"arn:imported"},"after":{"id":"arn:imported"}}},
		{"address":"t.new","change":{"actions":["create"],"after":{"tags":{"k":"CANARY"}},"after_unknown":{"id":true}}}]}`

func TestOwnBackend(t *testing.T) {
	t.Parallel()
	p, err := plan.Decode([]byte(strings.ReplaceAll(backendPlan, "CANARY", canary)))
	if err != nil {
		t.Fatal(err)
	}
	filter := Filter{}.With(p.Secrets())
	ids := CreatedIDs("t.new: Creating...\n\x1b[0m\x1b[1mt.new: Creation complete after 1m2s [id=i-1]\x1b[0m\n")
	partial := &api.ApplyResult{Failed: api.AddressList{Addresses: []string{"t.gone"}}, NotStarted: api.AddressList{Addresses: []string{"t.imported"}}}
	noted := &api.ApplyResult{Failed: api.AddressList{Addresses: []string{"t.new (it exists, and is tainted)", "t.gone (deposed object 01)", "t.moved2 (note)"}},
		Done: api.AddressList{Addresses: []string{"t.gone"}}, NotStarted: partial.NotStarted}
	for name, c := range map[string]struct {
		apply              *Apply
		resources, changes string
	}{
		"planned": {nil, "t.gone arn:gone t.kept kept t.was moved", ""},
		"applied": {&Apply{Succeeded: true, IDs: ids}, "t.imported arn:imported t.kept kept t.moved moved t.new i-1",
			"destroy done t.gone arn:gone move done t.moved moved import done t.imported arn:imported create done t.new i-1"},
		"failed with notes": {&Apply{Result: noted, IDs: ids}, "t.kept kept t.moved moved",
			"destroy done t.gone arn:gone move unknown t.moved moved create failed t.new i-1"},
		"failed": {&Apply{Result: partial, IDs: ids}, "t.gone arn:gone t.kept kept t.moved moved t.new i-1",
			"destroy failed t.gone arn:gone move unknown t.moved moved create done t.new i-1"},
	} {
		s, err := StateOfPlan(p, c.apply)
		if err != nil {
			t.Fatal(err)
		}
		var resources, changes []string
		for _, r := range s.Resources(filter) {
			resources = append(resources, r.Values()...)
		}
		if c.apply != nil {
			for _, change := range c.apply.Changes(p, filter) {
				changes = slices.Concat(changes, []string{change.Action, change.Result}, change.Values())
			}
		}
		if diff := cmp.Diff(strings.Fields(c.resources+" | "+c.changes), strings.Fields(strings.Join(resources, " ")+" | "+strings.Join(changes, " "))); diff != "" {
			t.Errorf("%s (-want +got):\n%s", name, diff)
		}
	}
	if got := Takeovers(p); len(got) != 2 || got[0].Action != "destroy" || got[1].Action != "import" {
		t.Errorf("takeovers: %+v", got)
	}
}

func TestCombinedActions(t *testing.T) {
	t.Parallel()
	const imports, moves = `"change":{"importing":{"id":"x"},`, `"previous_address":"t.was","change":{`
	for _, c := range []struct{ head, actions, want string }{
		{imports, `"no-op"`, "import"},
		{imports, `"update"`, "import, update"},
		{imports, `"delete","create"`, "import, replace"},
		{moves, `"no-op"`, "move"},
		{moves, `"update"`, "move, update"},
		{moves, `"create","delete"`, "move, replace"},
		{moves, `"forget","create"`, "move, forget, replace"},
	} {
		p, err := plan.Decode([]byte(`{"format_version":"1.2","planned_values":{},"resource_changes":[{"address":"t.x",` + c.head +
			`"actions":[` + c.actions + `],"before":{"id":"a"},"after":{"id":"a"}}}]}`))
		if err != nil {
			t.Fatal(err)
		}
		x := Apply{Succeeded: true}.Changes(p, Filter{})[0]
		if got := (v1.ResourceChange{Action: x.Action, MovedFrom: x.MovedFrom, Imported: x.Imported, Forgotten: x.Forgotten}).Actions(); got != c.want {
			t.Errorf("got %q, want %q", got, c.want)
		}
	}
}

func TestReadDependencies(t *testing.T) {
	t.Parallel()
	files := fstest.MapFS{
		".terraform/assize-providers.json": {Data: []byte(`[{"source":"example.com/a/aws","version":"5.31.0"}]`)},
		".terraform/modules/modules.json": {Data: []byte(`{"Modules":[{"Source":""},{"Source":"./local"},{"Source":"example.com/a/vpc/aws","Version":"2.0.0"},
			{"Source":"git::https://me:` + canary + `@example.com/a.git//db?ref=v1&sshkey=` + canary + `"}]}`)},
	}
	var bundle bytes.Buffer
	if err := archive.Pack(&bundle, files, slices.Sorted(maps.Keys(files))); err != nil {
		t.Fatal(err)
	}
	got, err := ReadDependencies(&bundle)
	want := []Version{{Provider, "example.com/a/aws", "5.31.0"}, {Module, "example.com/a/vpc/aws", "2.0.0"}, {Module, "git::https://example.com/a.git//db", "v1"}}
	if diff := cmp.Diff(want, got); diff != "" || err != nil {
		t.Errorf("%v (-want +got):\n%s", err, diff)
	}
}

// A match must have the query's keys too, or the index would miss it.
func TestQuery(t *testing.T) {
	t.Parallel()
	text := Resource{Address: `aws_instance.web["été"]`, ID: "i-0abc123def4567890", ARN: "arn:aws:ec2:eu-west-1:1:instance/i-0abc123def4567890",
		Tags: map[string]string{"Team": "Payments", "ip": "10.0.0.12"}}.Text()
	for query, want := range map[string]bool{
		"": true, "i-0abc123def4567890": true, "I-0ABC": true, "0abc123de": true, "arn:aws:ec2:eu-west-1:1:instance/i-0abc123def4567890": true,
		"team=paym web": true, "ÉTÉ": true, "10.0.0.12": true,
		"10.0.0.1": false, "ayments": false, "team=web": false, "payments=ip": false, "web i-1": false,
	} {
		q, err := ParseQuery(query)
		matches := !slices.ContainsFunc(q.Patterns, func(p string) bool { return !strings.Contains(text, strings.Trim(p, "%")) })
		indexed := !slices.ContainsFunc(q.Keys, func(key int32) bool { return !slices.Contains(Keys(text), key) })
		if err != nil || matches != want || matches && !indexed {
			t.Errorf("%q: matches %v, indexed %v, %v", query, matches, indexed, err)
		}
	}
	for _, query := range []string{"*", strings.Repeat("a ", 11), strings.Repeat("a", 2049)} {
		if _, err := ParseQuery(query); err == nil {
			t.Errorf("%.30q was accepted", query)
		}
	}
}

func TestParsePeriod(t *testing.T) {
	t.Parallel()
	now := time.Date(2026, 3, 10, 12, 0, 0, 0, time.UTC)
	from, to, err := ParsePeriod("7d", "2026-03-09", now)
	if err != nil || !from.Equal(now.AddDate(0, 0, -7)) || !to.Equal(now.Add(-12*time.Hour)) {
		t.Errorf("got %v to %v, %v", from, to, err)
	}
	for _, period := range [][2]string{{"d", ""}, {"-1d", ""}, {"", "7w"}, {"1d", "2d"}, {"2026-02-30", ""}} {
		if _, _, err := ParsePeriod(period[0], period[1], now); err == nil {
			t.Errorf("%q was accepted", period)
		}
	}
}

func TestActionsOfStateWrite(t *testing.T) {
	t.Parallel()
	for action, want := range map[string]string{"create": "create or import", "destroy": "destroy or forget", "update": "update", "import": "import"} {
		c := v1.ResourceChange{Action: action, Observed: v1.Observation{Source: v1.SourceState}}
		if got := c.Actions(); got != want {
			t.Errorf("%s: got %q, want %q", action, got, want)
		}
	}
}
