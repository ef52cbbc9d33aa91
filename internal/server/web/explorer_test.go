//go:build integration

package web

import (
	"fmt"
	"html"
	"net/url"
	"strings"
	"sync"
	"testing"

	"github.com/jackc/pgx/v5"

	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/server/control"
	"github.com/assize-iac/assize/internal/server/postgres"
)

const (
	explorerPath = "/orgs/acme/explorer"
	sharedVPC    = "vpc-0123456789abcdef0"
)

// drainIndex empties the queue with several indexers, as replicas would.
func (f *fixture) drainIndex() {
	var all sync.WaitGroup
	for range 3 {
		all.Go(func() {
			for {
				pass, err := f.IndexNext(f.t.Context(), 0)
				if err != nil {
					f.t.Errorf("indexing %s: %v", pass.Stack, err)
				}
				if err != nil || pass.Stack == "" {
					return
				}
			}
		})
	}
	all.Wait()
}

// storeResources writes a state with the given resources.
func (f *fixture) storeResources(stack postgres.Stack, serial int, resources ...string) {
	text := fmt.Sprintf(`{"version":4,"terraform_version":"1.9.3","serial":%d,"lineage":"one","resources":[%s]}`, serial, strings.Join(resources, ","))
	f.must(f.ImportState(f.t.Context(), f.owner.who, stack.ID, control.Import{Source: "test"}, strings.NewReader(text)))
}

func stateResource(kind, name string, instances ...string) string {
	return fmt.Sprintf(`{"mode":"managed","type":%q,"name":%q,"provider":"provider[\"registry.opentofu.org/hashicorp/aws\"]","instances":[%s]}`,
		kind, name, strings.Join(instances, ","))
}

func vpcResource(name string) string {
	return stateResource("aws_vpc", name, fmt.Sprintf(`{"attributes":{"id":%q,"cidr_block":"10.0.0.0/16","tags":{"team":"payments","Cost Center":"42","note":%q}}}`, sharedVPC, markup))
}

// queryText returns the result of a query of one text.
func (f *fixture) queryText(query string) (text string) {
	conn, err := pgx.Connect(f.t.Context(), f.database)
	f.must(err)
	defer conn.Close(f.t.Context())
	f.must(conn.QueryRow(f.t.Context(), query).Scan(&text))
	return text
}

// memberOf signs in a new user whose only role is on one stack.
func (f *fixture) memberOf(stack postgres.Stack, name string, role identity.Role) visitor {
	v := f.newMember(f.org, name, identity.Reader)
	f.update(func(u *postgres.Update) error {
		if err := u.Revoke(f.t.Context(), f.owner.who, v.who.ID, identity.Grant{Role: identity.Reader, Scope: identity.Scope{Organisation: f.org.ID}}); err != nil {
			return err
		}
		return u.Grant(f.t.Context(), f.owner.who, v.who.ID, identity.Grant{Role: role, Scope: identity.Scope{Organisation: f.org.ID, Project: stack.Project, Stack: stack.ID}})
	})
	return v
}

func TestExplorer(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	legacy := f.addStack("legacy")
	var subnets []string
	for i := range 60 {
		subnets = append(subnets, fmt.Sprintf(`{"index_key":%d,"attributes":{"id":"subnet-%017x"}}`, i, 0xabc000+i))
	}
	database := stateResource("aws_db_instance", "main", fmt.Sprintf(`{"attributes":{"id":"db-ORDERS","login":%[1]q,"name":%[1]q,"tags":{"copy":"x%[1]s"}},
		"sensitive_attributes":[[{"type":"get_attr","value":"login"}]]}`, canary))
	f.storeResources(f.stack, 1, vpcResource("main"), database)
	f.storeResources(f.stack, 2, vpcResource("main"), database, stateResource("aws_subnet", "private", subnets...))
	f.storeResources(legacy, 1, vpcResource("old"))
	f.owner.get(explorerPath).expectHas(200, "2 stacks are still being indexed")
	f.drainIndex()

	f.owner.get(explorerPath+"?q="+sharedVPC).expectHas(200, "aws_vpc.main", "aws_vpc.old", "State, <time").expectAbsent("being indexed", "aws_subnet")
	for _, term := range []string{"TEAM%3Dpayments", "team%3D", "team:paym", "Cost+Center%3D42", "cost+center%3D", "%22Cost+Center%22%3D42", "%22Cost+Center%3D42%22"} {
		f.owner.get(explorerPath+"?q=main+"+term).expectHas(200, "aws_vpc.main").expectAbsent("aws_vpc.old")
	}
	f.owner.get(explorerPath+"?q=team%3Dpayments&q=main").expectHas(200, "aws_vpc.main", `value="team=payments main"`).expectAbsent("aws_vpc.old")
	f.owner.get(explorerPath+"/versions?kind=tool&stack=legacy").expectHas(200, "Only the stack", "stack="+legacy.ID+`">1 stack`)
	for _, text := range []string{"team%3Dpaym", "Center%3D42", "Cost+Center%3D4"} {
		f.owner.get(explorerPath+"?q="+text).expectHas(200, "No matches")
	}
	for constraint, want := range map[string]string{"< 2": "1.9.3", ">= 1.9, <= 1.9.3": "1.9.3", "~> 1.2": "1.9.3", "~> 1.2.0": "No matches", "> 1.9.3": "No matches", "< 1.10": "1.9.3"} {
		f.owner.get(explorerPath+"/versions?kind=tool&version="+url.QueryEscape(constraint)).expectHas(200, want)
	}
	f.owner.get(explorerPath+"/versions?q=aws&version=%3C+2").expectHas(200, "No matches", "cannot be compared", "hashicorp/aws", ">2 stacks<")
	f.owner.get(explorerPath+"/versions?q=aws&version=5.31&format=csv").expectHas(200, "hashicorp/aws,,2")
	f.owner.get(explorerPath + "/versions?kind=tool&version=%3C+2").expectHas(200).expectAbsent("cannot be compared")
	f.owner.get(explorerPath+"/versions/stacks?version=%3C+2").expectHas(200, ">legacy<")
	f.owner.get(explorerPath+"/versions?version=1.x").expectHas(422, "Invalid version")
	f.owner.get(explorerPath+"?q=10.0.0.0").expectHas(200, "No matches")
	f.owner.get(explorerPath+"?q=%25").expectHas(422, "must contain a letter or a digit", `value="%"`)
	next := f.owner.get(explorerPath).expectHas(200, "aws_subnet.private[47]").expectAbsent("aws_subnet.private[48]").findSubmatch(`rel="next" href="(.*?)"`)
	f.owner.get(explorerPath+html.UnescapeString(next)).expectHas(200, "aws_subnet.private[48]", "aws_vpc.main").expectAbsent("aws_subnet.private[47]", "aws_vpc.old")
	f.owner.get(explorerPath+"/versions?q=tofu&kind=tool&version=1.9").expectHas(200, "1.9.3", "2 stacks")
	f.owner.get(explorerPath+"/versions?version=1.90").expectHas(200, "No matches")
	f.owner.get(explorerPath+"/versions/stacks?kind=provider&name=registry.opentofu.org/hashicorp/aws").expectHas(200, ">legacy<", ">network<")
	f.owner.get(explorerPath+"/duplicates").expectHas(200, sharedVPC, "aws_vpc.main", "aws_vpc.old")
	next = f.owner.get(explorerPath+"/changes?since=1h").expectHas(200, "aws_vpc.old", "Written by admin").findSubmatch(`rel="next" href="(.*?)"`)
	f.owner.get(explorerPath+"/changes"+html.UnescapeString(next)).expectHas(200, "aws_subnet.private[49]", "db-ORDERS").expectAbsent("aws_subnet.private[48]")
	f.owner.get(explorerPath+"/changes?until=2020-01-01").expectHas(200, "No matches")
	f.owner.get(explorerPath+"/changes?since=yesterday").expectHas(422, "must be a date")

	f.owner.get(network+"/resources?q=subnet-00000000000abc001").expectHas(200, "62 resources", "aws_subnet.private[1]", "History").expectAbsent("aws_vpc.main")

	for _, path := range []string{"", "/versions", "/versions/stacks", "/changes", "/duplicates"} {
		f.owner.get(explorerPath+path+"?format=csv").expectHas(200, "Stack").expectAbsent(canary)
	}
	stored := f.queryText(`SELECT concat((SELECT string_agg(r::text, '') FROM explorer_resources r), (SELECT string_agg(c::text, '') FROM explorer_changes c))`)
	if _, unique, _ := strings.Cut(canary, "-"); strings.Contains(stored, unique) || !strings.Contains(stored, "db-ORDERS") {
		t.Errorf("the index has the canary, or lacks its resource: %s", stored)
	}

	reader, tenant := f.newMember(f.org, "reader", identity.Reader), f.memberOf(legacy, "tenant", identity.StateReader)
	reader.get(explorerPath).expectHas(200, "need the state-reader role").expectAbsent(sharedVPC, "aws_vpc")
	reader.get(explorerPath + "/duplicates").expectHas(200).expectAbsent(sharedVPC)
	reader.get(explorerPath+"/changes?q=aws_vpc").expectHas(200, "aws_vpc.main").expectAbsent(sharedVPC)
	reader.get(explorerPath+"/changes?q="+sharedVPC).expectHas(200, "No matches", "need the state-reader role")
	tenant.get(explorerPath+"/duplicates").expectHas(200, "aws_vpc.old", "and 1 other stack").expectAbsent("network", "aws_vpc.main")
	for _, path := range []string{"", "/versions/stacks", "/changes"} {
		tenant.get(explorerPath+path).expectHas(200, "legacy").expectAbsent("network")
	}
	tenant.get(explorerPath + "?stack=network").expectHas(404)

	destroy := f.planRun(legacy, run.Request{}, fmt.Sprintf(`{"format_version":"1.2","planned_values":{},"resource_changes":[
		{"address":"aws_vpc.old","mode":"managed","type":"aws_vpc","name":"old","change":{"actions":["delete"],"before":{"id":%q},"after":null}}]}`, sharedVPC))
	page := runPath("acme", "legacy", destroy.ID)
	f.owner.get(page).expectHas(200, "1 object that another stack manages", `/stacks/network">network`)
	tenant.get(page).expectHas(200, "1 object that another stack manages", "1 other stack").expectAbsent("network")
	if _, published := destroy.Published(false, 1<<10); len(published.Diagnostics) != 1 ||
		!strings.HasPrefix(published.Diagnostics[0].Detail, "destroy aws_vpc.old: also managed by 1 other stack") {
		t.Errorf("a comment gets %+v", published.Diagnostics)
	}

	f.must(f.ApproveRun(t.Context(), f.newMember(f.org, "grace", identity.Applier).who, destroy.ID, "", ""))
	apply := f.claimAttempt()
	empty := strings.NewReader(`{"version":4,"serial":2,"lineage":"one","resources":[]}`)
	f.must(f.WriteState(t.Context(), destroy.Runner(), legacy.ID, control.StateRequest{FromContents: true}, empty, control.StateMax))
	f.succeedAttempt(apply, "")
	f.drainIndex()
	f.owner.get(explorerPath+"/duplicates").expectHas(200, "No duplicates found")
	f.owner.get(explorerPath+"/changes?"+url.Values{"stack": {"legacy"}, "address": {"aws_vpc.old"}}.Encode()).
		expectHas(200, ">Destroy<", "Approved by grace", page, ">Import<").expectAbsent("aws_vpc.main")

	f.owner.submitForm(network+"/variables/save", "key", "db", "value", "db-ORDERS", "category", "terraform", "sensitive", "on")
	f.drainIndex()
	f.owner.get(explorerPath+"?q=aws_db_instance").expectHas(200, "aws_db_instance.main").expectAbsent("db-ORDERS")
}
