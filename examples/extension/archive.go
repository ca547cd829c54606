package main

import (
	"archive/tar"
	"compress/gzip"
	"io/fs"
	"os"
	"path"

	sdk "github.com/radial-project/radial/extensionsdk"
)

// archive implements the Archive type: {path, folder}, a folder packed into a .tar.gz file. Packing runs in the
// background to demonstrate how a resource reports that it is in progress.
type archive struct{ f *files }

// packJob tracks the packing of one archive.
type packJob struct {
	done chan struct{}
	err  *sdk.Error // err is set before done is closed.
}

func (a archive) parse(s sdk.Specification) (body, error) {
	p, unevaluated, err := stringProperties(s, "path", "folder")
	if err != nil {
		return body{}, err
	}
	b := body{path: p["path"], folder: p["folder"], unevaluated: unevaluated}
	if b.path != "" {
		err = checkPath(b.path, "/properties/path")
	}
	if err == nil && b.folder != "" {
		err = checkPath(b.folder, "/properties/folder")
	}
	return b, err
}

func (a archive) preview(p *target, b body) (map[string]any, *sdk.ResourceMetadata, error) {
	m := &sdk.ResourceMetadata{
		ReadOnly: []string{"/properties/size"}, Immutable: []string{"/properties/path"}, Unknown: []string{"/properties/size"},
		Unevaluated: b.unevaluated,
	}
	out := map[string]any{"path": b.path}
	if b.folder != "" {
		out["folder"] = b.folder
	}
	return out, m, nil
}

// apply starts packing, unless the archive is already being packed.
func (a archive) apply(p *target, b body) (map[string]any, string, error) {
	if info, err := p.root.Stat(b.folder); err != nil || !info.IsDir() {
		return nil, "", sdk.Errorf("FolderNotFound", "folder %s does not exist", b.folder).At("/properties/folder")
	}
	a.f.mu.Lock()
	defer a.f.mu.Unlock()
	key := p.id + "/" + b.path
	if job := a.f.jobs[key]; job != nil {
		select {
		case <-job.done:
		default:
			return map[string]any{"path": b.path, "folder": b.folder}, "Packing", nil
		}
	}
	root, err := p.root.OpenRoot(".") // The job outlives this call, so it needs its own root.
	if err != nil {
		return nil, "", err
	}
	job := &packJob{done: make(chan struct{})}
	a.f.jobs[key] = job
	go func() {
		defer close(job.done)
		defer root.Close()
		if err := pack(root, b.folder, b.path); err != nil {
			job.err = sdk.Errorf("PackingFailed", "cannot pack %s: %v", b.folder, err)
		}
	}()
	return map[string]any{"path": b.path, "folder": b.folder}, "Packing", nil
}

func (a archive) get(p *target, name string) (map[string]any, string, *sdk.Error, error) {
	a.f.mu.Lock()
	job := a.f.jobs[p.id+"/"+name]
	a.f.mu.Unlock()
	if job != nil {
		select {
		case <-job.done:
			if job.err != nil {
				return map[string]any{"path": name}, sdk.Failed, job.err, nil
			}
		default:
			return map[string]any{"path": name}, "Packing", nil, nil
		}
	}
	in, err := p.root.Open(name)
	if err != nil {
		return nil, "", nil, err
	}
	defer in.Close()
	info, err := in.Stat()
	if err != nil {
		return nil, "", nil, err
	}
	out := map[string]any{"path": name, "size": info.Size()}
	// The folder name is stored in the gzip header. If Get did not return it, every preview would report a
	// change.
	if z, err := gzip.NewReader(in); err == nil && z.Comment != "" {
		out["folder"] = z.Comment
	}
	return out, sdk.Succeeded, nil, nil
}

func (a archive) remove(p *target, name string) error {
	a.f.mu.Lock()
	job := a.f.jobs[p.id+"/"+name]
	delete(a.f.jobs, p.id+"/"+name)
	a.f.mu.Unlock()
	if job != nil {
		<-job.done
	}
	return p.root.Remove(name)
}

// pack writes a folder's files into a compressed tar file.
func pack(root *os.Root, folder, name string) (err error) {
	temp := name + ".new"
	if err := root.MkdirAll(path.Dir(name), 0o755); err != nil {
		return err
	}
	out, err := root.Create(temp)
	if err != nil {
		return err
	}
	defer out.Close()
	z := gzip.NewWriter(out)
	if isLatin1(folder) { // The gzip header supports only Latin-1.
		z.Comment = folder
	}
	t := tar.NewWriter(z)
	from, err := root.OpenRoot(folder)
	if err != nil {
		return err
	}
	defer from.Close()
	if err := t.AddFS(regularFS{from.FS()}); err != nil {
		return err
	}
	for _, closeWriter := range []func() error{t.Close, z.Close, out.Close} {
		if err := closeWriter(); err != nil {
			return err
		}
	}
	return root.Rename(temp, name)
}

func isLatin1(s string) bool {
	for _, r := range s {
		if r == 0 || r > 0xff {
			return false
		}
	}
	return true
}

// regularFS lists only regular files and directories, because a symbolic link could point anywhere.
type regularFS struct{ fs.FS }

func (r regularFS) ReadDir(name string) ([]fs.DirEntry, error) {
	all, err := fs.ReadDir(r.FS, name)
	var out []fs.DirEntry
	for _, e := range all {
		if e.IsDir() || e.Type().IsRegular() {
			out = append(out, e)
		}
	}
	return out, err
}
