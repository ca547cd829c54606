package typeindex

import (
	"archive/zip"
	"bytes"
	"compress/flate"
	"fmt"
	"io"
	"strings"

	"github.com/radial-project/radial/internal/platform/unpack"
)

// repackLimits allow 2 GiB of files with their headers. Azure's types have thousands of files and hundreds of megabytes.
var repackLimits = unpack.Limits{Total: 2<<30 + 256<<20, File: 2 << 30, Entries: 100_000}

// Repack writes the JSON files of what [OpenArchive] reads as a zip archive, of which [Open] reads only the files that
// it needs. It holds no unpacked file in memory, so it also takes an archive that is too large for OpenArchive.
func Repack(w io.Writer, tgz []byte) error {
	out := zip.NewWriter(w)
	compressor, _ := flate.NewWriter(nil, flate.BestSpeed) // It fails only for an invalid level.
	out.RegisterCompressor(zip.Deflate, func(w io.Writer) (io.WriteCloser, error) {
		compressor.Reset(w)
		return compressor, nil
	})
	if err := repack(out, bytes.NewReader(tgz), true); err != nil {
		return fmt.Errorf("cannot read the archive of types: %w", err)
	}
	return out.Close()
}

// repack copies JSON files up to an inner archive of types, which it follows if outer is set.
func repack(out *zip.Writer, tgz io.Reader, outer bool) error {
	for e, err := range unpack.TarGz(tgz, repackLimits) {
		switch {
		case err != nil:
			return err
		case e.Type != unpack.File:
		case e.Path == archiveName && outer:
			return repack(out, e, false)
		case !strings.HasSuffix(e.Path, ".json"):
		case e.Size > maxUnpacked:
			return fmt.Errorf("%s is larger than %d MiB", e.Path, maxUnpacked>>20)
		default:
			file, err := out.Create(e.Path)
			if err == nil {
				_, err = io.Copy(file, e)
			}
			if err != nil {
				return err
			}
		}
	}
	return nil
}
