// A shop in a single DynamoDB table, with AWS's document client: customers with their orders, an
// overloaded index, a transaction that never sells what is out of stock, and paging.
// node examples/dynamodb-shop.js [endpoint]
//
//   PK             SK            GSI1PK        GSI1SK
//   PRODUCT#lamp   PRODUCT
//   CUSTOMER#ann   PROFILE       EMAIL#ann@…   PROFILE
//   CUSTOMER#ann   ORDER#0001    STATUS#open   ORDER#0001    (in the index only while it is open)

import {
  CreateTableCommand,
  DeleteTableCommand,
  DynamoDBClient,
  waitUntilTableExists,
} from "@aws-sdk/client-dynamodb";
import { DynamoDBDocument, paginateQuery } from "@aws-sdk/lib-dynamodb";

const [endpoint = "127.0.0.1:2379"] = process.argv.slice(2);
const client = new DynamoDBClient({
  endpoint: `http://${endpoint}`,
  region: "us-east-1",
  // Without users, any will do.
  credentials: { accessKeyId: "local", secretAccessKey: "local" },
});
const db = DynamoDBDocument.from(client);
const TableName = "Shop";

const keySchema = (partitionKey, sortKey) => [
  { AttributeName: partitionKey, KeyType: "HASH" },
  { AttributeName: sortKey, KeyType: "RANGE" },
];
await client.send(
  new CreateTableCommand({
    TableName,
    BillingMode: "PAY_PER_REQUEST",
    AttributeDefinitions: ["PK", "SK", "GSI1PK", "GSI1SK"].map((AttributeName) => ({
      AttributeName,
      AttributeType: "S",
    })),
    KeySchema: keySchema("PK", "SK"),
    GlobalSecondaryIndexes: [
      {
        IndexName: "GSI1",
        KeySchema: keySchema("GSI1PK", "GSI1SK"),
        Projection: { ProjectionType: "ALL" },
      },
    ],
  }),
);
await waitUntilTableExists({ client, minDelay: 1, maxWaitTime: 30 }, { TableName });

function register(name, email) {
  const SK = "PROFILE";
  return db.put({
    TableName,
    Item: { PK: `CUSTOMER#${name}`, SK, GSI1PK: `EMAIL#${email}`, GSI1SK: SK, name },
    ConditionExpression: "attribute_not_exists(PK)",
  });
}

/** The stock falls and the order appears together, or neither happens. */
async function order(id, customer, product, quantity) {
  const SK = `ORDER#${id}`;
  const takeStock = {
    TableName,
    Key: { PK: `PRODUCT#${product}`, SK: "PRODUCT" },
    UpdateExpression: "SET stock = stock - :quantity",
    ConditionExpression: "stock >= :quantity",
    ExpressionAttributeValues: { ":quantity": quantity },
  };
  const addOrder = {
    TableName,
    Item: { PK: `CUSTOMER#${customer}`, SK, GSI1PK: "STATUS#open", GSI1SK: SK, product, quantity },
    ConditionExpression: "attribute_not_exists(PK)",
  };
  try {
    await db.transactWrite({ TransactItems: [{ Update: takeStock }, { Put: addOrder }] });
    return "placed";
  } catch (error) {
    if (error.CancellationReasons?.[0].Code === "ConditionalCheckFailed") {
      return "out of stock";
    }
    throw error;
  }
}

function ship(id, customer) {
  return db.update({
    TableName,
    Key: { PK: `CUSTOMER#${customer}`, SK: `ORDER#${id}` },
    UpdateExpression: "SET shipped = :yes REMOVE GSI1PK, GSI1SK",
    ConditionExpression: "attribute_exists(GSI1PK)",
    ExpressionAttributeValues: { ":yes": true },
  });
}

async function itemsOf(attribute, value, IndexName) {
  const pages = paginateQuery(
    { client: db, pageSize: 2 },
    {
      TableName,
      IndexName,
      KeyConditionExpression: "#key = :value",
      ExpressionAttributeNames: { "#key": attribute },
      ExpressionAttributeValues: { ":value": value },
    },
  );
  return (await Array.fromAsync(pages)).flatMap(({ Items }) => Items);
}

await db.put({ TableName, Item: { PK: "PRODUCT#lamp", SK: "PRODUCT", stock: 4 } });
await register("ann", "ann@example.com");
await register("ben", "ben@example.com");

console.log(await order("0001", "ann", "lamp", 2));
console.log(await order("0002", "ben", "lamp", 3));
console.log(await order("0003", "ben", "lamp", 1));
console.log(await order("0004", "ann", "lamp", 1));
await ship("0001", "ann");

// Here an index is never behind its table. At AWS it may be, for a moment.
const keysOf = (items) => items.map(({ SK }) => SK).join(", ");
const [customer] = await itemsOf("GSI1PK", "EMAIL#ann@example.com", "GSI1");
console.log(`${customer.name}:`, keysOf(await itemsOf("PK", customer.PK)));
console.log("open:", keysOf(await itemsOf("GSI1PK", "STATUS#open", "GSI1")));
const { Item: lamp } = await db.get({ TableName, Key: { PK: "PRODUCT#lamp", SK: "PRODUCT" } });
console.log("lamps left:", lamp.stock);

await client.send(new DeleteTableCommand({ TableName }));
client.destroy();

// prints
// placed
// out of stock
// placed
// placed
// ann: ORDER#0001, ORDER#0004, PROFILE
// open: ORDER#0003, ORDER#0004
// lamps left: 0
