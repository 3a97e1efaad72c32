# The variables that the check files use.
port: 8080
tls_port: 8443
# The address of the shop on the load balancer. The web servers must be able to reach it.
shop_url: http://lb-1/
# The databases that the web servers use, such as [{ host: db-1, port: 5432 }].
databases: []
