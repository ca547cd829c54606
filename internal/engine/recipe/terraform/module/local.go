package module

import "os"

// readDir reads a directory of the developer's machine.
func readDir(dir string) (*tree, error) {
	root, err := os.OpenRoot(dir)
	if err != nil {
		return nil, err
	}
	defer root.Close()
	return readFS(root.FS(), false)
}
