package moto

import (
	"encoding/json"
	"encoding/xml"
	"fmt"
	"net/http"
	"path"
)

// CreateZone creates a Route 53 hosted zone and returns its ID.
func (s *Server) CreateZone(domain string) (string, error) {
	request := fmt.Sprintf("<CreateHostedZoneRequest><Name>%s</Name><CallerReference>%[1]s</CallerReference></CreateHostedZoneRequest>", domain)
	body, err := s.sendRequest("route53", http.MethodPost, "/2013-04-01/hostedzone", request, http.Header{"Content-Type": {"application/xml"}})
	if err != nil {
		return "", err
	}
	var created struct {
		ID string `xml:"HostedZone>Id"`
	}
	err = xml.Unmarshal([]byte(body), &created)
	return path.Base(created.ID), err
}

// CallJSON calls a service that uses the AWS JSON protocol, and decodes the response into out, which may be nil.
func (s *Server) CallJSON(service, target, request string, out any) error {
	body, err := s.sendRequest(service, http.MethodPost, "/", request, http.Header{"Content-Type": {"application/x-amz-json-1.1"}, "X-Amz-Target": {target}})
	if err != nil || out == nil {
		return err
	}
	return json.Unmarshal([]byte(body), out)
}
