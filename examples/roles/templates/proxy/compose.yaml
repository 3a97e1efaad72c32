services:
  shared-proxy:
    image: "{{vars.proxy_image}}"
    container_name: shared-proxy
    restart: always
    ports: ["80:80", "443:443", "443:443/udp"]
    # A container sees the new files of a mounted folder, but not a replaced single file.
    volumes: ["./caddy:/etc/caddy:ro", "certificates:/data", "config:/config"]
    networks: [default, shared-proxy]
networks:
  # An internal network never becomes the default route of a container that joins it. Docker also
  # looks a name up there last, so each application finds its own services first.
  shared-proxy: { name: shared-proxy, internal: true }
volumes:
  certificates:
  config:
