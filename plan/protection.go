package plan

import (
	"cmp"
	"context"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/sluice-engine/sluice/dataset/protection"
	"github.com/sluice-engine/sluice/dataset/publish"
	"github.com/sluice-engine/sluice/dataset/publish/tablejob"
	"github.com/sluice-engine/sluice/dataset/table"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
	"github.com/sluice-engine/sluice/plan/input/listing"
	"github.com/sluice-engine/sluice/storage"
)

// protect decides how a store protects the new files. It encrypts them as their table specifies, or else the
// environment of this process, or else that of the submitter, or else with the keys of the stored files. In any case
// they get the tags of the files that they replace. old are the plain files of the output.
func (p *Plan) protect(ctx context.Context, old []layout.OldFile) (err error) {
	o, conf := p.storedOutput(old), &p.Tasks.Conf
	if placedLater := o.dir == ""; p.Tasks.Nothing != "" || (!placedLater && !o.inBucket) {
		return nil
	}
	o.hasKey = o.table != nil && len(o.table.Encryption) > 0
	if !o.hasKey {
		conf.OutEncryption, err = protection.Stated(o.dir, p.request.typed.Encryption)
		o.hasKey = len(conf.OutEncryption) > 0
	}
	switch {
	case err != nil || !o.inBucket:
	case p.writing != nil:
		err = p.protectStaged(ctx, o)
	default:
		conf.KeptKeys, err = p.kept(ctx, o)
	}
	return err
}

// maxAsked limits the files whose protection a job with a staged result looks up.
const maxAsked = 16

// protectStaged protects a result that is staged in a bucket, and has no partitions that could differ in that. It gets
// the rule of its table or else a key, and the tags, of the files of the output that the queries read.
func (p *Plan) protectStaged(ctx context.Context, staged *storedOutput) error {
	var read []storage.URL
	for _, f := range listing.SpreadWithEnds(p.writing.queries.FilesOfOutput(), maxAsked) {
		if u, ok := storage.FromPath(f.Path); ok {
			read = append(read, u)
		}
	}
	values, err := p.fs.Protections(ctx, read, true)
	if err != nil {
		return err
	}
	conf := &p.Tasks.Conf
	if i := slices.IndexFunc(values, func(v protection.Value) bool { return v.Tags != "" }); i >= 0 {
		conf.KeptKeys = &model.KeptKeys{OtherTags: string(values[i].Tags)}
	}
	rules := lists.Of(values, func(v protection.Value) model.Encryption { return v.Key })
	if t := p.writing.Table; t != nil && len(t.Snapshot.Encryption) > 0 {
		rules = t.Snapshot.Encryption
	}
	for _, rule := range rules {
		if !staged.hasKey && rule.Method != "" && rule.Scheme() == staged.url.Scheme {
			rule.Dir = ""
			conf.OutEncryption = []model.Encryption{rule}
			break
		}
	}
	return nil
}

// storedOutput describes the data files that an output has.
type storedOutput struct {
	// dir is the directory of new data files, and url the same in a bucket.
	dir      string
	url      storage.URL
	inBucket bool
	table    *table.Snapshot
	// files are known only in a bucket, and not for an append to a table.
	files []storedFile
	// hasKey states that the table or the user has chosen the key of the new files.
	hasKey bool
}

type storedFile struct {
	url storage.URL
	protection.File
}

func (o *storedOutput) add(u storage.URL, partition string, added int64) {
	name := strings.TrimPrefix(u.Key, o.url.Key+"/")
	o.files = append(o.files, storedFile{u, protection.File{Name: name, Partition: partition, Added: added}})
}

func (p *Plan) storedOutput(old []layout.OldFile) *storedOutput {
	o := &storedOutput{dir: p.Job.Out}
	if to := cmp.Or(p.Changes.Table, p.Table); to != nil && to.Snapshot != nil {
		o.dir, o.table = to.Snapshot.DataDir, to.Snapshot
	}
	o.url, o.inBucket = storage.FromPath(o.dir)
	o.url.Key = strings.TrimRight(o.url.Key, "/")
	if !o.inBucket {
		return o
	}
	for _, f := range lists.Filter(old, publish.IsData) {
		o.add(o.below(f.Path), path.Dir(f.Path), f.ModTime)
	}
	names := map[string]string{} // by the keys of partitions
	for i := 0; o.table != nil && i < len(o.table.Files); i++ {
		f := &o.table.Files[i]
		if names[f.Partition.Key] == "" {
			names[f.Partition.Key] = tablejob.PartitionName(o.table.SpecOf(f.Partition.Spec), f.Partition)
		}
		if u, ok := storage.FromPath(f.Location); ok {
			o.add(u, names[f.Partition.Key], f.AddedMs)
		}
	}
	return o
}

func (o *storedOutput) below(rel string) storage.URL {
	u := o.url
	u.Key = strings.TrimPrefix(u.Key+"/"+rel, "/")
	return u
}

// dataset returns the URL of the dataset of which the output can be a partition; "" if that has no files.
func (o *storedOutput) dataset() string {
	u := o.url
	if o.table == nil {
		u = protection.Root(u)
	}
	if u == o.url && len(o.files) == 0 && (o.table == nil || o.table.Base.New) {
		return ""
	}
	return u.String()
}

// kept returns how the new objects get the keys and tags of stored ones.
func (p *Plan) kept(ctx context.Context, o *storedOutput) (*model.KeptKeys, error) {
	r := &p.Tasks.Replacement
	read, dropped, onlyStored := p.replaced(o)
	k := model.KeptKeys{Search: o.dataset()}
	// Only tasks know which partitions get rows. Asking for all would cost more on each day, and is left to the tables
	// whose directories do not show their partitions.
	if r.Scope == layout.ScopeWritten && (o.table == nil || o.table.Hashed == nil) {
		k.SearchesTags, dropped = true, nil
	}
	switch {
	case p.Job.Removes() && !p.Job.InPlace():
		k.By = p.keptColumns(slices.Concat(read, dropped))
	case o.table == nil:
		k.WholePath = true
	default:
		for _, spec := range o.table.Specs {
			k.By = append(k.By, lists.Of(spec.Fields, func(f table.PartitionField) string { return f.Name })...)
		}
	}
	if p.Job.InPlace() || (o.hasKey && !k.SearchesTags) {
		k.Search = ""
	}
	files, err := p.protections(ctx, o, read, true)
	if err != nil {
		return nil, err
	}
	others, err := p.protections(ctx, o, p.lenders(o, files), false)
	if err != nil {
		return nil, err
	}
	tagged, err := p.tagsOfDropped(ctx, o, &k, dropped)
	if err != nil {
		return nil, err
	}
	return protection.Keep(k, slices.Concat(files, others, tagged),
		protection.Rows{OnlyStored: onlyStored, Anywhere: protection.ReplacesAnywhere(r)})
}

// protections returns some files with their protection.
func (p *Plan) protections(ctx context.Context, o *storedOutput, files []storedFile,
	needsRows bool) ([]protection.File, error) {
	values, err := p.fs.Protections(ctx, lists.Of(files, func(f storedFile) storage.URL { return f.url }), needsRows)
	all := lists.Of(files, func(f storedFile) protection.File { return f.File })
	for i := range all {
		if all[i].Value = values[i]; o.hasKey {
			all[i].Key = model.Encryption{}
		}
	}
	return all, err
}

// tagsOfDropped returns as many of the files that a job does not read as show the tags that they share: one for a
// partition without tags, and else all. Their keys are left to the tasks.
func (p *Plan) tagsOfDropped(ctx context.Context, o *storedOutput, k *model.KeptKeys,
	dropped []storedFile) ([]protection.File, error) {
	if o.url.Scheme != storage.S3 {
		return nil, nil
	}
	groups := slices.Collect(maps.Values(
		protection.Groups(k, lists.Of(dropped, func(f storedFile) protection.File { return f.File }))))
	at := func(i int) storedFile { return dropped[i] }
	files, err := p.protections(ctx, o, lists.Of(groups, func(group []int) storedFile { return at(group[0]) }), false)
	if err != nil {
		return nil, err
	}
	var rest []storedFile
	for i, group := range groups {
		if files[i].Tags != "" {
			rest = append(rest, lists.Of(group[1:], at)...)
		}
	}
	more, err := p.protections(ctx, o, rest, false)
	files = append(files, more...)
	for i := range files {
		files[i].Key = model.Encryption{}
	}
	return files, err
}

// lenders returns a further file for some partitions with rewritten files, whose key the new files may get. New rows
// follow the newest file. Stored rows without a key follow the oldest one that stays.
func (p *Plan) lenders(o *storedOutput, rewritten []protection.File) (others []storedFile) {
	needsKey, isRewritten := map[string]bool{}, map[string]bool{}
	addsRows := !p.Job.InPlace()
	for _, f := range rewritten {
		isRewritten[f.Name] = true
		if needs, known := needsKey[f.Partition]; addsRows {
			needsKey[f.Partition] = f.Role == protection.Goes
		} else if needs || !known {
			needsKey[f.Partition] = f.Key.Key == ""
		}
	}
	index := map[string]int{}
	for _, f := range o.files {
		if o.hasKey || !needsKey[f.Partition] || isRewritten[f.Name] {
			continue
		}
		f.Role = protection.Stays
		if i, found := index[f.Partition]; !found {
			index[f.Partition], others = len(others), append(others, f)
		} else if isNewer := f.Added >= others[i].Added; isNewer == addsRows {
			others[i] = f
		}
	}
	return others
}

// keptColumns returns the partition columns of a job that all of some files have, too, and whose values stay.
func (p *Plan) keptColumns(files []storedFile) []string {
	by := p.Partitioning.Rule.PartitionBy
	if len(files) == 0 {
		return by
	}
	partitions := lists.Set(lists.Of(files, func(f storedFile) string { return f.Partition }))
	shared := protection.SharedColumns(slices.Collect(maps.Keys(partitions)))
	return lists.Filter(by, func(column string) bool {
		isRenamed := func(item string) bool {
			return strings.HasSuffix(strings.ToLower(item), " as "+strings.ToLower(column))
		}
		return slices.Contains(shared, column) && !slices.ContainsFunc(p.Job.Select, isRenamed)
	})
}

// replaced returns the objects whose rows the job writes again, and the others whose place its new rows take.
// onlyStored reports that it writes no rows from elsewhere.
func (p *Plan) replaced(o *storedOutput) (read, dropped []storedFile, onlyStored bool) {
	r := &p.Tasks.Replacement
	mixed, isApart := p.mixedObjects(o), map[storage.URL]bool{}
	for _, f := range p.Files() {
		if u, _ := storage.FromPath(f.Path); f.KeepsName {
			isApart[u] = true
		}
	}
	removed := map[storage.URL]layout.OldFile{}
	for _, f := range r.Files {
		u := o.below(f.Path)
		if o.table != nil {
			u, _ = storage.FromPath(f.Path)
		}
		removed[u] = f
	}
	numMixed := 0
	for _, f := range o.files {
		old, goes := removed[f.url]
		f.Role = protection.Goes
		switch {
		case isApart[f.url] && old.Lost == 0: // its task finds its protection
			numMixed++
			read = append(read, f)
		case mixed[f.url]:
			f.Role, numMixed = protection.Mixed, numMixed+1
			read = append(read, f)
		case !goes || (p.Job.InPlace() && old.Lost == old.Rows):
		case r.ChangesRows && old.Fate == layout.Carried:
			read = append(read, f)
		default:
			dropped = append(dropped, f)
		}
	}
	return read, dropped, p.Job.InPlace() || (p.Job.Removes() && numMixed > 0 && numMixed == len(mixed))
}

// mixedObjects returns the inputs whose rows can come together in the files that replace them. It can also have inputs
// outside of the output.
func (p *Plan) mixedObjects(o *storedOutput) map[storage.URL]bool {
	objects := map[storage.URL]bool{}
	for _, in := range p.inputs() {
		for _, f := range in.Files() {
			if f.Rewritten || p.Job.Removes() {
				u, _ := storage.FromPath(f.Path)
				objects[u] = true
			}
		}
	}
	for i := 0; p.Job.QueriesOutput() && p.Job.Removes() && i < len(o.files); i++ {
		objects[o.files[i].url] = true
	}
	return objects
}
