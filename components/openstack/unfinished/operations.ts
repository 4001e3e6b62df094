import { noticed, type Operations } from "../../core/operations";

export const operations: Operations = {
  notices: { script: "unfinished/notices.sh", params: (_, stuck) => ({ stuck }) },
  alerts: [
    {
      name: "RequestsStuck",
      ...noticed("stuck"),
      minutes: 50,
      severity: "warning",
      cause: "A server, volume or stack has made no progress for an hour.",
      remedy:
        "Look for its id in the service's logs. If nothing works on it, set its state to error.",
    },
  ],
};
