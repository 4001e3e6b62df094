"""What the holder of a URL for one upload can do at this address. Prints JSON. Usage: signed.py ADDRESS"""

import hmac
import http.client
import json
import sys
import time
from urllib.parse import parse_qs, urlsplit

import boto3
from botocore.config import Config

address = sys.argv[1]
s3 = boto3.client(
    "s3",
    endpoint_url=f"http://{address}:8080",
    aws_access_key_id="ann",
    aws_secret_access_key="secret",
    region_name="us-east-1",
    config=Config(signature_version="s3v4"),
)
s3.create_bucket(Bucket="files")
s3.put_object(Bucket="files", Key="private", Body=b"private")


def put(target, headers, body=b""):
    """The status, and what the upload's place has afterwards."""
    s3.put_object(Bucket="files", Key="upload", Body=b"nothing")
    connection = http.client.HTTPConnection(address, 8080, timeout=100)
    connection.request("PUT", target, body, headers)
    status = connection.getresponse().status
    public = "AllUsers" in str(s3.get_object_acl(Bucket="files", Key="upload")["Grants"])
    return f"{status} {s3.get_object(Bucket='files', Key='upload')['Body'].read().decode()}{' in public' if public else ''}"


def presigned(**more):
    url = urlsplit(s3.generate_presigned_url("put_object", {"Bucket": "files", "Key": "upload", **more}))
    return f"{url.path}?{url.query}"


url = presigned()
query = {name: value for name, (value,) in parse_qs(urlsplit(url).query).items()}
as_header = {
    "Authorization": f"AWS4-HMAC-SHA256 Credential={query['X-Amz-Credential']}, SignedHeaders=host, Signature={query['X-Amz-Signature']}",
    "Date": query["X-Amz-Date"],
    "X-Amz-Content-Sha256": "UNSIGNED-PAYLOAD",
}
path, expires = "/swift/v1/files/upload", int(time.time()) + 3600
signature = hmac.new(b"secret", f"PUT\n{expires}\n{path}".encode(), "sha256").hexdigest()
temporary = f"{path}?temp_url_sig={signature}&temp_url_expires={expires}"
copy = {"X-Amz-Copy-Source": "/files/private"}
s3.copy_object(Bucket="files", Key="copy", CopySource="files/private", Metadata={"a_b": "c"}, MetadataDirective="REPLACE")

print(
    json.dumps(
        {
            "meant": {
                "upload": put(url, {"Content-Type": "text/plain"}, b"mine"),
                "signed header": put(presigned(ACL="public-read"), {"X-Amz-Acl": "public-read"}, b"mine"),
                "Swift's upload": put(temporary, {"X-Object-Meta-Color": "red"}, b"mine"),
                "owner's copy": s3.get_object(Bucket="files", Key="copy")["Body"].read().decode(),
            },
            "not meant": {
                "copy": put(url, copy),
                "escaped name": put(url.replace("X-Amz-SignedHeaders", "X-Amz-%53ignedHeaders"), copy),
                "signature in a header": put(url.split("&X-Amz-Signature")[0], as_header | copy),
                "public": put(url, {"X-Amz-Acl": "public-read"}, b"mine"),
                "Swift's copy": put(temporary, {"X-Copy-From": "/files/private"}),
                "Swift's manifest": put(f"{temporary}&multipart-manifest=put", {}, b'[{"path": "/files/private"}]'),
            },
        }
    )
)
