package s3store

import (
	"cmp"
	"context"
	"errors"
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
func (s *Store) findCredentials(ctx context.Context, cfg aws.Config, opt Options,
	configure configurer) (aws.CredentialsProvider, error) {
	problem := noCredentials
	switch {
	case opt.Role != "":
		problem = "the role " + opt.Role + " (s3.role-arn) cannot be assumed"
	case opt.Keys != nil: // a grant knows when to renew its keys
		cache := aws.NewCredentialsCache(granted(opt.Keys))
		s.refused = func(token string) {
			if opt.Refused != nil {
				opt.Refused(token)
			}
			cache.Invalidate()
		}
		return cache, nil
	case isAnonymous(cfg.Credentials):
		return cfg.Credentials, nil
	case opt.Profile != "":
		problem = "the profile " + opt.Profile + " (s3.profile-name) has no AWS credentials"
	}
	source := &session{load: sourceOf(cfg, opt.Identity).Retrieve}
	_, err := source.reload(ctx)
	source.load, s.refused = configure.again(cfg, opt.Identity), source.refused
	// The role of the machine is the last source, which the SDK chooses if nothing is configured.
	unconfigured := opt.Profile == "" && opt.Role == "" && usesMachineRole(cfg)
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

func usesMachineRole(cfg aws.Config) bool {
	return aws.IsCredentialsProvider(cfg.Credentials, (*ec2rolecreds.Provider)(nil))
}

// configurer reads the variables and the files of AWS.
type configurer func(context.Context) (aws.Config, error)

// again returns a source that reads the configuration each time, since a login can have replaced the keys in a file.
func (c configurer) again(first aws.Config, id grant.Identity) aws.CredentialsProviderFunc {
	return func(ctx context.Context) (aws.Credentials, error) {
		cfg, err := c(ctx)
		if err != nil {
			return aws.Credentials{}, err
		}
		if usesMachineRole(cfg) && !usesMachineRole(first) { // a file is empty while it is written
			return aws.Credentials{}, errors.New("the AWS configuration no longer has credentials")
		}
		return sourceOf(cfg, id).Retrieve(ctx)
	}
}

// sourceOf returns the source of the keys of an identity.
func sourceOf(cfg aws.Config, id grant.Identity) aws.CredentialsProvider {
	if id.Role == "" {
		return cfg.Credentials
	}
	client := sts.NewFromConfig(cfg, func(o *sts.Options) { o.Region = cmp.Or(o.Region, defaultRegion) })
	return stscreds.NewAssumeRoleProvider(client, id.Role, func(o *stscreds.AssumeRoleOptions) {
		o.RoleSessionName = cmp.Or(id.Session, "sluice")
	})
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
