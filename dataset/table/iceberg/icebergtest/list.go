package icebergtest

import (
	"cmp"
	"maps"
	"net/http"
	"slices"
	"strings"
)

// list answers the requests for listings and views. ok is false for other requests.
func (c *Catalog) list(r *http.Request) (_ Answer, ok bool) {
	route, isRoute := strings.CutPrefix(strings.ReplaceAll(r.URL.Path, "\x1f", "."), "/v1/namespaces")
	if !isRoute || r.Method != http.MethodGet {
		return Answer{}, false
	}
	if namespace, view, found := strings.Cut(strings.TrimPrefix(route, "/"), "/views/"); found {
		return Answer{http.StatusOK, map[string]any{"metadata": map[string]any{}}},
			slices.Contains(c.Views, namespace+"."+view)
	}
	namespace, ofTables := strings.CutSuffix(strings.TrimPrefix(route, "/"), "/tables")
	if !ofTables && route != "" {
		return Answer{}, false
	}
	prefix := strings.TrimPrefix(cmp.Or(namespace, strings.ReplaceAll(r.URL.Query().Get("parent"), "\x1f", "."))+".", ".")
	c.mu.Lock()
	names := slices.AppendSeq(slices.Clone(c.Views), maps.Keys(c.tables))
	c.mu.Unlock()
	found := map[string]any{}
	for _, name := range names {
		rest, below := strings.CutPrefix(name, prefix)
		switch level, _, nested := strings.Cut(rest, "."); {
		case below && ofTables && !nested:
			found[level] = map[string]any{"namespace": strings.Split(namespace, "."), "name": level}
		case below && !ofTables && nested:
			found[level] = strings.Split(prefix+level, ".")
		}
	}
	key := map[bool]string{true: "identifiers", false: "namespaces"}[ofTables]
	return c.page(key, found, r.URL.Query().Get("pageToken")), true
}

// page returns the elements after a name.
func (c *Catalog) page(key string, found map[string]any, after string) Answer {
	names := slices.DeleteFunc(slices.Sorted(maps.Keys(found)), func(name string) bool { return name <= after })
	body := map[string]any{"next-page-token": nil}
	if c.PageSize > 0 && len(names) > c.PageSize {
		names = names[:c.PageSize]
		body["next-page-token"] = names[len(names)-1]
	}
	elements := []any{}
	for _, name := range names {
		elements = append(elements, found[name])
	}
	body[key] = elements
	return Answer{http.StatusOK, body}
}
