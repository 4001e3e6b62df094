import "./move";
import "./protection";
import "./rotation";

// A cloud of the last release moves to TLS, and then to a new seed. The tests run in this order.
