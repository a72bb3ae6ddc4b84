package s3store

import (
	"context"
	"errors"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"

	"github.com/sluice-engine/sluice/storage"
)

// Tags implements storage.Tagger. It leaves out the tags of AWS itself, which no request can set.
func (s *Store) Tags(ctx context.Context, key string) (storage.Tags, error) {
	out, err := s.api().GetObjectTagging(ctx, &s3.GetObjectTaggingInput{Bucket: s.bucket, Key: &key})
	if err != nil {
		return "", adviseOnTags(s.fail(err), "s3:GetObjectTagging")
	}
	values := map[string]string{}
	for _, tag := range out.TagSet {
		if name := aws.ToString(tag.Key); !strings.HasPrefix(name, "aws:") {
			values[name] = aws.ToString(tag.Value)
		}
	}
	return storage.TagsOf(values), nil
}

// adviseOnTags names the rights that a refused request with tags needs.
func adviseOnTags(err error, rights string) error {
	if e, ok := errors.AsType[*storage.Error](err); ok && e.Advice == "" && e.Code == "AccessDenied" {
		e.Advice = "the job keeps the tags of the old files, and the user of these credentials needs " + rights
	}
	return err
}
