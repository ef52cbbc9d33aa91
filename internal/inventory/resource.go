// Package inventory extracts what the Explorer indexes from states and plans, without
// sensitive values, and parses its queries. It does no I/O. See docs/reference/explorer.md.
package inventory

import (
	"strings"

	"github.com/assize-iac/assize/internal/plan/secret"
	"github.com/assize-iac/assize/internal/support/lazy"
)

const (
	valueMax = 2048 // bytes; a longer value is omitted, and a longer address is cut
	tagsMax  = 64   // the most tags indexed for one resource
)

// nameAttributes can hold a resource's name. Only these attributes, those in tagPaths, id and arn are ever indexed.
var nameAttributes = []string{"name", "bucket", "identifier", "cluster_identifier", "function_name", "domain_name", "display_name"}

// A Resource is the identifying part of a managed resource instance.
type Resource struct {
	Address string            `json:"address"`
	Type    string            `json:"type"`
	ID      string            `json:"id,omitempty"`
	ARN     string            `json:"arn,omitempty"`
	Name    string            `json:"name,omitempty"`
	Tags    map[string]string `json:"tags,omitempty"`

	UniqueKey string `json:"-"` // the key for [Resource.Object] if the ID does not identify the object
}

// An object is a resource instance with all its values.
type object struct {
	address, kind string
	attributes    map[string]any
	secrets       secret.Collector // the secrets in this object's own attributes
}

// describeResource returns the allowed attributes of o that hold no secret.
func (f Filter) describeResource(o object) Resource {
	r := Resource{Address: f.MaskAddress(o.address), Type: sanitizeText(o.kind), UniqueKey: findUniqueKey(o.kind, o.attributes, nil)}
	own := o.secrets.With(nil)
	// An ARN repeats the ID or the name. If either holds a secret, even a common word, the ARN must be omitted too.
	for _, name := range append([]string{"id"}, nameAttributes...) {
		if text, _ := o.attributes[name].(string); f.copies.Holds(text) {
			own.All(text)
		}
	}
	ownSet := own.Index()
	public := func(name string, v any) string {
		text, _ := v.(string)
		isOwn := ownSet.In(text) || own.IsPlain(text) // Omit even the harmless members of a sensitive map, such as a host.
		if len(text) > valueMax || isOwn || f.copies.Holds(text) || secret.LooksLikeCredential(name, text) {
			return ""
		}
		return sanitizeText(text)
	}
	// Omit the ID of a random_* resource other than random_pet. The ID is the random value itself, which often serves
	// as a password although it is not marked sensitive.
	if !strings.HasPrefix(o.kind, "random_") || o.kind == "random_pet" {
		r.ID = public("id", o.attributes["id"])
	}
	r.ARN = public("arn", o.attributes["arn"])
	for _, name := range nameAttributes {
		if r.Name == "" {
			r.Name = public(name, o.attributes[name])
		}
	}
	r.Tags = collectTags(o.attributes, public)
	return r
}

// sanitizeText returns text that Postgres can store.
func sanitizeText(text string) string {
	text = text[:min(len(text), valueMax)]
	return strings.ToValidUTF8(strings.ReplaceAll(text, "\x00", "\uFFFD"), "\uFFFD")
}

// Values returns the texts by which r can be found.
func (r Resource) Values() []string {
	return append([]string{r.Address, r.ID, r.ARN, r.Name}, TagList(r.Tags)...)
}

// Text returns the searchable form of r.
func (r Resource) Text() string { return SearchText(r.Values()...) }

var (
	// globalPath matches ARNs, the paths of Google Cloud, and URLs.
	globalPath = lazy.Regexp(`(?i)^(arn:|projects/|https://)`)
	// generatedID matches AWS's generated IDs and UUIDs.
	generatedID = lazy.Regexp(`(?i)[a-z]-[0-9a-f]{17}|[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}`)
	// globalType matches resources whose ID is, or starts with, a bucket or a hosted zone.
	globalType = lazy.Regexp(`^(aws_s3_bucket(_.*)?|google_storage_bucket|aws_route53_(zone|record))$`)
	// localType matches resources that exist only in a state or on a runner's disk.
	localType = lazy.Regexp(`^(random|time|tls|local|archive)_`)
	// typeAliases maps the types that manage the same object to one of them.
	typeAliases = strings.NewReplacer("aws_alb", "aws_lb", "aws_default_", "aws_", "aws_s3_bucket_object", "aws_s3_object")
)

// generatedIDMin is the length of the shortest match of [generatedID], whose search is slow.
const generatedIDMin = 19

// isGlobalID reports whether no two accounts, regions or clusters can both have an ID.
func isGlobalID(id string) bool {
	return globalPath().MatchString(id) || len(id) >= generatedIDMin && generatedID().MatchString(id)
}

// Object returns a key that is equal for all resources that manage the same cloud object. It returns "" if r does not
// identify the object: many accounts can have a role or a namespace with the same name. The key includes the type,
// because a bucket and its policy have the same ID.
func (r Resource) Object() string {
	kind := typeAliases.Replace(r.Type)
	key := kind + "\n" + r.ID
	switch {
	case r.ID == "" || localType().MatchString(kind):
		return r.UniqueKey
	case strings.HasPrefix(r.ID, "/subscriptions/"): // Azure ignores case
		key = strings.ToLower(key)
	case globalType().MatchString(kind) || isGlobalID(r.ID) && kind != "aws_s3_object":
	case r.ARN != "":
		key += "\n" + r.ARN
	default:
		return r.UniqueKey
	}
	return digestOf(key)
}
