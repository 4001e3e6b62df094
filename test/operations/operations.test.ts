import "./deployment";
import "./monitoring";
import "./restore";
import "./updates";

// A year in production, on the development lab. The tests run in this order.
