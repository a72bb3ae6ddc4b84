// Package encryption is the former name of package protection.
package encryption

import "github.com/sluice-engine/sluice/dataset/protection"

// OfSingleFile is protection.OfSingleFile.
var OfSingleFile = protection.OfSingleFile
