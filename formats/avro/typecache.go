package avro

import "sync"

// These limit the memory of a typeCache.
const (
	maxCachedTypes      = 32
	maxCachedSchemaText = 64 << 10
)

// typeCache has the types of recent schemas. The manifests of a table have few schemas, and parsing one takes longer
// than reading the records of a small manifest.
type typeCache struct {
	mu     sync.Mutex
	byText map[string]*Type
}

var recentTypes = typeCache{byText: map[string]*Type{}}

// parse is parseType. The result is shared, and must not be changed.
func (c *typeCache) parse(text string) (*Type, error) {
	c.mu.Lock()
	t := c.byText[text]
	c.mu.Unlock()
	if t != nil {
		return t, nil
	}
	t, err := parseType(text)
	if err != nil || len(text) > maxCachedSchemaText {
		return t, err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if len(c.byText) >= maxCachedTypes {
		clear(c.byText)
	}
	c.byText[text] = t
	return t, nil
}
