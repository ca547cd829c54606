package imagebuild

import (
	"errors"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"github.com/radial-project/radial/internal/core/task"
	"github.com/radial-project/radial/internal/platform/sandbox"
)

// DefaultContexts is the directory in which scripts expect local build sources.
const DefaultContexts = "/var/radius/build-contexts"

// Grant gives a command access to buildctl, BuildKit and the local build sources, and replaces its PATH. The caller
// must call revoke when the command has ended.
func (b *Builder) Grant(c *sandbox.Command) (revoke func(), err error) {
	path, read := sandbox.SystemPath, []string{b.Contexts}
	if buildctl, err := exec.LookPath("buildctl"); err == nil {
		path, read = path+":"+filepath.Dir(buildctl), append(read, buildctl)
	}
	host, revoke := b.Host, func() {}
	if socket, ok := strings.CutPrefix(host, "unix://"); ok {
		if socket, revoke, err = relay(socket); err != nil {
			return nil, err
		}
		host, c.Write = "unix://"+socket, append(slices.Clip(c.Write), filepath.Dir(socket))
	}
	c.Read = slices.Concat(c.Read, read)
	c.Env = slices.DeleteFunc(slices.Clone(c.Env), func(v string) bool { return strings.HasPrefix(v, "PATH=") })
	c.Env = append(c.Env, "PATH="+path, "BUILDKIT_HOST="+host)
	if b.Contexts != "" && b.Contexts != DefaultContexts {
		c.Env = append(c.Env, "RADIUS_CONTAINER_IMAGES_LOCAL_CONTEXT_ROOT="+b.Contexts)
	}
	return revoke, nil
}

// relay forwards a new socket in a private directory to BuildKit's, which the sandbox's user may not open.
func relay(buildkit string) (socket string, stop func(), err error) {
	dir, err := os.MkdirTemp("", "radial-buildkit-")
	if err != nil {
		return "", nil, err
	}
	socket = filepath.Join(dir, "socket")
	listener, err := net.Listen("unix", socket)
	if err != nil {
		return "", nil, errors.Join(err, os.Remove(dir))
	}
	task.Go(func() error {
		for {
			client, err := listener.Accept()
			if err != nil {
				return err
			}
			task.Go(func() error { forward(client, buildkit); return nil }, nil)
		}
	}, nil)
	return socket, func() { _, _ = listener.Close(), os.RemoveAll(dir) }, nil
}

// forward copies in both directions until either side closes. The client reports a broken connection.
func forward(client net.Conn, socket string) {
	defer client.Close()
	server, err := net.DialUnix("unix", nil, &net.UnixAddr{Name: socket})
	if err != nil {
		return
	}
	task.Go(func() error {
		defer server.Close()
		_, err := io.Copy(server, client)
		return err
	}, nil)
	_, _ = io.Copy(client, server)
}
