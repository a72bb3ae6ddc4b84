package storage

import (
	"context"
	"net/url"
	"slices"
	"strings"

	"github.com/sluice-engine/sluice/internal/lists"
)

// Tags are the tags of an object, as the sorted query of a URL. So equal sets are equal texts, and "" is no tag. The
// form is durable.
type Tags string

// TagsOf returns the tags with some names and values.
func TagsOf(values map[string]string) Tags {
	query := url.Values{}
	for name, value := range values {
		query.Set(name, value)
	}
	return Tags(strings.ReplaceAll(query.Encode(), "+", "%20")) // not every store reads '+' as a space
}

// Pairs returns each tag as name=value.
func (t Tags) Pairs() []string {
	return strings.FieldsFunc(string(t), func(r rune) bool { return r == '&' })
}

// Shared returns the tags that both have with the same value.
func (t Tags) Shared(other Tags) Tags {
	if t == other {
		return t
	}
	pairs := other.Pairs()
	return Tags(strings.Join(lists.Filter(t.Pairs(), func(p string) bool { return slices.Contains(pairs, p) }), "&"))
}

// Tagger is a Backend whose answers set Info.HasTags. Its uploads get NewTags.
type Tagger interface {
	// Tags returns the tags of an object.
	Tags(ctx context.Context, key string) (Tags, error)
}

// Tags returns the tags of an object.
func (b *Bucket) Tags(ctx context.Context, key string) (tags Tags, _ error) {
	tagger, ok := b.backend.(Tagger)
	if !ok {
		return "", nil
	}
	err := b.do(ctx, OpGet, key, 0, func(ctx context.Context) (err error) {
		tags, err = tagger.Tags(ctx, key)
		return err
	})
	return tags, failure(err)
}

type tagsKey struct{}

// WithTags returns a context whose uploads get some tags.
func WithTags(ctx context.Context, tags Tags) context.Context {
	if tags == "" {
		return ctx
	}
	return context.WithValue(ctx, tagsKey{}, tags)
}

// NewTags returns the tags for an upload that begins with a context.
func NewTags(ctx context.Context) Tags {
	tags, _ := ctx.Value(tagsKey{}).(Tags)
	return tags
}
