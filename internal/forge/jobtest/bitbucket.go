package jobtest

import (
	"cmp"
	"net/http"
	"slices"
	"strconv"

	"github.com/assize-iac/assize/internal/forge"
)

// StartBitbucket starts a fake of Bitbucket Cloud. It abbreviates commits, and does not name the user of its token.
func StartBitbucket() *Fake {
	const pulls = " /2.0/repositories/acme/infra/pullrequests"
	f := startFake()
	f.JobAccess = forge.JobAccess{API: f.server.URL + "/2.0", Repository: "acme/infra", Token: "repository-access-token"}
	f.handle("GET /2.0/repositories/acme/infra", func(call) (int, any) {
		return http.StatusOK, object{"type": "repository", "is_private": true}
	})
	f.handle("GET"+pulls, func(c call) (int, any) {
		var found []object
		for _, p := range slices.Backward(f.pulls) {
			if document := describeBitbucketPull(p); document["state"] == cmp.Or(c.URL.Query().Get("state"), "OPEN") {
				found = append(found, document)
			}
		}
		return selectPage(c, found)
	})
	f.handle("GET"+pulls+"/{pull}", func(c call) (int, any) { return http.StatusOK, describeBitbucketPull(c.pull) })
	f.handle("GET"+pulls+"/{pull}/comments", func(c call) (int, any) {
		var found []object
		for _, m := range c.pull.comments {
			found = append(found, describeBitbucketComment(m))
		}
		return selectPage(c, found)
	})
	f.handle("POST"+pulls+"/{pull}/comments", func(c call) (int, any) {
		return http.StatusCreated, describeBitbucketComment(f.addComment(c.pull, jobUser, readRawContent(c)))
	})
	f.handle("PUT"+pulls+"/{pull}/comments/{comment}", func(c call) (int, any) {
		c.comment.text = readRawContent(c)
		return http.StatusOK, describeBitbucketComment(c.comment)
	})
	return f
}

func readRawContent(c call) string {
	var sent struct{ Content struct{ Raw string } }
	c.decode(&sent)
	return sent.Content.Raw
}

func selectPage(c call, all []object) (int, any) {
	query := c.URL.Query()
	size, _ := strconv.Atoi(cmp.Or(query.Get("pagelen"), "10")) // 0 is refused below
	number, _ := strconv.Atoi(cmp.Or(query.Get("page"), "1"))
	if size < 1 || size > 50 || number < 1 {
		return http.StatusBadRequest, object{"type": "error", "error": object{"message": "Invalid pagelen"}}
	}
	values := all[min((number-1)*size, len(all)):min(number*size, len(all))]
	page := object{"page": number, "pagelen": size, "size": len(all), "values": append([]object{}, values...)}
	if number*size < len(all) {
		query.Set("page", strconv.Itoa(number+1))
		page["next"] = "http://" + c.Host + c.URL.Path + "?" + query.Encode()
	}
	return http.StatusOK, page
}

func describeBitbucketPull(p *pull) object {
	document := object{"type": "pullrequest", "id": p.number, "state": "OPEN", "source": object{"commit": object{"hash": p.head[:12]}}}
	if p.merge != "" {
		document["state"] = "MERGED"
		document["merge_commit"] = object{"hash": p.merge[:12]}
	}
	return document
}

func describeBitbucketComment(m *comment) object {
	user := object{"type": "user", "uuid": "{" + formatUUID(m.author) + "}", "display_name": m.author}
	return object{"type": "pullrequest_comment", "id": m.id, "deleted": false, "content": object{"raw": m.text}, "user": user}
}
