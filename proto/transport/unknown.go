package transport

import (
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/sluice-engine/sluice/model"
	modelv1 "github.com/sluice-engine/sluice/proto/gen/sluice/model/v1"
	"github.com/sluice-engine/sluice/proto/wire"
)

// hasUnknown reports whether a message has a field of a later version, at any depth.
func hasUnknown(m protoreflect.Message) bool {
	found := len(m.GetUnknown()) > 0
	visit := func(v protoreflect.Value) bool {
		if nested, ok := v.Interface().(protoreflect.Message); ok && hasUnknown(nested) {
			found = true
		}
		return !found
	}
	m.Range(func(f protoreflect.FieldDescriptor, v protoreflect.Value) bool {
		switch {
		case f.IsList():
			for i := range v.List().Len() {
				visit(v.List().Get(i))
			}
		case f.IsMap():
			v.Map().Range(func(_ protoreflect.MapKey, v protoreflect.Value) bool { return visit(v) })
		}
		return visit(v)
	})
	return found
}

// exactSpec returns the message for SubmitExact. Releases up to 0.7.0 look for unknown fields only at its top. So a job
// that needs 0.7.0, perhaps for a nested option, spells out the empty value of a field which that release has added
// there. This means nothing to a coordinator that knows the field, and all others refuse the job.
func exactSpec(spec *model.JobSpec) *modelv1.JobSpec {
	message := wire.Message[modelv1.JobSpec](*spec)
	if spec.Version(false) >= model.VersionVariants && message.GetRemoveOrphans() == "" {
		m := message.ProtoReflect()
		field := m.Descriptor().Fields().ByName("remove_orphans").Number()
		m.SetUnknown(protowire.AppendString(protowire.AppendTag(nil, field, protowire.BytesType), ""))
	}
	if spec.Version(false) >= model.VersionScale && message.GetLimit() == 0 { // likewise for new values of old options
		m := message.ProtoReflect()
		field := m.Descriptor().Fields().ByName("limit").Number()
		m.SetUnknown(protowire.AppendVarint(protowire.AppendTag(m.GetUnknown(), field, protowire.VarintType), 0))
	}
	return message
}
