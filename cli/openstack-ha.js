#!/usr/bin/env node
require("../components/register.js");
require("./main.ts");
