package s3store

import (
	"cmp"
	"context"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/credentials/ec2rolecreds"
	"github.com/aws/aws-sdk-go-v2/credentials/stscreds"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/sts"

	"github.com/sluice-engine/sluice/internal/redact"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/storage"
	"github.com/sluice-engine/sluice/storage/grant"
	"github.com/sluice-engine/sluice/storage/internal/request"
)

const (
	noCredentials = "no AWS credentials: set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or AWS_PROFILE, or give this " +
		"machine a role"
	// searchPause is the least time between two searches for the role of the machine. Each can take seconds.
	searchPause = 30 * time.Second
	// roleMargin is the time before the end of a role's session at which the next one begins.
	roleMargin = 2 * time.Minute
)

// granted implements aws.CredentialsProvider.
type granted func(context.Context) (grant.Keys, error)

func (g granted) Retrieve(ctx context.Context) (aws.Credentials, error) {
	keys, err := g(ctx)
	return aws.Credentials{AccessKeyID: keys.ID, SecretAccessKey: keys.Secret, SessionToken: keys.Token,
		CanExpire: !keys.Renew.IsZero(), Expires: keys.Renew}, err
}

// search is set if requests are not signed because no credentials were found. The role of a machine can be missing for
// a moment, and a store stays open as long as its process runs, so the search is repeated when a request is refused.
type search struct {
	source aws.CredentialsProvider
	cause  error
	last   atomic.Pointer[time.Time]
}

func isAnonymous(p aws.CredentialsProvider) bool {
	return aws.IsCredentialsProvider(p, aws.AnonymousCredentials{})
}

func retrieve(ctx context.Context, p aws.CredentialsProvider) error {
	ctx, cancel := context.WithTimeout(ctx, request.CredentialTime)
	defer cancel()
	_, err := p.Retrieve(ctx)
	return err
}

// findCredentials returns the source of the keys for all requests. It asks the source immediately, so that a wrong
// configuration is reported once and clearly.
func (s *Store) findCredentials(ctx context.Context, cfg aws.Config, opt Options) (aws.CredentialsProvider, error) {
	source, problem := cfg.Credentials, noCredentials
	switch {
	case opt.Role != "":
		source, problem = assumeRole(cfg, opt.Identity), "the role "+opt.Role+" (s3.role-arn) cannot be assumed"
	case opt.Keys != nil || isAnonymous(source):
		return source, nil
	case opt.Profile != "":
		problem = "the profile " + opt.Profile + " (s3.profile-name) has no AWS credentials"
	}
	err := retrieve(ctx, source)
	// The role of the machine is the last source, which the SDK chooses if nothing is configured.
	unconfigured := opt.Profile == "" && aws.IsCredentialsProvider(source, (*ec2rolecreds.Provider)(nil))
	switch {
	case err == nil:
		return source, nil
	case ctx.Err() != nil:
		return nil, context.Cause(ctx)
	case !unconfigured:
		return nil, model.Failf(model.ReasonUser, "s3://%s: %s (%w)", *s.bucket, problem, redact.Error(err))
	}
	s.search.source, s.search.cause = source, redact.Error(err)
	s.search.last.Store(new(time.Now()))
	return aws.AnonymousCredentials{}, nil
}

// assumeRole returns the source of the keys of a role.
func assumeRole(cfg aws.Config, id grant.Identity) aws.CredentialsProvider {
	client := sts.NewFromConfig(cfg, func(o *sts.Options) { o.Region = cmp.Or(o.Region, defaultRegion) })
	role := stscreds.NewAssumeRoleProvider(client, id.Role, func(o *stscreds.AssumeRoleOptions) {
		o.RoleSessionName = cmp.Or(id.Session, "sluice")
	})
	return aws.NewCredentialsCache(role, func(o *aws.CredentialsCacheOptions) { o.ExpiryWindow = roleMargin })
}

// refusedUnsigned handles the refusal of a request that may have been sent without a signature.
func (s *Store) refusedUnsigned(e *storage.Error) {
	last := s.search.last.Load()
	due := time.Since(*last) > searchPause && s.search.last.CompareAndSwap(last, new(time.Now()))
	if old := s.api(); isUnsigned(old) && due && retrieve(context.Background(), s.search.source) == nil {
		s.client.Store(s3.New(old.Options(), func(o *s3.Options) { o.Credentials = s.search.source }))
	}
	if isUnsigned(s.api()) {
		e.Advice = fmt.Sprintf("this is not public, and there are %s (%v)", noCredentials, s.search.cause)
	} else {
		e.Renewed = true
	}
}

// isUnsigned reports whether a client lacks credentials. The SDK replaces anonymous ones by nil.
func isUnsigned(c *s3.Client) bool {
	p := c.Options().Credentials
	return p == nil || isAnonymous(p)
}
