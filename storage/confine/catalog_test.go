package confine

import (
	"testing"

	"github.com/sluice-engine/sluice/model"
)

func TestOnlyNamedCatalogsAreAllowed(t *testing.T) {
	g := New(model.Access{Allow: []string{"/", "https://catalog.example/api"}}, nil)
	for uri, want := range map[string]bool{
		"https://catalog.example/api":                       true,
		"https://catalog.example/api/v1/config?warehouse=x": true,
		"https://catalog.example/api2":                      false,
		"https://catalog.example/api/%2e%2e/other":          false,
		"http://catalog.example/api":                        false,
		"https://catalog.example":                           false,
	} {
		if err := g.CheckCatalog(uri); (err == nil) != want {
			t.Errorf("%s: got %v, want allowed = %v", uri, err, want)
		}
	}
	if New(model.Access{}, nil).CheckCatalog("https://catalog.example/api") == nil {
		t.Error("a URI is allowed without --allow, want a refusal")
	}
}
