package delta

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/zeebo/xxh3"

	"github.com/sluice-engine/sluice/dataset/description"
	"github.com/sluice-engine/sluice/model"
)

// Jobs get and set the forms of text input as a property of the table. The log does not store them as one, because a
// metaData action fails the commits of all concurrent writers. It stores them in the name of a txn action, which needs
// no table feature and is part of every checkpoint (PROTOCOL.md, "Transaction Identifiers" and "Checkpoints").
//
// The name is formsPrefix, a hash, a dot, and the forms as JSON. The number of the action is the version that has
// recorded it, and the highest one counts. The hash is that of the property at the time, which Sluice 0.4.0 sets. This
// format is durable.
const formsPrefix = description.FormsProperty + "."

// neverExpires is the lastUpdated of the current forms and of the read list: the last second of the year 9999. With the
// property delta.setTransactionRetentionDuration, other writers omit a txn from their checkpoints if its time is old,
// and Spark also if it has none.
const neverExpires = 253402300799000

// formsTxn returns the action with the newest forms, or nil.
func (s *state) formsTxn() (newest *txn) {
	for app, t := range s.txns {
		if strings.HasPrefix(app, formsPrefix) && (newest == nil || t.Version > newest.Version) {
			newest = t
		}
	}
	return newest
}

// formsProperty returns the forms that Sluice 0.4.0 has stored, and their hash.
func (s *state) formsProperty() (text, hash string) {
	text = orZero(s.metadata).Configuration.get(description.FormsProperty)
	return text, fmt.Sprintf("%016x", xxh3.HashString(text))
}

// forms returns the forms of the table as the value of their property; "" if it has none.
func (s *state) forms() (string, error) {
	property, hash := s.formsProperty()
	newest := s.formsTxn()
	if newest == nil {
		return property, nil
	}
	hashThen, text, _ := strings.Cut(strings.TrimPrefix(newest.AppID, formsPrefix), ".")
	if hashThen == hash {
		return text, nil
	}
	// Sluice 0.4.0 has set the property since, without reading the action. The later job has precedence.
	text, _, err := mergeForms("", property, text)
	return text, err
}

// mergeForms is description.MergeForms for values of the property. A value that cannot be read has no forms.
func mergeForms(base, own, other string) (text string, ok bool, err error) {
	decode := func(text string) model.Forms {
		forms, _ := description.FormsOfTable(map[string]string{description.FormsProperty: text})
		return forms
	}
	merged, ok := description.MergeForms(decode(base), decode(own), decode(other))
	properties, err := description.TableProperties(merged)
	return properties[description.FormsProperty], ok, err
}

// formsActions returns the actions that record the forms of the change in the next version, at a time in milliseconds.
// It keeps what other jobs have recorded since the base of the change.
func (c *committer) formsActions(now int64) ([]action, error) {
	own, has := c.change.Properties[description.FormsProperty]
	if !has {
		return nil, nil
	}
	current, err := c.state.forms()
	if err != nil {
		return nil, err
	}
	text, ok, err := mergeForms(c.baseForms, own, current)
	switch {
	case err != nil:
		return nil, err
	case !ok:
		return nil, c.t.conflict("another job has recorded other forms of dates, numbers or units for the same columns")
	case text == cmp.Or(current, "{}"):
		return nil, nil
	}
	_, hash := c.state.formsProperty()
	next := &txn{AppID: formsPrefix + hash + "." + text, Version: c.state.version + 1, Updated: new(int64(neverExpires))}
	actions := []action{{Txn: next}}
	// No action removes a txn, so the earlier forms get a time at which they can expire. A commit must not have two
	// actions of one name ("Delta Log Entries").
	if earlier := c.state.formsTxn(); earlier != nil && earlier.AppID != next.AppID {
		actions = append(actions, action{Txn: &txn{earlier.AppID, earlier.Version, &now}})
	}
	return actions, nil
}
