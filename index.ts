import { Deployment } from "./components/core/deploy";
import { hosts } from "./components/hosts/backend";
import { outputs } from "./components/core/outputs";
import { loadCloud } from "./components/config";
import { withoutTraces } from "./components/core/traces";
import { Secrets } from "./components/secrets";

// Configuration ─▶ hosts ─▶ services (components/services.ts) ─▶ outputs.
withoutTraces();
const cloud = loadCloud();
const secrets = new Secrets(cloud);
const context = { cloud, secrets, hosts: hosts(cloud, secrets) };

new Deployment(context).all();

export = outputs(context);
