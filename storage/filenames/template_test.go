package filenames

import (
	"fmt"
	"strings"
	"testing"
)

func TestTemplateValues(t *testing.T) {
	for _, c := range []struct{ template, file, want string }{
		{"/in/{year}/{month}/*.json", "/in/2024/05/a.json", "[{year 2024} {month 05}]"},
		{"/in/{year}/{month}/*.json", "/in/2024/a.json", "no match"},
		{"/in/{year}", "/in/2024/05/a.json", "[{year 2024}]"},
		{"/in/{year}/", "/in/a.json", "no match"},
		{"/in/{host}-{day}.csv", "/in/web-2024-05-01.csv", "[{host web} {day 2024-05-01}]"},
		{"/in/*-{n}.csv", "/in/a-7.csv", "[{n 7}]"},
		{"/in/{day}_*.csv", "/in/größe_a_b.csv", "[{day größe}]"},
		{"/in/a{n}.csv", "/in/a.csv", "[{n }]"},
		{"/in/[0-9]{rest}/x", "/in/123/x", "[{rest 23}]"},
		{"/in/**/{name}.csv", "/in/a/b/c.csv", "[{name c}]"},
		{"/in/{top}/**/*.csv", "/in/a/b/c.csv", "[{top a}]"},
		{"s3://b/in/{year}/*", "s3://b/in/2024/a", "[{year 2024}]"},
		{"/{project}/in/{year}/*", "/{project}/in/2024/a", "[{year 2024}]"},
		{"/in/{id}*", "/in/{id}.csv", "[]"},
	} {
		template, ok := ParseTemplate(c.template)
		if !ok {
			t.Fatalf("%s has no placeholder", c.template)
		}
		got := "no match"
		if values, ok := template.Values(c.file); ok {
			var pairs []struct{ column, text string }
			for _, v := range values {
				pairs = append(pairs, struct{ column, text string }{v.Column, v.Text})
				if name := strings.Split(c.file, "/")[v.Level]; !strings.Contains(name, v.Text) {
					t.Errorf("%s in %s: %q has the level of %q", c.template, c.file, v.Text, name)
				}
			}
			got = fmt.Sprint(pairs)
		}
		if got != c.want {
			t.Errorf("%s in %s: %s, want %s", c.template, c.file, got, c.want)
		}
	}
}

func TestTemplatePattern(t *testing.T) {
	for text, want := range map[string]string{
		"/in/{year}/{month}/*.json": "/in/*/*/*.json",
		"/in/{year}/":               "/in/*/",
		"/{project}/{day}_*.csv":    "/{project}/*_*.csv",
		"/in/{a}{b}":                "error: {b} is next to",
		"/in/{a}*":                  "error: {a} is next to",
		"/in/{a}/{A}":               "error: {A} occurs twice",
		"/in/{a,b}/{1}/{}/{a-b}":    "none",
		`/in/\{a}/[{b}]`:            "none",
	} {
		got := "none"
		if template, ok := ParseTemplate(text); ok {
			var err error
			if got, err = template.Pattern(func(dir string) bool { return dir == "/{project}" }); err != nil {
				got = "error: " + err.Error()
			}
		}
		if got != want && (!strings.HasPrefix(want, "error") || !strings.HasPrefix(got, want)) {
			t.Errorf("%s: %s, want %s", text, got, want)
		}
	}
}
