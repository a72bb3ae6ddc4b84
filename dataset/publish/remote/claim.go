package remote

import (
	"context"
	"encoding/json"
	"errors"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/sluice-engine/sluice/dataset/publish"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/storage"
)

// claimBody is the content of a claim.
type claimBody struct {
	Job     model.JobID     `json:"job"`
	UUID    string          `json:"uuid"` // part of the names of the job's files
	Process publish.Process `json:"process"`
	Beat    int64           `json:"beat"`
	// Outcomes is always set. It states the form of the publication: an empty commit object means that it is undone.
	Outcomes bool `json:"outcomes,omitempty"`
	// Resigned reports that the job has ended without its publication.
	Resigned bool `json:"resigned,omitempty"`
}

// of returns the place of the job that has a claim.
func (p place) of(c claimBody) place {
	p.job = c.Job
	p.uuid = c.UUID
	return p
}

// Claim is the right of one job to write an output. It is renewed until Close.
type Claim struct {
	publish.Lease
	place place
	// existing is the output, or the nearest directory above it that existed before the claim.
	existing string

	mu   sync.Mutex   // guards the next two fields; held while the claim is rewritten
	info storage.Info // of the last version that was written
	body claimBody
}

func (p place) newClaim() *Claim {
	c := &Claim{place: p, body: claimBody{Job: p.job, UUID: p.uuid, Process: publish.ThisProcess(), Outcomes: true}}
	c.existing = p.prefix
	c.Lease = publish.Lease{Claims: claimObjects{c}, Job: p.job, Out: p.url.String()}
	return c
}

// IsClaimed reports whether an output has the claim of a job, which may be dead. It takes one request.
func IsClaimed(ctx context.Context, buckets Buckets, out string) (bool, error) {
	p, err := openPlace(ctx, buckets, out, "", "")
	if err != nil {
		return false, err
	}
	numbers, err := p.newClaim().Claims.List(ctx)
	return len(numbers) > 0, err
}

func (p place) claimKey(number int) string { return p.control() + claimPrefix + strconv.Itoa(number) }

// claimObjects implements publish.Claims with the objects below the output's control prefix.
type claimObjects struct{ own *Claim }

func (c claimObjects) List(ctx context.Context) (numbers []int, err error) {
	prefix := c.own.place.control() + claimPrefix
	objects, err := c.own.place.bucket.List(ctx, prefix)
	for _, o := range objects {
		if n, err := strconv.Atoi(strings.TrimPrefix(o.Key, prefix)); err == nil && n > 0 {
			numbers = append(numbers, n)
		}
	}
	slices.Sort(numbers)
	return numbers, err
}

func (c claimObjects) Owner(ctx context.Context, number int) (*publish.Owner, error) {
	p := c.own.place
	body, info, err := p.readClaim(ctx, number)
	if storage.IsKind(err, storage.NotFound) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	version := func() (string, error) {
		now, err := p.bucket.Stat(ctx, info.Key)
		if storage.IsKind(err, storage.NotFound) {
			return "", nil
		}
		return now.ETag, err
	}
	return &publish.Owner{
		Job: body.Job, PID: body.Process.PID, Seen: time.Unix(0, info.ModTime),
		Alive: func(ctx context.Context) (bool, error) {
			if body.Resigned {
				return false, nil
			}
			return body.Process.Alive(ctx, version)
		},
		Open: func() (publish.Publication, error) { return p.of(body), nil },
		Remove: func(ctx context.Context) error {
			_, err := p.bucket.DeleteIf(ctx, info)
			return err
		},
	}, nil
}

func (c claimObjects) Create(ctx context.Context, number int) error {
	b, err := json.Marshal(c.own.body)
	if err != nil {
		return err
	}
	c.own.info, err = c.own.place.bucket.PutAbsent(ctx, c.own.place.claimKey(number), b, nil)
	if storage.IsKind(err, storage.Exists) {
		return publish.ErrClaimed
	}
	return err
}

// Renew rewrites the claim. It returns no errors of the store: a claim that does not change is taken over by another
// job, and Verify detects this.
func (c claimObjects) Renew(ctx context.Context) error {
	own := c.own
	own.mu.Lock()
	defer own.mu.Unlock()
	next := own.body
	next.Beat++
	b, err := json.Marshal(next)
	if err != nil {
		return err
	}
	if info, err := own.place.bucket.Replace(ctx, own.info.Key, b, own.info.ETag); err == nil {
		own.info, own.body = info, next
	}
	return nil
}

func (p place) readClaim(ctx context.Context, number int) (body claimBody, info storage.Info, err error) {
	b, info, err := p.bucket.Get(ctx, p.claimKey(number))
	if err != nil {
		return body, info, err
	}
	err = json.Unmarshal(b, &body)
	if err == nil && (!body.Job.Valid() || body.UUID == "") { // the uploads of the job are identified by its UUID
		err = errors.New("it does not name a job")
	}
	if err != nil {
		err = model.Failf(model.ReasonConflict, "%s is not a claim of Sluice (%w): move or delete this object",
			p.at(p.claimKey(number)), err)
	}
	return body, info, err
}

// Abandon ends the claim of a job that does not begin; nothing is staged yet.
func (c *Claim) Abandon(string) error { return c.End() }

// Resign closes the claim of a job that cannot finish its publication. The next job or gc then continues it at once,
// although this process may still run.
func (c *Claim) Resign(ctx context.Context) error {
	if err := c.Close(); err != nil {
		return err
	}
	return c.place.resign(ctx, c.Number)
}

// Disown is Resign for all claims that a job has left in an output. None of them may be open.
func Disown(ctx context.Context, buckets Buckets, out string, job model.JobID) error {
	p, err := openPlace(ctx, buckets, out, job, "")
	if err != nil {
		return err
	}
	numbers, err := p.newClaim().Claims.List(ctx)
	for _, n := range numbers {
		if failed := p.resign(ctx, n); !storage.IsKind(failed, storage.NotFound) {
			err = errors.Join(err, failed)
		}
	}
	return err
}

func (p place) resign(ctx context.Context, number int) error {
	now, info, err := p.readClaim(ctx, number) // a renewal may have been in progress
	if err != nil || now.Job != p.job || now.Resigned {
		return err
	}
	now.Resigned = true
	b, err := json.Marshal(now)
	if err == nil {
		_, err = p.bucket.Replace(ctx, info.Key, b, info.ETag)
	}
	return err
}

// End removes the claim of a job after its cleanup, and the directories that were created only for the claim.
func (c *Claim) End() error {
	if err := c.Close(); err != nil {
		return err
	}
	if err := c.remove(); err != nil {
		return err
	}
	return c.place.bucket.RemoveEmptyDirectories(c.Ctx, c.existing, c.info.Key)
}

// remove removes the object of a claim that is closed.
func (c *Claim) remove() error {
	outcome, err := c.place.bucket.DeleteIf(c.Ctx, c.info)
	if err != nil || outcome != storage.Kept {
		return err
	}
	// The claim was being rewritten when it was closed, or it belongs to another job now.
	o, err := c.Claims.Owner(c.Ctx, c.Number)
	if err != nil || o == nil || o.Job != c.Job {
		return err
	}
	return o.Remove(c.Ctx)
}
