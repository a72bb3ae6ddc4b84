package verify

import (
	"context"
	"strings"

	"github.com/sluice-engine/sluice/dataset/description"
	"github.com/sluice-engine/sluice/dataset/hive"
	"github.com/sluice-engine/sluice/dataset/publish/readfs"
	"github.com/sluice-engine/sluice/dataset/recordfile"
	"github.com/sluice-engine/sluice/dataset/tableformat"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/formats/text/textinfer"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/storage"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// A dataset stores the forms of the text that it was made from, such as the pattern of --date-format. Text on the other
// side is read with these forms, as the next append would read it.

func isText(f model.Format) bool { return f == model.FormatCSV || f == model.FormatNDJSON }

// storedForms returns the forms with which each side is read if it is text. written reports the sides whose text a job
// has written. tables has the sides that are tables.
func storedForms(ctx context.Context, fsys vfs.FS, paths [2]string, files [2][]parquet.Found, formats [2]model.Format,
	tables [2]*dataset) (forms [2]model.Forms, written [2]bool) {
	if !isText(formats[0]) && !isText(formats[1]) {
		return forms, written
	}
	for i, path := range paths {
		var ofInput model.Forms
		if tables[i] != nil {
			ofInput = tables[i].table.forms
		} else if d := describedBy(ctx, fsys, path, files[i][0]); d != nil {
			ofInput = d.Forms
			if isText(formats[i]) && d.Format == formats[i] {
				forms[i], written[i] = d.WrittenForms(), true
			}
		}
		if !written[1-i] {
			forms[1-i] = ofInput
		}
	}
	return forms, written
}

// describedBy returns the description of the dataset that a path selects; nil if it has none that can be read. Its
// text is then read by its values alone. Where each job has written one partition, that of the first file stands for
// all.
func describedBy(ctx context.Context, fsys vfs.FS, path string, first parquet.Found) *description.Description {
	markers, ok := readfs.DescribedBy(ctx, fsys, path)
	if !ok && len(hive.Names(first.RelPath)) > 0 {
		markers, ok = readfs.DescribedBy(ctx, fsys, first.Path[:strings.LastIndexByte(first.Path, '/')+1])
	}
	if !ok {
		return nil
	}
	encoded, _ := markers.Description() // nil after an error
	d, _ := description.Decode(encoded)
	return d
}

// feedOf returns what is known about text files apart from their values. like may be nil; its types count like those of
// the option type.
func feedOf(forms model.Forms, like *dataset) (f textinfer.Feed, err error) {
	f.Known = forms
	if like != nil {
		f.Given, err = recordfile.TextKinds(like.schema)
	}
	zones := map[string]bool{}
	for _, c := range forms.Columns {
		for _, k := range c.Forms {
			for _, zone := range k.Zones {
				zones[zone] = true
			}
		}
	}
	f.Zone = func(file string) string { return zoneOf(file, zones) }
	return f, err
}

// zoneOf returns the nearest of some zones that contains a file; "" if there is none. A comparison can have one input
// where the jobs had one for each day or source.
func zoneOf(file string, zones map[string]bool) string {
	if len(zones) > 0 && !storage.IsURL(file) {
		file = tableformat.Resolve(file)
	}
	for end := len(file); end > 0; end = strings.LastIndexByte(file[:end], '/') {
		if zone := recordfile.ZoneName(file[:end]); zones[zone] {
			return zone
		}
	}
	return ""
}
