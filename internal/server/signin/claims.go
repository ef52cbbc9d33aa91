package signin

import (
	"cmp"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/problem"
	"github.com/assize-iac/assize/internal/server/postgres"
)

// claims are those of a verified ID token or a userinfo response.
type claims map[string]any

const groupsMax = 10_000

func (c claims) text(name string) string {
	text, _ := c[name].(string)
	return text
}

// verified reports whether the email address is verified, and whether the claims say so at all.
// Entra ID sends xms_edov instead of email_verified. Some providers quote booleans.
func (c claims) verified() (verified, stated bool) {
	for _, name := range []string{"email_verified", "xms_edov"} {
		if value := c[name]; value != nil && c.text("email") != "" {
			return value == true || value == "true" || value == "1", true
		}
	}
	return false, false
}

// find returns a claim by its name or by a dotted path, such as Keycloak's realm_access.roles.
func (c claims) find(name string) any {
	if value, ok := c[name]; ok {
		return value
	}
	first, rest, _ := strings.Cut(name, ".")
	if nested, ok := c[first].(map[string]any); ok {
		return claims(nested).find(rest)
	}
	return nil
}

// overflows reports whether the claim was replaced by a reference, as Entra ID does above 200 groups.
func (c claims) overflows(name string) bool { return c.find("_claim_names."+name) != nil }

// groups reads a list of strings or one string. Providers omit the claim for a user without groups.
func (c claims) groups(name string) ([]string, error) {
	malformed := problem.New(api.Forbidden, "invalid %s claim: must be a list of at most %d strings", name, groupsMax).
		WithHint("ask the server's operator to check --oidc-groups-claim")
	switch value := c.find(name).(type) {
	case nil:
		if c.overflows(name) {
			return nil, problem.New(api.Forbidden, "you are in too many groups for the identity provider to list").
				WithHint("ask its administrator to send only the groups assigned to this application")
		}
		return nil, nil
	case string:
		return []string{value}, nil
	case []any:
		var groups []string
		for _, item := range value {
			group, ok := item.(string)
			if !ok || len(value) > groupsMax {
				return nil, malformed
			}
			groups = append(groups, group)
		}
		return groups, nil
	}
	return nil, malformed
}

// identify reads a user from an ID token, and calls userinfo for claims that it lacks:
// Okta omits them from an ID token that is issued with an access token.
func (s Settings) identify(token claims, userinfo func() (claims, error)) (postgres.Vouched, error) {
	name := cmp.Or(s.GroupsClaim, "groups")
	v := postgres.Vouched{Issuer: token.text("iss"), Subject: token.text("sub"), Email: token.text("email"), HostedDomain: token.text("hd")}
	var hasEmail bool
	v.Verified, hasEmail = token.verified()
	v.Groups, v.GroupsErr = token.groups(name)
	hasGroups := token.find(name) != nil || token.overflows(name)
	if hasEmail && hasGroups || userinfo == nil {
		return v, nil
	}
	info, err := userinfo()
	if err != nil && !hasEmail {
		return postgres.Vouched{}, err
	}
	if err == nil && info.text("sub") != v.Subject { // OpenID Connect Core 1.0, section 5.3.2
		info, err = nil, problem.New(api.Forbidden, "the identity provider's userinfo response does not match the ID token")
	}
	if verified, stated := info.verified(); stated && !hasEmail {
		v.Email, v.Verified = info.text("email"), verified // always from the same source
	}
	if !hasGroups {
		v.Groups, v.GroupsErr = info.groups(name)
		v.GroupsErr = cmp.Or(err, v.GroupsErr)
	}
	return v, nil
}

// admits reports whether a user's domain lets them sign up without an invitation.
// Anyone who once had a company address can keep a personal Google account under it,
// so only hd shows that the company manages the account.
func (s Settings) admits(v postgres.Vouched) bool {
	google := strings.TrimPrefix(v.Issuer, "https://") == "accounts.google.com"
	needsHosted := v.HostedDomain != "" || google && !strings.EqualFold(domainOf(v.Email), "gmail.com")
	return s.allows(domainOf(v.Email)) && (!needsHosted || s.allows(v.HostedDomain))
}

func (s Settings) allows(domain string) bool {
	return slices.ContainsFunc(s.Domains, func(d string) bool { return strings.EqualFold(d, domain) })
}

// domainOf returns the text after the last @ of an address, or "".
func domainOf(email string) string {
	if at := strings.LastIndexByte(email, '@'); at > 0 {
		return email[at+1:]
	}
	return ""
}
