// Before any other module: components/util/paths.ts finds the project by the working directory.
process.chdir(process.env.SCENARIOS_LAB);
