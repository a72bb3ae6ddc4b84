# sluice:part python
"""Credentials as an argument reach the store, and nothing else."""

from __future__ import annotations

import json
import subprocess

import pyarrow as pa
import pyarrow.parquet as pq
import pytest
from pyarrow import fs
from test_cluster import S3_SERVER, s3  # noqa: F401

import sluice
from sluice._storage import environment

TABLE = pa.table({"id": [1, 2, 3]})


@pytest.mark.skipif(not S3_SERVER.exists(), reason="needs the S3 server: make tool-versitygw")
@pytest.mark.parametrize("spell", [str.upper, str.lower, lambda name: name.lower().removeprefix("aws_")])
def test_a_bucket_with_storage_options(s3, spell, monkeypatch, tmp_path):  # noqa: F811
    for name, value in s3.items():
        monkeypatch.setenv(name, value)
    for name in ("AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY", "AWS_SESSION_TOKEN"):
        monkeypatch.setenv(name, "of-another-account")
    monkeypatch.setenv("AWS_EC2_METADATA_DISABLED", "true")
    names = ("AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY", "AWS_REGION", "AWS_ENDPOINT_URL")
    access = {"storage_options": {spell(name): s3[name] for name in names} | {spell("AWS_ALLOW_HTTP"): "true"}}
    commands, popen = [], subprocess.Popen
    monkeypatch.setattr(subprocess, "Popen", lambda command, **more: commands.append(command) or popen(command, **more))
    key = f"lake/{tmp_path.name}"
    out = f"s3://{key}"

    receipts = [sluice.write_dataset(TABLE, out, mode="append", **access) for _ in range(2)]
    receipts += [sluice.compact(out, **access), sluice.repartition(out, tmp_path / "copy", n=1, **access)]
    receipts += [sluice.status(out, **access), sluice.plan(out, tmp_path / "plan", n=1, **access), sluice.gc(out, **access)]
    assert sluice.verify(out, tmp_path / "copy", **access)
    assert sluice.read(out, **access).num_rows == 6

    store = fs.S3FileSystem(
        access_key=s3[names[0]], secret_key=s3[names[1]], region="us-east-1", endpoint_override=s3[names[3]]
    )
    assert sorted(pq.read_table(key, filesystem=store)["id"].to_pylist()) == [1, 1, 2, 2, 3, 3]
    assert s3["AWS_SECRET_ACCESS_KEY"] not in json.dumps([commands, receipts])
    with pytest.raises(sluice.SluiceError):
        sluice.read(out)


@pytest.mark.parametrize(
    ("options", "problem"),
    [
        ({"aws_profile": "hidden"}, "'aws_profile' is not supported"),
        ({"aws_secret_access_key": "hidden"}, "needs aws_access_key_id"),
        ({"region": "a", "aws_region": "hidden"}, "given twice"),
        ({"account_name": "a", "endpoint": "hidden"}, "only for S3"),
        ({"endpoint_url": "http://127.0.0.1/hidden", "allow_http": "false"}, "no TLS"),
        ({"aws_conditional_put": "dynamo:hidden"}, "only as 'etag'"),
        ({"AWS_S3_LOCKING_PROVIDER": "hidden"}, "not supported"),
        ({"aws_sse_customer_key_base64": "hidden"}, "not supported"),
        ({"aws_skip_signature": "true"}, "only as 'false'"),
    ],
)
def test_other_options_are_refused_without_their_values(out, options, problem):
    with pytest.raises(sluice.InvalidJobError, match=problem) as refusal:
        sluice.write_dataset(TABLE, out, storage_options=options)
    assert "hidden" not in str(refusal.value)


def test_keys_that_only_tune_change_nothing_and_addressing_is_passed_on():
    tuning = {"aws_conditional_put": "etag", "timeout": "60s", "max_retries": 3, "AWS_S3_ALLOW_UNSAFE_RENAME": "true"}
    assert environment(tuning, ["read"]) == environment(None, ["read"])
    env = environment({"aws_virtual_hosted_style_request": True, "aws_request_payer": "true"}, ["read"])
    assert (env["AWS_VIRTUAL_HOSTED_STYLE_REQUEST"], env["AWS_REQUEST_PAYER"]) == ("True", "requester")


@pytest.mark.parametrize("prefix", ["aws_", "AWS_", ""])
def test_encryption_is_passed_on(prefix):
    env = environment({f"{prefix}server_side_encryption": "aws:kms", f"{prefix}sse_kms_key_id": "alias/Pay"}, ["compact"])
    assert (env["AWS_SERVER_SIDE_ENCRYPTION"], env["AWS_SSE_KMS_KEY_ID"]) == ("aws:kms", "alias/Pay")


def test_a_cluster_is_refused(out, monkeypatch):
    with pytest.raises(sluice.InvalidJobError, match="a cluster uses its own credentials"):
        sluice.write_dataset(TABLE, out, coordinator="127.0.0.1:1", storage_options={"region": "a"})
    monkeypatch.setenv("SLUICE_COORDINATOR", "127.0.0.1:1")
    with pytest.raises(sluice.InvalidJobError, match="a cluster uses its own credentials"):
        sluice.compact(out, storage_options={"region": "a"})


def test_an_account_of_azure_gets_no_key_of_the_environment(monkeypatch):
    monkeypatch.setenv("AZURE_STORAGE_KEY", "of-another-account")
    env = environment({"account_name": "lake", "sas_token": "sig"}, ["read"])
    assert (env["AZURE_STORAGE_ACCOUNT"], env["AZURE_STORAGE_SAS_TOKEN"]) == ("lake", "sig")
    assert "AZURE_STORAGE_KEY" not in env
