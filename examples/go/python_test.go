// SPDX-License-Identifier: MIT

package dtss

import (
	"os"
	"os/exec"
	"strings"
	"testing"
)

const pythonWorker = `
import sys, dtss
from decimal import Decimal
q = dtss.open(sys.argv[1])
def bill(qty: int, price: Decimal, note="", discount: int = 0) -> str:
    return str(price * qty - discount)
for name in sys.argv[2:]:
    q.task(name=name)(bill)
q.task(name="nothing")(lambda: None)
@q.task(name="empty")
def empty(ids: list, names: dict, other): return repr((ids, names, other))
q.work(threads=1)
`

func TestCallingPython(t *testing.T) {
	if os.Getenv("DTSS_PYTHON") == "" {
		t.Skip("make check sets DTSS_PYTHON to the directory of the Python package")
	}
	type args = map[string]any
	store, long := newStore(t), strings.Repeat("é", 40)
	ctx, j := join(t, store)
	worker := exec.Command("python3", "-B", "-c", pythonWorker, store, "py.bill", long)
	worker.Env, worker.Stderr = append(os.Environ(), "PYTHONPATH="+os.Getenv("DTSS_PYTHON")), os.Stderr
	must(t, worker.Start())
	defer worker.Wait()
	defer worker.Process.Kill()
	check := func(task Task, in any, want string) Job[string] {
		t.Helper()
		job, err := Python[any, string](task).Submit(ctx, j, in)
		must(t, err)
		if got, err := job.Result(ctx, j); got != want || err != nil {
			t.Fatalf("%v: %q, %v", in, got, err)
		}
		return job
	}
	type call struct {
		Qty   int    `json:"qty"`
		Price string `json:"price"`
	}
	nothing, err := Python[args, *string](Task{Name: "nothing"}).Submit(ctx, j, nil)
	must(t, err)
	if got, err := nothing.Result(ctx, j); got != nil || err != nil {
		t.Error(got, err)
	}
	_, err = Job[string]{ID: nothing.ID}.Result(ctx, j)
	mentions(t, err, "string is null")
	check(Task{Name: "empty"}, args{"ids": []int(nil), "names": args(nil), "other": nil}, "([], {}, None)")
	check(Task{Name: long}, call{2, "19.99"}, "39.98")
	first := check(Task{Name: "py.bill"}, call{2, "19.99"}, "39.98")
	check(Task{Name: "py.bill"}, args{"discount": 1, "price": first, "qty": 2}, "78.96")

	unique := Task{Name: "py.bill", Key: "k", Unique: true}
	_, err = Python[args, string](unique).Submit(ctx, j, args{"removed": 1})
	must(t, err)
	check(unique, call{1, "5"}, "5")
}

func TestAPythonCallNeedsNamedArguments(t *testing.T) {
	for _, in := range []any{1, []int{1}, Job[int]{ID: 1}, map[string]int{"a,b": 1}} {
		_, err := Python[any, any](Task{Name: "f"}).Task(in)
		mentions(t, err, "name")
	}
}
