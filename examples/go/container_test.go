// SPDX-License-Identifier: MIT

package dtss

import (
	"errors"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
)

func TestAnEmptyEntrypointIsStored(t *testing.T) {
	ctx, j := join(t, filepath.Join(t.TempDir(), "jobs.db"))
	v, err := j.view(ctx, submit(ctx, t, j, Task{Image: "a", Argv: []string{"true"}, Entrypoint: new(string)}))
	if got := v.Task.Entrypoint; err != nil || got == nil || *got != "" {
		t.Errorf("stored %v, %v", got, err)
	}
}

func TestContainerFieldsAreStoredAndCompared(t *testing.T) {
	ctx, j := join(t, filepath.Join(t.TempDir(), "jobs.db"))
	task := Task{Key: "k", Image: "debian:12", Pull: "never", Network: "host", Volumes: []string{"/b:/b", "/a:/a:ro"},
		Secrets: []string{"KEY"}}
	id := submit(ctx, t, j, task)
	v, err := j.view(ctx, id)
	stored := v.Task
	got := append(append([]string{stored.Image, stored.Pull, stored.Network}, stored.Volumes...), stored.Secrets...)
	if want := []string{"debian:12", "never", "host", "/a:/a:ro", "/b:/b", "KEY"}; err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("stored %v, %v", got, err)
	}
	if again := submit(ctx, t, j, task); again != id {
		t.Errorf("the key gave task %d, and then task %d", id, again)
	}
	text, err := task.json()
	if want := `"image":"debian:12","pull":"never","network":"host","volumes":["/b:/b","/a:/a:ro"]`; !strings.Contains(text, want) {
		t.Errorf("the JSON is %s, %v", text, err)
	}
	task.Pull = "missing"
	if _, err := j.Submit(ctx, task); !errors.Is(err, ErrConflict) || !strings.Contains(err.Error(), "Pull") {
		t.Error(err)
	}
	for word, bad := range map[string]Task{
		"Pull":      {Image: "a", Pull: "often"},
		"Network":   {Image: "a", Network: "web"},
		"set Image": {Pull: "missing"},
		"image":     {Image: "A"},
		"volumes":   {Image: "a", Volumes: []string{"a:/a"}},
	} {
		if _, err := j.Submit(ctx, bad); !errors.Is(err, ErrInvalid) || !strings.Contains(err.Error(), word) {
			t.Errorf("%s: %v", word, err)
		}
	}
}

func TestTheDigestIsSplitFromTheDetail(t *testing.T) {
	const digest = "sha256:0123456789abcdef0123456789abcdef"
	for detail, want := range map[string][2]string{
		"image_digest=" + digest:           {digest, ""},
		"image_digest=" + digest + "; 64M": {digest, "64M"},
		"usage=8KiB,2ms; 64M":              {"", "64M"},
		"image_digest=none":                {"", "image_digest=none"},
	} {
		if got, message := splitDetail(detail); got != want[0] || message != want[1] {
			t.Errorf("%q gave %q and %q", detail, got, message)
		}
	}
}
