package main

import (
	"fmt"
	"io"
	"os"
	"path/filepath"
)

// install copies this executable into `folder` as `drain`. An init container runs it, so the app's image needs no
// tools, not even a shell. The copy is renamed into place atomically, so restarting the init container is safe.
func install(folder string) error {
	self, err := os.Open("/proc/self/exe")
	if err != nil {
		return fmt.Errorf("open the drain executable: %w", err)
	}
	defer self.Close()
	part, err := os.CreateTemp(folder, ".drain-*")
	if err != nil {
		return fmt.Errorf("install: %w", err)
	}
	defer os.Remove(part.Name())
	if _, err := io.Copy(part, self); err != nil {
		return fmt.Errorf("copy the drain executable: %w", err)
	}
	// Make the copied binary executable for all users, because the app may run as a different user than the init
	// container.
	if err := part.Chmod(0o555); err != nil {
		return err
	}
	if err := part.Close(); err != nil {
		return err
	}
	if err := storeSettings(folder); err != nil {
		return err
	}
	return os.Rename(part.Name(), filepath.Join(folder, "drain"))
}
