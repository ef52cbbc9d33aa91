package web

import (
	"slices"

	"github.com/assize-iac/assize/internal/identity"
)

func (s *server) adminRoutes() []route {
	return []route{
		getRoute(orgRoute+"/admin", func(r *request) error { return r.finishForm(nil, view{r: r}.AdminTabs()[0].Path, "") }),
		getRoute(orgRoute+"/audit", s.listAudit),
	}
}

// AdminTabs returns the administration pages that the user may open.
func (v view) AdminTabs() []tab {
	all := []tab{{"Members", "/members", identity.OrganisationRead}, {"Teams", "/teams", identity.OrganisationRead}, {"Roles", "/roles", identity.OrganisationRead},
		{"Tokens", "/tokens", ""}, {"Agent pools", "/agent-pools", identity.OrganisationRead},
		{"Cloud credentials", "/credentials", identity.OrganisationRead}, {"SSH keys", "/ssh-keys", identity.SSHKeyRead},
		{"Forges", "/forges", identity.ForgeAdmin}, {"Audit log", "/audit", identity.AuditRead}}
	return slices.DeleteFunc(all, func(t tab) bool { return t.Needs != "" && !v.r.can(t.Needs, v.r.orgScope()) })
}

func adminPage(title string, data any) page {
	return page{Title: title, Section: "Administration", Data: data}
}
