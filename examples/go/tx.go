// SPDX-License-Identifier: MIT

package dtss

import (
	"context"
	"database/sql"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"time"
)

// acceptedPoll is the time between two queries of Accepted.
const acceptedPoll = 20 * time.Millisecond

// A Ref identifies a task of SubmitTx until the scheduler has given it an ID. It is a UUID.
type Ref string

// A RejectedError reports that the scheduler rejected a task after its transaction had committed.
// A failed task with the same name and payload shows the reason in lists too.
type RejectedError struct {
	Ref    Ref
	Reason string
}

func (e *RejectedError) Error() string {
	return fmt.Sprintf("the scheduler rejected submission %s: %s", e.Ref, e.Reason)
}

// A rowQuery runs a query that returns one row, and scans the row into dest. It hides the database driver.
type rowQuery func(ctx context.Context, query string, args []any, dest ...any) error

// exec runs a statement that returns no rows. The drivers' errors for "no rows" have only their text in common.
func (q rowQuery) exec(ctx context.Context, statement string) error {
	if err := q(ctx, statement, nil); err != nil && !strings.HasSuffix(err.Error(), "no rows in result set") {
		return err
	}
	return nil
}

// inSavepoint runs a query whose rejection must not abort the transaction. If PostgreSQL accepts the query but invalid is
// not nil, it undoes the query and returns invalid.
func (q rowQuery) inSavepoint(ctx context.Context, invalid error, query string, args []any, dest ...any) error {
	if err := q.exec(ctx, "SAVEPOINT dtss_submit"); err != nil {
		return err
	}
	result := q(ctx, query, args, dest...)
	if result != nil {
		var driver interface{ SQLState() string }
		if !errors.As(result, &driver) || rejections[driver.SQLState()] == nil ||
			q.exec(ctx, "ROLLBACK TO SAVEPOINT dtss_submit") != nil {
			return result
		}
		result = rejection{result, fail(rejections[driver.SQLState()].Code, "%v", result)}
	} else if result = invalid; result != nil {
		if err := q.exec(ctx, "ROLLBACK TO SAVEPOINT dtss_submit"); err != nil {
			return err
		}
	}
	if err := q.exec(ctx, "RELEASE SAVEPOINT dtss_submit"); err != nil {
		return err
	}
	return result
}

// rejections maps the SQLSTATE codes with which PostgreSQL rejects a task. 22P05 is for a NUL in a string, and 22P02
// for a malformed Ref.
var rejections = map[string]*Error{"22023": ErrInvalid, "22P02": ErrInvalid, "22P05": ErrInvalid, "54000": ErrTooBig, "42501": ErrDenied}

// A rejection is a driver's error that also matches an error of this package.
type rejection struct {
	error
	kind *Error
}

func (r rejection) Unwrap() error        { return r.error }
func (r rejection) Is(target error) bool { return r.kind.Is(target) }
func (r rejection) As(target any) bool   { return errors.As(r.kind, target) }

// SubmitTx submits a task as part of tx: the scheduler accepts it exactly once if tx commits, and never if tx rolls back.
// The transaction must be in the PostgreSQL database of the scheduler's store.
// Do not use tx concurrently. After ErrInvalid, ErrTooBig or ErrDenied it is still usable; after other errors, roll it back.
// A Durable handler must call it inside a step, and commit there. Unless Detach is set, the task of such a handler, or of one
// of its descendants, is cancelled with its ancestors.
//
// For a transaction of pgx, use SubmitPgx.
func (j *Jobs) SubmitTx(ctx context.Context, tx *sql.Tx, t Task) (Ref, error) {
	return onlyRef(j.SubmitManyTx(ctx, tx, t))
}

// SubmitManyTx is SubmitTx for up to 10,000 tasks of 64 MiB in total, and returns their refs in the same order. It adds all of
// them to tx with one statement, or none. After the commit, the scheduler accepts or rejects each task separately.
//
// For a transaction of pgx, use SubmitManyPgx.
func (j *Jobs) SubmitManyTx(ctx context.Context, tx *sql.Tx, tasks ...Task) ([]Ref, error) {
	return j.submitTx(ctx, sqlQuery(tx), tasks)
}

// sqlQuery returns nil for nil.
func sqlQuery(tx *sql.Tx) rowQuery {
	if tx == nil {
		return nil
	}
	return func(ctx context.Context, query string, args []any, dest ...any) error {
		return tx.QueryRowContext(ctx, query, args...).Scan(dest...)
	}
}

func onlyRef(refs []Ref, err error) (Ref, error) {
	if err != nil {
		return "", err
	}
	return refs[0], nil
}

// atTask adds the position of the task to an error, if there are several tasks.
func atTask(tasks []Task, i int, err error) error {
	if err == nil || len(tasks) == 1 {
		return err
	}
	return fmt.Errorf("tasks[%d]: %w", i, err)
}

// prepareTx returns a prepared copy of the tasks, and the JSON of each.
func (j *Jobs) prepareTx(ctx context.Context, given []Task) (tasks []Task, texts []string, err error) {
	if len(given) > submitMax {
		return nil, nil, fail(ErrTooBig.Code, "the call has %d tasks, but the limit is %d", len(given), submitMax)
	}
	tasks, texts = append([]Task{}, given...), make([]string, len(given))
	size := 0
	for i := range tasks {
		if err = j.prepare(ctx, &tasks[i]); err == nil {
			err = j.checkInTx(ctx, &tasks[i])
		}
		if err == nil {
			texts[i], err = tasks[i].json()
		}
		if err != nil {
			return nil, nil, atTask(tasks, i, err)
		}
		if parent := j.parentInTx(ctx, &tasks[i]); parent != 0 {
			texts[i] = withParent(texts[i], parent)
		}
		if size += len(texts[i]) + len(tasks[i].Payload); size > frameMax && i > 0 {
			return nil, nil, fail(ErrTooBig.Code, "the tasks have more than %d bytes in total; use several calls", frameMax)
		}
	}
	return tasks, texts, nil
}

func (j *Jobs) submitTx(ctx context.Context, tx rowQuery, tasks []Task) ([]Ref, error) {
	if err := checkNotReplayed(ctx, "a submit in a transaction"); err != nil {
		return nil, err
	}
	tasks, texts, err := j.prepareTx(ctx, tasks)
	if err != nil {
		return nil, err
	}
	refs := make([]Ref, 0, len(tasks))
	if record := recorder(ctx); record != nil {
		if err := j.validateAll(ctx, tasks); err != nil {
			return nil, err
		}
		for _, t := range tasks {
			id, _ := record(t)
			refs = append(refs, Ref(fmt.Sprint(id)))
		}
		return refs, nil
	}
	if err := j.checkTx(ctx, tx, "SubmitTx", tasks); err != nil {
		return nil, err
	}
	if len(tasks) == 0 {
		return refs, nil
	}
	invalid := j.validateAll(ctx, tasks)
	if invalid != nil && len(tasks) > 1 { // PostgreSQL's error would not say which task is invalid.
		return nil, fmt.Errorf("SubmitTx: %w", invalid)
	}
	var joined string
	query, args := j.submitQuery(tasks, texts)
	if err := tx.inSavepoint(ctx, invalid, query, args, &joined); err != nil {
		return nil, fmt.Errorf("SubmitTx: %w", err)
	}
	if a := Current(ctx); a != nil {
		a.scope.noteTx(tx)
	}
	for _, ref := range strings.Split(joined, ",") {
		refs = append(refs, Ref(ref))
	}
	return refs, nil
}

// checkTx makes sure that the scheduler can create these tasks from tx. call names the function for errors.
func (j *Jobs) checkTx(ctx context.Context, tx rowQuery, call string, tasks []Task) error {
	if j == nil || j.cluster == nil {
		return fail(ErrUnsupported.Code, "%s needs a dtss:// scheduler with a PostgreSQL store", call)
	}
	if tx == nil {
		return fail(ErrInvalid.Code, "%s needs a transaction, but tx is nil", call)
	}
	if err := j.checkStore(ctx, tx, call); err != nil {
		return err
	}
	for i := range tasks {
		if err := j.checkCell(ctx, &tasks[i]); err != nil {
			return atTask(tasks, i, err)
		}
	}
	return nil
}

// rowStatement returns a query that adds one row to the outbox, from its JSON and its payload in hex, and returns the ref.
func (j *Jobs) rowStatement() string {
	return "SELECT " + j.schema() + ".submit($1::text::jsonb, decode($2, 'hex'))::text"
}

// submitQuery returns a query that submits the tasks in order, and returns their refs separated by commas. Its arguments are
// strings, because the drivers have no array type in common.
func (j *Jobs) submitQuery(tasks []Task, texts []string) (query string, args []any) {
	if len(tasks) == 1 {
		return j.rowStatement(), []any{texts[0], hex.EncodeToString(tasks[0].Payload)}
	}
	pairs := make([]string, len(tasks))
	for i := range tasks {
		pairs[i] = fmt.Sprintf(`[%s,"%x"]`, texts[i], tasks[i].Payload)
	}
	return "SELECT string_agg(ref::text, ',' ORDER BY n) FROM (SELECT n, " + j.schema() +
			".submit(pair -> 0, decode(pair ->> 1, 'hex')) AS ref " +
			"FROM jsonb_array_elements($1::text::jsonb) WITH ORDINALITY AS given (pair, n) ORDER BY n) AS submitted",
		[]any{"[" + strings.Join(pairs, ",") + "]"}
}

// Accepted waits until the scheduler has accepted a task of SubmitTx, and returns the task's ID. Call it after the commit.
//
// The error is a *RejectedError if the scheduler rejected the task. It is ErrNotFound if the transaction has not committed,
// or if the task's row has been pruned from the outbox.
func (j *Jobs) Accepted(ctx context.Context, db *sql.DB, ref Ref) (uint64, error) {
	return j.accepted(ctx, func(ctx context.Context, query string, args []any, dest ...any) error {
		tx, err := db.BeginTx(ctx, nil) // It keeps PgBouncer from changing the server in the middle of the query.
		if err != nil {
			return err
		}
		defer tx.Rollback()
		return tx.QueryRowContext(ctx, query, args...).Scan(dest...)
	}, ref)
}

func (j *Jobs) accepted(ctx context.Context, db rowQuery, ref Ref) (uint64, error) {
	for {
		id, err := j.outcome(ctx, db, ref)
		if id != 0 || err != nil {
			return id, err
		}
		select {
		case <-time.After(acceptedPoll):
		case <-ctx.Done():
			return 0, ctx.Err()
		case <-j.done:
			return 0, j.ended
		}
	}
}

// outcome returns 0 for a waiting row. The query uses aggregates because each driver has its own error for "no rows".
func (j *Jobs) outcome(ctx context.Context, db rowQuery, ref Ref) (uint64, error) {
	var found, uncommitted bool
	var id sql.NullInt64
	var reason sql.NullString
	query := "SELECT count(*) > 0, pg_current_xact_id_if_assigned() IS NOT NULL, max(task_id), " +
		"max(error) FILTER (WHERE processed_at IS NOT NULL) FROM " + j.schema() + ".submissions WHERE ref = $1::text::uuid"
	err := db(ctx, query, []any{string(ref)}, &found, &uncommitted, &id, &reason)
	switch {
	case err != nil && ctx.Err() != nil:
		return 0, ctx.Err()
	case err != nil:
		return 0, err
	case uncommitted:
		return 0, fail(ErrInvalid.Code, "cannot wait for submission %s in an open transaction; commit first", ref)
	case !found:
		return 0, fail(ErrNotFound.Code, "submission %s is not committed, or was pruned", ref)
	case reason.Valid:
		return 0, &RejectedError{ref, reason.String}
	}
	return uint64(id.Int64), nil
}

// schema returns the quoted name of the store's schema.
func (j *Jobs) schema() string {
	if j.options.Schema == "" {
		return `"dtss"`
	}
	return `"` + strings.ReplaceAll(j.options.Schema, `"`, `""`) + `"`
}

// checkStore makes sure that the scheduler will see what tx commits. Before the first connection, any store passes.
func (j *Jobs) checkStore(ctx context.Context, tx rowQuery, call string) error {
	var theirs string
	if err := tx(ctx, "SELECT "+j.schema()+".store_identity()", nil, &theirs); err != nil {
		return fmt.Errorf("%s: cannot use the PostgreSQL store in schema %s through tx: %w", call, j.schema(), err)
	}
	if j.neverConnected() {
		return nil
	}
	j.mu.Lock()
	j.usesTx = true
	ours, shared := hex.EncodeToString(j.identity), j.shared
	j.mu.Unlock()
	if !shared { // A copy in a SQLite file has the same identity.
		return fail(ErrUnsupported.Code, "%s needs a PostgreSQL store, but %s does not use one", call, j.path)
	}
	if theirs != ours {
		return fail(ErrInvalid.Code, "%s: schema %s of the transaction's database holds store %s, which %s does not use",
			call, j.schema(), theirs, j.path)
	}
	return nil
}

// withParent adds the member "parent" to the result of Task.json, which always has other members.
func withParent(task string, parent uint64) string {
	return fmt.Sprintf(`{"parent":%d,%s`, parent, task[len("{"):])
}

// json returns the task, without its payload, in the form that dtss.submit() takes.
func (t *Task) json() (string, error) {
	if err := t.checkEarly(); err != nil {
		return "", err
	}
	if err := t.eachText(checkUTF8); err != nil {
		return "", err
	}
	type retry struct {
		Attempts int    `json:"attempts_max,omitempty"`
		Backoff  uint64 `json:"backoff_ms_min,omitempty"`
		Max      uint64 `json:"backoff_ms_max,omitempty"`
	}
	start := ""
	if t.Delay > 0 {
		start = fmt.Sprintf("+%dms", ms(t.Delay))
	} else if !t.Start.IsZero() {
		start = t.Start.UTC().Format(time.RFC3339Nano)
	}
	rates := map[string]string{}
	for key, rate := range t.Rates {
		if rates[key] = fmt.Sprintf("%d/%dms", rate.Count, ms(rate.Period)); rate.Burst > 0 {
			rates[key] += fmt.Sprintf(":%d", rate.Burst)
		}
	}
	text, err := json.Marshal(struct {
		Name     string            `json:"name,omitempty"`
		Queue    string            `json:"queue,omitempty"`
		Key      string            `json:"key,omitempty"`
		Argv     []string          `json:"argv,omitempty"`
		Env      map[string]string `json:"env,omitempty"`
		Dir      string            `json:"cwd,omitempty"`
		Tags     []string          `json:"tags,omitempty"`
		Needs    map[string]uint64 `json:"resources,omitempty"`
		Labels   map[string]string `json:"labels,omitempty"`
		After    []uint64          `json:"after,omitempty"`
		Priority int               `json:"priority,omitempty"`
		Retry    retry             `json:"retry"`
		Timeout  uint64            `json:"timeout_ms,omitempty"`
		Start    string            `json:"not_before,omitempty"`
		Secrets  []string          `json:"secrets,omitempty"`
		Image    string            `json:"image,omitempty"`
		Pull     string            `json:"pull,omitempty"`
		Network  string            `json:"network,omitempty"`
		Volumes  []string          `json:"volumes,omitempty"`

		Entrypoint *string `json:"entrypoint,omitempty"`

		Headers      map[string]string `json:"headers,omitempty"`
		Concurrency  map[string]int    `json:"concurrency,omitempty"`
		Rates        map[string]string `json:"rate,omitempty"`
		Debounce     string            `json:"debounce,omitempty"`
		DebounceWait uint64            `json:"debounce_ms,omitempty"`
		DebounceMax  uint64            `json:"debounce_max_ms,omitempty"`
		FairKey      string            `json:"fair_key,omitempty"`
		PreferTags   []string          `json:"prefer_tags,omitempty"`
		AvoidTags    []string          `json:"avoid_tags,omitempty"`
		Unique       bool              `json:"unique,omitempty"`
		Strict       bool              `json:"strict,omitempty"`
		Allow        []string          `json:"allow,omitempty"`
		AfterRefs    []Ref             `json:"after_refs,omitempty"`
	}{t.Name, t.Queue, t.Key, t.Argv, t.Env, t.Dir, t.Tags, t.Needs, t.Labels, t.After, t.Priority,
		retry{t.Attempts, ms(t.Backoff), ms(t.maxBackoff())}, ms(t.Timeout), start, t.Secrets, t.Image, t.Pull, t.Network, t.Volumes,
		t.Entrypoint, t.Headers, t.Concurrency, rates, t.Debounce.Key, ms(t.Debounce.Wait), ms(t.Debounce.MaxWait),
		t.FairKey, t.PreferTags, t.AvoidTags, t.Unique, t.Strict, t.Allow, t.AfterRefs})
	return string(text), err
}
