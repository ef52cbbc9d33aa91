package statemove

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/assize-iac/assize/internal/plan"
)

// turnoverOf takes a change on each line: -, + or =, an address, and PATH=VALUE pairs. A value of ? is unknown.
func turnoverOf(t *testing.T, key, changes string) Turnover {
	t.Helper()
	var all []any
	for line := range strings.Lines(changes) {
		words := strings.Fields(line)
		if len(words) == 0 {
			continue
		}
		values, unknown := map[string]any{}, map[string]any{"id": true}
		for _, word := range words[2:] {
			at, value, _ := strings.Cut(word, "=")
			if value == "?" {
				setPath(unknown, at, true)
			} else {
				setPath(values, at, strings.ReplaceAll(value, "~", " "))
			}
		}
		change := map[string]map[string]any{
			"-": {"actions": []string{"delete"}, "before": values},
			"+": {"actions": []string{"create"}, "after": values, "after_unknown": unknown},
			"=": {"actions": []string{"no-op"}, "before": values, "after": values},
		}[words[0]]
		a, _ := ParseAddress(words[1])
		all = append(all, map[string]any{
			"address": words[1], "module_address": a.Module, "mode": "managed", "type": a.Type, "name": a.Name, "index": a.Key,
			"provider_name": "p", "change": change,
		})
	}
	data, _ := json.Marshal(map[string]any{"format_version": "1.2", "planned_values": map[string]any{}, "resource_changes": all})
	p, err := plan.Decode(data)
	if err != nil {
		t.Fatal(err)
	}
	return TurnoverOf(key, p)
}

// setPath takes the step 0 for a block, which is a list of one object.
func setPath(object map[string]any, at string, value any) {
	name, rest, nested := strings.Cut(at, ".")
	if !nested {
		object[name] = value
		return
	}
	rest, isBlock := strings.CutPrefix(rest, "0.")
	if object[name] == nil && isBlock {
		object[name] = []any{map[string]any{}}
	} else if object[name] == nil {
		object[name] = map[string]any{}
	}
	inner := object[name]
	if isBlock {
		inner = inner.([]any)[0]
	}
	setPath(inner.(map[string]any), rest, value)
}

// suggestEntries puts the creates in the stack b, and the other changes in a. It abbreviates the entries to "FROM" or "FROM>TO".
func suggestEntries(t *testing.T, changes string) string {
	t.Helper()
	var source, destination string
	for line := range strings.Lines(changes) {
		if strings.HasPrefix(strings.TrimSpace(line), "+") {
			destination += line
		} else {
			source += line
		}
	}
	message := Suggest([]Turnover{turnoverOf(t, "a", source), turnoverOf(t, "b", destination)})["b"].Message
	_, entries, _ := strings.Cut(message, "moved: [")
	return strings.NewReplacer("{stack: a, from: ", "", ", to: ", ">", "}, ", " ", "}]", "", "'", "").Replace(entries)
}

func TestRealMovesAreSuspected(t *testing.T) {
	for _, tt := range []struct{ name, changes, want string }{
		{"no values", `- terraform_data.orders id=1
			+ terraform_data.orders id=?`, "terraform_data.orders"},
		{"edited input", `- terraform_data.orders id=1 input=a
			+ module.db.terraform_data.orders input=b`, "terraform_data.orders>module.db.terraform_data.orders"},
		{"queue with other labels, tags and timeout", `- module.q.aws_sqs_queue.this[0] id=u name=orders delay_seconds=0 tags.Stack=a
			+ aws_sqs_queue.orders name=orders delay_seconds=9 tags.Stack=b name_prefix=?`, "module.q.aws_sqs_queue.this[0]>aws_sqs_queue.orders"},
		{"resized database", `- aws_db_instance.a id=1 identifier=shop engine=postgres instance_class=small db_name=shop
			+ aws_db_instance.b identifier=shop engine=postgres instance_class=large db_name=?`, "aws_db_instance.a>aws_db_instance.b"},
		{"role with a prefix", `- aws_iam_role.a id=app-2026 name=app-2026 name_prefix=app-
			+ aws_iam_role.b name=? name_prefix=app-`, "aws_iam_role.a>aws_iam_role.b"},
		{"generated name", `- aws_sqs_queue.jobs id=u name=terraform-2026 name_prefix=terraform-
			+ aws_sqs_queue.jobs name=? name_prefix=?`, "aws_sqs_queue.jobs"},
		{"function with another role", `- aws_lambda_function.a id=f function_name=f role=x filename=a.zip
			+ aws_lambda_function.b function_name=f role=y filename=b.zip`, "aws_lambda_function.a>aws_lambda_function.b"},
		{"key with another description", `- module.key.aws_kms_key.this[0] id=1 description=old
			+ module.data.module.key.aws_kms_key.this[0] description=new`, "module.key.aws_kms_key.this>module.data.module.key.aws_kms_key.this"},
		{"key with another label", `- aws_kms_key.a id=1 description=orders enable_key_rotation=false
			+ aws_kms_key.b description=orders enable_key_rotation=true`, "aws_kms_key.a>aws_kms_key.b"},
		{"key whose alias is renamed", `- module.k.aws_kms_key.this id=1 description=orders
			- module.k.aws_kms_alias.this id=alias/a name=alias/a
			+ module.k.aws_kms_key.this description=orders
			+ module.k.aws_kms_alias.this name=alias/b`, "module.k.aws_kms_key.this"},
		{"resized instance called this", `- aws_instance.this id=i-1 ami=ami-1 instance_type=small
			+ aws_instance.this ami=ami-1 instance_type=large`, "aws_instance.this"},
		{"password of a renamed module", `- module.a.random_password.this id=none length=16 result=hunter2hunter2
			+ module.b.random_password.this length=16 result=?`, "module.a.random_password.this>module.b.random_password.this"},
		{"edited key beside a named object", `- module.a.aws_kms_key.this id=1 description=old
			- module.a.aws_sqs_queue.this id=u name=orders
			+ module.b.aws_kms_key.this description=new
			+ module.b.aws_sqs_queue.this name=orders`, "module.a.aws_kms_key.this>module.b.aws_kms_key.this module.a.aws_sqs_queue.this>module.b.aws_sqs_queue.this"},
		{"helper with another label", `- null_resource.a id=1 triggers.schema=v4
			+ null_resource.b triggers.schema=v4`, "null_resource.a>null_resource.b"},
		{"bucket with its parts", `- aws_s3_bucket.this id=logs bucket=logs
			- aws_s3_bucket_policy.this id=logs bucket=logs policy=p
			- aws_s3_bucket_versioning.this id=logs bucket=logs
			+ aws_s3_bucket.this bucket=logs
			+ aws_s3_bucket_policy.this bucket=? policy=?
			+ aws_s3_bucket_versioning.this bucket=?`, "aws_s3_bucket.this aws_s3_bucket_policy.this aws_s3_bucket_versioning.this"},
		{"edited policy of a bucket that stays", `- aws_s3_bucket_policy.a id=logs bucket=logs policy=p
			+ aws_s3_bucket_policy.b bucket=logs policy=q`, "aws_s3_bucket_policy.a>aws_s3_bucket_policy.b"},
		{"attachment", `- aws_iam_role_policy_attachment.a id=1 role=app policy_arn=arn:p
			+ aws_iam_role_policy_attachment.b role=app policy_arn=arn:p`, "aws_iam_role_policy_attachment.a>aws_iam_role_policy_attachment.b"},
		{"rule of a group that a data source finds late", `- aws_security_group_rule.https id=1 security_group_id=sg-1 from_port=443
			+ aws_security_group_rule.https security_group_id=? from_port=443`, "aws_security_group_rule.https"},
		{"subnet of a VPC that only it gives away", `- aws_vpc.a id=vpc-1 cidr_block=10.0.0.0/16
			- aws_subnet.private id=subnet-1 vpc_id=vpc-1
			+ aws_vpc.b cidr_block=?
			+ aws_subnet.private vpc_id=?`, "aws_subnet.private aws_vpc.a>aws_vpc.b"},
		{"record with another target", `- aws_route53_record.a id=1 zone_id=Z name=www.example.test type=A ttl=60
			+ aws_route53_record.b zone_id=Z name=WWW.example.test. type=A ttl=300`, "aws_route53_record.a>aws_route53_record.b"},
		{"count becomes for_each", `- aws_iam_user.u[0] id=bo name=bo
			- aws_iam_user.u[1] id=al name=al
			+ aws_iam_user.u["al"] name=al
			+ aws_iam_user.u["bo"] name=bo`, `aws_iam_user.u[1]>aws_iam_user.u["al"] aws_iam_user.u[0]>aws_iam_user.u["bo"]`},
		{"Kubernetes", `- kubernetes_secret_v1.a id=1 metadata.0.name=tls metadata.0.namespace=web
			+ kubernetes_secret_v1.b metadata.0.name=tls metadata.0.namespace=web`, "kubernetes_secret_v1.a>kubernetes_secret_v1.b"},
		{"Azure respells locations", `- azurerm_storage_account.a id=1 name=logs resource_group_name=SHOP location=westeurope
			+ azurerm_storage_account.b name=logs resource_group_name=shop location=West~Europe`, "azurerm_storage_account.a>azurerm_storage_account.b"},
		{"Google stores links", `- google_compute_firewall.a id=1 name=ssh network=https://example.test/projects/p/global/networks/shop project=p
			+ google_compute_firewall.b name=ssh network=shop project=?`, "google_compute_firewall.a>google_compute_firewall.b"},
		{"service account", `- google_service_account.a id=1 account_id=deploy name=projects/p/serviceAccounts/deploy
			+ google_service_account.b account_id=deploy name=?`, "google_service_account.a>google_service_account.b"},

		{"all instances", "- t.a[0]\n- t.a[1]\n+ t.a[0]\n+ t.a[1]", "t.a"},
		{"one is deleted", "- t.a[0]\n- t.a[1]\n+ t.a[0]", "t.a[0]"},
		{"one stays", "= t.a[0]\n- t.a[1]\n+ t.a[0]\n+ t.a[1]", "t.a[1]"},
		{"the key is dropped", "- t.a[0]\n+ t.a", "t.a[0]>t.a"},
		{"one moves, and one is new", "- x_queue.a id=1 name=q\n+ x_queue.a name=?\n+ x_queue.b name=q", "x_queue.a>x_queue.b"},
		{"edited object without an ID", "- kubernetes_manifest.a manifest.metadata.name=x manifest.spec.size=1\n+ kubernetes_manifest.a manifest.metadata.name=x manifest.spec.size=2",
			"kubernetes_manifest.a; objects without an ID, such as kubernetes_manifest.a, must move unchanged, so edit them in a later change"},
	} {
		if got := suggestEntries(t, tt.changes); got != tt.want {
			t.Errorf("%s: got %q, want %q", tt.name, got, tt.want)
		}
	}
}

func TestUnrelatedObjectsAreNotSuspected(t *testing.T) {
	// Both objects have one address, so only their values tell them apart.
	for _, tt := range []struct{ kind, destroyed, created string }{
		{"aws_sqs_queue", "name=legacy", "name=mail"},
		{"aws_sqs_queue", "name=mail region=eu-west-1", "name=mail region=us-east-1"},
		{"aws_s3_bucket", "bucket=logs", "bucket=assets"},
		{"aws_s3_bucket", "bucket=logs", "bucket=? bucket_prefix=assets-"},
		{"aws_iam_role", "name=app-2026 name_prefix=app-", "name=? name_prefix=ci-"},
		{"aws_iam_role_policy", "name=logs role=app", "name=logs role=ci"},
		{"aws_cloudwatch_log_metric_filter", "name=errors log_group_name=audit", "name=errors log_group_name=orders"},
		{"aws_iam_role_policy_attachment", "role=app policy_arn=arn:read", "role=app policy_arn=arn:write"},
		{"aws_ssm_parameter", "name=/db/password", "name=password"},
		{"aws_db_instance", "identifier=shop engine=mysql", "identifier=shop engine=postgres"},
		{"aws_cloudwatch_metric_alarm", "alarm_name=cpu", "alarm_name=disk"},
		{"aws_security_group", "name=web vpc_id=vpc-1", "name=web vpc_id=vpc-2"},
		{"aws_security_group_rule", "security_group_id=sg-1 from_port=22", "security_group_id=sg-1 from_port=443"},
		{"aws_vpc_security_group_ingress_rule", "security_group_id=sg-1 from_port=22", "security_group_id=sg-2 from_port=22"},
		{"aws_kms_key", "key_usage=SIGN_VERIFY", "key_usage=ENCRYPT_DECRYPT"},
		{"aws_vpc", "cidr_block=10.0.0.0/16", "cidr_block=10.1.0.0/16"},
		{"aws_subnet", "cidr_block=10.0.0.0/24 availability_zone=a", "cidr_block=10.0.0.0/24 availability_zone=b"},
		{"aws_route53_record", "name=www type=A", "name=www type=AAAA"},
		{"random_password", "length=16", "length=32"},
		{"random_password", "length=16 override_special=!", "length=16"},
		{"null_resource", "triggers.file=a", "triggers.file=b"},
		{"null_resource", "triggers.at=2026-01-02T03:04:05Z", "triggers=?"},
		{"terraform_data", "", "triggers_replace=index"},
		{"kubernetes_service_v1", "metadata.0.name=web", "metadata.0.name=api"},
		{"kubernetes_service_v1", "metadata.0.name=web metadata.0.namespace=a", "metadata.0.name=web metadata.0.namespace=b"},
		{"kubernetes_job_v1", "metadata.0.name=seed-x1", "metadata.0.name=? metadata.0.generate_name=migrate-"},
		{"kubernetes_manifest", "manifest.kind=Issuer manifest.metadata.name=a", "manifest.kind=Certificate manifest.metadata.name=a"},
		{"azurerm_subnet", "name=default virtual_network_name=hub", "name=default virtual_network_name=spoke"},
		{"google_bigquery_dataset", "dataset_id=sales", "dataset_id=logs"},
		{"google_project_iam_member", "project=p role=viewer member=al", "project=p role=viewer member=bo"},
	} {
		changes := fmt.Sprintf("- %[1]s.orders id=1 %[2]s\n+ %[1]s.orders ", tt.kind, tt.destroyed)
		if got := suggestEntries(t, changes+tt.created); got != "" {
			t.Errorf("%+v: got %s", tt, got)
		}
		if got := suggestEntries(t, changes+tt.destroyed); got != tt.kind+".orders" {
			t.Errorf("%+v: got %q for the same values", tt, got)
		}
	}

	for name, changes := range map[string]string{
		"only the label": "- module.a.terraform_data.this id=1\n+ module.b.terraform_data.this",
		"other inputs":   "- terraform_data.this id=1 input=a\n+ terraform_data.this input=b",
		"other keys":     "- t.user[\"al\"] id=1\n+ t.user[\"bo\"]",
		"a module's own label": `- module.a.aws_instance.bastion id=1 instance_type=small
			+ module.b.aws_instance.bastion instance_type=large`,
		"keys with other descriptions": `- aws_kms_key.this id=1 description=logs key_usage=ENCRYPT_DECRYPT
			+ aws_kms_key.this description=mail key_usage=ENCRYPT_DECRYPT`,
		"default description": `- aws_route53_zone.a id=Z name=a.test comment=Managed~by~Terraform
			+ aws_route53_zone.b name=? comment=Managed~by~Terraform`,
		"equal passwords with other labels": "- random_password.db id=none length=16\n+ random_password.cache length=16",
		"two rules of one listener": `- aws_lb_listener_rule.a id=1 listener_arn=arn:l priority=1
			+ aws_lb_listener_rule.b listener_arn=arn:l priority=2`,
		"parts of another bucket": `- aws_s3_bucket.logs id=old bucket=old
			- aws_s3_bucket_policy.logs id=old bucket=old
			- aws_s3_bucket_versioning.logs id=old bucket=old
			+ aws_s3_bucket.logs bucket=new
			+ aws_s3_bucket_policy.logs bucket=?
			+ aws_s3_bucket_versioning.logs bucket=?`,
		"contents of another VPC": `- aws_vpc.shop id=vpc-1 cidr_block=10.0.0.0/16
			- aws_security_group.web id=sg-1 name=web vpc_id=vpc-1
			- aws_security_group_rule.https id=1 security_group_id=sg-1
			+ aws_vpc.shop cidr_block=10.1.0.0/16
			+ aws_security_group.web name=web vpc_id=?
			+ aws_security_group_rule.https security_group_id=?`,
		"policy of a new role": `- aws_iam_role_policy.a id=1 name=logs role=app
			+ aws_iam_role_policy.b name=logs role=?`,
		"password of another database": `- module.db.aws_db_instance.this id=1 identifier=orders
			- module.db.random_password.master id=none length=16
			+ module.db.aws_db_instance.this identifier=search
			+ module.db.random_password.master length=16`,
		"a module's constant description": `- module.a.aws_sqs_queue.this id=u name=legacy
			- module.a.aws_kms_key.this id=1 description=queue
			+ module.b.aws_sqs_queue.this name=mail
			+ module.b.aws_kms_key.this description=queue`,
	} {
		if got := suggestEntries(t, changes); got != "" {
			t.Errorf("%s: got %s", name, got)
		}
	}
}

func TestSuggestsSources(t *testing.T) {
	for _, tt := range []struct {
		destroyers, creators string
		want                 []string // each destination, and its sources
	}{
		{destroyers: "live/dev/data", creators: "live/prod/data"},
		{destroyers: "dev/app prod/app", creators: "data/dev data/prod", want: []string{"data/dev [dev/app]", "data/prod [prod/app]"}},
		{destroyers: "blue/app green/app", creators: "blue/data green/data", want: []string{"blue/data [blue/app]", "green/data [green/app]"}},
		{destroyers: "a b", creators: "c", want: []string{"c [a b]"}},
		{destroyers: "a", creators: "b c", want: []string{"b [a]", "c [a]"}},
	} {
		var stacks []Turnover
		for key := range strings.FieldsSeq(tt.destroyers) {
			stacks = append(stacks, turnoverOf(t, key, "- x_queue.this id=1 name=mail"))
		}
		for key := range strings.FieldsSeq(tt.creators) {
			stacks = append(stacks, turnoverOf(t, key, "+ x_queue.this name=mail"))
		}
		var got []string
		for key, s := range Suggest(stacks) {
			got = append(got, fmt.Sprint(key, " ", s.Sources))
			if doubts := strings.Contains(s.Message, "could also come from"); doubts != (len(s.Sources) > 1) {
				t.Errorf("%+v: got %s", tt, s.Message)
			}
		}
		if slices.Sort(got); !slices.Equal(got, tt.want) {
			t.Errorf("%+v: got %q", tt, got)
		}
	}
}

func TestOwnerMovesToThirdStack(t *testing.T) {
	advice := Suggest([]Turnover{
		turnoverOf(t, "app", "- aws_vpc.shop id=vpc-1\n- aws_subnet.private id=subnet-1 vpc_id=vpc-1"),
		turnoverOf(t, "data", "+ aws_subnet.private vpc_id=?"),
		turnoverOf(t, "network", "+ aws_vpc.shop"),
	})
	if len(advice) != 2 {
		t.Errorf("got %+v", advice)
	}
}

func TestSuggestsImportIfEntryCannotWork(t *testing.T) {
	for name, edit := range map[string]func(*Turnover){
		"encrypted state": func(s *Turnover) { s.Encrypted = true },
		"other provider":  func(s *Turnover) { s.destroyed[0].provider = "fork" },
	} {
		source := turnoverOf(t, "a", "- t.a id=1")
		edit(&source)
		if got := Suggest([]Turnover{source, turnoverOf(t, "b", "+ t.a")})["b"].Message; !strings.Contains(got, "use import and removed") {
			t.Errorf("%s: got %s", name, got)
		}
	}
}

func TestAddressSufficesWithoutValues(t *testing.T) {
	source := TurnoverOfAddresses("a", nil, []string{"module.a.x_queue.this[0]", "x_queue.other"})
	got := Suggest([]Turnover{source, turnoverOf(t, "b", "+ module.b.x_queue.this[0] name=mail")})["b"].Message
	if !strings.HasSuffix(got, "[{stack: a, from: 'module.a.x_queue.this[0]', to: 'module.b.x_queue.this[0]'}]") {
		t.Errorf("got %s", got)
	}
}
