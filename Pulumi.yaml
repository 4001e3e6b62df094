name: openstack-ha
description: A highly available OpenStack cloud, as one program
main: index.ts
runtime:
  name: nodejs
  options:
    packagemanager: npm
    # tsx compiles on load (no type check, no ts-node); `npm run check` checks the types.
    typescript: false
    nodeargs: --require openstack-ha/register
