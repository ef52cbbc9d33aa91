package web

import "html/template"

// sections are the entries of the main navigation.
var sections = []section{
	{"Overview", "", "home"},
}

func (s *server) pageRoutes() []route { return nil }

func pageFuncs() template.FuncMap { return nil }
