# shellcheck shell=bash
# rabbitmq, depart: this host has no queues, and knows no cluster.

emptied /var/lib/rabbitmq/mnesia
