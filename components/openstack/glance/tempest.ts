import type { Tempest } from "../../core/tempest";

export const tempest: Tempest = {
  common: {
    image: {
      build_interval: 2,
      build_timeout: 600,
      // Tests upload a few random bytes as the first one.
      disk_formats: "raw,ami,ari,aki,vhd,vhdx,vmdk,qcow2,vdi,iso,ploop",
      // The cloud may have no way to the Internet: tests that need an image from there are skipped.
      http_image: "",
    },
    "image-feature-enabled": { import_image: true },
  },
};
