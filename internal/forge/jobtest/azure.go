package jobtest

import (
	"net/http"
	"slices"
	"strings"

	"github.com/assize-iac/assize/internal/forge"
)

// StartAzure starts a fake of Azure Repos. Each comment has a thread of its own, in which its ID is 1.
func StartAzure() *Fake {
	f := startFake()
	f.JobAccess = forge.JobAccess{API: f.server.URL + "/acme", Repository: "Cloud Platform/infra", Token: "header.claims.signature"}
	handle := func(route string, respond func(call) any) {
		f.handle(strings.Replace(route, " ", " /acme/Cloud%20Platform/_apis/git/repositories/infra", 1), func(c call) (int, any) {
			if c.URL.Query().Get("api-version") != "7.1" {
				return http.StatusBadRequest, object{"message": "No api-version was supplied"}
			}
			return http.StatusOK, respond(c)
		})
	}

	f.handle("GET /acme/_apis/connectionData", func(call) (int, any) {
		return http.StatusOK, object{"authenticatedUser": object{"id": formatUUID(jobUser)}}
	})
	handle("GET ", func(call) any {
		if f.Public.Load() {
			return object{"project": object{"visibility": "public"}}
		}
		return object{"project": object{"visibility": "private"}}
	})
	handle("GET /pullrequests/{pull}", func(c call) any { return describeAzurePull(c.pull) })
	handle("POST /pullrequestquery", f.queryAzurePulls)
	handle("GET /pullRequests/{pull}/threads", func(c call) any {
		update := object{"id": 1, "commentType": "system", "content": "The reference was updated.", "author": object{"id": formatUUID(jobUser)}}
		threads := []object{{"id": 1, "comments": []object{update}}}
		for _, m := range c.pull.comments {
			threads = append(threads, describeThread(m))
		}
		return object{"count": len(threads), "value": threads}
	})
	handle("POST /pullRequests/{pull}/threads", func(c call) any {
		var thread struct {
			Status   string
			Comments [1]struct{ Content string }
		}
		c.decode(&thread)
		m := f.addComment(c.pull, jobUser, thread.Comments[0].Content)
		m.blocks = thread.Status != "closed"
		return describeThread(m)
	})
	handle("PATCH /pullRequests/{pull}/threads/{comment}/comments/1", func(c call) any {
		var edit struct{ Content string }
		c.decode(&edit)
		c.comment.text = edit.Content
		return describeAzureComment(c.comment)
	})
	return f
}

// queryAzurePulls finds pull requests by their last merge commit.
func (f *Fake) queryAzurePulls(c call) any {
	var request struct {
		Queries []struct {
			Type  string
			Items []string
		}
	}
	c.decode(&request)
	var results []map[string][]object
	for _, q := range request.Queries {
		found := map[string][]object{}
		for _, p := range f.pulls {
			if q.Type == "lastMergeCommit" && slices.Contains(q.Items, p.merge) {
				found[p.merge] = append(found[p.merge], describeAzurePull(p))
			}
		}
		results = append(results, found)
	}
	return object{"results": results}
}

func describeAzurePull(p *pull) object {
	document := object{"pullRequestId": p.number, "status": "active", "lastMergeSourceCommit": object{"commitId": p.head}}
	if p.merge != "" {
		document["status"] = "completed"
		document["lastMergeCommit"] = object{"commitId": p.merge}
	}
	return document
}

func describeThread(m *comment) object {
	return object{"id": m.id, "isDeleted": false, "comments": []object{describeAzureComment(m)}}
}

func describeAzureComment(m *comment) object {
	author := object{"id": formatUUID(m.author), "displayName": m.author}
	return object{"id": 1, "parentCommentId": 0, "commentType": "text", "content": m.text, "author": author}
}
