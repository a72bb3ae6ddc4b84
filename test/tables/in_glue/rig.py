"""Checks the imitation of Glue without Sluice, so that a failure of another check is not its fault."""

import concurrent.futures
import os
from typing import Any

import boto3
import botocore.config
import botocore.exceptions

from in_glue.lake import NULL, Lake, Table, require_equal
from in_glue.server import Call, GlueError, Hold, Object


def check_trino_alone(lake: Lake) -> None:
    table = Table(lake, "events", {"city": "varchar"}).create()
    table.insert(table.new_rows([("x/y",), ("50%",), (None,), ("gone",)]))
    table.require_in_trino("an insert")
    require_equal(set(table.partitions()), {("x/y",), ("50%",), (NULL,), ("gone",)}, "the values in Glue")
    table.insert(table.new_rows([("x/y",), ("new",)]))
    table.require_in_trino("an insert into an old partition")
    table.unregister("gone")
    table.register_elsewhere("far")
    table.require_in_trino("a dropped and an added partition")


def check_limits_and_faults_of_the_server(lake: Lake) -> None:
    table = Table(lake, "events", {"city": "varchar"}).create()
    once = botocore.config.Config(retries={"total_max_attempts": 1})
    client = boto3.client("glue", os.environ["AWS_REGION"], config=once)

    def call(method: str, **request: Any) -> Any:
        try:
            return getattr(client, method)(DatabaseName="db", **request)
        except botocore.exceptions.ClientError as error:
            return error.response["Error"]["Code"]

    def batch(size: int) -> list[Object]:
        return [{"Values": [str(number)], "StorageDescriptor": {"Location": table.location}} for number in range(size)]

    def create(size: int) -> Any:
        return call("batch_create_partition", TableName="events", PartitionInputList=batch(size))

    def faults(call: Call) -> Object:
        if call.number == 1:
            raise GlueError("ThrottlingException")
        return call.forward_except("InternalServiceException", lambda values: values == ["1"])

    require_equal(create(101), "ValidationException", "a large batch")
    deleted = call("batch_delete_partition", TableName="events", PartitionsToDelete=[{"Values": ["0"]}] * 26)
    require_equal(deleted, "ValidationException", "a large batch of deletions")
    with lake.glue.hooked(faults) as counts:
        require_equal(create(2), "ThrottlingException", "a throttled call")
        require_equal([error["PartitionValues"] for error in create(2)["Errors"]], [["1"]], "the errors in a batch")
    require_equal(counts, {"BatchCreatePartition": 2}, "the calls")

    hold = Hold("BatchCreatePartition")
    with lake.glue.hooked(hold), concurrent.futures.ThreadPoolExecutor() as pool:
        answer = pool.submit(create, 2)
        hold.arrived.wait()
        meanwhile = list(table.partitions())
        hold.release()
    require_equal(meanwhile, [("0",)], "the partitions while a call is held")
    require_equal(
        answer.result()["Errors"][0]["ErrorDetail"]["ErrorCode"], "AlreadyExistsException", "a second creation"
    )

    update = {"TableInput": {"Name": "events"}, "VersionId": table.in_glue()["VersionId"]}
    call("update_table", **update)
    require_equal(call("update_table", **update), "ConcurrentModificationException", "an update of an old version")
