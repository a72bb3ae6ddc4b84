"""Passes `storage_options` to the binary in its environment, so that no command line, receipt or journal has them."""

from __future__ import annotations

import os
import re
from collections.abc import Sequence

from sluice._errors import InvalidJobError
from sluice._keys import Storage

# The variable of the binary for each key, with the spellings that Polars and deltalake accept.
_SPELLINGS = {
    "AWS_ACCESS_KEY_ID": "aws_access_key_id access_key_id",
    "AWS_SECRET_ACCESS_KEY": "aws_secret_access_key secret_access_key",
    "AWS_SESSION_TOKEN": "aws_session_token aws_token session_token token",
    "AWS_REGION": "aws_region region aws_default_region default_region",
    "AWS_ENDPOINT_URL": "aws_endpoint_url aws_endpoint endpoint_url endpoint",
    "AWS_VIRTUAL_HOSTED_STYLE_REQUEST": "aws_virtual_hosted_style_request virtual_hosted_style_request",
    "AWS_REQUEST_PAYER": "aws_request_payer request_payer",
    "AWS_SERVER_SIDE_ENCRYPTION": "aws_server_side_encryption server_side_encryption",
    "AWS_SSE_KMS_KEY_ID": "aws_sse_kms_key_id sse_kms_key_id",
    "AZURE_STORAGE_ACCOUNT": "azure_storage_account_name account_name",
    "AZURE_STORAGE_KEY": "azure_storage_account_key azure_storage_access_key account_key access_key",
    "AZURE_STORAGE_SAS_TOKEN": "azure_storage_sas_token azure_storage_sas_key sas_token sas_key",
    "GOOGLE_APPLICATION_CREDENTIALS": "google_application_credentials google_service_account service_account "
    "google_service_account_path service_account_path",
}
_VARIABLES = {key: variable for variable, keys in _SPELLINGS.items() for key in keys.split()}

# Both libraries need this key next to an endpoint without TLS.
_ALLOW_HTTP = ("aws_allow_http", "allow_http")

# These keys change neither which objects are read or written, nor by whom. Most also exist with the name of a store.
_TUNING = """timeout connect_timeout read_timeout pool_idle_timeout pool_max_idle_per_host user_agent http1_only
    http2_only http2_keep_alive_interval http2_keep_alive_timeout http2_keep_alive_while_idle http2_max_frame_size
    randomize_addresses max_retries retry_timeout retry_timeout_ms retry_init_backoff_ms retry_max_backoff_ms
    retry_base_multiplier backoff_config.init_backoff backoff_config.max_backoff backoff_config.base file_cache_ttl
    object_store_concurrency_limit unsigned_payload disable_tagging disable_bulk_delete checksum_algorithm
    s3_allow_unsafe_rename"""

# The values with which a key asks for what Sluice always does. Other values would change identity or locking.
_FALSE = ("false", "0")
_ALWAYS = {
    "conditional_put": ("etag",),
    "copy_if_not_exists": ("multipart",),
    "skip_signature": _FALSE,
    "allow_invalid_certificates": _FALSE,
    "use_emulator": _FALSE,
}

# A variable is incomplete without another one.
_NEEDS = {
    "AWS_ACCESS_KEY_ID": "AWS_SECRET_ACCESS_KEY",
    "AWS_SECRET_ACCESS_KEY": "AWS_ACCESS_KEY_ID",
    "AWS_SESSION_TOKEN": "AWS_ACCESS_KEY_ID",
    "AZURE_STORAGE_KEY": "AZURE_STORAGE_ACCOUNT",
    "AZURE_STORAGE_SAS_TOKEN": "AZURE_STORAGE_ACCOUNT",
}

# The variables of the environment that would be mixed with a given one, or have precedence over it.
_REPLACES = {
    "AWS_ACCESS_KEY_ID": "AWS_SESSION_TOKEN",
    "AWS_ENDPOINT_URL": "AWS_ENDPOINT_URL_S3 AWS_IGNORE_CONFIGURED_ENDPOINT_URLS",
    "AZURE_STORAGE_ACCOUNT": "AZURE_STORAGE_KEY AZURE_STORAGE_SAS_TOKEN AZURE_STORAGE_CONNECTION_STRING "
    "AZURE_STORAGEBLOB_CONNECTIONSTRING",
}

# The commands that SLUICE_COORDINATOR sends to a cluster.
_CLUSTER_VERBS = ("repartition", "convert", "compact", "delete", "keep", "query")


def environment(storage: Storage | None, args: Sequence[str]) -> dict[str, str]:
    """Returns the environment of the call of the binary with these arguments."""
    if not storage:
        return dict(os.environ)
    launches = any(a.startswith("--launch=") for a in args)  # a launcher inherits the environment
    by_variable = args[0] in _CLUSTER_VERBS and not launches and os.environ.get("SLUICE_COORDINATOR", "").strip()
    if by_variable or any(a.startswith("--coordinator=") for a in args):
        raise InvalidJobError(
            "storage_options: a cluster uses its own credentials, and is sent none: "
            "remove storage_options, or run the job here, without coordinator and SLUICE_COORDINATOR"
        )
    given = _variables(storage)
    replaced = {name for variable in given for name in _REPLACES.get(variable, "").split()}
    return {name: value for name, value in os.environ.items() if name not in replaced} | given


def _variables(storage: Storage) -> dict[str, str]:
    """Returns the variables for the options. No message contains a value."""
    options = {key.lower(): str(value) for key, value in storage.items() if value is not None and value != ""}
    forbids_http = [key for key in _ALLOW_HTTP if options.pop(key, "true").lower() not in ("true", "1")]
    given: dict[str, str] = {}
    for key in sorted(options, key=lambda k: "default" in k):  # a region has precedence over a default region
        if _changes_nothing(key, options[key]):
            continue
        if key not in _VARIABLES:
            usual = ", ".join(keys.split()[0] for keys in _SPELLINGS.values())
            raise InvalidJobError(f"storage_options: the key {key!r} is not supported: the keys are {usual}")
        if given.setdefault(_VARIABLES[key], options[key]) != options[key] and "default" not in key:
            raise InvalidJobError(f"storage_options: {key!r} is given twice, in two spellings: remove one of them")
    for variable, needed in _NEEDS.items():
        if variable in given and needed not in given:
            raise InvalidJobError(f"storage_options: {_key(variable)} needs {_key(needed)}, too")
    if "endpoint" in options and not all(variable.startswith("AWS_") for variable in given):
        raise InvalidJobError("storage_options: an endpoint is supported only for S3: name that one aws_endpoint_url")
    if forbids_http and given.get("AWS_ENDPOINT_URL", "").startswith("http:"):
        raise InvalidJobError(f"storage_options: the endpoint has no TLS, and {forbids_http[0]} is not true")
    if "AWS_REQUEST_PAYER" in given:  # a boolean in both libraries
        given["AWS_REQUEST_PAYER"] = "" if given["AWS_REQUEST_PAYER"].lower() in _FALSE else "requester"
    return given


def _changes_nothing(key: str, value: str) -> bool:
    name = re.sub("^(aws|azure_storage|azure|google)_", "", key)
    if name in _ALWAYS and value.lower() not in _ALWAYS[name]:
        raise InvalidJobError(f"storage_options: {key!r} is supported only as {_ALWAYS[name][0]!r}: remove the key")
    return name in _ALWAYS or name in _TUNING.split()


def _key(variable: str) -> str:
    return _SPELLINGS[variable].split()[0]
