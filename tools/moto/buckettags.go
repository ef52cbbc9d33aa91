package moto

import (
	"bytes"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"regexp"
	"strings"
)

// StartTagRelay returns an endpoint through which new buckets keep their tags. The caller closes it.
func (s *Server) StartTagRelay() *httptest.Server {
	target, _ := url.Parse(s.url)
	return httptest.NewServer(keepBucketTags(httputil.NewSingleHostReverseProxy(target)))
}

var bucketTags = regexp.MustCompile(`(?s)<CreateBucketConfiguration.*<Tags>(.*)</Tags>`)

// keepBucketTags sets the tags of a new bucket in a second call, because moto drops those of CreateBucket.
func keepBucketTags(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, err := io.ReadAll(r.Body)
		if err != nil {
			http.Error(w, err.Error(), http.StatusBadRequest)
			return
		}
		r.Body = io.NopCloser(bytes.NewReader(body))
		tags := bucketTags.FindSubmatch(body)
		if tags == nil {
			next.ServeHTTP(w, r)
			return
		}

		next.ServeHTTP(httptest.NewRecorder(), r)
		tagging := fmt.Sprintf("<Tagging><TagSet>%s</TagSet></Tagging>", tags[1])
		second := httptest.NewRequest(http.MethodPut, r.URL.Path+"?tagging", strings.NewReader(tagging))
		second.Host = r.Host
		second.Header.Set("Authorization", r.Header.Get("Authorization"))
		second.Header.Set("Content-Type", "application/xml")
		next.ServeHTTP(w, second)
	})
}
