[
 {
  "catalog_zone": {
   "catalog_zone_fqdn": "catalog.openstack-ha.invalid.",
   "catalog_zone_refresh": 60
  },
  "description": "BIND on the controllers",
  "name": "default",
  "nameservers": [
   {
    "host": "172.20.0.11",
    "port": 53
   },
   {
    "host": "172.20.0.12",
    "port": 53
   },
   {
    "host": "172.20.0.13",
    "port": 53
   },
   {
    "host": "172.20.0.14",
    "port": 53
   },
   {
    "host": "172.20.1.5",
    "port": 53
   }
  ],
  "ns_records": [
   {
    "hostname": "ns.north.example.",
    "priority": 1
   }
  ],
  "targets": [
   {
    "masters": [
     {
      "host": "172.20.0.11",
      "port": 5354
     },
     {
      "host": "172.20.0.12",
      "port": 5354
     },
     {
      "host": "172.20.0.13",
      "port": 5354
     },
     {
      "host": "172.20.0.14",
      "port": 5354
     },
     {
      "host": "172.20.1.5",
      "port": 5354
     }
    ],
    "options": {
     "host": "172.20.0.11",
     "port": 53
    },
    "type": "fake"
   },
   {
    "masters": [
     {
      "host": "172.20.0.11",
      "port": 5354
     },
     {
      "host": "172.20.0.12",
      "port": 5354
     },
     {
      "host": "172.20.0.13",
      "port": 5354
     },
     {
      "host": "172.20.0.14",
      "port": 5354
     },
     {
      "host": "172.20.1.5",
      "port": 5354
     }
    ],
    "options": {
     "host": "172.20.0.12",
     "port": 53
    },
    "type": "fake"
   },
   {
    "masters": [
     {
      "host": "172.20.0.11",
      "port": 5354
     },
     {
      "host": "172.20.0.12",
      "port": 5354
     },
     {
      "host": "172.20.0.13",
      "port": 5354
     },
     {
      "host": "172.20.0.14",
      "port": 5354
     },
     {
      "host": "172.20.1.5",
      "port": 5354
     }
    ],
    "options": {
     "host": "172.20.0.13",
     "port": 53
    },
    "type": "fake"
   },
   {
    "masters": [
     {
      "host": "172.20.0.11",
      "port": 5354
     },
     {
      "host": "172.20.0.12",
      "port": 5354
     },
     {
      "host": "172.20.0.13",
      "port": 5354
     },
     {
      "host": "172.20.0.14",
      "port": 5354
     },
     {
      "host": "172.20.1.5",
      "port": 5354
     }
    ],
    "options": {
     "host": "172.20.0.14",
     "port": 53
    },
    "type": "fake"
   },
   {
    "masters": [
     {
      "host": "172.20.0.11",
      "port": 5354
     },
     {
      "host": "172.20.0.12",
      "port": 5354
     },
     {
      "host": "172.20.0.13",
      "port": 5354
     },
     {
      "host": "172.20.0.14",
      "port": 5354
     },
     {
      "host": "172.20.1.5",
      "port": 5354
     }
    ],
    "options": {
     "host": "172.20.1.5",
     "port": 53
    },
    "type": "fake"
   }
  ]
 }
]
