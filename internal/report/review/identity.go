package review

import "strings"

// A role is a field's significance to a reviewer. Plans carry no schema, so roles come from the names
// that providers and policy languages commonly use.
type role int

const (
	roleNone  role = iota
	roleName       // the field tells its object from the other elements of a list
	roleScope      // the field says what its object applies to, such as a rule's port
)

// roles holds the [role] of common field names, which are written in lower case and without underscores.
var roles = func() map[string]role {
	all := map[string]role{}
	for name := range strings.FieldsSeq(`id name key sid devicename ruleno rulenumber originid pathpattern
		attributename mountpath containername indexname`) {
		all[name] = roleName
	}
	for name := range strings.FieldsSeq(`port fromport toport containerport hostport ports portrange protocol ipprotocol
		destinationportrange destinationportranges sourceaddressprefix cidrblock cidrblocks ipv6cidrblock ipv6cidrblocks
		cidripv4 cidripv6 destinationcidrblock securitygroups sourceranges direction access priority
		effect action actions notaction resource resources notresource principal principals notprincipal condition
		gatewayid natgatewayid transitgatewayid egressonlygatewayid vpcpeeringconnectionid vpcendpointid networkinterfaceid prefixlistids
		role member type kind namespace path host prefix variable test`) {
		all[name] = roleScope
	}
	return all
}()

func roleOf(field string) role {
	return roles[strings.ToLower(strings.ReplaceAll(field, "_", ""))]
}
