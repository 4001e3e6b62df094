import { spawn } from "node:child_process";
import { createHash } from "node:crypto";
import { once } from "node:events";
import { createInterface } from "node:readline";
import { isDeepStrictEqual } from "node:util";
import * as grpc from "@grpc/grpc-js";
import { PluginInfo } from "@pulumi/pulumi/proto/plugin_pb";
import { ResourceProviderService } from "@pulumi/pulumi/proto/provider_grpc_pb";
import * as proto from "@pulumi/pulumi/proto/provider_pb";
import { Struct, type JavaScriptValue } from "google-protobuf/google/protobuf/struct_pb";
import { nameOf, UNKNOWN } from "../../../plan/plan";

/**
 * A provider plugin that creates nothing: `provider.ts VERSION PLUGIN ARGUMENT...`.
 *
 * It passes the engine's calls to the real PLUGIN, with each creation turned into a preview. So a state has the real plugin's defaults.
 * If PLUGIN is empty, it answers by itself.
 */

type Handlers = Record<string, (request: never) => unknown>;
type Properties = Record<string, JavaScriptValue>;

const [version, plugin, ...args] = process.argv.slice(2) as [string, string, ...string[]];

/** Lists and maps that OpenStack fills in. Without them, the real plugin plans a change. */
const COMPUTED: Readonly<Record<string, Properties>> = {
  "openstack:compute/flavor:Flavor": { extraSpecs: {} },
  "openstack:images/image:Image": { metadata: {}, properties: {} },
  "openstack:networking/network:Network": { allTags: [], availabilityZoneHints: [] },
  "openstack:networking/subnet:Subnet": {
    allTags: [],
    allocationPoolsCollection: [],
    serviceTypes: [],
  },
};

/** Stands in for libvirt's plugin, which needs a hypervisor even in a preview. It is stricter: any changed input replaces a resource. */
const alone: Handlers = {
  getPluginInfo: () => new PluginInfo().setVersion(version),
  configure: () => new proto.ConfigureResponse().setAcceptsecrets(true),
  check: (request: proto.CheckRequest) => new proto.CheckResponse().setInputs(request.getNews()),
  diff: (request: proto.DiffRequest) => {
    const before = request.getOldInputs()!.toJavaScript();
    const after = request.getNews()!.toJavaScript();
    const changed = Object.keys({ ...before, ...after }).filter(
      (key) => !isDeepStrictEqual(before[key], after[key]),
    );
    const { DIFF_NONE, DIFF_SOME } = proto.DiffResponse.DiffChanges;
    return new proto.DiffResponse()
      .setChanges(changed.length > 0 ? DIFF_SOME : DIFF_NONE)
      .setReplacesList(changed);
  },
  create: (request: proto.CreateRequest) => created(request, request.getProperties()!),
};

async function inFrontOfPlugin(): Promise<Handlers> {
  // A default of OpenStack's images names the home folder.
  const env = { ...process.env, HOME: "/nonexistent" };
  const child = spawn(plugin, args, { env, stdio: ["ignore", "pipe", "inherit"] });
  const [port] = (await once(createInterface(child.stdout), "line")) as [string];
  const client = new grpc.Client(`127.0.0.1:${port}`, grpc.credentials.createInsecure());
  const pass = (method: string, request: unknown): Promise<unknown> =>
    new Promise((resolve, reject) => {
      const { path, requestSerialize, responseDeserialize } = ResourceProviderService[method]!;
      client.makeUnaryRequest(
        path,
        requestSerialize,
        responseDeserialize,
        request,
        (error, answer) => {
          if (error) reject(error);
          else resolve(answer);
        },
      );
    });
  const harmless = ["handshake", "getPluginInfo", "checkConfig", "configure", "check", "cancel"];
  return {
    ...Object.fromEntries(harmless.map((name) => [name, (request) => pass(name, request)])),
    create: async (request: proto.CreateRequest) => {
      const planned = (await pass("create", request.setPreview(true))) as proto.CreateResponse;
      return created(request, planned.getProperties()!);
    },
  };
}

function created(request: proto.CreateRequest, planned: Struct): proto.CreateResponse {
  const name = nameOf(request.getUrn());
  const id = createHash("sha256").update(name).digest("hex").slice(0, 32);
  const outputs = request.getType().startsWith("command:")
    ? { ...request.getProperties()!.toJavaScript(), stdout: stdoutOf(name), stderr: "" }
    : { ...COMPUTED[request.getType()], ...withoutUnknown(planned), id };
  return new proto.CreateResponse().setId(id).setProperties(Struct.fromJavaScript(outputs));
}

function withoutUnknown(properties: Struct): Properties {
  return JSON.parse(JSON.stringify(properties.toJavaScript()), (_key, value: unknown) =>
    value === UNKNOWN ? undefined : value,
  ) as Properties;
}

/** The program reads the output of two commands. */
function stdoutOf(name: string): string {
  if (name === "libvirt-image") return "/images/debian.qcow2";
  return name.startsWith("keystone-verify-") ? "unchanged\nadmin 1\nservice 2" : "";
}

async function serve(): Promise<void> {
  const handlers = Object.entries(plugin === "" ? alone : await inFrontOfPlugin()).map(
    ([name, handle]): [string, grpc.handleUnaryCall<unknown, unknown>] => [
      name,
      ({ request }, reply) => {
        Promise.resolve(handle(request as never)).then((answer) => {
          reply(null, answer);
        }, reply);
      },
    ],
  );
  const server = new grpc.Server();
  server.addService(ResourceProviderService, Object.fromEntries(handlers));
  server.bindAsync("127.0.0.1:0", grpc.ServerCredentials.createInsecure(), (error, port) => {
    if (error) throw error;
    process.stdout.write(`${port}\n`);
  });
}

void serve();
