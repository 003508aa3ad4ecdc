// SPDX-License-Identifier: MIT

package dtss

import "context"

// The interfaces in this file are generic because a method's result type must match exactly, and each major version of pgx
// has its own type Row.

// PgxRow is the part of pgx.Row that this package uses.
type PgxRow interface {
	Scan(dest ...any) error
}

// A PgxPool is a *pgxpool.Pool or a *pgx.Conn of pgx v4 or v5. R is pgx.Row.
type PgxPool[R PgxRow] interface {
	QueryRow(ctx context.Context, sql string, args ...any) R
}

// A PgxTx is a pgx.Tx of pgx v4 or v5. R is pgx.Row.
type PgxTx[R PgxRow] interface {
	PgxPool[R]
	Commit(ctx context.Context) error // It is never called, but keeps a pool from passing for a transaction.
}

// SubmitPgx is Jobs.SubmitTx for a transaction of pgx. Before Go 1.21, write SubmitPgx[pgx.Row].
func SubmitPgx[R PgxRow](ctx context.Context, j *Jobs, tx PgxTx[R], t Task) (Ref, error) {
	return onlyRef(SubmitManyPgx[R](ctx, j, tx, t))
}

// SubmitManyPgx is Jobs.SubmitManyTx for a transaction of pgx. Before Go 1.21, write SubmitManyPgx[pgx.Row].
func SubmitManyPgx[R PgxRow](ctx context.Context, j *Jobs, tx PgxTx[R], tasks ...Task) ([]Ref, error) {
	if tx == nil {
		return j.submitTx(ctx, nil, tasks)
	}
	return j.submitTx(ctx, pgxQuery[R](tx), tasks)
}

// SendPgx is Jobs.SendTx for a transaction of pgx. Before Go 1.21, write SendPgx[pgx.Row].
func SendPgx[R PgxRow](ctx context.Context, j *Jobs, tx PgxTx[R], to Recipient, m Message) error {
	if tx == nil {
		return j.sendTx(ctx, nil, to, m)
	}
	return j.sendTx(ctx, pgxQuery[R](tx), to, m)
}

// AcceptedPgx is Jobs.Accepted for a pool or a connection of pgx. Before Go 1.21, write AcceptedPgx[pgx.Row].
func AcceptedPgx[R PgxRow](ctx context.Context, j *Jobs, db PgxPool[R], ref Ref) (uint64, error) {
	if _, isTx := db.(PgxTx[R]); isTx || db == nil {
		return 0, fail(ErrInvalid.Code, "AcceptedPgx needs a pool or a connection, not %T", db)
	}
	return j.accepted(ctx, pgxQuery(db), ref)
}

func pgxQuery[R PgxRow](db PgxPool[R]) rowQuery {
	return func(ctx context.Context, query string, args []any, dest ...any) error {
		return db.QueryRow(ctx, query, args...).Scan(dest...)
	}
}
