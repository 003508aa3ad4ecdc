// SPDX-License-Identifier: MIT

package dtss

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"
)

const adminToken = "the-token-of-the-admin"

// post calls the HTTP API, and returns the body of the response.
func post(t *testing.T, address, token, path, body string) []byte {
	t.Helper()
	request, err := http.NewRequest("POST", "http://"+address+"/api/v2"+path, strings.NewReader(body))
	must(t, err)
	request.Header.Set("Content-Type", "application/json")
	if token != "" {
		request.Header.Set("Authorization", "Bearer "+token)
	}
	response, err := http.DefaultClient.Do(request)
	must(t, err)
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	if must(t, err); response.StatusCode >= 300 {
		t.Fatalf("POST %s: %s: %s", path, response.Status, text)
	}
	return text
}

func newToken(t *testing.T, address, admin, role string) string {
	var created struct{ Token string }
	must(t, json.Unmarshal(post(t, address, admin, "/tokens", fmt.Sprintf(`{"name":%q,"role":%[1]q}`, role)), &created))
	return created.Token
}

func joinWithToken(ctx context.Context, t *testing.T, path, token string) *Jobs {
	t.Helper()
	j, err := Options{Token: token}.Open(ctx, path)
	must(t, err)
	t.Cleanup(func() { j.Close() })
	return j
}

// startRaft starts a cluster of three, and returns its leader and the addresses. The first address is the leader's.
func startRaft(ctx context.Context, t *testing.T) (leader *exec.Cmd, addresses []string) {
	program, dir := os.Getenv("DTSSD"), t.TempDir()
	if program == "" {
		program = "dtssd"
	}
	must(t, os.WriteFile(dir+"/token", []byte(adminToken), 0o600))
	must(t, os.WriteFile(dir+"/conf", nil, 0o600))
	servers := map[string]*exec.Cmd{}
	for i := 0; i < 3; i++ {
		server := exec.Command(program, "--listen", "127.0.0.1:0", "--token-file", dir+"/token", "--config", dir+"/conf",
			"--store", fmt.Sprint("raft:", dir, "/", i))
		if i > 0 {
			server.Args = append(server.Args, "--join", "http://"+addresses[0])
		} else {
			// If founding the cluster fails, the start fails too, and its log has the reason.
			_ = exec.Command(program, "--create-store", "--store", "raft:"+dir+"/0").Run()
		}
		var log strings.Builder
		server.Stderr = &log
		out, err := server.StdoutPipe()
		must(t, err)
		must(t, server.Start())
		t.Cleanup(func() { server.Process.Kill(); server.Wait() })
		line, err := bufio.NewReader(out).ReadString('\n')
		if err != nil {
			if server.Wait(); strings.Contains(log.String(), "built without Raft") {
				t.Skip(log.String())
			}
			t.Fatal(log.String())
		}
		_, address, _ := strings.Cut(strings.TrimSpace(line), "http://")
		addresses, servers[address] = append(addresses, address), server
	}
	eventually(ctx, t, "the cluster has a leader and three voters", func() bool {
		voters, first := clusterStatus(t, addresses[0])
		for i, address := range addresses {
			if address == first && voters == 3 {
				addresses[0], addresses[i], leader = address, addresses[0], servers[address]
			}
		}
		return leader != nil
	})
	return leader, addresses
}

func clusterStatus(t *testing.T, address string) (voters int, leader string) {
	request, err := http.NewRequest("GET", "http://"+address+"/api/v2/cluster", nil)
	must(t, err)
	request.Header.Set("Authorization", "Bearer "+adminToken)
	response, err := http.DefaultClient.Do(request)
	must(t, err)
	defer response.Body.Close()
	var cluster struct {
		Leader  string                  `json:"leader_url"`
		Members []struct{ Role string } `json:"raft_members"`
	}
	must(t, json.NewDecoder(response.Body).Decode(&cluster))
	for _, member := range cluster.Members {
		if member.Role == "voter" || member.Role == "leader" {
			voters++
		}
	}
	return voters, strings.TrimPrefix(cluster.Leader, "http://")
}

// losingProxy forwards one link to a scheduler, but loses the nth response of a request type. It then closes lost.
func losingProxy(t *testing.T, scheduler string, kind uint32, nth int) (address string, lost chan struct{}) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	must(t, err)
	far, err := net.Dial("tcp", scheduler)
	must(t, err)
	t.Cleanup(func() { listener.Close(); far.Close() })
	lost = make(chan struct{})
	go func() {
		near, err := listener.Accept()
		if listener.Close(); err != nil {
			return
		}
		defer near.Close()
		go io.Copy(far, near)
		in := bufio.NewReader(far)
		for line := ""; line != "\r\n" && err == nil; { // the HTTP header
			line, err = in.ReadString('\n')
			io.WriteString(near, line)
		}
		for {
			var frame strings.Builder
			frameKind, r, err := receive(io.TeeReader(in, &frame))
			if err != nil {
				return
			}
			if r.u64(); frameKind == kindAnswer && r.u32() == kind {
				if nth--; nth == 0 {
					close(lost)
					continue
				}
			}
			io.WriteString(near, frame.String())
		}
	}()
	return listener.Addr().String(), lost
}

// The leader executes each call, but its response is lost. The leader then dies, and the client resends the request.
func TestCallsSurviveALostResponseAndAFailover(t *testing.T) {
	t.Parallel()
	ctx, cancel := context.WithTimeout(context.Background(), 2*time.Minute)
	defer cancel()
	leader, addresses := startRaft(ctx, t)
	token := newToken(t, addresses[0], adminToken, "submitter")
	cluster := "dtss://" + strings.Join(addresses, ",")
	j := joinWithToken(ctx, t, cluster, token)
	go joinWithToken(ctx, t, cluster, adminToken).Work(ctx, 1, Names{}.Handle)
	before := describedWorker(ctx, t, j)
	named := func(name string) Task { return Task{Name: name, Tags: []string{"none"}} }
	schedules := []string{"pause", "resume", "run"}
	for _, name := range schedules {
		must(t, j.Schedule(ctx, Schedule{When: "@every 52w", Task: named(name)}))
	}
	must(t, j.PauseSchedule(ctx, "resume"))
	keyed := Task{Name: "keyed", Key: "k", Tags: []string{"none"}}
	old, done := submit(ctx, t, j, keyed), cancelled(ctx, t, j, named("done"))

	var submissions []Submission
	var run uint64
	expect := func(holds bool, got any, err error) error {
		if err == nil && !holds {
			return fmt.Errorf("got %+v", got)
		}
		return err
	}
	calls := map[string]struct {
		kind uint32
		nth  int
		call func(*Jobs) error
	}{
		"SubmitDetailed": {askSubmit, 1, func(j *Jobs) (err error) {
			submissions, err = j.SubmitDetailed(ctx, Task{Name: "new", Key: "new", Tags: []string{"none"}}, keyed)
			return err
		}},
		"Remove":         {askRemove, 1, func(j *Jobs) error { return j.Remove(ctx, done) }},
		"PauseSchedule":  {askSchedule, 1, func(j *Jobs) error { return j.PauseSchedule(ctx, "pause") }},
		"ResumeSchedule": {askSchedule, 1, func(j *Jobs) error { return j.ResumeSchedule(ctx, "resume") }},
		"RunSchedule":    {askSchedule, 2, func(j *Jobs) (err error) { run, err = j.RunSchedule(ctx, "run"); return err }},
		"ScheduleInfo": {askSchedule, 1, func(j *Jobs) error {
			s, err := j.ScheduleInfo(ctx, "run")
			return expect(s.Name == "run", s, err)
		}},
		"Schedules": {askSchedule, 1, func(j *Jobs) error {
			all, err := j.Schedules(ctx)
			return expect(len(all) == len(schedules), all, err)
		}},
		"Find": {askFind, 1, func(j *Jobs) error {
			info, err := j.Find(ctx, "k", Filter{})
			return expect(info.ID == old, info, err)
		}},
		"Workers": {askWorkers, 1, func(j *Jobs) error {
			all, err := j.Workers(ctx)
			return expect(len(all) == 1, all, err)
		}},
	}
	results := map[string]chan error{}
	for name, c := range calls {
		proxy, lost := losingProxy(t, addresses[0], c.kind, c.nth)
		client, result := joinWithToken(ctx, t, "dtss://"+proxy+","+addresses[1]+","+addresses[2], token), make(chan error, 1)
		go func(call func(*Jobs) error) { result <- call(client) }(c.call)
		select {
		case <-lost:
		case err := <-result: // On a stalled machine, the client leaves the proxy early.
			result <- err
		}
		results[name] = result
	}
	// A repeated pause must not undo this later change.
	must(t, j.ResumeSchedule(ctx, "pause"))
	must(t, leader.Process.Kill())
	for name, result := range results {
		if err := <-result; err != nil {
			t.Fatalf("%s: %v", name, err)
		}
	}

	if submissions[0].Duplicate || submissions[1] != (Submission{old, true}) {
		t.Errorf("SubmitDetailed: %+v", submissions)
	}
	for name, id := range map[string]uint64{"new": submissions[0].ID, "run": run} {
		if found, err := j.List(ctx, Filter{Name: name}); err != nil || len(found) != 1 || found[0].ID != id {
			t.Errorf("%s: expected only task %d, got %+v, %v", name, id, found, err)
		}
	}
	expectError(t, "the removed task", errorOf(j.Get(ctx, done)), ErrNotFound)
	for _, name := range schedules {
		if s, err := j.ScheduleInfo(ctx, name); err != nil || s.Paused {
			t.Errorf("%+v, %v", s, err)
		}
	}
	// Only the leader's memory holds a description, so the worker has sent its own again.
	if after := describedWorker(ctx, t, j); after.Host != before.Host || after.PID != before.PID || after.Started != before.Started {
		t.Errorf("the new leader lists %+v, and the old one listed %+v", after, before)
	}
}

func TestOnlyAnAbandonedChangeHasAnUnknownOutcome(t *testing.T) {
	t.Parallel()
	_, address := startServer(t, "")
	ctx, j := join(t, "dtss://"+address)
	id := cancelled(ctx, t, j, Task{})
	for name, c := range map[string]struct {
		kind    uint32
		unknown bool
		call    func(context.Context, *Jobs) error
	}{
		"Remove":        {askRemove, true, func(ctx context.Context, j *Jobs) error { return j.Remove(ctx, id) }},
		"PauseSchedule": {askSchedule, true, func(ctx context.Context, j *Jobs) error { return j.PauseSchedule(ctx, "s") }},
		"Schedules":     {askSchedule, false, func(ctx context.Context, j *Jobs) error { return errorOf(j.Schedules(ctx)) }},
	} {
		proxy, lost := losingProxy(t, address, c.kind, 1)
		_, client := join(t, "dtss://"+proxy)
		abandoned, cancel := context.WithCancel(ctx)
		go func() { <-lost; cancel() }()
		if err := c.call(abandoned, client); !errors.Is(err, context.Canceled) || errors.Is(err, ErrUnknown) != c.unknown {
			t.Errorf("%s: %v", name, err)
		}
	}
}
