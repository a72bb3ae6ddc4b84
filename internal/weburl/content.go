package weburl

import (
	"cmp"
	"net/url"
	"strings"
)

// Content is what a server has stated about a file. Like the URL, it stays in the memory of the process.
type Content struct {
	// Charset is the encoding in the Content-Type.
	Charset string
	// Next is the URL of the next page, which can have secrets.
	Next string
}

var contents = map[string]Content{} // by name; mu guards it

// SetContent records the last answer for a result of Name.
func SetContent(name string, c Content) {
	mu.Lock()
	defer mu.Unlock()
	contents[name] = c
}

// SetNext records the address of the next page that the text of a file has, unless its server has named one.
func SetNext(name, address string) {
	mu.Lock()
	defer mu.Unlock()
	base, err := url.Parse(urls[name])
	if err == nil {
		if absolute, err := base.Parse(address); err == nil {
			address = absolute.String()
		}
	}
	c := contents[name]
	c.Next = cmp.Or(c.Next, address)
	contents[name] = c
}

// Charset returns the encoding that the server of a file has stated; "" for none, and for any other path.
func Charset(name string) string {
	mu.Lock()
	defer mu.Unlock()
	return contents[name].Charset
}

// Continued returns those of some inputs that have a next page which is not among them.
func Continued(inputs []string) (found []string) {
	mu.Lock()
	defer mu.Unlock()
	given := map[string]bool{}
	for _, name := range inputs {
		if address := urls[name]; address != "" {
			given[page(address)] = true
		}
	}
	for _, name := range inputs {
		if next := contents[name].Next; next != "" && !given[page(next)] {
			found = append(found, name)
		}
	}
	return found
}

// page returns the same text for URLs that differ only in their login, their escapes or the order of their parameters.
func page(address string) string {
	u, err := url.Parse(address)
	if err != nil {
		return address
	}
	return strings.ToLower(u.Host) + u.Path + "?" + u.Query().Encode()
}
