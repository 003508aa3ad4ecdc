# SPDX-License-Identifier: MIT
"""The faults, addresses and credentials of S3, against a mock."""
import collections
import json
import os
import subprocess
import time

import pytest

from harness import until
from installation import Client, manifest_of
from s3_mock import REGION, S3Mock


@pytest.fixture
def mock(site):
    with S3Mock(page_size=2) as mock:
        yield mock
        for member in site.all:
            if member.process:
                member.stop()


def start(site, mock):
    """Start a scheduler, and wait for the end of its first cleanup."""
    api = Client(site.scheduler(mock).start())
    api.gc()
    return api


def keep_uploads(api, count):
    """Submit held tasks with one upload each, and return the contents of the uploads."""
    contents = [b"%d" % i for i in range(count)]
    for data in contents:
        api.submit("true", uploads=api.upload(data), hold=True)
    return contents


def use_profile(site, mock, config="", credentials=""):
    del mock.env["AWS_ACCESS_KEY_ID"], mock.env["AWS_SECRET_ACCESS_KEY"]
    (site.path / ".aws").mkdir()
    (site.path / ".aws/config").write_text(config)
    (site.path / ".aws/credentials").write_text(credentials)


def test_a_truncated_listing_removes_nothing(site, mock):
    mock.page_size, api = 1000, start(site, mock)
    keep_uploads(api, 4)
    api.upload(b"unused")
    before, mock.only = mock.find(), "/refs/$"
    with mock.fault("truncated_listing"):
        status, response = api.call("POST", "/files/gc?age_ms=0")
    assert mock.find() == before
    assert status == 503 and "incomplete listing" in response["error"]
    assert api.gc()["removed"] == 2


def test_an_empty_page_is_followed(site, mock):
    api = start(site, mock)
    contents = keep_uploads(api, 3)
    api.upload(b"unused")
    with mock.fault("empty_page"):
        assert api.gc()["removed"] == 2
    assert mock.hits["empty_page"] and all(map(mock.copies, contents))


@pytest.mark.parametrize("fault", ["unavailable", "truncated_listing"])
def test_a_cleanup_retries_each_request(site, mock, fault):
    api = start(site, mock)
    contents = keep_uploads(api, 10)
    for i in range(10):
        api.upload(b"unused %d" % i)
    with mock.fault(fault, 0.1):
        assert api.gc()["removed"] == 20
    assert mock.hits[fault] and all(map(mock.copies, contents))


def test_errors_name_their_cause(site, mock):
    api = start(site, mock)
    api.send(b"stored")
    with mock.fault("no_delete_permission"):
        assert "s3:DeleteObject" in api.gc(500) and "s3:DeleteObject" in api.member.log()
    # Permanent errors come first: an outage starts a storage check, which refuses uploads if it meets one.
    for fault, status, cause in [
        ("wrong_region", 500, f"the bucket is in {REGION}"), ("no_list_permission", 500, "s3:ListBucket"),
        ("unavailable", 503, "SlowDown"), ("expired_token", 503, "credentials have expired"),
        ("clock_skew", 503, "scheduler's clock"), ("full", 507, "StorageFull"),
        ("quota_ceph", 507, "the bucket is full"), ("quota_minio", 507, "the bucket is full"),
    ]:
        with mock.fault(fault):
            for error in api.send(b"new", status), api.post("/files/uploads", manifest_of(b"stored"), status):
                assert cause in error and "check the scheduler's AWS" not in error and mock.location not in error


def test_a_denial_shows_the_message_of_the_service(site, mock):
    api = start(site, mock)
    with mock.fault("no_key_permission"):
        error = api.send(b"new", 500)
    assert "kms:GenerateDataKey" in error and "s3:PutObject" not in error


def test_an_old_libcurl_is_named_instead_of_the_credentials(site, mock):
    source = """#include <curl/curl.h>
        curl_version_info_data *curl_version_info(CURLversion age)
        { static curl_version_info_data old = { .version = "7.81.0", .version_num = 0x075100 }; return &old; }"""
    subprocess.run(["cc", "-shared", "-fPIC", "-xc", "-", "-o", site.path / "old.so"],
                   input=source, text=True, check=True)
    mock.env.update(LD_PRELOAD=str(site.path / "old.so"),
                    ASAN_OPTIONS=os.environ.get("ASAN_OPTIONS", "") + ":verify_asan_link_order=0")
    api = start(site, mock)
    with mock.fault("wrong_signature"):
        error = api.send(b"new", 500)
    assert "libcurl 7.88" in error and "7.81.0" in error and "credentials" not in error


def test_the_endpoint_of_a_services_section(site, mock):
    url = mock.env.pop("AWS_ENDPOINT_URL")
    mock.env.update(https_proxy=url, no_proxy="127.0.0.1")  # Even if the section is ignored, no request leaves.
    other = f"  endpoint_url = {url}/wrong\n"
    use_profile(site, mock, f"[services own]\nsqs =\n{other}s3 =\n  endpoint_url = {url}\nsts =\n{other}"
                f"[services other]\ns3 =\n{other}[default]\nservices = own\n",
                "[default]\naws_access_key_id = test\naws_secret_access_key = secret\n")
    start(site, mock).upload(b"data")
    assert mock.copies(b"data")


def test_the_storage_check_lists(site, mock):
    start(site, mock).member.stop()
    mock.faults["no_list_permission"] = 1
    api = Client(site.scheduler(mock).start())
    until(lambda: api.call("GET", "/files?upload=1")[0] != 200, "uploads are refused")
    assert "s3:ListBucket" in api.call("GET", "/files?upload=1")[1]["error"]


def test_equal_objects_are_written_once_and_with_md5(site, mock):
    mock.object_lock, api = True, start(site, mock)
    api.upload(b"data")
    for key in mock.keys():  # They stay recent, however slow the machine is.
        mock.objects[mock.prefix + key] = mock.objects[mock.prefix + key][0], time.time() + 3600
    api.upload(b"data")
    writes = collections.Counter(request.key for request in mock.requests if request.method == "PUT")
    assert [writes[mock.prefix + key] for key in mock.find()] == [1] * 4


def test_an_endpoint_without_a_scheme_uses_https(site, mock):
    mock.env["AWS_ENDPOINT_URL"] = f"127.0.0.1:{mock.port}"
    error = Client(site.scheduler(mock).start()).send(b"x", 503)
    assert "HTTPS" in error and "with http://" in error
    assert not mock.requests


def test_an_explicit_https_endpoint_gets_no_advice(site, mock):
    mock.env["AWS_ENDPOINT_URL"] = f"https://127.0.0.1:{mock.port}"
    error = Client(site.scheduler(mock).start()).send(b"x", 503)
    assert "HTTPS" in error and "http://" not in error


@pytest.mark.parametrize("host, style", [("bucket.localhost", "auto"), ("localhost", "virtual"), ("localhost", "typo")])
def test_a_service_that_expects_the_bucket_in_the_path(site, mock, host, style):
    mock.env["AWS_ENDPOINT_URL"], mock.has_virtual_hosts = f"http://{host}:{mock.port}", False
    (site.path / ".aws").mkdir()
    (site.path / ".aws/config").write_text(f"[default]\ns3 =\n  addressing_style = {style}\n")
    api = start(site, mock)
    api.upload(b"data")
    assert mock.copies(b"data") and api.gc()["removed"] == 2


def test_a_listing_may_use_any_notation_of_xml(site, mock):
    def rewritten(*arguments):
        status, xml, headers = plain(*arguments)
        for old, new in (b"&amp;+", b"&#38;&#x2B;"), (b"<Size>", b'<Owner a="b"/>\n<ETag>&quot;</ETag >\n<Size>'):
            xml = xml.replace(old, new)
        return status, xml, headers

    plain, mock.list = mock.list, rewritten
    api = start(site, mock)
    contents = keep_uploads(api, 5)
    api.upload(b"unused")
    assert api.gc()["removed"] == 2 and all(map(mock.copies, contents))


@pytest.mark.parametrize("host, config", [("bucket.localhost", ""),
                                          ("localhost", "[default]\ns3 =\n  addressing_style = virtual\n")])
def test_virtual_host_addresses(site, mock, host, config):
    mock.env["AWS_ENDPOINT_URL"] = f"http://{host}:{mock.port}"
    use_profile(site, mock, config, "\ufeff[default]\r\naws_access_key_id = test\r\naws_secret_access_key = secret\r\n")
    api = start(site, mock)
    api.upload(b"data")
    assert mock.copies(b"data") and api.gc()["removed"] == 2
    assert {request.host for request in mock.requests} == {f"bucket.localhost:{mock.port}"}


def test_the_credentials_file_is_read_again(site, mock):
    text = "[default]\naws_access_key_id=wrong\n[work]\n# note\naws_access_key_id = %s\naws_secret_access_key=s\n"
    use_profile(site, mock, credentials=text % "test")
    mock.env["AWS_PROFILE"] = "work"
    api = start(site, mock)
    mock.access_keys = {"renewed"}
    assert "expired" in api.send(b"x", 503)
    until(lambda: "credentials have expired" in api.dtss("cluster", "status"), "the status reports the outage")
    (site.path / ".aws/credentials").write_text(text % "renewed")
    until(lambda: "expired" not in api.dtss("cluster", "status"), "the status reports no outage")
    until(lambda: api.call("POST", "/files/gc")[0] == 200, "the new credentials are used")


def test_no_upload_fails_when_the_keys_are_rotated(site, mock):
    text = "[default]\naws_access_key_id = %s\naws_secret_access_key = s\n"
    use_profile(site, mock, credentials=text % "test")
    mock.unknown_key = 403, "InvalidAccessKeyId", "The AWS Access Key Id you provided does not exist in our records."
    api = start(site, mock)
    api.send(b"before")
    (site.path / ".aws/credentials").write_text(text % "rotated")
    mock.access_keys = {"rotated"}
    api.send(b"after")
    assert mock.copies(b"after")


def test_a_credential_process_is_run_again(site, mock):
    def issue(key, seconds):
        expiry = time.strftime("%Y-%m-%dT%H:%M:%S.5+01:00", time.gmtime(time.time() + 3600 + seconds))
        (site.path / "next.json").write_text(json.dumps({
            "Version": 1, "AccessKeyId": key, "SecretAccessKey": "s", "SessionToken": "t", "Expiration": expiry}))
        (site.path / "next.json").rename(site.path / "the keys.json")

    use_profile(site, mock, f'[profile work]\ncredential_process = cat "{site.path}/the keys.json"\n')
    mock.env["AWS_PROFILE"], mock.access_keys = "work", {"first", "second"}
    api = Client(site.scheduler(mock).start())
    error = api.send(b"x", 503)
    assert "credential_process has exited with status 1" in error and "the keys.json" not in error
    assert "credential_process has failed: cat: " in api.member.log()
    issue("first", 2)
    until(lambda: api.call("POST", "/files/gc")[0] == 200, "the process succeeds")
    issue("second", 3600)
    until(lambda: api.gc() and mock.requests[-1].access_key == "second", "the credentials are renewed")
    assert all(request.status != 400 for request in mock.requests)


def test_tasks_wait_for_new_credentials(site, mock):
    api = site.serve(mock)
    upload = api.upload(b"data")
    with mock.fault("expired_token"):
        task = api.submit("true", uploads=upload, artifacts=["data"])
        until(lambda: mock.hits["expired_token"] > 5, "a transfer has failed")
    api.wait(task)
    assert api.artifact(task) == b"data"
