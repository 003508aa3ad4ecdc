// SPDX-License-Identifier: MIT

// client ADDRESS: the Go package for run.py. It reads one JSON request per line, in which structs have their Go field names.
package main

import (
	"context"
	"encoding/json"
	"io"
	"log"
	"os"

	"dtss"
)

type request struct {
	Submit   *dtss.Task
	Get      uint64
	List     *dtss.Filter
	Schedule *dtss.Schedule
}

type object = map[string]any

func describe(info dtss.Info) object {
	return object{"id": info.ID, "state": info.State.String(), "spec": info.Task, "owner": info.Owner}
}

func respond(ctx context.Context, jobs *dtss.Jobs, r request) (object, error) {
	switch {
	case r.Submit != nil:
		ids, err := jobs.Submit(ctx, *r.Submit)
		if err != nil {
			return nil, err
		}
		return object{"id": ids[0]}, nil
	case r.Get != 0:
		info, err := jobs.Info(ctx, r.Get)
		return describe(info), err
	case r.List != nil:
		infos, err := jobs.List(ctx, *r.List)
		tasks := []object{}
		for _, info := range infos {
			tasks = append(tasks, describe(info))
		}
		return object{"tasks": tasks}, err
	case r.Schedule != nil:
		return object{}, jobs.Schedule(ctx, *r.Schedule)
	}
	return object{"task": dtss.Task{}, "schedule": dtss.Schedule{}}, nil // An empty request asks for the fields.
}

func main() {
	ctx := context.Background()
	jobs, err := dtss.Open(ctx, os.Args[1])
	if err != nil {
		log.Fatal(err)
	}
	defer jobs.Close()
	in, out := json.NewDecoder(os.Stdin), json.NewEncoder(os.Stdout)
	in.DisallowUnknownFields()
	for {
		var r request
		if err := in.Decode(&r); err == io.EOF {
			return
		} else if err != nil {
			log.Fatal(err)
		}
		response, err := respond(ctx, jobs, r)
		if err != nil {
			response = object{"error": err.Error()}
		}
		if err := out.Encode(response); err != nil {
			log.Fatal(err)
		}
	}
}
