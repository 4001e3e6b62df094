description: A highly available OpenStack cloud
main: index.ts
runtime:
  name: nodejs
  options:
    packagemanager: npm
    # The package compiles TypeScript on load, so Pulumi's ts-node is not needed.
    typescript: false
    nodeargs: --require openstack-ha/register
