// SPDX-License-Identifier: MIT

package dtss

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestALongSocketPathIsReachedThroughALinkThatIsThenRemoved(t *testing.T) {
	var links []string
	usual := shorten
	defer func() { shorten = usual }()
	shorten = func(socket string) (string, func(), error) {
		short, release, err := shortenByLink(socket)
		must(t, err)
		links = append(links, short)
		dir, err := os.Stat(filepath.Dir(short))
		must(t, err)
		if dir.Mode().Perm() != 0o700 {
			t.Errorf("the link's directory has the mode %v", dir.Mode())
		}
		return short, release, nil
	}
	dir := filepath.Join(filepath.Dir(newStore(t)), strings.Repeat("d", 150))
	must(t, os.Mkdir(dir, 0o700))
	path := filepath.Join(dir, "jobs.db")

	if _, err := dialFile(context.Background(), path); !errors.Is(err, ErrNotFound) {
		t.Fatalf("without a scheduler: %v", err)
	}
	w, err := dial(context.Background(), path)
	must(t, err)
	defer w.Close()
	response, err := get(context.Background(), w, "localhost", "", upgradeRequest, patience)
	must(t, err)
	if response.StatusCode != 101 || len(links) != 3 {
		t.Fatalf("status %d after the links %v", response.StatusCode, links)
	}
	for _, link := range links {
		if _, err := os.Lstat(filepath.Dir(link)); !errors.Is(err, os.ErrNotExist) {
			t.Errorf("%s was left behind: %v", link, err)
		}
	}
}
