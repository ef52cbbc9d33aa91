package migrate

import (
	"context"
	"slices"

	"github.com/assize-iac/assize/internal/convert/origin"
)

// copyNotifications copies notifications to owner, a stack or project at the destination. from is the owner's name at
// the source.
func (p *pass) copyNotifications(ctx context.Context, collection, from string, owner origin.Resource, notifications []origin.Resource) {
	path := joinPath(collection, owner.ID, "notification-configurations")
	existing, err := p.listChildren(ctx, owner.ID, path)
	if !p.checkError(kindNotification, owner.Name(), err) {
		return
	}
	for _, n := range notifications {
		attributes := pickAttributes(n.Attributes, "name", "destination-type", "enabled", "url", "triggers")
		if n.Text("destination-type") == "email" {
			attributes["email-addresses"] = p.translateRecipients(n)
		}
		match := takeMatch(&existing, func(r origin.Resource) bool {
			return r.Name() == n.Name() && r.Text("destination-type") == n.Text("destination-type")
		})
		unknownRecipients := match.ID != "" && len(n.Many("users")) > 0 && !p.isListed(kindMember, p.source.ID)
		if unknownRecipients {
			delete(attributes, "email-addresses")
		}
		o := object{kind: kindNotification, name: owner.Name() + ": " + n.Name(), sourceID: n.ID, optional: []string{"triggers"}, collection: path, members: "notification-configurations",
			uncompared: unknownRecipients, Resource: origin.Resource{Type: "notification-configurations", Attributes: attributes}}
		stored, ok := p.ensureObject(ctx, o, match)
		if !ok || n.Text("destination-type") != "generic" {
			continue
		}
		// Neither server shows whether a notification has a token. A later pass therefore does not write a template of
		// missing secrets just for this token.
		p.recordOmission("notification token", o.name, "the source does not return it, or say whether there is one; without it, requests are not signed")
		secret := Secret{Stack: owner.Name(), Notification: n.Name()}
		if collection == "projects" {
			secret = Secret{Project: owner.Name(), Notification: n.Name()}
		}
		if p.isNew(stored.ID) || owner.Flag(attributePending) {
			p.addSecret(secret)
		} else {
			p.withLock(func() { p.tokens = append(p.tokens, secret) })
		}
	}
	if !p.isListed(kindNotification, from) {
		return
	}
	for _, n := range existing {
		p.pruneObject(ctx, kindNotification, owner.Name()+": "+n.Name(), joinPath("notification-configurations", n.ID))
	}
}

// translateRecipients returns a notification's recipients as email addresses. It replaces the source's users by their
// addresses, because those users have not signed in to the destination yet.
func (p *pass) translateRecipients(n origin.Resource) []any {
	addresses := append([]any{}, n.List("email-addresses")...)
	for _, user := range n.Many("users") {
		switch email := p.emails[user]; {
		case email == "":
			p.recordOmission("notification recipient", n.Name()+": "+p.nameOf(user), "the source shows no email address")
		case !slices.Contains(addresses, any(email)):
			addresses = append(addresses, email)
		}
	}
	return addresses
}
