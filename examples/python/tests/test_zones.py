# SPDX-License-Identifier: MIT
"""The time zone of a datetime is carried along. make check-values runs this on other Pythons."""
import dataclasses
import json
from datetime import datetime, time, timedelta, timezone, tzinfo
from typing import Any, Dict, List, Optional, Tuple, Union

import pytest

import dtss
from test_changed_values import fails, replaying, taking
from test_convert import echo_of, exact
from test_ordinary_values import arrivals
from test_values import finish, foreign, returning

ZoneInfo = pytest.importorskip("zoneinfo").ZoneInfo
pytestmark = pytest.mark.filterwarnings("error::RuntimeWarning")
BERLIN = ZoneInfo("Europe/Berlin")
EVE = datetime(2027, 3, 27, 9, tzinfo=BERLIN)  # Summer time starts in the following night.
LONDON, FIXED = EVE.astimezone(ZoneInfo("Europe/London")), EVE.astimezone(timezone(timedelta(hours=1)))
REPEATED, SKIPPED = datetime(2027, 10, 31, 2, 30, fold=1, tzinfo=BERLIN), datetime(2027, 3, 28, 2, 30, tzinfo=BERLIN)
TEXT = "2027-03-27T09:00:00+01:00[Europe/Berlin]"
Visit = dataclasses.make_dataclass("Visit", [("at", datetime), ("note", str)])


def test_a_day_later_it_is_still_nine(memory):
    for got in arrivals(memory, datetime, EVE):
        assert (got + timedelta(days=1)).isoformat() == "2027-03-28T09:00:00+02:00"


@pytest.mark.parametrize("annotation, value", [
    (List[datetime], [EVE, FIXED, LONDON, LONDON, REPEATED, SKIPPED]), (Union[str, datetime], EVE),
    (Dict[datetime, Optional[datetime]], {EVE: LONDON}), (Tuple[str, Visit], (EVE.isoformat(), Visit(EVE, TEXT)))])
def test_nested_datetimes_keep_their_zones(memory, annotation, value):
    assert exact(arrivals(memory, annotation, value)) == exact([value] * 4)


def test_the_datetimes_of_a_model_keep_their_zones(memory, pydantic):
    Inner = pydantic.create_model("Inner", at=(Tuple[datetime, ...], ...), note=(str, ...))
    Outer = pydantic.create_model("Outer", utc=(datetime, ...), local=(datetime, ...), days=(Dict[str, Inner], ...))
    value = Outer(utc=EVE.astimezone(timezone.utc), local=LONDON, days={"a": Inner(at=(EVE, REPEATED), note=TEXT)})
    for got in arrivals(memory, Outer, value):
        assert exact([got.local, got.days["a"].at, got.days["a"].note]) == exact([LONDON, (EVE, REPEATED), TEXT])
        assert got.utc.tzinfo.utcoffset(None) == timedelta(0)


def test_the_keys_of_a_dict_in_a_model_keep_their_zones(memory, pydantic):
    if pydantic.VERSION.startswith("1."):
        pytest.skip("Pydantic 1 cannot write such keys")
    Series = pydantic.create_model("Series", prices=(Dict[datetime, int], ...))
    for got in arrivals(memory, Series, Series(prices={EVE: 1, REPEATED: 2})):
        assert exact(list(got.prices.items())) == exact([(EVE, 1), (REPEATED, 2)])


def test_a_replayed_step_and_a_result_without_an_annotation_keep_the_zone(memory):
    assert finish(replaying(memory, datetime, EVE, datetime).submit()) == repr(EVE)
    first = returning(memory, Any, EVE).submit()
    assert finish(taking(memory, datetime).submit(first)) == repr(first.result_as(datetime)) == repr(EVE)
    assert json.loads(memory.job(first.id, raw=True).result()) == TEXT + "[_dtss=1]"


def test_the_payload_has_no_zone_so_that_keys_match_the_jobs_of_0_9(on_file):
    seen = []
    take, payload = taking(on_file, datetime), b'{"value":"2027-03-27T09:00:00+01:00"}'
    on_file.around(lambda call, proceed: seen.append(call.headers) or proceed())
    old = foreign(on_file, "take0(value)", payload, "dtss:typed", key="k", headers={"dtss-converted": "value"},
                  allow=["ignored_field", "value_changed"])
    assert take.options(key="k").submit(EVE).id == old.id
    new = take.submit(EVE)
    assert (new.info().payload, new.info().headers["dtss-zones"]) == (payload, '{"value":[["Europe/Berlin",1]]}')
    assert (finish(new), finish(old), seen) == (repr(EVE), repr(FIXED), [{}, {}])


def test_a_zone_that_the_worker_lacks_fails_the_job(on_file):
    taking(on_file, datetime)
    payload = json.dumps({"value": TEXT.replace("Berlin", "Atlantis")}).encode()
    fails(foreign(on_file, "take0(value)", payload), "the time zone Europe/Atlantis is unknown")


def test_a_zone_that_cannot_be_carried_is_an_error(memory):
    class Nameless(tzinfo):
        def utcoffset(self, when): return when and timedelta(hours=1)
        def dst(self, when): return None

    for value in EVE.replace(tzinfo=Nameless()), time(9, tzinfo=BERLIN):
        take = taking(memory, type(value))
        with pytest.raises(dtss.Error, match="argument value .* would lose its time zone; use UTC"):
            take.submit(value)
        fails(take.submit(returning(memory, Any, value).submit()), "would lose its zone")
    with pytest.raises(dtss.Error, match="argument value: the names of the time zones take more than"):
        echo_of(memory, List[datetime]).submit([EVE, LONDON] * 500)


def test_a_reader_that_wants_no_datetime_gets_only_the_offset(on_file, pydantic):
    """This is how Go sends a time, beside a string of the program's own."""
    Times = pydantic.create_model("Times", at=(str, ...), note=(str, ...))
    expected = {"at": EVE.isoformat(), "note": TEXT}
    stored = json.dumps({"at": TEXT + "[_dtss=1]", "note": TEXT}).encode()
    finish(made := on_file.task(name="go", raw=True)(lambda payload: stored).submit(b""))
    del on_file.tasks["go"]
    source = on_file.job(made.id)
    assert source.result() == source.result_as(Dict[str, str]) == expected
    assert dict(source.result_as(Times)) == expected
    assert finish(on_file.task(name="read")(lambda value: value).submit(source)) == expected
    headers = {"dtss-nil": "empty", "dtss-zones": '{"value":[["Europe/Berlin",1]]}'}
    payload = json.dumps({"value": expected}).encode()
    assert finish(foreign(on_file, "read(value)", payload, headers=headers)) == expected
