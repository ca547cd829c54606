package sandbox

import (
	"cmp"
	"errors"
	"net"
	"os"
	"path/filepath"
)

// Listen creates a Unix socket to which only the command's user can connect, and grants it to the command. It is not in the
// working directory, whose path may be too long for a socket. Closing the listener removes the socket.
func (c *Command) Listen() (net.Listener, error) {
	dir, err := os.MkdirTemp("", "radial-socket-")
	if err != nil {
		return nil, err
	}
	name := filepath.Join(absolute(dir), "socket")
	listener, err := net.Listen("unix", name)
	if err != nil {
		return nil, errors.Join(err, os.Remove(dir))
	}
	s := socket{Listener: listener, dir: dir}
	if id := c.Dir.user.id; id != 0 {
		err = os.Lchown(name, id, id)
	}
	if err = cmp.Or(err, os.Chmod(name, 0o600)); err == nil {
		err = os.Chmod(dir, 0o711)
	}
	if err != nil {
		return nil, errors.Join(err, s.Close())
	}
	c.Read = append(c.Read, dir)
	return s, nil
}

type socket struct {
	net.Listener
	dir string
}

func (s socket) Close() error {
	_ = os.Chmod(s.dir, 0o700) // A command with the server's user can change the mode.
	return errors.Join(s.Listener.Close(), os.Remove(s.dir))
}
