"""Cases through boto3, which checks checksums and the lengths of ids. Takes the endpoint's URL."""

import sys
import time
import unittest
from decimal import Decimal

import boto3
from boto3.dynamodb.conditions import Attr, Key
from boto3.dynamodb.types import Binary
from botocore.config import Config
from botocore.exceptions import ClientError

# A retry would hide a wrong checksum.
OPTIONS = {"endpoint_url": sys.argv.pop(), "config": Config(retries={"total_max_attempts": 1})}
resource = boto3.resource("dynamodb", **OPTIONS)
client = boto3.client("dynamodb", **OPTIONS)
streams = boto3.client("dynamodbstreams", **OPTIONS)


def key_schema(partition_key, sort_key):
    return [
        {"AttributeName": partition_key, "KeyType": "HASH"},
        {"AttributeName": sort_key, "KeyType": "RANGE"},
    ]


class Cases(unittest.TestCase):
    def setUp(self):
        types = {"author": "S", "year": "N", "genre": "S"}
        self.table = resource.create_table(
            TableName=self._testMethodName,
            BillingMode="PAY_PER_REQUEST",
            AttributeDefinitions=[{"AttributeName": n, "AttributeType": t} for n, t in types.items()],
            KeySchema=key_schema("author", "year"),
            GlobalSecondaryIndexes=[
                {
                    "IndexName": "by-genre",
                    "KeySchema": key_schema("genre", "year"),
                    "Projection": {"ProjectionType": "KEYS_ONLY"},
                }
            ],
            StreamSpecification={"StreamEnabled": True, "StreamViewType": "NEW_AND_OLD_IMAGES"},
        )
        self.table.wait_until_exists(WaiterConfig={"Delay": 1})
        self.addCleanup(self.table.delete)

    def test_every_type_comes_back(self):
        key = {"author": "Čapek 🤖", "year": 1920}
        item = key | {
            "exact": Decimal("1234567890123456789.0123456789012345678"),
            "bytes": Binary(bytes(range(256))),
            "sets": [{"a", "b"}, {Decimal(1), Decimal("-0.5")}, {Binary(b"\0")}],
            "nested": {"none": None, "yes": True, "empty": "", "list": [[], {}]},
        }
        self.table.put_item(Item=item)
        self.assertEqual(self.table.get_item(Key=key, ConsistentRead=True)["Item"], item)

    def test_batch_writer_and_paginator(self):
        with self.table.batch_writer() as batch:
            for year in range(120):
                genre = "drama" if year % 3 == 0 else "prose"
                batch.put_item(Item={"author": f"a{year % 2}", "year": year, "genre": genre})
        pages = self.table.meta.client.get_paginator("query").paginate(
            TableName=self.table.name,
            IndexName="by-genre",
            KeyConditionExpression=Key("genre").eq("drama") & Key("year").between(30, 90),
            FilterExpression=Attr("author").begins_with("a0"),
            ScanIndexForward=False,
            PaginationConfig={"PageSize": 4},
        )
        years = [item["year"] for page in pages for item in page["Items"]]
        self.assertEqual(years, list(range(90, 29, -6)))
        counts = [self.table.scan(Segment=at, TotalSegments=3)["Count"] for at in range(3)]
        self.assertEqual(sum(counts), 120)

    def test_optimistic_locking(self):
        key = {"author": "ann", "year": 2000}
        self.table.put_item(Item=key | {"version": 1})
        update = {
            "Key": key,
            "UpdateExpression": "ADD version :one",
            "ExpressionAttributeValues": {":one": 1},
            "ConditionExpression": Attr("version").eq(1),
            "ReturnValues": "UPDATED_NEW",
        }
        self.assertEqual(self.table.update_item(**update)["Attributes"], {"version": 2})
        with self.assertRaises(self.table.meta.client.exceptions.ConditionalCheckFailedException):
            self.table.update_item(**update)

    def test_cancelled_transaction_gives_reasons(self):
        name = self.table.name
        first, second = ({"author": {"S": "ann"}, "year": {"N": year}} for year in "12")
        check = {"TableName": name, "Key": second, "ConditionExpression": "attribute_exists(author)"}
        with self.assertRaises(ClientError) as raised:
            client.transact_write_items(
                TransactItems=[{"Put": {"TableName": name, "Item": first}}, {"ConditionCheck": check}]
            )
        codes = [reason["Code"] for reason in raised.exception.response["CancellationReasons"]]
        self.assertEqual(codes, ["None", "ConditionalCheckFailed"])
        self.assertEqual(self.table.scan()["Items"], [])

    def test_stream_tells_of_expiry(self):
        client.update_time_to_live(
            TableName=self.table.name,
            TimeToLiveSpecification={"Enabled": True, "AttributeName": "expires"},
        )
        self.table.put_item(Item={"author": "ann", "year": 1, "expires": int(time.time()) - 1})
        while self.table.scan()["Count"] > 0:
            time.sleep(0.1)
        arn = self.table.latest_stream_arn
        [shard] = streams.describe_stream(StreamArn=arn)["StreamDescription"]["Shards"]

        def records(**position):
            found = streams.get_shard_iterator(StreamArn=arn, ShardId=shard["ShardId"], **position)
            return streams.get_records(ShardIterator=found["ShardIterator"])["Records"]

        inserted, removed = records(ShardIteratorType="TRIM_HORIZON")
        self.assertEqual([inserted["eventName"], removed["eventName"]], ["INSERT", "REMOVE"])
        self.assertEqual(removed["userIdentity"]["Type"], "Service")
        after = inserted["dynamodb"]["SequenceNumber"]
        rest = records(ShardIteratorType="AFTER_SEQUENCE_NUMBER", SequenceNumber=after)
        self.assertEqual(rest, [removed])


unittest.main()
