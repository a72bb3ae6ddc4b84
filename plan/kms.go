package plan

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/sluice-engine/sluice/dataset/publish/readfs"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/plan/compiled"
	"github.com/sluice-engine/sluice/plan/survey"
	"github.com/sluice-engine/sluice/storage"
)

// chooseEncryption decides how S3 encrypts the new files: as their table specifies, or else the environment, or else
// with the key of KMS that the files have which the job writes again.
func (p *Plan) chooseEncryption(ctx context.Context) error {
	root, dataDir := p.Job.Out, p.Job.Out
	if p.Table != nil && p.Table.Snapshot != nil {
		s := p.Table.Snapshot
		if len(s.Encryption) > 0 {
			return nil
		}
		root, dataDir = s.Location, s.DataDir
	}
	dir, inS3 := s3URL(dataDir)
	if placedLater := dataDir == ""; p.Tasks.Nothing != "" || (!inS3 && !placedLater) {
		return nil
	}
	rule, err := storage.EncryptionOfEnv()
	if err == nil && rule.Method == "" && inS3 {
		rule, err = p.inheritKey(ctx, dir, p.rewrittenObjects(root, dataDir))
	}
	if rule.Method != "" {
		p.Tasks.Conf.OutEncryption = []model.Encryption{rule}
	}
	return err
}

// s3URL returns the URL of an object or a directory in S3, without '/' at its end.
func s3URL(name string) (_ storage.URL, inS3 bool) {
	u, remote := storage.FromPath(name)
	u.Key = strings.TrimRight(u.Key, "/")
	return u, remote && u.Scheme == storage.S3
}

// inheritKey returns the rule with which the new files in dir get the key of some old ones. It is zero if these have no
// common key. AES256 is not inherited: it would override a key that has become the default of the bucket.
func (p *Plan) inheritKey(ctx context.Context, dir storage.URL, old []storage.URL) (model.Encryption, error) {
	first, err := p.fs.KMSKeys(ctx, old)
	if err != nil || len(first) == 0 {
		return model.Encryption{}, err
	}
	keys := slices.SortedFunc(maps.Keys(first), func(a, b readfs.KMSKey) int { return cmp.Compare(first[a], first[b]) })
	prefix := strings.TrimSuffix(dir.String(), "/")
	if i := slices.IndexFunc(keys, func(k readfs.KMSKey) bool { return k.ID != keys[0].ID }); i >= 0 {
		example := func(k readfs.KMSKey) string {
			return strings.TrimPrefix(old[first[k]].String(), prefix+"/") + " has " + cmp.Or(k.ID, "none")
		}
		p.Tasks.Notes = append(p.Tasks.Notes, model.CodeEncryption.Warningf("the rewritten files have different KMS "+
			"keys (%s, and %s), so the new files get the bucket's default encryption: choose a key with %s",
			example(keys[0]), example(keys[i]), storage.KMSKeyEnv))
		return model.Encryption{}, nil
	}
	if keys[0].ID == "" {
		return model.Encryption{}, nil
	}
	rule := model.Encryption{Dir: prefix, Method: model.ByKMS, Key: keys[0].ID, Inherited: true}
	if slices.ContainsFunc(keys, func(k readfs.KMSKey) bool { return k.Twice }) {
		rule.Method = model.ByKMSTwice
	}
	return rule, nil
}

// rewrittenObjects returns the files in S3 that the job replaces by others with their rows, or with newer versions of
// them. dirs are the directories of the output.
func (p *Plan) rewrittenObjects(dirs ...string) (objects []storage.URL) {
	add := func(name string) {
		if u, inS3 := s3URL(name); inS3 {
			objects = append(objects, u)
		}
	}
	inputs := []*survey.Survey{p.Survey}
	if p.queries != nil {
		inputs = p.queries.Inputs()
	}
	for _, in := range inputs {
		for _, f := range in.Files() {
			if f.Rewritten || p.Job.InPlace() || (p.Job.Removes() && isBelowAny(f.Path, dirs)) {
				add(f.Path)
			}
		}
	}
	switch change := p.Tasks.Change; {
	case p.Job.Rule == compiled.NewestWins: // the new rows also replace the files that lose all of theirs
		for _, f := range p.Changes.Losing {
			if p.Table == nil {
				f.Path = strings.TrimSuffix(p.Job.Out, "/") + "/" + f.Path
			}
			add(f.Path)
		}
	case change != nil:
		for _, split := range change.Splits {
			for i := range split.Chunks {
				add(split.Chunks[i].Path)
			}
		}
	}
	// The inputs of queries have no order, and a warning must name the same files each time.
	slices.SortFunc(objects, func(a, b storage.URL) int { return strings.Compare(a.Key, b.Key) })
	return slices.Compact(objects)
}

// isBelowAny reports whether an object in S3 is in one of some directories.
func isBelowAny(name string, dirs []string) bool {
	u, inS3 := s3URL(name)
	return inS3 && slices.ContainsFunc(dirs, func(dir string) bool {
		d, inS3 := s3URL(dir)
		return inS3 && d.Bucket == u.Bucket && (d.Key == "" || strings.HasPrefix(u.Key, d.Key+"/"))
	})
}
