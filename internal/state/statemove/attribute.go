package statemove

import (
	"path"
	"slices"
	"strings"
)

// A role says how an attribute helps to tell cloud objects apart. Provider schemas do not say which attributes identify an
// object or force its replacement, so roles come from naming conventions and from typeRules.
//
// In case of doubt, an attribute counts as editable. That can cause a needless refusal, whereas any other
// wrong role can hide a move.
type role int

const (
	editable role = iota
	naming        // the attribute is the object's own name
	owning        // the attribute names the object's owner, such as the bucket of a bucket policy
	fixed         // a different value means a different object, but providers may respell the value or fill it in
	exact         // any edit forces a replacement, including setting or removing the value
	trigger       // any edit forces a replacement, and only this value tells helpers such as null_resource apart
)

// A typeRule gives roles to attributes of the resource types that match one of its globs. Each field is a space-separated
// list. A listed attribute includes the values nested in it, and * means every attribute.
type typeRule struct{ types, naming, owning, fixed, exact, trigger string }

// typeRules lists the roles that the naming conventions in inferRole miss. The first rule that lists an attribute decides.
var typeRules = []typeRule{
	{types: "terraform_data null_resource time_* random_*", trigger: "triggers triggers_replace keepers"},
	{types: "local_file local_sensitive_file", naming: "filename", exact: "*"},
	{types: "random_* tls_private_key", exact: "*"},

	{types: "aws_acm_certificate", naming: "domain_name"},
	{types: "aws_api_gateway_* aws_apigatewayv2_*", fixed: "api_id rest_api_id"},
	{types: "aws_appautoscaling_*", owning: "resource_id", fixed: "scalable_dimension"},
	{types: "aws_cloudwatch_event_rule aws_cloudwatch_event_target", owning: "rule", fixed: "event_bus_name"},
	{types: "aws_cloudwatch_log_*_filter aws_cloudwatch_log_stream", owning: "log_group_name"},
	{types: "aws_db_instance aws_rds_cluster", fixed: "db_name database_name engine storage_encrypted username master_username"},
	{types: "aws_db_parameter_group aws_rds_cluster_parameter_group", fixed: "family"},
	{types: "aws_dynamodb_table", fixed: "hash_key range_key"},
	{types: "aws_ebs_volume aws_efs_file_system", naming: "creation_token", fixed: "encrypted"},
	{types: "aws_ecr_lifecycle_policy", owning: "repository"},
	{types: "aws_ecs_task_definition", naming: "family"},
	{types: "aws_efs_mount_target aws_instance aws_nat_gateway aws_network_interface", fixed: "subnet_id allocation_id"},
	{types: "aws_iam_openid_connect_provider", naming: "url"},
	{types: "aws_iam_policy aws_iam_role", fixed: "path"},
	{types: "aws_key_pair", naming: "key_name"},
	{types: "aws_kms_key", fixed: "customer_master_key_spec key_usage multi_region"},
	{types: "aws_lambda_permission", naming: "statement_id", owning: "function_name", fixed: "action principal source_arn"},
	{types: "aws_lb aws_alb", fixed: "internal load_balancer_type"},
	{types: "aws_lb_listener aws_alb_listener", owning: "load_balancer_arn", fixed: "port"},
	{types: "aws_lb_target_group aws_alb_target_group", fixed: "port protocol target_type"},
	{types: "aws_network_acl_rule", fixed: "egress rule_number"},
	{types: "aws_route", owning: "route_table_id", fixed: "destination_cidr_block destination_ipv6_cidr_block destination_prefix_list_id"},
	{types: "aws_route53_record", fixed: "set_identifier type"},
	{types: "aws_route_table_association", owning: "gateway_id subnet_id"},
	{types: "aws_s3_object aws_s3_bucket_object", naming: "key", owning: "bucket"},
	{types: "aws_security_group", fixed: "description"},
	{types: "aws_security_group_rule", fixed: "cidr_blocks from_port ipv6_cidr_blocks prefix_list_ids protocol self source_security_group_id to_port type"},
	{types: "aws_sns_topic aws_sqs_queue", fixed: "fifo_queue fifo_topic"},
	{types: "aws_sns_topic_policy", owning: "arn"},
	{types: "aws_sns_topic_subscription", fixed: "endpoint protocol"},
	{types: "aws_volume_attachment", owning: "instance_id"},
	{types: "aws_vpc_endpoint", fixed: "service_name vpc_endpoint_type"},
	{types: "aws_vpc_security_group_*_rule", fixed: "cidr_ipv4 cidr_ipv6 from_port ip_protocol prefix_list_id referenced_security_group_id to_port"},

	{types: "azurerm_*", fixed: "server_id storage_account_id storage_account_name virtual_network_name zone_name"},
	{types: "azurerm_role_assignment", owning: "principal_id scope", fixed: "role_definition_name"},
	{types: "azurerm_*_association", owning: "network_security_group_id"},

	{types: "google_*_iam_binding google_*_iam_member google_*_iam_policy", owning: "name", fixed: "member role"},
	{types: "google_bigquery_table", owning: "dataset_id"},
	{types: "google_dns_record_set", fixed: "managed_zone type"},
	{types: "google_kms_crypto_key", owning: "key_ring"},
	{types: "google_project_service", naming: "service"},
	{types: "google_sql_database google_sql_user", owning: "instance"},
	{types: "google_*", fixed: "network"},

	{types: "helm_release", fixed: "namespace"},
	{types: "kubectl_manifest", fixed: "kind namespace"},
	{types: "kubernetes_manifest", naming: "manifest.metadata.name", fixed: "manifest.kind manifest.metadata.namespace"},
	{types: "kubernetes_*", naming: "metadata.0.name metadata.0.generate_name", fixed: "metadata.0.namespace"},
}

const (
	// scopeAttributes say where an object is, such as its region or VPC. They have the role fixed in every resource type.
	scopeAttributes = "availability_zone cidr_block cluster cluster_name location project region resource_group_name vpc_id zone zone_id"
	// plainReferences are the attributes that name an object although they lack a suffix such as _id. Other attributes without
	// such a suffix, such as policy, hold content.
	plainReferences = "bucket cluster database group project repository role topic user"
	// soleParts are the resource types of which an owner has at most one object, unless the objects have names. For
	// example, a bucket has one policy.
	soleParts = "*_policy *_configuration *_versioning *_acl *_public_access_block *_ownership_controls"
)

// describingAttributes can identify an object that has no name, although they may be editable or shared with other objects.
var describingAttributes = []string{"cidr_block", "comment", "description", "display_name", "tags.Name"}

// A roleTable has the roles of one type's attributes.
type roleTable struct {
	kind   string
	listed map[string]role
}

func newRoleTable(kind string) *roleTable {
	t := &roleTable{kind: kind, listed: map[string]role{}}
	for _, rule := range slices.Backward(typeRules) {
		if !matchesType(rule.types, kind) {
			continue
		}
		for r, attributes := range map[role]string{naming: rule.naming, owning: rule.owning, fixed: rule.fixed, exact: rule.exact, trigger: rule.trigger} {
			for attribute := range strings.FieldsSeq(attributes) {
				t.listed[attribute] = r
			}
		}
	}
	return t
}

// findRole returns the role of the value at a dotted path.
func (t *roleTable) findRole(at string) role {
	attribute, _, nested := strings.Cut(at, ".")
	for _, listed := range []string{at, attribute, "*"} {
		if r, found := t.listed[listed]; found {
			return r
		}
	}
	if nested {
		return editable
	}
	if name, isPrefix := strings.CutSuffix(at, "_prefix"); isPrefix && t.findRole(name) == naming {
		return naming
	}
	return inferRole(t.kind, attribute)
}

// inferRole guesses an attribute's role from the convention that attributes are named after resource types: function_name
// names an aws_lambda_function, and queue_url names the owner of an aws_sqs_queue_policy.
func inferRole(kind, attribute string) role {
	subject := ""
	if cut := strings.LastIndex(attribute, "_"); cut > 0 && hasWord("arn id identifier name url", attribute[cut+1:]) {
		subject = attribute[:cut]
	} else if hasWord(plainReferences, attribute) {
		subject = attribute
	}

	switch {
	case attribute == "name", attribute == "identifier", strings.HasSuffix(kind, "_"+subject):
		return naming
	case strings.Contains(kind, "_"+subject+"_"):
		return owning
	case hasWord(scopeAttributes, attribute):
		return fixed
	}
	return editable
}

func matchesType(globs, kind string) bool {
	return slices.ContainsFunc(strings.Fields(globs), func(glob string) bool {
		matches, _ := path.Match(glob, kind) // the globs are constants
		return matches
	})
}

func hasWord(list, word string) bool { return slices.Contains(strings.Fields(list), word) }
