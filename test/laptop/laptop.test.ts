import "./one-host";
import "./groups";
import "./storage";

// The lab of one host, which then gets a compute host and storage hosts. The tests run in this order. Each part runs alone too, as with
// --match 'storage: *'.
